package rollout

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"fathom/analysis/diagnosis"
	"fathom/internal/coverage"
	"fathom/internal/figure"
	"fathom/internal/mask"
	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/feed"
	"fathom/watchers/kinds"
)

const (
	lookEvery = time.Second
	// restartTime is how long an API server may be away, or deny everything, because it is restarting.
	restartTime = time.Minute
	readTimeout = 15 * time.Second
)

// ending is zero while the rollout goes on.
type ending struct {
	outcome Outcome
	why     string
}

// tracker follows one target. It is not safe for concurrent use.
type tracker struct {
	Target
	settle time.Duration
	report func(Step)

	service  *diagnosis.Service
	hub      *watchers.Hub
	group    *run.Group
	watched  *watchers.Derived[observation]
	verdicts *diagnosis.Subscription
	masker   *mask.Exporter

	// clock only runs while the cluster can be read, so that an outage neither settles a rollout nor fails it.
	clock    time.Duration
	began    time.Time
	lastRead time.Time // zero before the first time
	unread   string    // why the last look has failed

	revision  *revision // nil until the expected template is there
	awaitedAt string    // the resourceVersion that has lacked it
	stability stability
	causes    causes
	traffic   traffic

	counted  State
	obstacle *diagnosis.Fault // at the last look; may be nil

	progress string
	warnings []Concern      // without those of the comparison
	gaps     []coverage.Gap // under which it is complete
	said     sets.Set[string]
}

func newTracker(service *diagnosis.Service, target Target, settle time.Duration, report func(Step)) *tracker {
	hub := service.Hub()
	group := hub.Group()

	return &tracker{
		Target: target, settle: settle, report: report,
		service: service, hub: hub, group: group, watched: target.watch(hub), verdicts: target.subscribe(group, service),
		masker: cmp.Or(target.Masker, mask.NewExporter(false)), began: time.Now(), said: sets.New[string](),
	}
}

func (t *tracker) close() {
	t.watched.Close()
	t.group.Stop()
}

func (t *tracker) run(ctx context.Context) ending {
	for again := true; again; again = run.Sleep(ctx, lookEvery, nil) {
		end := t.look(ctx)
		if t.publish(); end.outcome != "" {
			return end
		}
	}

	if t.unread != "" || t.lastRead.IsZero() {
		return ending{Unknown, "cannot be read: " + cmp.Or(t.unread, "the API server has not answered")}
	}
	return ending{TimedOut, t.progress}
}

func (t *tracker) look(ctx context.Context) ending {
	seen := t.watched.Snapshot().Value

	if why, isFinal := t.whyUnread(seen); why != "" {
		return t.missRead(why, isFinal)
	}
	if seen.state.Loading() || seen.podState.Loading() {
		return ending{}
	}

	end, err := t.pin(ctx, seen.row)
	switch {
	case ctx.Err() != nil:
		return ending{}
	case err != nil:
		return t.missRead(watchers.Explain(err), isRefusal(err))
	}

	t.tick()
	if end.outcome != "" || !t.revision.isShownBy(seen.row) || t.awaitsVerdicts() {
		return end
	}

	for _, gap := range t.verdicts.Progress().Gaps {
		t.warnOfReading(gap.String())
	}

	if job, ok := seen.row.(*kinds.JobRow); ok {
		return t.lookAtJob(ctx, job, seen.pods)
	}
	return t.lookAtWorkload(ctx, seen.row.(*kinds.WorkloadRow), seen)
}

// awaitsVerdicts keeps the first step from calling a workload stable whose Services and routes are still being read.
func (t *tracker) awaitsVerdicts() bool {
	progress := t.verdicts.Progress()
	return progress.Loading || !progress.Done && t.progress == "" && t.clock < readTimeout
}

// whyUnread returns "" if the rows are current, or loading. Pods that are forbidden only explain less.
func (t *tracker) whyUnread(seen *observation) (why string, isFinal bool) {
	isBehind := func(s feed.State) bool { return s.Phase == feed.Stale || s.Phase == feed.Connecting && !s.Loading() }

	switch health := t.hub.Health(); {
	case seen.state.Phase == feed.Denied:
		return "forbidden: needs list and watch on " + t.Of.GVR.Resource, true
	case seen.state.Phase == feed.Unsupported:
		return cmp.Or(seen.state.Why, "not served"), true
	case health.Down:
		return health.Summary(), false
	case isBehind(seen.state), isBehind(seen.podState):
		return cmp.Or(seen.state.Why, seen.podState.Why, "the watch has stopped"), false
	default:
		return "", false
	}
}

// missRead waits for an API server that has answered before, for as long as the caller allows.
func (t *tracker) missRead(why string, isFinal bool) ending {
	wasRead := !t.lastRead.IsZero()
	isOverdue := time.Since(cmp.Or(t.lastRead, t.began)) >= restartTime

	if isFinal && !wasRead || isOverdue && (isFinal || !wasRead) {
		return ending{Unknown, "cannot be read: " + why}
	}

	if t.unread == "" {
		t.say(Warning, "cannot be read, retrying: "+why, "stale: "+why)
	}
	t.unread, t.progress = why, ""

	return ending{}
}

func (t *tracker) tick() {
	if t.unread == "" && !t.lastRead.IsZero() {
		t.clock += time.Since(t.lastRead)
	}
	t.lastRead, t.unread = time.Now(), ""
}

func (t *tracker) lookAtWorkload(ctx context.Context, w *kinds.WorkloadRow, seen *observation) ending {
	if err := t.revision.identify(ctx, t.hub, w); err != nil && ctx.Err() == nil {
		t.warnOfReading("the newest pod stands for the new revision: " + watchers.Explain(err))
	}
	if why := whyHeld(w); why != "" && !t.isBeingApplied() {
		t.review(ctx, nil)
		return ending{Paused, why}
	}

	isJudged := t.verdicts.Progress().Done // asked first, so that it holds for the obstacles below
	pods := countedBy(w, t.revision.podsAmong(seen.pods, w))
	obstacle := t.verdicts.Obstacle(w, pods)
	if inFront := t.findTrafficObstacle(ctx, w, seen.services); obstacle == nil {
		obstacle = inFront
	}

	// Who may not list pods has only the controller's word.
	ready, knowsPods := countReady(pods), seen.podState.Phase == feed.Live
	isStable := isUpdated(w) && obstacle == nil && (!knowsPods || ready >= int(w.Updated)) && !t.isBeingApplied()
	stableFor := t.stability.observe(isStable, pods, t.clock)
	needed := t.stability.needed(t.settle)

	if t.count(ready, int(w.Desired), obstacle); !knowsPods {
		t.counted.Done = int(max(0, w.Ready-(w.Current-w.Updated))) // at least
	}

	progress := describeProgress(w, ready, knowsPods)
	if isStable && stableFor >= needed && isJudged {
		t.review(ctx, nil) // now that no old pod hides what has broken

		if ctx.Err() != nil {
			return ending{} // the review was cut short
		}
		if len(t.findCutOff(ctx, seen.services)) > 0 {
			return ending{} // it is the obstacle of the next look
		}
		return t.complete(progress+"; stable for "+figure.Age(needed), seen.pods)
	}
	if isStable {
		progress += "; settling for " + figure.Age(needed)
		t.counted.IsSettling = true
	}
	t.setProgress(progress)

	t.causes.noteProgress(ready)
	return t.weigh(ctx, obstacle)
}

// complete is for a workload whose pods are stable. After a failed release, those may be the pods of an earlier one.
func (t *tracker) complete(progress string, pods []*kinds.PodRow) ending {
	if t.release != nil && t.release.hasFailed.Load() && !t.revision.hasTemplateOf(t.manifest) {
		return ending{Failed, "the release has failed, and the pods that run do not have its template"}
	}

	warning, normal := splitGaps(slices.Concat(t.verdicts.Progress().Gaps, t.revision.comparison.gaps))
	t.gaps = normal
	if warning != "" {
		t.warn(unknownOf(t.ObjectName(), warning))
	}

	terminating := slices.DeleteFunc(slices.Clone(pods), func(p *kinds.PodRow) bool { return p.Class != kinds.PodTerminating })
	if len(terminating) > 0 {
		progress += "; " + figure.IsAre(len(terminating), "old pod") + " still terminating"
	}

	return ending{Complete, progress}
}

func hasFinished(job *kinds.JobRow) bool { return job.Status == "Complete" || job.Status == "Failed" }

func (t *tracker) lookAtJob(ctx context.Context, job *kinds.JobRow, pods []*kinds.PodRow) ending {
	progress := fmt.Sprintf("%d of %d succeeded, %d active, %d failed", job.Succeeded, max(job.Completions, 1), job.Active, job.Failed)

	t.count(int(job.Succeeded), int(max(job.Completions, 1)), nil)

	switch job.Status {
	case "Complete":
		return ending{Complete, progress}
	case "Suspended":
		return ending{Paused, "spec.suspend is true"}
	}

	t.setProgress(progress)
	t.causes.noteProgress(int(job.Succeeded))

	obstacle := t.verdicts.Obstacle(job, pods)
	t.obstacle = obstacle
	end := t.weigh(ctx, obstacle)

	// backoffLimit says how often its program may fail.
	isRetrying := obstacle != nil && obstacle.PodRow != nil && (obstacle.PodRow.Ended() || obstacle.PodRow.Restarts > 0)
	switch {
	case job.Status == "Failed":
		return ending{Failed, cmp.Or(job.Problem, progress)}
	case isRetrying:
		return ending{}
	default:
		return end
	}
}

func (t *tracker) setProgress(text string) {
	if text != t.progress {
		t.progress = text
		t.say(Progress, text, "")
	}
}

func (t *tracker) warn(c Concern) { t.warnings = withConcern(t.warnings, t.announce(c, false)) }

// announce reports a concern once, and returns it masked.
func (t *tracker) announce(c Concern, isProvisional bool) Concern {
	c.Why = t.masker.Text(c.Why)

	step := t.warning(c)
	step.Revision, step.isProvisional = t.revisionNumber(), isProvisional
	if t.isNews(string(c.Bearing) + step.Message) {
		t.report(step)
	}

	return *step.concern
}

// concerns returns the warnings that still hold. The caller may keep them.
func (t *tracker) concerns() []Concern {
	all := t.warnings
	if t.revision != nil {
		for _, c := range t.revision.comparison.concerns {
			all = withConcern(all, c)
		}
	}

	return all
}

func (t *tracker) warnOfReading(text string) {
	if t.isNews(text) {
		t.say(Warning, text, "")
	}
}

func (t *tracker) isNews(key string) bool {
	defer t.said.Insert(key)
	return !t.said.Has(key)
}

func (t *tracker) say(of StepType, message, summary string) {
	t.report(t.maskedStep(of, message, summary))
}

func (t *tracker) maskedStep(of StepType, message, summary string) Step {
	step := t.step(of, t.masker.Text(message))
	step.Summary = t.masker.Text(summary)
	step.Revision = t.revisionNumber()

	return step
}

// revisionNumber is 0 until the controller has recorded the revision.
func (t *tracker) revisionNumber() int64 {
	if t.revision == nil {
		return 0
	}

	return t.revision.kept.Number
}
