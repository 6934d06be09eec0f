package list

import (
	"testing"

	"fathom/theme"
	"fathom/watchers/kinds"
)

func TestTextColumnsSortByType(t *testing.T) {
	for title, ascending := range map[string][]string{
		"IP":          {"10.0.9.3", "10.0.9.20", "10.0.9.100", "10.0.10.2", "2001:db8::9", "2001:db8::a", "2001:db8::10", "fd00::1", "", "None"},
		"ENDPOINTS":   {"10.0.0.9:80,10.0.0.11:80", "10.0.0.9:443", "10.0.0.10:80", "[fd00::f]:80", "[fd00::10]:80"},
		"VERSION":     {"1.9", "v1.9.2", "1.10", "v1.10.0-rc.2", "v1.10.0-rc.10", "v1.10.0", "2"},
		"RUNTIME":     {"containerd://1.7.9", "containerd://1.7.20", "cri-o://1.30.1"},
		"SIZE":        {"-2 KiB", "-5 B", "0", "900 B", "1.5 KiB", "900Mi", "1Gi", "10Gi", "-"},
		"TOOK":        {"900µs", "20ms", "1.5s", "45s", "5m30s", "7h16m", "7d1h"},
		"SHARE":       {"1.10%", "1.9%", "9%", "10%"},
		"COMPLETIONS": {"2/9", "2/10", "10/10"},
		"LEASE":       {"10ab00", "9fab00", "a0ab00"},
	} {
		for _, column := range []Column{
			Word(title, "cell", func(p *kinds.PodRow) string { return p.IP }),
			Styled(title, "cell", func(p *kinds.PodRow) (string, theme.Style) { return p.IP, theme.Default }),
		} {
			for i, later := range ascending[1:] {
				if column.SortKey(&kinds.PodRow{IP: ascending[i]}).Compare(column.SortKey(&kinds.PodRow{IP: later})) >= 0 {
					t.Errorf("%s: %q does not sort before %q", title, ascending[i], later)
				}
			}
		}
	}
}
