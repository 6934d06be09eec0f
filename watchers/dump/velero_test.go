package dump

import (
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
)

func backupInBucket(t *testing.T, name, spec string) []txtar.File {
	service := txtar.File{Name: "resources/services/namespaces/shop/web.json", Data: []byte(strings.Replace(onePod, "Pod", "Service", 1))}
	record := `{"apiVersion": "velero.io/v1", "kind": "Backup", "spec": ` + spec + `, "status": {"startTimestamp": "2024-06-01T00:00:01Z"},
		"metadata": {"name": "nightly", "namespace": "velero", "creationTimestamp": "2024-06-01T00:00:00Z"}}`

	return []txtar.File{
		{Name: name + "/" + name + ".tar.gz", Data: asTarGz(t, []txtar.File{service})},
		{Name: name + "/" + name + "-itemoperations.json.gz", Data: asTarGz(t, nil)},
		{Name: name + "/velero-backup.json", Data: []byte(record)},
	}
}

func TestVeleroBucket(t *testing.T) {
	for want, files := range map[string][]txtar.File{
		"Velero backup at 2024-06-01T00:00:01Z (estimated: false)":         backupInBucket(t, "a", "{}"),
		"services v1: collected only in shop\n":                            backupInBucket(t, "a", "{}"),
		"services v1: only partly collected: filtered by a label selector": backupInBucket(t, "a", `{"labelSelector": {"matchLabels": {"a": "b"}}}`),
		`found 2 Velero backups: open one at a time, such as "b/b.tar.gz"`: append(backupInBucket(t, "a", "{}"), backupInBucket(t, "b", "{}")...),
	} {
		for form, got := range map[string]string{
			"directory": describe(openPath(t, asDirectory(t, files), testOptions())),
			"zip":       describe(openBytes(t, asZip(t, files), testOptions())),
		} {
			if !strings.Contains(got, want) || strings.Contains(got, "unread") {
				t.Errorf("as a %s, want %q in:\n%s", form, want, got)
			}
		}
	}
}
