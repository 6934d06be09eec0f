package kube

import (
	"context"
	"strings"

	tea "charm.land/bubbletea/v2"

	"fathom/analysis/environ"
	"fathom/internal/coverage"
	"fathom/internal/safe"
	"fathom/theme"
	"fathom/ui/draw"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/document"
	"fathom/watchers"
)

const (
	environmentMode = "environment" // of the describe view
	secretsPart     = "secrets"

	onlyInEnvironment = "this applies to an environment: press $ on a pod or a container"
)

func environmentKey() views.Key {
	return views.ObjectKey("pods.environment", "$", "environment", func(_ *views.Env, o pane.Object) tea.Cmd {
		return views.Open(pane.Ref{View: "describe", Mode: environmentMode, Namespace: o.Namespace, Object: o})
	}).Having()
}

func includeSecretsKey() views.Key {
	return views.NewKey("describe.secrets", "s", "include Secrets in an environment", func(d *document.Document) tea.Cmd {
		switch {
		case d.Opened.Mode != environmentMode:
			return views.Toast(onlyInEnvironment, false)
		case d.Env.Cluster.ReadOnly():
			return views.Toast("an environment's Secrets are not read in read-only mode", true)
		}
		return d.Toggle(secretsPart)
	}).Unmasking()
}

// nextContainerKey is the key that goes through the containers in a log.
func nextContainerKey() views.Key {
	return views.NewKey(document.NextContainerIntent, "a", "next container", func(d *document.Document) tea.Cmd {
		if d.Opened.Mode != environmentMode {
			return views.Toast(onlyInEnvironment, false)
		}
		return d.NextContainer()
	}).Hinted()
}

// newEnvironment shows the environment variables of a container.
func newEnvironment(env *views.Env, r pane.Ref) *document.Document {
	d := document.New(env, r, environmentLine, func(ctx context.Context, _ string) (document.Page, error) {
		ctx, ledger := coverage.Track(watchers.Uncached(ctx))
		pod, err := FetchObject(ctx, env.Hub, r.Object)
		if err != nil {
			return document.Page{}, err
		}

		options := environ.Options{Container: document.Container(ctx), ReadSecrets: document.Shows(ctx, secretsPart)}
		resolved, err := environ.Resolve(ctx, env.Hub, pod, options)
		if err != nil {
			return document.Page{}, err
		}

		skipped := "not read until you press s"
		if env.Cluster.ReadOnly() {
			skipped = "not read in read-only mode"
		}
		containers := append([]string{resolved.Container}, resolved.Others...)
		return document.Page{Text: resolved.Text(env.AsOf(), skipped), Gaps: ledger.Gaps(), Containers: containers}, nil
	})
	d.Name = environmentMode

	return d
}

// environmentLine colours a line of [environ.Environment.Text].
func environmentLine(s string) []draw.Span {
	span := func(text string, style theme.Style) draw.Span {
		return draw.Span{Text: safe.Bounded(text, document.MaxLineCells), Style: style}
	}

	text, _, _ := strings.Cut(s, "  # ")
	remark := s[len(text):]
	name, _, isVariable := strings.Cut(text, "=")

	switch {
	case strings.HasPrefix(s, "#"):
		return []draw.Span{span(s, theme.Dim)}
	case strings.HasPrefix(s, environ.ChangedMark):
		return []draw.Span{span(text, theme.Warn), span(remark, theme.Dim)}
	case isVariable:
		return []draw.Span{span(name, theme.Key), span(text[len(name):], theme.Default), span(remark, theme.Dim)}
	case strings.HasPrefix(s, " "):
		return []draw.Span{span(text, theme.Key), span(remark, theme.Dim)}
	}
	return []draw.Span{span(text, theme.Strong), span(remark, theme.Info)}
}
