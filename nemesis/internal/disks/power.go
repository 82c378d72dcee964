package disks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/base/remote"
	"rift/internal/base/sched"
	"rift/internal/diskmodel"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/lifecycle"
	"rift/nemesis/internal/proc"
	"rift/nemesis/lossyfs"
)

// argLoss says how much unsynced data a power failure loses: a diskmodel.Loss.
const argLoss = "loss"

// argKeep lists patterns, separated by commas, for the files that lose none of their content.
const argKeep = "keep"

// losses are those that generated faults pick from.
var losses = []string{string(lossyfs.All), string(lossyfs.RandomPages), string(lossyfs.TornSectors)}

// Power simulates a power failure.
var Power = fault.Kind{
	Name: "power",
	Doc: "Simulates a power failure: kills the nodes at the same instant and discards unsynced writes, " +
		"then restarts them with the remaining data. It also hits nodes that are already down. " +
		"Files that match one of the patterns in keep, such as keep=*.log,index, lose no data.",
	Targets:   fault.NodeTargets,
	Class:     faultclass.Power,
	Milder:    "kill",
	Simulated: true,
	Effects:   []history.Effect{history.EffectExit, history.EffectKill, history.EffectDown},
	How: "SIGKILL, without closing the connections to other nodes; then the lossy disk aborts its mount and reverts unsynced changes; " +
		"the heal remounts it and starts the node",
	Needs: needsDisk,
	Proof: "the node has written to the disk, its exit is observed through pidfds, the mount is gone, " +
		"and the reverted data is counted; mount and process are back after the heal",
	Disk:      true,
	Exclusive: true,
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		p := fault.DrawDown(r, allowed)
		p.Args = map[string]string{argLoss: losses[r.IntN(len(losses))]}
		return p
	},
	New:  newPower,
	Fits: fitsDisk,
	Able: ableDisk,
}

type power struct {
	planned history.PlannedFault
	loss    lossyfs.Loss
	keep    []string
	down    []string // nodes claimed and not yet released
	struck  []string // nodes that were down already
	atCall  bool     // it has waited for a file call
	silence silence
}

func newPower(p history.PlannedFault) (fault.Fault, error) {
	if err := fault.Check(p, fault.NodeTargets, []string{argLoss, argKeep}); err != nil {
		return nil, err
	}
	loss := cmp.Or(p.Args[argLoss], string(lossyfs.All))
	if !diskmodel.Loss(loss).Valid() {
		return nil, fault.UnknownError{Field: "power argument loss", Given: loss, Allowed: lists.Strings(diskmodel.Losses)}
	}
	keep := strings.FieldsFunc(p.Args[argKeep], func(r rune) bool { return r == ',' })
	for _, pattern := range keep {
		if err := checkPattern(p.Kind, argKeep, pattern); err != nil {
			return nil, err
		}
	}
	return &power{planned: p, loss: lossyfs.Loss(loss), keep: keep}, nil
}

// outage is the power failure of one node.
type outage struct {
	host  fault.Host
	seed  fault.Seed
	keep  []string
	disk  remote.Ref[*lossyfs.FS]
	held  proc.Held     // the node's processes
	ended time.Duration // until the processes had exited
	over  time.Duration // until the disk had reverted its data
	gone  bool          // the mount was seen to be gone
	lost  lossyfs.Lost

	wasDown   bool
	writes    int      // of the node to its disk, since the set-up
	elsewhere []string // files that it was writing outside of its disk
}

// fewWrites is more than a store writes to its data directory whenever it starts, such as a PID or
// its configuration, and less than one that keeps its data there writes under load.
const fewWrites = 20

// used reports whether the node keeps its data on the disk that has failed.
func (o outage) used() bool {
	return o.writes >= fewWrites || o.writes > 0 && len(o.elsewhere) == 0 && (!o.wasDown || o.lost.Bytes() > 0)
}

// outageTime bounds how long it may take to cut the power of real nodes.
const outageTime = time.Minute

// Inject cuts the power of all nodes at the same instant. It kills the processes itself, because
// the cluster would be too slow. A node that is already down loses what its last process had not
// synced, and remains held by the fault that stopped it.
func (f *power) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	nodes, err := fault.PickAmong(ctx, c, f.planned.Target, r, func(node string) bool { return fault.CanHit(ctx, c, node) || isDown(c, node) })
	if err != nil {
		return history.Evidence{}, err
	}
	_, f.atCall = ctx.Value(trapKey{}).(*Trap)
	var outages []outage
	for _, h := range fault.Take(c, slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return !fault.CanHit(ctx, c, node) }), f.planned.ID, "down", r) {
		f.down = append(f.down, h.Node)
		outages = append(outages, outage{host: h, seed: fault.DrawSeed(r), keep: f.keep})
	}
	if len(outages) > 0 && outages[0].host.PID != 0 {
		// This takes time on real nodes. They are not left halfway if the main phase ends.
		var cancel context.CancelFunc
		ctx, cancel = sched.WithTimeout(context.WithoutCancel(ctx), outageTime)
		defer cancel()
	}
	if len(outages) > 0 {
		err = f.fail(ctx, c, outages)
		// Let the cluster clean up, whatever the outcome.
		err = errors.Join(err, sched.Each(ctx, len(f.down), func(i int) error { return c.Kill(ctx, f.down[i]) }))
	}
	for _, node := range nodes {
		if err != nil || slices.Contains(f.down, node) {
			continue
		}
		o := outage{host: fault.Host{Node: node}, seed: fault.DrawSeed(r), keep: f.keep, wasDown: true}
		var hit bool
		if hit, err = o.strikeDown(ctx, c, f.loss); hit {
			outages, f.struck = append(outages, o), append(f.struck, node)
		}
	}
	if len(outages) == 0 && err == nil {
		return fault.SkipTarget(c, f.planned.Target), nil
	}
	var e history.Evidence
	slices.SortFunc(outages, func(a, b outage) int { return strings.Compare(a.host.Node, b.host.Node) })
	for _, o := range outages {
		e.Nodes = append(e.Nodes, o.host.Node)
	}
	if err == nil {
		f.describe(&e, outages)
	}
	return e, err
}

// isDown reports whether a node is down, and no fault needs its files.
func isDown(c fault.Cluster, node string) bool {
	_, up := c.Host(node)
	return !up && c.Board().FreeDisk(node)
}

// strikeDown fails the disk of a node that is down, and mounts it again at once. It returns false
// if the node has been started meanwhile.
func (o *outage) strikeDown(ctx context.Context, c fault.Cluster, loss lossyfs.Loss) (hit bool, err error) {
	node, start := o.host.Node, time.Now()
	defer c.Board().HoldStart(node)()
	if !isDown(c, node) {
		return false, nil
	}
	if o.disk, err = diskOf(c, node); err != nil {
		return false, err
	}
	if err := c.Kill(ctx, node); err != nil { // it may have left processes behind
		return false, err
	}
	return true, errors.Join(o.loseData(ctx, loss, start), remount.Do(o.disk))
}

// fail kills the processes of all nodes, and then fails the disks.
func (f *power) fail(ctx context.Context, c fault.Cluster, outages []outage) error {
	defer func() {
		for _, o := range outages {
			o.held.Close()
		}
	}()
	for i := range outages {
		if err := outages[i].hold(ctx, c); err != nil {
			return fmt.Errorf("cut the power of %s: %w", outages[i].host.Node, err)
		}
	}
	for _, o := range outages {
		f.silence.add(ctx, c, o.host)
	}
	start := time.Now()
	if err := killAll(ctx, c, outages); err != nil {
		return err
	}
	return sched.Each(ctx, len(outages), func(i int) error { return outages[i].strike(ctx, f.loss, start) })
}

// killAll kills the processes of all nodes at the same moment. On this machine a loop is faster
// than goroutines; other machines must not wait for each other's round trips.
func killAll(ctx context.Context, c fault.Cluster, outages []outage) error {
	var others sync.WaitGroup
	errs := make([]error, len(outages))
	for i, o := range outages {
		kill := func() {
			if err := o.kill(ctx, c); err != nil {
				errs[i] = fmt.Errorf("cut the power of %s: %w", o.host.Node, err)
			}
		}
		if o.host.Machine == nil {
			kill()
		} else {
			others.Go(kill)
		}
	}
	others.Wait()
	return errors.Join(errs...)
}

// simulated is an optional interface of a Cluster. It has what a power failure needs of nodes whose
// processes it cannot see.
type simulated interface {
	// PowerOff stops a node without closing its connections.
	PowerOff(node string)
	// WrittenElsewhere lists the files outside its lossy disk that a node has written recently.
	WrittenElsewhere(node string, within time.Duration) []string
}

// kill kills the node's processes. A simulated cluster does so itself, in no time.
func (o *outage) kill(ctx context.Context, c fault.Cluster) error {
	if s, ok := c.(simulated); ok {
		s.PowerOff(o.host.Node)
	}
	if o.host.PID == 0 {
		return c.Kill(ctx, o.host.Node)
	}
	return o.held.Signal(unix.SIGKILL)
}

// hold opens handles on a node's processes and its disk, and lists what it writes elsewhere.
func (o *outage) hold(ctx context.Context, c fault.Cluster) (err error) {
	if s, ok := c.(simulated); ok {
		o.elsewhere = slices.DeleteFunc(s.WrittenElsewhere(o.host.Node, recently), noData.MatchString)
	}
	if o.disk, err = diskOf(c, o.host.Node); err != nil || o.host.PID == 0 {
		return err
	}
	o.elsewhere, _ = writtenElsewhere.Call(ctx, o.host.Machine, o.host.PID) // it is only a hint
	o.held, err = proc.HoldFamily(ctx, o.host.Machine, o.host.PID)
	return err
}

// strike waits for the killed processes to exit, and then fails the disk.
func (o *outage) strike(ctx context.Context, loss lossyfs.Loss, start time.Time) (err error) {
	if !o.held.Ended(ctx, fault.ProofTime) {
		return fmt.Errorf("cut the power of %s: a process is still running %s after SIGKILL", o.host.Node, fault.ProofTime)
	}
	o.ended = time.Since(start)
	return o.loseData(ctx, loss, start)
}

// loseData fails the disk of a node that has no process.
func (o *outage) loseData(ctx context.Context, loss lossyfs.Loss, start time.Time) (err error) {
	if o.lost, err = failDisk.Call(ctx, o.disk, lossSpec{loss, o.seed, o.keep}); err != nil {
		return fmt.Errorf("%s: %w", o.host.Node, err)
	}
	o.over = time.Since(start)
	if o.writes, err = countWrites.Get(o.disk); err != nil {
		return err
	}
	o.gone, err = isUnmounted.Get(o.disk)
	return err
}

type lossSpec struct {
	Loss lossyfs.Loss
	Seed fault.Seed
	Keep []string `json:",omitempty"`
}

var (
	failDisk = remote.NewMethod("disk.fail", func(disk *lossyfs.FS, _ context.Context, s lossSpec) (lossyfs.Lost, error) {
		return disk.PowerFailKeeping(s.Keep, s.Loss, s.Seed.Rand())
	})
	isUnmounted = remote.NewGetter("disk.unmounted", func(disk *lossyfs.FS) (bool, error) {
		return !serves(disk), nil
	})
	countWrites = remote.NewGetter("disk.writes", func(disk *lossyfs.FS) (int, error) { return disk.Writes(), nil })
	remount     = remote.NewAction("disk.remount", func(disk *lossyfs.FS) error {
		if disk.Mounted() {
			return nil
		}
		return disk.Remount()
	})
)

// Unwritten reports whether a node has a lossy disk, and has not written to it since the set-up.
func Unwritten(c fault.Cluster, node string) bool {
	disk, err := diskOf(c, node)
	if err != nil {
		return false
	}
	writes, err := countWrites.Get(disk)
	return err == nil && writes == 0
}

// describe summarizes the outages in the evidence.
func (f *power) describe(e *history.Evidence, outages []outage) {
	var ended, over time.Duration
	var bytes, files, names, writes float64
	var lost []string
	// A node may have nothing to write, as a monitor or a replica that is cut off.
	onDisk := slices.ContainsFunc(outages, outage.used) &&
		!slices.ContainsFunc(outages, func(o outage) bool { return !o.used() && len(o.elsewhere) > 0 })
	// A node that was caught in a file call uses its disk, however little it has written so far.
	atCall := f.atCall && !slices.ContainsFunc(outages, func(o outage) bool { return len(o.elsewhere) > 0 })
	e.Proven = onDisk || atCall
	for i, o := range outages {
		ended, over = max(ended, o.ended), max(over, o.over)
		e.Proven = e.Proven && o.gone
		bytes, files, names = bytes+float64(o.lost.Bytes()), files+float64(len(o.lost.Files)), names+float64(len(o.lost.Names))
		if onDisk {
			writes += float64(o.writes)
		}
		lost = append(lost, o.describe(atCall))
		if len(o.lost.Files)+len(o.lost.Names) > 0 {
			for _, c := range o.lost.Calls {
				e.Calls = append(e.Calls, history.FileCall{Node: o.host.Node, Call: c.Call, File: c.File, To: c.To, Count: c.Count, Fate: string(c.Fate)})
			}
		}
		for _, file := range o.lost.Files {
			e.LostFiles = addPath(e.LostFiles, file.Path)
		}
		for _, name := range o.lost.Names {
			e.LostNames = addPath(e.LostNames, name)
		}
		if !o.gone {
			lost[i] += ", but its disk is still mounted"
		}
	}
	e.Applied = over
	e.Measures = map[string]float64{
		"ended_ms": fault.Milliseconds(ended), "failed_ms": fault.Milliseconds(over),
		"lost_bytes": bytes, "lost_files": files, "lost_names": names, "data_writes": writes,
	}
	e.Summary = fmt.Sprintf("cut the power of %s (%s) within %.1f ms: %s",
		fault.Named(f.planned.Target, e.Nodes), f.loss, fault.Milliseconds(over), strings.Join(lost, "; ")) + f.silence.failure
}

// addPath adds the general form of a path to a sorted list, unless that is long already.
func addPath(paths []string, path string) []string {
	const limit = 32
	path = lossyfs.Generalize(path)
	if at, found := slices.BinarySearch(paths, path); !found && path != "" && len(paths) < limit {
		return slices.Insert(paths, at, path)
	}
	return paths
}

// describe says what a node lost, or why the outage proves nothing.
func (o outage) describe(atCall bool) string {
	text := o.host.Node
	if o.wasDown {
		text += ", which was down,"
	}
	switch {
	case o.used() || atCall:
		text += " lost " + whatIsLost(o.lost)
	case o.writes == 0:
		text += " has written nothing to its data directory since setup"
	default:
		text += fmt.Sprintf(" has written to its data directory only %d times", o.writes)
	}
	if len(o.elsewhere) > 0 && (!o.used() || o.lost.Bytes() == 0) {
		const limit = 3
		text += ", and writes to files outside it: " + firstFew(o.elsewhere, limit, func(path string) string { return path })
	}
	return text
}

// whatIsLost describes what a disk lost, and names the first few files.
func whatIsLost(l lossyfs.Lost) string {
	const limit = 3
	if len(l.Files) == 0 && len(l.Names) == 0 {
		return "nothing"
	}
	var said []string
	if len(l.Files) > 0 {
		files := firstFew(l.Files, limit, func(f lossyfs.LostFile) string {
			name := cmp.Or(f.Path, "an unlinked file")
			switch {
			case l.Renamed[f.Path] != "":
				return fmt.Sprintf("%s, which was renamed from %s before its data was synced", name, l.Renamed[f.Path])
			case slices.Contains(l.Dropped, f.Path):
				return name + ", whose pages a failed sync had dropped"
			}
			return name
		})
		said = append(said, fmt.Sprintf("%d bytes in %s (%s)", l.Bytes(), plural.Count(len(l.Files), "file"), files))
	}
	if len(l.Names) > 0 {
		names := firstFew(l.Names, limit, func(s string) string { return s })
		said = append(said, fmt.Sprintf("%s (%s)", plural.Count(len(l.Names), "directory change"), names))
	}
	return strings.Join(said, " and ")
}

// firstFew lists the first of many.
func firstFew[T any](all []T, limit int, name func(T) string) string {
	var list []string
	for i, v := range all {
		if i == limit {
			list = append(list, "...")
			break
		}
		list = append(list, name(v))
	}
	return fault.Joined(list)
}

// Heal remounts the disks and starts the nodes. It keeps those that it could not start for the next
// call.
func (f *power) Heal(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	f.silence.end()
	if len(f.down) == 0 && len(f.struck) > 0 {
		return history.Evidence{Nodes: f.struck, Proven: true, Summary: "restored the power of " + fault.Joined(f.struck)}, nil
	}
	if len(f.down) == 0 {
		return fault.Skip("no node lost power"), nil
	}
	nodes, start := f.down, time.Now()
	mounted, left, err := lifecycle.Restore(ctx, c, f.planned.ID, nodes, func(node string) (time.Duration, error) { return f.restore(ctx, c, node) })
	f.down = left
	e := history.Evidence{Nodes: nodes, Proven: err == nil, Applied: time.Since(start)}
	if err != nil {
		return e, err
	}
	e.Measures = map[string]float64{"mounted_ms": fault.Milliseconds(mounted), "started_ms": fault.Milliseconds(e.Applied)}
	e.Summary = fmt.Sprintf("restored the power of %s; disks mounted within %.1f ms, processes running within %.1f ms",
		fault.Joined(nodes), e.Measures["mounted_ms"], e.Measures["started_ms"]) + lifecycle.StayDown(c.Board(), nodes)
	return e, nil
}

// restore mounts a node's disk, if it is not, and starts the node; it returns how long the disk
// took.
func (f *power) restore(ctx context.Context, c fault.Cluster, node string) (time.Duration, error) {
	start := time.Now()
	fs, err := diskOf(c, node)
	if err != nil {
		return 0, err
	}
	if err := remount.Do(fs); err != nil {
		return 0, fmt.Errorf("%s: %w", node, err)
	}
	if err := checkMounted.Do(fs); err != nil {
		return 0, fmt.Errorf("%s: %w after the remount", node, err)
	}
	took := time.Since(start)
	_, err = lifecycle.Start(ctx, c, node)
	return took, err
}
