package workloadrules

import (
	"fathom/analysis/mesh"
	"fathom/analysis/needs"
)

// JudgesVariable reports whether a check can depend on the literal value of an environment variable. A rule that begins to read
// such values has to be added here, or the rollouts that change them are not compared.
func JudgesVariable(name, value string) bool {
	isOnCommandLine := absolutePath.MatchString(value) || expansion.MatchString(value) // see [containerChecker.commandLine]
	return isOnCommandLine || needs.BearsOnAddresses(name, value) || name == mesh.LinkerdPolicyVariable
}
