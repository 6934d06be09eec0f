package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"fathom/backup/snapfile"
	"fathom/cluster"
	"fathom/internal/run"
	"fathom/watchers/feed"
	"fathom/watchers/snapdate"
)

// TooOld is the age from which on the newest snapshot causes a warning. It allows for one snapshot a day, plus an hour.
const TooOld = 25 * time.Hour

// Row is a snapshot in the folder. It is immutable.
type Row struct {
	snapfile.File
	Date   snapdate.Date // an archive has only the file's time until it is verified
	Brief  *Brief        // nil if it has not been or could not be read; see Why
	Why    string        // why Brief is missing; untrusted
	Unseen bool          // the file is not to blame for Why: access is denied, or the worker could not be started
	Status *Status       // result of the last verification since fathom was started, or nil
	Job    *Job          // the last verification or drill since fathom was started, or nil
}

// ID implements watchers.Row.
func (r *Row) ID() string { return r.Path }

// GetNamespace implements watchers.Row.
func (r *Row) GetNamespace() string { return "" }

// GetName implements watchers.Row.
func (r *Row) GetName() string { return r.Name }

// Kind is the kind of a job.
type Kind string

// The kinds of jobs.
const (
	Verifying Kind = "verification"
	Drilling  Kind = "drill"
)

// Job is a verification or a drill of a file. It is immutable.
type Job struct {
	Kind        Kind
	Began       time.Time
	Ended       time.Time // zero while it is running
	Step        string
	Done, Total int64   // progress of the step; Total is 0 if unknown
	Report      *Report // if it is a drill that was completed
	Status      *Status // if it is a verification
	Err         string  // why there is no result; untrusted
}

// Snapshot is an immutable snapshot of the folder's state.
type Snapshot struct {
	Gen    uint64 // increases with every snapshot; 0 if the folder has not been read yet
	Dir    string // empty if no folder was configured
	State  feed.State
	Rows   []*Row // by their dates, newest first, including unfinished ones
	Others int    // number of other files
	Free   int64  // free space on the folder's disk, in bytes; 0 if unknown
	Newest *Row   // the newest that seems to be complete, or nil
	Recent bool   // snapshots that were saved in other folders long ago have not been looked for yet
}

// Find returns the row of a file.
func (s *Snapshot) Find(path string) *Row {
	for _, r := range s.Rows {
		if r.Path == path {
			return r
		}
	}
	return nil
}

// Options configures a Folder.
type Options struct {
	Dir string // empty if there is none
	// Saved returns the snapshots that fathom has saved in any folder. It may be slow, and may be nil. Unless
	// all is set, which it is while the user is looking, it may leave out those that were saved long ago.
	Saved    func(ctx context.Context, all bool) ([]string, error)
	WorkDir  string        // for drills; if empty, the system's temporary folder
	StateDir string        // where drills are noted; may be empty
	Live     *cluster.Etcd // what drills compare with; may be nil
	Worker   Worker
	// Every is the interval for reading the folder, by default a minute. Closely is the interval while the user is
	// looking at the folder or a snapshot is being written, by default two seconds.
	Every, Closely time.Duration
}

// Folder watches the folder with snapshots, and verifies or drills them on request, one at a time. It does nothing if
// no folder is configured.
type Folder struct {
	o     Options
	group *run.Group
	wake  chan struct{} // contains a token if the folder should be read
	cur   atomic.Pointer[Snapshot]

	mu      sync.Mutex
	gen     uint64
	lookers int
	recent  bool      // see Snapshot.Recent
	saved   []string  // of Options.Saved
	asked   time.Time // when these were; zero: they are to be asked for
	rows    []*Row
	others  int
	room    int64
	state   feed.State
	insides map[string]inside
	jobs    map[string]*Job    // the last job for each file
	checked map[string]*Status // the last verification of each file
	running string             // the file of the running job
	give    context.CancelFunc // cancels that job
}

// inside is what was found in a file with this size and time.
type inside struct {
	size  int64
	at    time.Time
	brief *Brief
	why   string
	seen  bool // the user was looking
}

// unnamed is the state if there is no folder, and no snapshot elsewhere.
var unnamed = feed.State{Phase: feed.Unsupported, Why: "no backup directory configured; set --backup-dir or FATHOM_BACKUP_DIR"}

// Watch watches a folder until the group ends.
func Watch(g *run.Group, o Options) *Folder {
	o.Every = cmp.Or(o.Every, time.Minute)
	o.Closely = cmp.Or(o.Closely, 2*time.Second)
	f := &Folder{o: o, group: g, wake: make(chan struct{}, 1), insides: map[string]inside{}, jobs: map[string]*Job{}, checked: map[string]*Status{}}
	f.state, f.recent = feed.State{Phase: feed.Connecting}, o.Saved != nil
	if o.Dir == "" && o.Saved == nil {
		f.state = unnamed
	}
	f.publish()
	if o.Dir != "" || o.Saved != nil {
		g.Go("backups: the folder", f.watch)
	}
	return f
}

// Snapshot returns the latest snapshot. It is never nil.
func (f *Folder) Snapshot() *Snapshot { return f.cur.Load() }

// Dir returns the folder, or "" if none is configured.
func (f *Folder) Dir() string { return f.o.Dir }

// WorkDir returns where copies are made, or "" for the directory for temporary files.
func (f *Folder) WorkDir() string { return f.o.WorkDir }

// Look makes the folder be read more often, until the function that it returns is called.
func (f *Folder) Look() (leave func()) {
	f.mu.Lock()
	f.lookers++
	f.mu.Unlock()
	f.Refresh()
	return sync.OnceFunc(func() {
		f.mu.Lock()
		f.lookers--
		f.mu.Unlock()
	})
}

// Refresh reads the folder soon.
func (f *Folder) Refresh() {
	f.mu.Lock()
	f.asked = time.Time{}
	f.mu.Unlock()
	run.Wake(f.wake)
}

func (f *Folder) watch(ctx context.Context) {
	for ctx.Err() == nil {
		elsewhere, all := f.elsewhere(ctx)
		f.read(ctx, elsewhere, all)
		f.lookInside(ctx)
		run.Sleep(ctx, f.next(), f.wake)
	}
}

// next returns the time until the folder is read again.
func (f *Folder) next() time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.lookers > 0 || slices.ContainsFunc(f.rows, func(r *Row) bool { return r.Writing }) {
		return f.o.Closely
	}
	return f.o.Every
}

// elsewhere returns the snapshots that fathom saved in other folders and that still exist. Their names are paths.
func (f *Folder) elsewhere(ctx context.Context) (files []snapfile.File, all bool) {
	f.mu.Lock()
	saved, again := f.saved, f.o.Saved != nil && time.Since(f.asked) >= f.o.Every
	all = again && f.lookers > 0
	if again {
		f.asked = time.Now()
	}
	f.mu.Unlock()
	if again {
		if found, err := f.o.Saved(ctx, all); err == nil {
			saved = found
		}
		f.mu.Lock()
		f.saved = saved
		f.mu.Unlock()
	}
	for _, path := range saved {
		if dir, err := filepath.Abs(f.o.Dir); f.o.Dir != "" && (err != nil || filepath.Dir(path) == dir) {
			continue
		}
		if file, ok := snapfile.Look(path); ok {
			file.Name = path
			files = append(files, file)
		}
	}
	return files, all
}

// read reads the folder and publishes its state, including the files that are elsewhere.
func (f *Folder) read(ctx context.Context, elsewhere []snapfile.File, all bool) {
	var files []snapfile.File
	var others int
	var room int64
	var err error
	if f.o.Dir != "" {
		files, others, err = snapfile.List(f.o.Dir)
		if free, rerr := snapfile.Free(f.o.Dir); rerr == nil { // otherwise unknown
			room = free
		}
	}
	rows := f.dateFiles(ctx, append(files, elsewhere...))
	now := time.Now()
	f.mu.Lock()
	f.recent = f.recent && !all
	switch {
	case err != nil && f.state.Phase == feed.Live:
		f.state = feed.State{Phase: feed.Stale, Since: f.state.Since, Why: err.Error()}
	case err != nil && f.state.Phase != feed.Stale:
		f.state = feed.State{Phase: feed.Connecting, Why: err.Error()}
	case err != nil:
		f.state.Why = err.Error()
	default:
		if f.state = (feed.State{Phase: feed.Live, Since: now}); f.o.Dir == "" && len(elsewhere) == 0 {
			f.state = unnamed
		}
		f.others, f.room = others, room
		f.rows = rows
	}
	f.mu.Unlock()
	f.publish()
}

// lookInside reads the revisions of new files, with one worker for all of them.
func (f *Folder) lookInside(ctx context.Context) {
	var todo []string
	f.mu.Lock()
	for _, r := range f.rows {
		if in, ok := f.insides[r.Path]; r.Part || r.Damage != "" || r.Compression != "" || ok && in.size == r.Size && in.at.Equal(r.Modified) {
			continue
		}
		todo = append(todo, r.Path)
	}
	f.mu.Unlock()
	for len(todo) > 0 && ctx.Err() == nil {
		n := f.brief(ctx, todo)
		todo = todo[n:]
		f.publish()
	}
}

// briefTimeout is the timeout for reading files with one worker.
var briefTimeout = time.Minute

// brief asks a worker about files, and returns how many it has processed: at least one, even if that file crashed the
// worker.
func (f *Folder) brief(ctx context.Context, files []string) int {
	ctx, cancel := context.WithTimeout(ctx, briefTimeout)
	defer cancel()
	note := func(path string, b *Brief, why string, seen bool) {
		f.mu.Lock()
		defer f.mu.Unlock()
		for _, r := range f.rows {
			if r.Path == path {
				f.insides[path] = inside{size: r.Size, at: r.Modified, brief: b, why: why, seen: seen}
			}
		}
	}
	p, err := f.o.Worker.start(ctx, Request{Op: OpBrief, Files: files})
	if err != nil {
		for _, path := range files {
			note(path, nil, err.Error(), false)
		}
		return len(files)
	}
	defer func() { _ = p.stop() }()
	for i, path := range files {
		r, err := p.reply()
		switch damage, ok := errors.AsType[*DamageError](err); {
		case err == nil:
			note(path, r.Brief, "", true)
		case ok && r.Err != "": // this is an answer
			note(path, nil, r.Err, true)
		case ctx.Err() != nil: // we have stopped the worker
			note(path, nil, fmt.Sprintf("inspection timed out after %s: the disk is slow or unresponsive", briefTimeout), false)
			return i + 1
		case ok:
			note(path, nil, damage.What, true)
			return i + 1
		default:
			note(path, nil, err.Error(), false)
			return i + 1
		}
	}
	return len(files)
}

// publish publishes the current state.
func (f *Folder) publish() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.gen++
	s := &Snapshot{Gen: f.gen, Dir: f.o.Dir, State: f.state, Others: f.others, Free: f.room, Recent: f.recent}
	if f.state.Phase == feed.Connecting && f.state.Why == "" {
		s.Gen = 0
	}
	for _, r := range f.rows {
		c := *r
		if in, ok := f.insides[c.Path]; ok && in.size == c.Size && in.at.Equal(c.Modified) {
			c.Brief, c.Why, c.Unseen = in.brief, in.why, !in.seen
		}
		if c.Compression != "" { // nothing is unpacked unasked: the copy would hold every Secret
			c.Why, c.Unseen = "compressed with "+c.Compression+"; contents unknown until verified", true
		}
		if j := f.jobs[c.Path]; j != nil && !c.Modified.After(j.Began) { // unless the file has been replaced since
			c.Job = j
		}
		if st := f.checked[c.Path]; st != nil && st.Size == c.Size && st.Modified.Equal(c.Modified) {
			if c.Status = st; st.Inside != nil && c.Compression != "" {
				c.Brief, c.Damage, c.Sum = &Brief{st.Revision, st.StorageVersion}, "", st.Verified
				c.Date = st.Date
			}
		}
		s.Rows = append(s.Rows, &c)
	}
	sortNewestFirst(s.Rows)
	if i := slices.IndexFunc(s.Rows, (*Row).seemsComplete); i >= 0 {
		s.Newest = s.Rows[i]
	}
	f.cur.Store(s)
}

// Drill starts a drill of a file. The error says why that is not possible now.
func (f *Folder) Drill(path string) error {
	return f.begin(Drilling, path, func(ctx context.Context, j *Job, tell func()) {
		r, err := Drill(ctx, DrillOptions{File: path, Live: f.o.Live, Dir: f.o.WorkDir, StateDir: f.o.StateDir, Worker: f.o.Worker, Progress: f.progress(j, tell)})
		f.mu.Lock()
		defer f.mu.Unlock()
		if j.Report = &r; err != nil {
			j.Report, j.Err = nil, err.Error()
		}
	})
}

// Verify starts verifying a file. The error says why that is not possible now.
func (f *Folder) Verify(path string) error {
	return f.begin(Verifying, path, func(ctx context.Context, j *Job, tell func()) {
		progress := f.progress(j, tell)
		st, err := Read(ctx, path, f.o.WorkDir, func(file string) (Inside, error) {
			progress("inspecting the database", 0, 0)
			return f.o.Worker.Inspect(ctx, file)
		}, func(done, total int64) { progress("checking the SHA-256", done, total) })
		f.mu.Lock()
		defer f.mu.Unlock()
		if err != nil {
			j.Err = err.Error()
			return
		}
		j.Status = &st
		f.checked[path] = &st
	})
}

// GiveUp cancels the running job. It returns false if there is none.
func (f *Folder) GiveUp() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.give == nil {
		return false
	}
	f.give()
	return true
}

// progress returns a function that records the progress of a job. It publishes at most ten times a second.
func (f *Folder) progress(j *Job, tell func()) func(string, int64, int64) {
	var last time.Time
	return func(step string, done, total int64) {
		f.mu.Lock()
		news := j.Step != step
		j.Step, j.Done, j.Total = step, done, total
		f.mu.Unlock()
		if now := time.Now(); news || now.Sub(last) > feed.MinPublish {
			last = now
			tell()
		}
	}
}

func (f *Folder) begin(kind Kind, path string, do func(context.Context, *Job, func())) error {
	if f.o.Worker.Refused != "" {
		return errors.New(f.o.Worker.Refused)
	}
	f.mu.Lock()
	if f.running != "" {
		defer f.mu.Unlock()
		return fmt.Errorf("%s is still being checked: only one check can run at a time", f.running)
	}
	ctx, cancel := context.WithCancel(f.group.Context())
	j := &Job{Kind: kind, Began: time.Now()}
	f.running, f.give = path, cancel
	f.mu.Unlock()
	// Publish a copy, because the job itself changes.
	tell := func() {
		f.mu.Lock()
		c := *j
		f.jobs[path] = &c
		f.mu.Unlock()
		f.publish()
	}
	tell()
	started := f.group.Go("backups: "+string(kind), func(context.Context) {
		defer cancel()
		defer func() { // even after a panic, which ends fathom
			f.mu.Lock()
			j.Ended = time.Now()
			f.running, f.give = "", nil
			f.mu.Unlock()
			tell()
		}()
		do(ctx, j, tell)
	})
	if !started {
		cancel()
		return errors.New("fathom is shutting down")
	}
	return nil
}
