package finding

import (
	"fmt"
	"slices"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/prose"
)

// Exit returns the exit with which the node of an anomaly went wrong, if it crashed or did not
// restart.
func Exit(run *history.Run, a checker.Anomaly) (history.NodeExit, bool) {
	_, to := downfall(run, a.Node)
	at := slices.IndexFunc(run.Exits, func(e history.NodeExit) bool { return e.Node == a.Node && e.Time == to })
	if len(a.Ops) > 0 || at < 0 {
		return history.NodeExit{}, false
	}
	return run.Exits[at], true
}

// StackDump returns the stacks of the crash or hang behind an anomaly, if a simulation has seen it.
func StackDump(run *history.Run, a checker.Anomaly) (history.StackDump, bool) {
	all := slices.DeleteFunc(slices.Clone(run.Stacks), func(d history.StackDump) bool { return d.Node != a.Node && run.Test.Exec == nil })
	if len(a.Ops) > 0 || len(all) == 0 {
		return history.StackDump{}, false
	}
	if a.Kind == noRecovery && !a.Exited { // a hang, or nothing that has a stack
		at := slices.IndexFunc(all, func(d history.StackDump) bool { return d.Signal == "" })
		return all[max(0, at)], at >= 0
	}
	// A crash that repeats is recorded only once, so it may be from before the node's last success.
	all = slices.DeleteFunc(all, func(d history.StackDump) bool { return d.Signal == "" })
	exit, exited := Exit(run, a)
	if exited && exit.Signal() == "" && exit.Code != 0 { // one of its other processes may have crashed
		all = slices.DeleteFunc(all, func(d history.StackDump) bool { return d.Time < exit.Time-leadTime })
	}
	for _, d := range slices.Backward(all) {
		if !exited || d.Time <= exit.Time {
			return d, true
		}
	}
	return history.StackDump{}, false
}

// noRecovery is the kind of anomaly of a system that does not serve again.
const noRecovery = "no-recovery"

// StackSteps returns the lines that show the stacks behind an anomaly. It returns none if the
// anomaly's own steps have a stack, or the run has recorded none.
func StackSteps(run *history.Run, a checker.Anomaly) (lines []string) {
	dump, ok := StackDump(run, a)
	if !ok || len(frames(a.Steps)) > 0 {
		return nil
	}
	var stacks []string
	threads := make(map[string][]string)
	for _, t := range dump.Threads {
		calls := calledFrom(withoutStartUp(t.Frames))
		if threads[calls] == nil {
			stacks = append(stacks, calls)
		}
		threads[calls] = append(threads[calls], t.Thread)
	}
	for _, calls := range stacks {
		switch names := threads[calls]; {
		case dump.Signal != "":
			lines = append(lines, fmt.Sprintf("%s got %s at %s, in %s.", dump.Program, dump.Signal, prose.Moment(dump.Time), calls))
		case len(names) == 1:
			lines = append(lines, fmt.Sprintf("The thread %s is in %s.", names[0], calls))
		default:
			lines = append(lines, fmt.Sprintf("%s are in %s.", plural.Count(len(names), "thread"), calls))
		}
	}
	return lines
}

// withoutStartUp returns a stack without the runtime's calls that have started its thread.
func withoutStartUp(frames []history.Frame) []history.Frame {
	for i, f := range slices.Backward(frames) {
		if !f.Runtime {
			return frames[:i+1]
		}
	}
	return frames
}

// crashSentence says where the node of an anomaly has crashed, or returns "" if that is not known.
func crashSentence(run *history.Run, a checker.Anomaly) string {
	dump, ok := StackDump(run, a)
	if !ok || dump.Signal == "" || len(dump.Threads) == 0 {
		return ""
	}
	own := dump.Threads[0].Own()
	return fmt.Sprintf("%s got %s in %s.", dump.Node, dump.Signal, calledFrom(own[:min(len(own), maxFrames)]))
}

// calledFrom lists some frames, the innermost first.
func calledFrom(frames []history.Frame) string {
	if len(frames) == 0 {
		return "code that could not be traced"
	}
	return lists.Join(frames, ", called from ", history.Frame.String)
}
