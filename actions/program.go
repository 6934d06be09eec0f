package actions

import (
	"context"
	"time"

	"fathom/cluster"
)

// Program returns the action that starts a program of the user's for an object. line is what it runs, as untrusted text.
// run runs it and says what came of it.
func Program(name, title, line, resource string, dangerous bool, run func(context.Context) (string, error)) Action {
	a := Action{
		ID: "plugin." + name, Title: title, Verb: "plugin", Resources: []string{resource}, Timeout: longestProgram,
		Preview: func(_ context.Context, c *cluster.Cluster, _ Target, _ string) ([]string, error) {
			return []string{"This runs on your machine: " + line}, nil
		},
		Do: func(ctx context.Context, c *cluster.Cluster, _ Request) (string, error) {
			if c.ReadOnly() {
				return "", cluster.ErrReadOnly
			}
			message, err := run(ctx)
			if err != nil {
				return "", settledError{err}
			}
			return message, nil
		},
		Verify: notStarted,
	}
	if dangerous {
		a.Risk = Critical
	}
	return a
}

// longestProgram is long enough for somebody who looks at the output over lunch.
const longestProgram = 24 * time.Hour
