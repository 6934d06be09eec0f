package discover

import (
	"iter"
	"maps"
	"slices"
	"strings"
)

// EtcdUnit is the name of the systemd unit with which Kubespray and the packages of Linux distributions run etcd.
const EtcdUnit = "etcd"

// unitDirs hold systemd's unit files, in its order of precedence.
var unitDirs = []string{"/etc/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"}

// etcdUnitFlags are the settings that are kept. A unit's environment may hold passwords.
var etcdUnitFlags = []string{
	"name", "data-dir", "listen-client-urls", "advertise-client-urls", "initial-advertise-peer-urls",
	"cert-file", "trusted-ca-file", "peer-cert-file", "peer-trusted-ca-file",
}

// ReadEtcdUnit returns the flags that etcd.service gives to etcd, by whichever way, or nil if the node has no such unit.
func ReadEtcdUnit(hostRoot string) map[string]string {
	s := &search{root: hostRoot}
	service := "/" + EtcdUnit + ".service"
	var files []nodeFile
	for _, dir := range unitDirs {
		if files = s.readMatching(dir + service); len(files) > 0 {
			break
		}
	}
	if len(files) == 0 {
		return nil
	}

	env, fromFiles := map[string]string{}, map[string]string{}
	var command map[string]string
	for name, value := range unitSettings(append(files, s.readMatching(unitDirs[0]+service+".d/*.conf")...)) {
		switch name {
		case "Environment":
			maps.Copy(env, parseEnv(strings.Join(strings.Fields(value), "\n")))
		case "EnvironmentFile":
			for _, file := range s.readMatching(strings.TrimPrefix(value, "-")) {
				maps.Copy(fromFiles, parseEnv(file.text))
			}
		case "ExecStart":
			command = ParseFlags(strings.Fields(value))
		}
	}

	maps.Copy(env, fromFiles) // systemd.exec(5): files override Environment=
	flags := flagsOfEnv(env)
	maps.Copy(flags, command)
	if file := flags["config-file"]; file != "" {
		flags = map[string]string{}
		s.configFile(s.host(file), flags)
	}

	maps.DeleteFunc(flags, func(name, value string) bool {
		isUnexpanded := strings.ContainsAny(value, "$%")
		return value == "" || isUnexpanded || !slices.Contains(etcdUnitFlags, name)
	})
	return flags
}

// unitSettings yields the assignments in unit files or OpenRC scripts, without quotes and line continuations.
func unitSettings(files []nodeFile) iter.Seq2[string, string] {
	unquote := strings.NewReplacer("\\\n", " ", `'`, "", `"`, "")
	return func(yield func(name, value string) bool) {
		for _, file := range files {
			for line := range strings.Lines(unquote.Replace(file.text)) {
				name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
				if !yield(name, value) {
					return
				}
			}
		}
	}
}

// unitFlags returns the flags that the installer wrote into a systemd unit or an OpenRC script.
func (s *search) unitFlags(unit string) (flags map[string]string) {
	service := unitDirs[0] + "/" + unit + ".service"
	for name, command := range unitSettings(s.readMatching("/etc/init.d/"+unit, service, service+".d/*.conf")) {
		if name == "ExecStart" || name == "command_args" {
			flags = ParseFlags(strings.Fields(command))
		}
	}
	return flags
}

// flagsOfEnv returns the flags that etcd takes from ETCD_* environment variables.
func flagsOfEnv(env map[string]string) map[string]string {
	flags := map[string]string{}
	for name, value := range env {
		if flag, ok := strings.CutPrefix(name, "ETCD_"); ok {
			flags[strings.ToLower(strings.ReplaceAll(flag, "_", "-"))] = value
		}
	}
	return flags
}
