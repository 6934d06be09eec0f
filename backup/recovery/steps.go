package recovery

import (
	"context"
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"

	"fathom/backup"
	"fathom/backup/snapfile"
	"fathom/watchers/host"
)

// Step is a step of a recovery. On its node, fathom runs the same commands that it prints, unless it has a library for them.
type Step struct {
	ID       string
	Title    string
	On       string // the node
	Commands []Command
	Until    string // how one knows that it is done; may be empty

	do      func(context.Context, Node) error // in place of the commands
	repeat  bool                              // do is tried until it succeeds
	seen    func(Node, *host.Evidence) bool
	ends    []string     // programs that are ended if the kubelet does not end them
	stops   *host.Member // the step is done when that is seen to be stopped, or confirmed so
	joins   *host.Member // the step is the first with which that joins, which the user may decline
	serving bool         // the cluster works once it is done
}

// Command is a line for a shell. A step that was killed can be run again, because a line is left out unless all files in If exist, and
// none in Unless.
type Command struct {
	Line       string
	If, Unless []string
}

var plainWord = regexp.MustCompile(`^[\w@%+=:,./-]+$`)

// line returns a command whose arguments are quoted for a shell.
func line(format string, args ...string) Command {
	for _, a := range args {
		if !plainWord.MatchString(a) {
			a = "'" + strings.ReplaceAll(a, "'", `'\''`) + "'"
		}
		format = strings.Replace(format, "%s", strings.ReplaceAll(a, "%s", "%\x00s"), 1)
	}
	return Command{Line: strings.ReplaceAll(format, "%\x00s", "%s")}
}

// move never replaces anything.
func move(from, to string) Command {
	c := line("mv -T %s %s", from, to)
	c.If, c.Unless = []string{from}, []string{to}
	return c
}

func (c Command) onlyIf(files ...string) Command { c.If = append(c.If, files...); return c }

var restartKubelet = line("systemctl restart kubelet")

func (p *Plan) stamp() string  { return p.Began.UTC().Format("20060102-150405") }
func (p *Plan) member() string { return p.DataDir + "/member" }
func (p *Plan) before() string { return p.member() + ".before-" + p.stamp() }
func (p *Plan) staged() string { return p.DataDir + "/new-" + p.stamp() }
func (p *Plan) elsewhere() string {
	return path.Dir(path.Dir(p.Manifests[0])) + "/stopped-" + p.stamp()
}
func parked(manifest string) string { return host.RecoveryDir + "/" + path.Base(manifest) }

// Steps returns all steps, those that are done too.
func (p *Plan) Steps() (steps []Step) {
	if p.Back {
		return p.stepsBack()
	}
	if p.Way == Replace {
		for _, m := range p.Lost {
			steps = append(steps, p.stopLost(m), p.remove(m))
		}
		return append(steps, p.joins(p.Stay)...)
	}
	for _, m := range p.Lost {
		steps = append(steps, p.stopLost(m))
	}
	stop := p.stop("stop", "Stop the control plane on "+p.Node, p.Manifests)
	if p.Way == Restore {
		steps = append(steps, p.restoreStep(), stop)
	} else {
		steps = append(steps, stop, Step{ID: "copy", Title: "Copy the data", On: p.Node, seen: exists(p.staged() + "/member"),
			Commands: []Command{line("rm -rf %s", p.staged()), line("mkdir %s", p.staged()), line("cp -a %s %s", p.member(), p.staged()+"/part"),
				line("sync -f %s", p.staged()), line("mv -T %s %s", p.staged()+"/part", p.staged()+"/member")}})
	}
	if p.HadData {
		steps = append(steps, p.aside())
	}
	steps = append(steps, Step{ID: "swap", Title: "Put the new data in its place", On: p.Node,
		Commands: []Command{line("mv -T %s %s", p.staged()+"/member", p.member()).onlyIf(p.staged() + "/member"), line("rmdir %s", p.staged()).onlyIf(p.staged())},
		seen:     func(n Node, _ *host.Evidence) bool { return n.Exists(p.member()) && !n.Exists(p.staged()) }})
	if p.Way == NewCluster {
		steps = append(steps, p.force()...)
	}
	return append(append(steps, p.start()), p.joins([]host.Member{p.Self})...)
}

func exists(file string) func(Node, *host.Evidence) bool {
	return func(n Node, _ *host.Evidence) bool { return n.Exists(file) }
}

func (p *Plan) restoreStep() Step {
	m := backup.NewMember{Name: p.Self.Name, PeerURLs: p.Self.PeerURLs, Token: "restored-" + p.stamp()}
	return Step{ID: "restore", Title: "Restore the snapshot beside the old data", On: p.Node, seen: exists(p.staged() + "/member/wal"),
		Commands: []Command{line(fmt.Sprintf("etcdutl snapshot restore %%s --data-dir %%s --name %%s --initial-cluster %%s --initial-advertise-peer-urls %%s "+
			"--initial-cluster-token %%s --bump-revision %d --mark-compacted", backup.RevisionBump),
			p.Snapshot, p.staged(), m.Name, initialCluster(p.Self), strings.Join(m.PeerURLs, ","), m.Token)},
		do: func(ctx context.Context, n Node) error {
			m.DataDir = n.Path(p.staged())
			if err := os.RemoveAll(m.DataDir); err != nil { // of an attempt that was killed
				return err
			}
			return n.Worker.Restore(ctx, p.Snapshot, n.WorkDir, m)
		}}
}

// stop takes manifests away from the kubelet of this node. etcd closes its port seconds before it lets go of its data.
func (p *Plan) stop(id, title string, manifests []string) Step {
	s := Step{ID: id, Title: title, On: p.Node, Until: "their processes have ended", ends: host.Components}
	if len(manifests) == 1 {
		s.Until, s.ends = "its process has ended", host.Components[:1]
	}
	for _, m := range manifests {
		s.Commands = append(s.Commands, move(m, parked(m)))
	}
	s.seen = func(n Node, e *host.Evidence) bool {
		runs := slices.ContainsFunc(s.ends, func(program string) bool { return e.Process(program) != nil })
		return !slices.ContainsFunc(manifests, n.Exists) && !runs && !snapfile.InProgress(n.Path(p.member()+"/snap/db"))
	}
	return s
}

func (p *Plan) aside() Step {
	return Step{ID: "aside", Title: "Move the old data aside", On: p.Node, Commands: []Command{move(p.member(), p.before())}, seen: exists(p.before())}
}

// force starts etcd once with --force-new-cluster. Left in the manifest, the flag would throw out all other members at each start.
func (p *Plan) force() []Step {
	manifest, forced := p.Manifests[0], host.RecoveryDir+"/forced"
	stop := p.stop("unforce", "Stop etcd again, to take that flag away", p.Manifests[:1])
	stop.Commands = []Command{line("rm -f %s", manifest)}
	return []Step{{ID: "force", Title: "Start etcd with --force-new-cluster", On: p.Node, Until: "it leads, as the only member",
		Commands: []Command{line(`sed 's/^\( *- \)--data-dir=.*/&\n\1--force-new-cluster/' %s >%s`, parked(manifest), forced), line("mv %s %s", forced, manifest), restartKubelet},
		seen:     func(_ Node, e *host.Evidence) bool { return len(e.Store.Members) == 1 && e.Store.Quorum() }}, stop}
}

// start gives the manifests back. The kubelet is restarted, because it would keep its back-off, and its picture of the old cluster.
func (p *Plan) start() Step {
	s := Step{ID: "start", Title: "Start the control plane on " + p.Node, On: p.Node, Until: "etcd has a leader, and the API server is ready", serving: true}
	for _, m := range p.Manifests {
		s.Commands = append(s.Commands, move(parked(m), m))
	}
	s.Commands = append(s.Commands, restartKubelet)
	s.seen = func(n Node, e *host.Evidence) bool {
		api := e.Health[host.APIServer]
		return !slices.ContainsFunc(p.Manifests, func(m string) bool { return !n.Exists(m) }) && e.Store.Quorum() && (api.OK() || api.URL == "")
	}
	return s
}

// stopLost stops a member that is to join again, and unless the quorum holds the rest of its control plane too.
func (p *Plan) stopLost(m host.Member) Step {
	if m.Name == p.Self.Name {
		return p.stop("stop", "Stop etcd on "+p.Node, p.Manifests[:1])
	}
	s := Step{ID: "stop/" + m.Name, Title: "Stop the control plane on " + m.Name, On: m.Name, stops: &m, Until: "its etcd and its API server refuse connections",
		Commands: []Command{line("mkdir -p %s", p.elsewhere()), line("mv %s/*.yaml %s/", path.Dir(p.Manifests[0]), p.elsewhere())}}
	if p.Way == Replace {
		s.Title, s.Until, s.Commands[1] = "Stop etcd on "+m.Name, "it refuses connections", line("mv %s %s/", p.Manifests[0], p.elsewhere())
	}
	return s
}

// etcdctl returns the commands of a change of the membership, which etcd refuses while it is not safe.
func (p *Plan) etcdctl(command Command) []Command {
	var endpoints []string
	for _, m := range p.Stay {
		endpoints = append(endpoints, m.ClientURLs...)
	}
	if endpoints == nil {
		endpoints = p.Self.ClientURLs
	}
	env := line("export ETCDCTL_ENDPOINTS=%s", strings.Join(endpoints, ","))
	if p.Cert != "" {
		env.Line += line(" ETCDCTL_CACERT=%s ETCDCTL_CERT=%s ETCDCTL_KEY=%s", p.CA, p.Cert, strings.TrimSuffix(p.Cert, ".crt")+".key").Line
	}
	return []Command{env, {Line: "until etcdctl member " + command.Line + "; do sleep 2; done"}}
}

// idOf is a command's way to the ID of a member.
func idOf(m host.Member) string {
	return line(`"$(etcdctl member list | grep -F %s | cut -d, -f1)"`, " "+m.PeerURLs[0]+",").Line
}

func (p *Plan) remove(m host.Member) Step {
	return Step{ID: "remove/" + m.Name, Title: "Remove the member " + m.Name, On: p.Node, repeat: true, Commands: p.etcdctl(Command{Line: "remove " + idOf(m)}),
		seen: func(_ Node, e *host.Evidence) bool { return e.Store.Quorum() && listed(e, m) == nil },
		do: func(ctx context.Context, n Node) error {
			return n.change(ctx, p, m, func(c *clientv3.Client, id uint64, _ bool) (err error) {
				if id != 0 {
					_, err = c.MemberRemove(ctx, id)
				}
				return err
			})
		}}
}

func initialCluster(members ...host.Member) string {
	var all []string
	for _, m := range members {
		for _, peer := range m.PeerURLs {
			all = append(all, m.Name+"="+peer)
		}
	}
	return strings.Join(all, ",")
}

// joins lets the lost members join one after the other. Each begins as a learner, so that the quorum never depends on it.
func (p *Plan) joins(members []host.Member) (steps []Step) {
	for _, m := range p.Lost {
		if slices.Contains(p.LeftOut, m.Name) {
			continue
		}
		members = append(slices.Clip(members), m)
		add := Step{ID: "add/" + m.Name, Title: "Add " + m.Name + " as a learner", On: p.Node, repeat: true, joins: &m,
			Commands: p.etcdctl(line("add %s --learner --peer-urls %s", m.Name, strings.Join(m.PeerURLs, ","))),
			seen:     func(_ Node, e *host.Evidence) bool { return listed(e, m) != nil },
			do: func(ctx context.Context, n Node) error {
				return n.change(ctx, p, m, func(c *clientv3.Client, id uint64, _ bool) (err error) {
					if id == 0 {
						_, err = c.MemberAddAsLearner(ctx, m.PeerURLs)
					}
					return err
				})
			}}
		edit := func(manifest string) Command {
			return line("sed -i -e /--initial-cluster-state=/d -e %s %s",
				`s|^\( *- \)--initial-cluster=.*|\1--initial-cluster=`+initialCluster(members...)+`\n\1--initial-cluster-state=existing|`, manifest)
		}
		start := Step{ID: "join/" + m.Name, Title: "Start " + m.Name + " without its data", On: m.Name, Until: "it has joined",
			seen: func(_ Node, e *host.Evidence) bool { return listed(e, m) != nil && listed(e, m).Name != "" },
			Commands: []Command{line("[ ! -e %s ] || mv -T %s %s", p.member(), p.member(), p.before()), edit(p.elsewhere() + "/" + path.Base(p.Manifests[0])),
				line("mv %s/*.yaml %s/", p.elsewhere(), path.Dir(p.Manifests[0])), restartKubelet}}
		if own := p.Manifests[0]; m.Name == p.Self.Name {
			start.On, add.joins, start.Commands = p.Node, nil, []Command{edit(parked(own)).onlyIf(parked(own)), move(parked(own), own), restartKubelet}
			if p.HadData {
				steps = append(steps, p.aside())
			}
		}
		steps = append(steps, add, start, Step{ID: "promote/" + m.Name, Title: "Give " + m.Name + " its vote", On: p.Node, repeat: true,
			Commands: p.etcdctl(Command{Line: "promote " + idOf(m)}),
			seen:     func(_ Node, e *host.Evidence) bool { return listed(e, m) != nil && !listed(e, m).IsLearner },
			do: func(ctx context.Context, n Node) error {
				return n.change(ctx, p, m, func(c *clientv3.Client, id uint64, learner bool) (err error) {
					if learner {
						_, err = c.MemberPromote(ctx, id)
					}
					return err
				})
			}})
	}
	return steps
}

// CanGoBack reports whether the recovery can still be taken back: no member has been removed, and no client has seen the new cluster.
func (p *Plan) CanGoBack() bool {
	steps := p.Steps()
	next := slices.IndexFunc(steps, func(s Step) bool { return !slices.Contains(p.Done, s.ID) })
	return !p.Back && next >= 0 && !slices.ContainsFunc(steps[:next+1], func(s Step) bool {
		return strings.HasPrefix(s.ID, "remove/") || s.serving && slices.Contains(p.Done, s.ID)
	})
}

// stepsBack put the old data and the manifests where they were. What the recovery had put in place is moved aside in turn.
func (p *Plan) stepsBack() []Step {
	var steps []Step
	if p.Way != Replace && slices.Contains(p.Done, "stop") {
		stop := p.stop("back/stop", "Stop the control plane on "+p.Node, p.Manifests)
		stop.Commands = append(stop.Commands, line("rm -f %s", p.Manifests[0]).onlyIf(parked(p.Manifests[0])))
		away := move(p.member(), p.member()+".abandoned-"+p.stamp())
		if p.HadData {
			away = away.onlyIf(p.before())
		}
		steps = append(steps, stop, Step{ID: "back/data", Title: "Put the old data back", On: p.Node,
			Commands: []Command{away, line("mv -T %s %s", p.before(), p.member()).onlyIf(p.before())},
			seen:     func(n Node, _ *host.Evidence) bool { return !n.Exists(p.before()) }})
	}
	start := p.start()
	start.ID, start.Title, start.Until, start.serving = "back/start", "Put the manifests back", "", false
	start.Commands = append(start.Commands, line("rm -rf %s", p.staged()).onlyIf(p.staged()))
	start.seen = func(n Node, _ *host.Evidence) bool {
		return !slices.ContainsFunc(p.Manifests, func(m string) bool { return n.Exists(parked(m)) })
	}
	steps = append(steps, start)
	for _, m := range p.Lost {
		if m.Name != p.Self.Name {
			steps = append(steps, Step{ID: "back/" + m.Name, Title: "Put the manifests of " + m.Name + " back, if they were moved", On: m.Name,
				Commands: []Command{line("mv %s/*.yaml %s/", p.elsewhere(), path.Dir(p.Manifests[0]))}})
		}
	}
	return steps
}
