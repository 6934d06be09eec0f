package k9s

import (
	"os"
	"path/filepath"
	"slices"

	"fathom/internal/private"
)

// Places are the folders from which k9s reads. Without a home folder, some are empty.
type Places struct {
	Config  string   // aliases, hotkeys, plugins, views and skins for all contexts
	Data    string   // contains clusters/CLUSTER/CONTEXT, with the files for one context
	Plugins []string // folders with files of plugins; later ones take precedence
}

// Find returns the places as k9s finds them on a system such as "darwin" (its internal/config/files.go and plugin.go).
// If folder is not empty, it replaces k9s' configuration folder.
func Find(env func(string) string, system, folder string) Places {
	in := func(dir string) string {
		if dir, _ = private.Home(dir); filepath.IsAbs(dir) {
			return filepath.Join(dir, "k9s")
		}
		return ""
	}
	home := func(dir string) string {
		if !filepath.IsAbs(env("HOME")) {
			return ""
		}
		return filepath.Join(env("HOME"), dir, "k9s")
	}
	p := Places{Config: home(".config"), Data: home(".local/share")}
	shared := []string{"/usr/local/share/k9s", "/usr/share/k9s"}
	if system == "darwin" {
		shared = []string{"/Library/Application Support/k9s", p.Data}
		// If it is missing, k9s is started with XDG variables that fathom does not see.
		if library := home("Library/Application Support"); isFolder(library) {
			p = Places{Config: library, Data: library}
		}
	}
	if d := in(env("XDG_CONFIG_HOME")); d != "" {
		p.Config = d
	}
	if d := in(env("XDG_DATA_HOME")); d != "" {
		p.Data = d
	}
	if dirs := filepath.SplitList(env("XDG_DATA_DIRS")); len(dirs) > 0 {
		shared = nil
		for _, d := range dirs {
			shared = append(shared, in(d))
		}
	}
	shared = append(shared, p.Data)
	if folder == "" {
		shared = append(shared, p.Config) // also with K9S_CONFIG_DIR
	}
	if d := env("K9S_CONFIG_DIR"); d != "" {
		p.Config, p.Data = d, d
	}
	if folder != "" {
		p.Config = folder
	}
	shared = append(shared, p.Config)
	for i, d := range shared {
		if d != "" && !slices.Contains(shared[i+1:], d) {
			p.Plugins = append(p.Plugins, filepath.Join(d, "plugins"))
		}
	}
	return p
}

func isFolder(name string) bool {
	i, err := os.Stat(name)
	return err == nil && i.IsDir()
}

// yamlFiles returns the YAML files in a folder and below it. Like k9s it follows links, of which dotfiles often consist.
// above are the folders that contain this one.
func yamlFiles(folder string, above ...string) (names []string) {
	real, err := filepath.EvalSymlinks(folder)
	if err != nil || slices.Contains(above, real) {
		return nil
	}
	entries, _ := os.ReadDir(folder) // what cannot be read is not there
	for _, e := range entries {
		name := filepath.Join(folder, e.Name())
		if ext := filepath.Ext(name); isFolder(name) {
			names = append(names, yamlFiles(name, append(above, real)...)...)
		} else if ext == ".yaml" || ext == ".yml" {
			names = append(names, name)
		}
	}
	return names
}
