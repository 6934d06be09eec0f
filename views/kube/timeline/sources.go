package timeline

import (
	"cmp"
	"context"
	"strings"

	"fathom/actions"
	"fathom/analysis/history"
	"fathom/views"
	"fathom/watchers"
)

// mostJournalRecords is as many as :journal shows.
const mostJournalRecords = 2000

// sourcesOf leaves the journal and the running etcd out of a saved state, which may be another cluster's.
func sourcesOf(env *views.Env) history.Sources {
	sources := history.Sources{Hub: env.Hub, History: env.Source}
	if !env.Hub.Saved().IsZero() {
		return sources
	}

	sources.Etcd = env.Etcd
	sources.Inferred = &env.Inferred
	if env.Runner != nil && !env.IsDemo() {
		sources.Journal = func(ctx context.Context) ([]history.JournalRecord, error) { return readJournal(ctx, env) }
	}

	return sources
}

// readJournal returns the finished actions in this cluster.
func readJournal(ctx context.Context, env *views.Env) ([]history.JournalRecord, error) {
	all, err := env.Runner.Past(ctx, mostJournalRecords)
	if len(all) > 0 && env.Cluster.Recognition().Kube.UID == "" {
		env.Cluster.Recognize(ctx)
	}
	here := env.Cluster.Recognition()

	var records []history.JournalRecord
	for _, past := range all {
		isHere := past.Cluster == cmp.Or(here.Names.Context, here.Names.Cluster)
		if past.UID != "" && here.Kube.UID != "" {
			isHere = past.UID == here.Kube.UID
		}
		if !isHere || past.Object == nil || past.Status == actions.UnderWay {
			continue
		}

		records = append(records, history.JournalRecord{
			ID:        past.AuditID,
			At:        past.At,
			Resource:  watchers.GVR(past.Object.APIGroup, past.Object.APIVersion, past.Object.Resource),
			Namespace: past.Object.Namespace,
			Name:      past.Object.Name,
			UID:       past.Object.UID,
			Title:     past.Action,
			Message:   cmp.Or(strings.TrimPrefix(past.Message, past.Action+": "), past.Status),
			User:      past.Who,
			Failed:    past.Status != actions.Done.String(),
		})
	}

	return records, err
}
