package views

import (
	"context"
	"fmt"
	"strings"

	"fathom/ui/pane"
)

// DiscoveryError is the error for a name that cannot be resolved. Its text has the reason why discovery has failed.
type DiscoveryError struct{ error }

func (e DiscoveryError) Unwrap() error { return e.error }

// UnknownNameError is the error for a name that discovery does not list.
type UnknownNameError struct {
	name     string
	similar  []string
	isOfDump bool
	ask      func(context.Context)
}

func (e *UnknownNameError) Error() string { return e.In("this cluster") }

// In returns the message with other words for the cluster.
func (e *UnknownNameError) In(cluster string) string {
	if e.isOfDump {
		cluster = "the dump"
	}

	message := fmt.Sprintf("%q is neither a view nor a resource in %s", e.name, cluster)
	if len(e.similar) > 0 {
		message += "; did you mean " + strings.Join(e.similar, ", ") + "?"
	}

	return message
}

// Unwrap lets the screen run discovery again.
func (e *UnknownNameError) Unwrap() error { return &pane.UnknownError{Msg: e.Error(), Ask: e.ask} }
