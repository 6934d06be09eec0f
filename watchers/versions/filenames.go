package versions

import (
	"slices"
	"strconv"
	"strings"
)

// IsManifestName reports whether a file of this name makes its directory a recording.
func IsManifestName(name string) bool { return name == manifestName }

// IsFileName reports whether a recording has files of this name. Such a name is never a path.
func IsFileName(name string) bool {
	number, suffix, _ := strings.Cut(name, ".")
	_, err := strconv.ParseUint(number, 10, 64)

	return IsManifestName(name) || err == nil && slices.Contains(suffixes, suffix)
}
