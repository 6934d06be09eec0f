package main

import (
	"context"
	"errors"
	"slices"

	tea "charm.land/bubbletea/v2"

	"fathom/cluster"
	"fathom/cmd/fathom/app"
	"fathom/internal/config/remember"
	"fathom/internal/run"
	"fathom/theme"
	"fathom/ui/pane"
	"fathom/views"
	"fathom/views/fleet"
	"fathom/watchers/stored"
)

// mergedSource is several open contexts. It implements pane.Lifecycle and pane.Merger.
type mergedSource struct {
	*fleet.Catalog
	all *sources
	env *views.Env
}

// Merge implements pane.Merger.
func (s *source) Merge(contexts []string, open []*pane.Source) (*pane.Source, error) {
	return s.all.merge(contexts, open)
}

// Merge implements pane.Merger.
func (s *mergedSource) Merge(contexts []string, open []*pane.Source) (*pane.Source, error) {
	return s.all.merge(contexts, open)
}

func (all *sources) merge(contexts []string, open []*pane.Source) (*pane.Source, error) {
	shown := &pane.Source{Name: pane.NameOfMerged(contexts), Memory: &remember.Memory{}}
	shown.Label = shown.Name.Merged

	var members []*views.Member
	for _, name := range contexts {
		member := &views.Member{Name: name}
		members = append(members, member)

		var s *source
		if i := slices.IndexFunc(open, func(s *pane.Source) bool { return s.Name == pane.SourceName{Context: name} }); i >= 0 {
			s = open[i].Lifecycle.(*source)
		} else if s, member.Err = all.attach(name); member.Err != nil {
			continue
		}

		member.Env, member.Catalog, member.Source = s.env, s.Catalog, s.shown
		shown.Members = append(shown.Members, s.shown)
	}

	env := newMergedEnv(all.process, all.group.Child(), members, shown.Memory)
	catalog, err := fleet.NewCatalog(env)
	if err != nil {
		env.Group.Cancel()
		return nil, err
	}

	shown.Opener = catalog
	shown.Lifecycle = &mergedSource{Catalog: catalog, all: all, env: env}
	return shown, nil
}

func newMergedEnv(process *views.Process, group *run.Group, members []*views.Member, memory *remember.Memory) *views.Env {
	return &views.Env{Process: process, Group: group, Members: members, Memory: memory}
}

// attach opens a context without waiting for its cluster. Only the context with which fathom was started has an etcd.
func (all *sources) attach(name string) (*source, error) {
	c, err := openMember(all.opts, name)
	if err != nil {
		return nil, err
	}
	if all.beforeScreen {
		_ = logInForScreen(all.screen.Context(), c) // each cluster shows its own state
	}

	env, err := wireMember(all.screen.Context(), all.process, c, all.files, all.crash)
	if err != nil {
		return nil, err
	}

	env.Source.EnableCollection()
	return all.addContext(env, all.flags.newCatalog(env))
}

func wireMember(
	ctx context.Context, process *views.Process, c *cluster.Cluster, files stored.FileOptions, onPanic func(run.Panic),
) (*views.Env, error) {
	if c.Options().Etcd.Disabled {
		files.DataDir = ""
	}
	return app.WireFrom(ctx, process, c, app.Source{Name: stored.API, Files: files, Member: true}, onPanic)
}

// openMember sends no request.
func openMember(opts cluster.Options, name string) (*cluster.Cluster, error) {
	c, err := cluster.Open(opts.WithContext(name))
	if err != nil || c.Kube() != nil {
		return c, err
	}
	defer c.Close()

	for _, missing := range c.Missing() {
		if missing.What == cluster.WhatKube {
			return nil, errors.New(missing.Why)
		}
	}
	return nil, errors.New("it has no API server")
}

// Connect implements pane.Lifecycle.
func (s *mergedSource) Connect(ctx context.Context, name string) (*pane.Source, error) {
	return s.all.connect(ctx, name)
}

// Choose implements pane.Lifecycle.
func (s *mergedSource) Choose(context.Context, string) (*pane.Source, string, error) {
	return nil, "", errors.New("a source applies to one cluster: switch to it with :ctx first")
}

// Start implements pane.Lifecycle.
func (s *mergedSource) Start() tea.Cmd {
	s.Focus()
	return nil
}

// Focus implements pane.Lifecycle. The frame has no context's colour, and each name has its own.
func (s *mergedSource) Focus() {
	s.env.Theme.Mark(nil)

	for _, member := range s.env.Members {
		id := cluster.Identity{Context: member.Name}
		if member.Err == nil {
			id = member.Env.Cluster.Identity()
		}

		color, err := theme.ParseColor(s.all.flags.config.here(id).Color.Value)
		if err != nil { // there is none; the others have been checked
			color = nil
		}
		member.SetStyle(s.env.Theme.Tint(color))
	}
}

// Close implements pane.Lifecycle. The screen closes each member when nothing uses it any more.
func (s *mergedSource) Close() { s.env.Group.Cancel() }
