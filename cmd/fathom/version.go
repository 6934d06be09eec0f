package main

import (
	"cmp"
	"runtime/debug"
)

// version is set when building, with -ldflags "-X main.version=v0.1.0". Without that, Go has recorded the tag or the commit.
var version string

func init() {
	info, _ := debug.ReadBuildInfo()
	version = cmp.Or(version, recordedVersion(info))
}

func recordedVersion(info *debug.BuildInfo) string {
	if info == nil || info.Main.Version == "" || info.Main.Version == "(devel)" { // built outside a checkout
		return "dev"
	}
	return info.Main.Version
}
