package house

import (
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	stepsOfScript   = regexp.MustCompile(`set -- (.*)`)
	stepsOfWorkflow = regexp.MustCompile(`step: \[(.*)\]`)
	startsSandbox   = regexp.MustCompile(`testcluster\.(Start|Sandbox|NeedSandbox)\b`)
)

// outsideCI has the build tags that CI does not set, and the packages in which make runs their tests.
// TestEveryProofIsInOneGroup covers the tag proof.
var outsideCI = map[string]string{"proof": "./...", "proof && linux": "./...", "scale": "./test/scale", "screenshots": "./test/screenshots"}

func readRepositoryFile(t *testing.T, name string) string {
	text, err := os.ReadFile(path.Join("../..", name))
	if err != nil {
		t.Fatal(err)
	}

	return string(text)
}

func readSteps(t *testing.T, file string, list *regexp.Regexp) []string {
	match := list.FindStringSubmatch(readRepositoryFile(t, file))
	if match == nil {
		t.Fatalf("%s has no list of steps", file)
	}

	return strings.Fields(strings.ReplaceAll(match[1], ",", " "))
}

func TestWorkflowRunsEveryStep(t *testing.T) {
	script := readSteps(t, ".ci/run", stepsOfScript)
	workflow := readSteps(t, ".github/workflows/ci.yaml", stepsOfWorkflow)

	if !slices.Equal(script, workflow) {
		t.Errorf(".ci/run has the steps %v, but the workflow has %v", script, workflow)
	}
}

func TestCIRunsEveryTestOnce(t *testing.T) {
	commands := listTestCommands(t, append(readSteps(t, ".ci/run", stepsOfScript), "ONCE=1")...)
	commands = slices.DeleteFunc(commands, func(c testCommand) bool { return c.tags == "termfallback" }) // a repetition on other code

	for _, file := range listTestFiles(t) {
		if file.tag != "" {
			// This also rejects the tags race and !race: a raced package has no second run that could make up for a smaller test.
			if !matchesPackage(outsideCI[file.tag], file.pkg) {
				t.Errorf("%s: no step runs the tests of this package with the build constraint %q", file.name, file.tag)
			}
			continue
		}

		for _, test := range file.tests {
			if runs := countRuns(commands, file, test); runs != 1 {
				t.Errorf("%s: .ci/run runs %s %d times, want once; see the Makefile and test/sweeps.txt", file.name, test, runs)
			}
		}

		hasSandbox := slices.ContainsFunc(commands, func(c testCommand) bool { return c.withSandbox && c.covers(file) })
		if startsSandbox.MatchString(file.text) && !hasSandbox {
			t.Errorf("%s starts a sandbox, so it must be in test/cluster", file.name)
		}
	}
}

// Without ONCE, the packages that CI leaves to later steps are part of make test.
func TestMakeTestIncludesRacedPackagesAndTheTutorial(t *testing.T) {
	unit := listTestCommands(t, "test")
	raced := listTestCommands(t, "race")

	for _, file := range listTestFiles(t) {
		for _, test := range file.tests {
			isWanted := test == "TestTutorial" || countRuns(raced, file, test) > 0
			if isWanted && countRuns(unit, file, test) != 1 {
				t.Errorf("%s: make test does not run %s once", file.name, test)
			}
		}
	}
}

// A renamed sweep would return to make test unnoticed.
func TestListedSweepsExist(t *testing.T) {
	files := listTestFiles(t)

	for line := range strings.Lines(readRepositoryFile(t, "test/sweeps.txt")) {
		fields := strings.Fields(line)
		if len(fields) == 0 || strings.HasPrefix(line, "#") {
			continue
		}

		for _, test := range fields[1:] {
			declares := func(file testFile) bool { return file.pkg == fields[0] && slices.Contains(file.tests, test) }
			if !slices.ContainsFunc(files, declares) {
				t.Errorf("test/sweeps.txt: %s has no %s", fields[0], test)
			}
		}
	}
}

func countRuns(commands []testCommand, file testFile, test string) (runs int) {
	for _, command := range commands {
		if command.covers(file) && command.selects(test) {
			runs++
		}
	}

	return runs
}
