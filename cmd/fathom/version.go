package main

import (
	"cmp"
	_ "embed"
	"runtime/debug"
	"strings"
)

//go:embed version.txt
var releaseNumber string

// version is the release's number and the commit, such as 0.3.0+61d0c2a9. A packager can set it with -ldflags "-X main.version=…".
var version string

func init() {
	var settings []debug.BuildSetting
	if info, ok := debug.ReadBuildInfo(); ok {
		settings = info.Settings
	}

	version = cmp.Or(version, strings.TrimSpace(releaseNumber)+commitSuffix(settings))
}

// commitSuffix is empty for `go run`, and for a build outside a checkout.
func commitSuffix(settings []debug.BuildSetting) string {
	recorded := map[string]string{}
	for _, setting := range settings {
		recorded[setting.Key] = setting.Value
	}

	const digits = 8
	commit := recorded["vcs.revision"]

	switch {
	case len(commit) < digits:
		return ""
	case recorded["vcs.modified"] == "true":
		return "+" + commit[:digits] + ".dirty"
	default:
		return "+" + commit[:digits]
	}
}
