package auditlog

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// Log is where an audit log is.
type Log struct {
	Files []string
	// Node is set if the files are those that the API server on this node is writing. They then reach the present.
	Node string
}

// mostFiles is what fits into the usual limit on open files.
const mostFiles = 900

// Named returns the log in some files, in all files below directories, and in those that match patterns.
func Named(paths ...string) (Log, error) {
	var log Log

	for _, path := range expand(paths) {
		files, err := filesAt(path)
		if err != nil {
			return Log{}, err
		}

		isKnown := func(file string) bool { return slices.Contains(log.Files, file) }
		if log.Files = append(log.Files, slices.DeleteFunc(files, isKnown)...); len(log.Files) > mostFiles {
			return Log{}, fmt.Errorf("more than %d files; name fewer, or pack them into a tar file", mostFiles)
		}
	}

	return log, nil
}

// expand replaces the patterns that the shell has left alone, as in --audit-log=audit-*.log or under sudo.
func expand(paths []string) (expanded []string) {
	for _, path := range paths {
		matches, _ := filepath.Glob(path) // a malformed pattern is a name
		if _, err := os.Stat(path); err == nil || matches == nil {
			matches = []string{path}
		}
		expanded = append(expanded, matches...)
	}

	return expanded
}

func filesAt(path string) ([]string, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, explain(err)
	case info.Mode().IsRegular():
		return []string{path}, nil
	case !info.IsDir():
		return nil, fmt.Errorf("%s is not a regular file; save the audit log to a file first", path)
	}

	var files []string
	err = filepath.WalkDir(path+string(filepath.Separator), func(file string, _ fs.DirEntry, err error) error {
		if isRegular(file) && !strings.HasPrefix(filepath.Base(file), ".") {
			files = append(files, file)
		}
		if len(files) > mostFiles {
			return fmt.Errorf("%s has more than %d files; name a subdirectory or a file", path, mostFiles)
		}
		return err
	})

	if err == nil && len(files) == 0 {
		err = fmt.Errorf("%s has no files; name the directory of the API server's --audit-log-path", path)
	}
	return files, explain(err)
}

// Rotated returns a log file with those that the API server or logrotate has rotated it to.
func Rotated(file string) (Log, error) {
	entries, err := os.ReadDir(filepath.Dir(file))
	if err != nil {
		return Log{}, explain(err)
	}

	name, extension := filepath.Base(file), filepath.Ext(file)

	var files []string
	for _, entry := range entries {
		rest, ok := strings.CutPrefix(entry.Name(), strings.TrimSuffix(name, extension))
		other := filepath.Join(filepath.Dir(file), entry.Name())

		if ok && rotation.MatchString(strings.Replace(rest, extension, "", 1)) && isRegular(other) {
			files = append(files, other)
		}
	}

	if len(files) == 0 {
		return Log{}, fmt.Errorf("the audit log %s does not exist; check the API server's --audit-policy-file", file)
	}
	return Log{Files: slices.Clone(files[max(0, len(files)-mostFiles):])}, nil
}

var rotation = regexp.MustCompile(`^([.-]\d[\dT.-]*)?(\.gz|\.zst|\.xz|\.bz2)?$`)

func isRegular(file string) bool {
	info, err := os.Stat(file)
	return err == nil && info.Mode().IsRegular()
}

func explain(err error) error {
	switch path, _ := errors.AsType[*fs.PathError](err); {
	case path != nil && errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("no permission to read %s; run fathom with sudo", path.Path)
	case path != nil && errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%s does not exist; check the path of the audit log", path.Path)
	default:
		return err
	}
}

// otherFormats are tried in order on the beginning of a file without events.
var otherFormats = []struct {
	sign *regexp.Regexp
	is   string
}{
	{regexp.MustCompile(`^\x00{16}`), `begins with NUL bytes; if an audit log follows them, remove them: tr -d '\0'`},
	{regexp.MustCompile(`^(?s).{0,3}\x00.\x00.\x00`), "is UTF-16; convert it: iconv -f UTF-16 -t UTF-8"},
	{regexp.MustCompile(`protoPayload`), "is a Google Cloud Logging export, which has no Kubernetes Events; " +
		"convert it with the jq program in docs/reference/apiserver.md"},
	{regexp.MustCompile(`"logEvents"`), "is a CloudWatch subscription's output; unwrap it: jq -r '.logEvents[].message'"},
	{regexp.MustCompile(`"events"\s*:\s*\[`), "is a CloudWatch export; unwrap it: jq -r '.events[].message'"},
	{regexp.MustCompile(`"@message"\s*:`), `is a CloudWatch Logs Insights export; unwrap it: jq -rc '.[]["@message"]'`},
	{regexp.MustCompile(`"kube-audit(-admin)?"|"properties"\s*:\s*\{\s*"log"`),
		"is an Azure diagnostics export; unwrap it: jq -r '(.records[]? // .).properties.log'"},
	{regexp.MustCompile(`\bAuditId\b`), "is an export of Azure's AKSAudit table; convert it with the jq program in docs/reference/apiserver.md"},
	{regexp.MustCompile(` AUDIT: id=`), "has the legacy format; set the API server's --audit-log-format=json"},
	{regexp.MustCompile(`"EventList"`), "has the batches of an audit webhook; unwrap it: jq -c '.items[]'"},
	{regexp.MustCompile(`\\"auditID\\"`), "has audit events inside strings; unwrap it: jq -r .FIELD, such as .log or .message"},
	{regexp.MustCompile(`^\s*\[(?s).*"auditID"`), "is a JSON array; unwrap it: jq -c '.[]'"},
	{regexp.MustCompile(`(?m)^\s+"auditID"`), "has events over several lines; join them: jq -c ."},
	{regexp.MustCompile(`(?m)^[^{\n]+\{"kind":"Event"`), "has a prefix before each event; remove it: sed 's/^[^{]*//'"},
}

var (
	policyKind = regexp.MustCompile(`(?m)^\x{feff}?kind: *["']?Policy\b|\A\s*\{[^{]*"kind": *"Policy"`)
	// errPolicy is no problem beside a log: the two often share a directory.
	errPolicy = errors.New("is an audit policy; the log is at the API server's --audit-log-path")
)

func whyNoEvents(name string, head []byte) error {
	if policyKind.Match(head) {
		return fmt.Errorf("%s %w", name, errPolicy)
	}

	for _, format := range otherFormats {
		if format.sign.Match(head) {
			return errors.New(name + " " + format.is)
		}
	}

	return errors.New(name + " is not a Kubernetes audit log: expected one audit.k8s.io Event as JSON on each line, with RFC 3339 times")
}
