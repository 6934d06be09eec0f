package journal

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestHugeForeignFileIsRefusedEarly(t *testing.T) {
	for name, text := range map[string]string{"zeros": "", "prose": strings.Repeat("No record.\n", 3*maxForeignLines)} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "huge")
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			size := int64(len(text))
			if text == "" {
				size = 20 << 30
			}
			if err := os.Truncate(path, size); err != nil {
				t.Fatal(err)
			}
			most := min(size/2, maxForeignBytes)

			var read int64
			_, err := VerifyWithProgress(t.Context(), path, func(done, _ int64) { read = done })
			if err == nil || !strings.Contains(err.Error(), "is not a journal") || read > most {
				t.Errorf("Verify read %d bytes: %v", read, err)
			}

			read = 0
			err = New(path).Backward(t.Context(), func(l Line) bool {
				read += int64(len(l))
				return read <= most+maxLine
			})
			if err == nil || !strings.Contains(err.Error(), "contain no record") {
				t.Errorf("Backward read %d bytes: %v", read, err)
			}
		})
	}
}
