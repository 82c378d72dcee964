//go:build linux && amd64

package native

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/base/sched"
	"rift/internal/diskmodel"
	"rift/nemesis/lossyfs"
)

// This file injects the faults of a command's plan, and records its file calls.

// recordCalls adds the calls on the disk to an execution from now on.
func (c *commandRun) recordCalls(e *history.Execution, stage string) {
	if c.disk == nil {
		return
	}
	c.disk.SetStage(stage)
	c.disk.Observe(func(call, path string, u lossyfs.Unsynced) {
		if !e.Check && len(c.supervisor.Faults) > 0 { // each of many runs would list the same calls
			return
		}
		syncs := c.machine.Syncs()
		if call == lossyfs.CallSync { // it has been counted as it began
			syncs--
		}
		if e.More = len(e.Calls) == history.MaxExecCalls; !e.More {
			e.Calls = append(e.Calls, history.ExecCall{Call: call, Path: c.general(path), Unsynced: history.Unsynced(u), Syncs: syncs})
			c.supervisor.records.add(c, call, path)
		}
	})
}

func (c *commandRun) unsynced() history.Unsynced {
	if c.disk == nil {
		return history.Unsynced{}
	}
	return history.Unsynced(c.disk.Unsynced())
}

// shown returns a path on the disk as the user knows it.
func (c *commandRun) shown(path string) string {
	if path == "" {
		return ""
	}
	if path == "." {
		return history.WholeDisk
	}
	if inside, ok := rebase("/"+path, c.Dir, "."); ok {
		return inside
	}
	inHome, _ := rebase("/"+path, variable(c.Env, "HOME"), "~")
	return inHome
}

func (c *commandRun) general(path string) string { return lossyfs.Generalize(c.shown(path)) }

// onDisk is the inverse of general, for a pattern.
func (c *commandRun) onDisk(pattern string) string {
	dir := c.Dir
	if rest, ok := strings.CutPrefix(pattern, "~/"); ok {
		dir, pattern = variable(c.Env, "HOME"), rest
	} else if filepath.IsAbs(pattern) || pattern == "" {
		return strings.TrimPrefix(pattern, "/")
	}
	literal := strings.NewReplacer(`\`, "?", "*", "?", "[", "?")
	return filepath.Join(literal.Replace(lossyfs.Generalize(dir)), pattern)[1:]
}

// A callTrap is a fault that waits for a file call.
type callTrap struct {
	history.PlannedFault
	trap    *lossyfs.Trap
	stop    func()
	event   *history.Event // nil until it has caught its call
	crashed bool
}

// setTrap makes a fault wait for its call. A crash then kills all processes.
func (c *commandRun) setTrap(ctx context.Context, f history.PlannedFault, stage string) *callTrap {
	on := f.Trigger
	filter := lossyfs.Filter{
		Stages: []string{stage}, Before: on.On == history.OnBefore, After: on.On == history.OnAfter, Path: c.onDisk(on.Match), Nth: on.Nth,
		Fail: f.Kind == "disk-error", Failure: lossyfs.Failure(f.Args["error"]),
	}
	if on.Call != "any" {
		filter.Call = on.Call
	}
	t := &callTrap{PlannedFault: f, trap: c.disk.SetTrap(filter)}
	t.stop = sched.Start(ctx, func(ctx context.Context) {
		if p, err := t.trap.Await(ctx); err == nil {
			t.event = c.eventOf(p, on.On)
			if t.crashed = !filter.Fail; t.crashed {
				c.machine.Kill()
			}
		}
	})
	return t
}

func (c *commandRun) eventOf(p lossyfs.Passage, when string) *history.Event {
	e := &history.Event{
		Node: c.Node.Name, Time: c.supervisor.world.Now(), File: c.shown(p.File),
		Point: history.CrashPoint{When: when, Call: p.Call, Path: c.general(p.File), Stage: p.Stage},
	}
	e.Text = history.Trigger{On: when, Call: p.Call, Match: e.File}.String()
	if t := c.Dir[1:]; t != "" {
		e.Calls = strings.NewReplacer(" "+t+"/", " ", " "+t, " .").Replace(p.Recent)
	}
	if p.To != "" {
		e.Text += ` to "` + c.shown(p.To) + `"`
	}
	return e
}

// endTrap completes a fault after the processes have ended, and records its evidence.
func (c *commandRun) endTrap(ctx context.Context, t *callTrap) error {
	t.stop()
	outcome := t.trap.Release(false)
	who := "the command"
	if t.Trigger.Stage == history.StageRecovery {
		who = "the check"
	}
	e := history.Evidence{Fault: t.ID, Kind: t.Kind, Step: history.StepInject, Time: c.supervisor.world.Now(), Event: t.event}
	switch {
	case t.event == nil:
		e.Skipped, e.Unfired, e.Summary = true, true, fmt.Sprintf("never fired: %s made no such call: %s", who, t.Trigger)
		c.evidence = append(c.evidence, e)
	case t.crashed:
		return c.crash(ctx, t.PlannedFault, e, who)
	default:
		how := map[string]string{"enospc": "ENOSPC", "short": "a short write"}[t.Args["error"]]
		e.Time, e.Nodes, e.Proven, e.Effects = t.event.Time, []string{c.Node.Name}, outcome.Failed, []history.Effect{history.EffectDiskError}
		e.Summary = fmt.Sprintf("%s got %s when %s", who, cmp.Or(how, "EIO"), strings.TrimPrefix(t.event.Text, history.OnBefore+" "))
		c.evidence = append(c.evidence, e)
	}
	return nil
}

// crashAtExit injects a fault that waits for no call.
func (c *commandRun) crashAtExit(ctx context.Context, f history.PlannedFault) error {
	e := history.Evidence{Fault: f.ID, Kind: f.Kind, Step: history.StepInject, Time: c.supervisor.world.Now()}
	return c.crash(ctx, f, e, "the machine")
}

// crash completes a kill or a power failure of processes that have ended, and its evidence.
func (c *commandRun) crash(ctx context.Context, f history.PlannedFault, e history.Evidence, who string) error {
	when := cmp.Or(e.Event, &history.Event{Text: "after the command had exited"}).Text
	e.Nodes, e.Proven, e.Effects = []string{c.Node.Name}, true, []history.Effect{history.EffectExit, history.EffectKill}
	defer func() { c.evidence = append(c.evidence, e) }()
	if f.Kind != "power" {
		e.Summary = who + " was killed " + when
		return nil
	}
	sched.Sleep(ctx, time.Millisecond) // the calls of the killed threads return
	r := history.Rand(c.supervisor.Test.Seed, fmt.Sprint("command/power/", *cmp.Or(f.Trigger, new(history.Trigger))))
	lost, err := c.loseData(f, r)
	e.Summary = fmt.Sprintf("%s lost power %s, and the disk lost %s", who, when, c.describe(lost, &e))
	return err
}

// loseData leaves on the disk what survives a power failure.
func (c *commandRun) loseData(f history.PlannedFault, r *rand.Rand) (lossyfs.Lost, error) {
	loss := cmp.Or(diskmodel.Loss(f.Args["loss"]), diskmodel.All)
	if m := c.restoring; m != nil {
		return c.install(m, m.Pending.After(loss, r))
	}
	keep := lists.Map(strings.FieldsFunc(f.Args["keep"], func(r rune) bool { return r == ',' }), c.onDisk)
	lost, err := c.disk.PowerFailKeeping(keep, lossyfs.Loss(loss), r)
	if err == nil {
		err = c.disk.Remount()
	}
	if err == nil && len(lost.Names) > 0 { // the directories have been replaced
		err = c.root.Remount()
	}
	return lost, err
}

// describe says what a power failure has lost, and adds that to its evidence.
func (c *commandRun) describe(lost lossyfs.Lost, e *history.Evidence) string {
	var files, names, parts []string
	for _, f := range lost.Files {
		name := cmp.Or(c.shown(f.Path), "an unlinked file")
		if from := lost.Renamed[f.Path]; from != "" {
			name += fmt.Sprintf(", which was renamed from %s before its data was synced", from)
		} else if slices.Contains(lost.Dropped, f.Path) {
			name += ", whose pages a failed sync had dropped"
		}
		if files = append(files, name); f.Path != "" {
			e.LostFiles = append(e.LostFiles, c.general(f.Path))
		}
	}
	for _, name := range lost.Names {
		names, e.LostNames = append(names, c.shown(name)), append(e.LostNames, c.general(name))
	}
	for _, call := range lost.Calls {
		e.Calls = append(e.Calls, history.FileCall{Node: c.Node.Name, Call: call.Call, File: c.shown(call.File), To: c.shown(call.To), Count: call.Count, Fate: string(call.Fate)})
	}
	e.LostFiles, e.LostNames = slices.Compact(slices.Sorted(slices.Values(e.LostFiles))), slices.Compact(slices.Sorted(slices.Values(e.LostNames)))
	e.Measures = map[string]float64{"lost_bytes": float64(lost.Bytes()), "lost_names": float64(len(lost.Names))}
	if len(files) > 0 {
		parts = append(parts, fmt.Sprintf("%s of %s", plural.Count(int(lost.Bytes()), "byte"), firstFew(files)))
	}
	if len(names) > 0 {
		parts = append(parts, fmt.Sprintf("%s (%s)", plural.Count(len(names), "directory change"), firstFew(names)))
	}
	return cmp.Or(strings.Join(parts, " and "), "nothing")
}

func firstFew(names []string) string {
	const few = 3
	if len(names) > few {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:few], ", "), len(names)-few)
	}
	return strings.Join(names, ", ")
}
