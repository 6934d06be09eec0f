package house

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// testCommand is a `go test` in the Makefile.
type testCommand struct {
	module      string   // its directory, such as "." or "./cmd/sandbox"
	packages    []string // patterns, relative to the repository
	run, skip   *regexp.Regexp
	tags        string
	withSandbox bool
}

// listTestCommands returns what make would run with these arguments.
func listTestCommands(t *testing.T, args ...string) (commands []testCommand) {
	dryRun := exec.Command("make", append([]string{"-n", "-C", "../.."}, args...)...)
	dryRun.Env = append(os.Environ(), "MAKEFLAGS=", "ONCE=") // a make that runs this test passes its variables on

	out, err := dryRun.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", dryRun, err, out)
	}

	for line := range strings.Lines(string(out)) {
		if strings.Contains(line, " test -vet=off ") {
			commands = append(commands, parseTestCommand(line))
		}
	}

	return commands
}

func parseTestCommand(line string) testCommand {
	command := testCommand{module: "."}

	words := strings.Fields(strings.ReplaceAll(line, "'", ""))
	for i, word := range words {
		switch {
		case word == "cd":
			command.module = "./" + words[i+1]
		case word == "FATHOM_SANDBOX_TEST=1":
			command.withSandbox = true
		case word == "-run":
			command.run = regexp.MustCompile(words[i+1])
		case word == "-skip":
			command.skip = regexp.MustCompile(words[i+1])
		case word == "-tags":
			command.tags = words[i+1]
		case strings.HasPrefix(word, "./"):
			command.packages = append(command.packages, command.module+strings.TrimPrefix(word, "."))
		}
	}

	return command
}

func (c testCommand) covers(file testFile) bool {
	return c.module == file.module && slices.ContainsFunc(c.packages, func(pattern string) bool { return matchesPackage(pattern, file.pkg) })
}

func (c testCommand) selects(test string) bool {
	isChosen := c.run == nil || c.run.MatchString(test)
	isSkipped := c.skip != nil && c.skip.MatchString(test)

	return isChosen && !isSkipped
}

func matchesPackage(pattern, pkg string) bool {
	if parent, isTree := strings.CutSuffix(pattern, "..."); isTree {
		return strings.HasPrefix(pkg+"/", parent)
	}

	return pattern == pkg
}
