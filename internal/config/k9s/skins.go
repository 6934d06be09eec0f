package k9s

import (
	"cmp"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v3"

	"fathom/internal/config/settings"
	"fathom/internal/diff/edits"
)

// skinColors says which colours of a skin fathom uses for what. The first one that the skin has counts.
func skinColors(t *settings.Theme) map[*settings.Text]string {
	return map[*settings.Text]string{
		&t.Background: "body.bgColor", &t.Text: "body.fgColor", &t.Faint: "frame.status.completedColor", &t.Border: "frame.border.fgColor",
		&t.Accent: "frame.menu.keyColor frame.title.fgColor", &t.Good: "frame.status.newColor", &t.Info: "frame.status.addColor",
		&t.Warn: "frame.status.pendingColor frame.status.highlightColor", &t.Bad: "frame.status.errorColor", &t.Pending: "frame.status.modifyColor",
		&t.Cursor: "views.table.cursorBgColor",
	}
}

// skins reads a skin.
func (f *Files) skins(file string, n *yaml.Node) (string, error) {
	var all struct {
		Skin map[string]any `yaml:"k9s"`
	}
	if err := n.Decode(&all); err != nil {
		return "", err
	}
	name := strings.TrimSuffix(filepath.Base(file), filepath.Ext(file))
	to := settings.Entry[settings.Theme]{Name: name}
	for into, from := range skinColors(&to.Value) {
		for path := range strings.FieldsSeq(from) {
			color, _ := edits.At(all.Skin, strings.Split(path, ".")).(string)
			into.Value = cmp.Or(into.Value, color)
		}
	}
	if to.Value.Cursor.Value == to.Value.Background.Value { // such a cursor shows by its text only
		to.Value.Cursor.Value = ""
	}
	f.Skins = append(f.Skins, to)
	return "theme " + name, nil
}
