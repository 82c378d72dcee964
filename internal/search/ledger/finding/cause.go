package finding

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"rift/checker"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/prose"
)

// A Cause says where a minimal failure begins, as far as shrinking can tell. It has one of Call,
// Files, Names, Window, Operation and Delay, or none. Paths have a # for each number.
type Cause struct {
	// Call is the file call that must fail, with Error unless that is EIO. Exited means that the
	// node exited because of it.
	Call   history.CrashPoint `json:"call,omitzero"`
	Error  string             `json:"error,omitempty"`
	Exited bool               `json:"exited,omitempty"`
	// Files lists those whose unsynced data a power failure must lose. Steady lists the calls on
	// them that the store made all the time while it served: write, sync, both or neither.
	Files  []string `json:"files,omitempty"`
	Steady []string `json:"steady,omitempty"`
	// Names lists the paths whose directory changes it must undo, if no data need be lost.
	Names []string `json:"names,omitempty"`
	// Window lists consecutive crash points outside ordinary work at which a crash causes the
	// failure. It begins with the earliest.
	Window []history.CrashPoint `json:"window,omitempty"`
	// Operation is the client function that got the wrong response, if no node must crash.
	Operation string `json:"operation,omitempty"`
	// Race is the function in which holds cause the failure most often, if it needs no fault.
	Race string `json:"race,omitempty"`
	// AlsoHeld lists the functions whose holds shrinking had left before it found that one.
	AlsoHeld []string `json:"also_held,omitempty"`
	// Delay is that which makes one of a command's tests fail.
	Delay *Delay `json:"delay,omitempty"`
	// Surroundings has the parts of those that shrinking could not remove.
	Surroundings history.Surroundings `json:"surroundings,omitzero"`
}

// causeOf returns the cause of a minimal failure.
func causeOf(s Shrinking, f Failure, a checker.Anomaly) *Cause {
	if f.IsTest() {
		return &Cause{Delay: delayOf(s.To), Surroundings: s.To.Test.Exec.Surroundings}
	}
	var c Cause
	run, until := s.To, seenAt(s.To, a)
	if s.Narrowed != nil {
		run, until = s.Narrowed, history.Never
	}
	faults := slices.DeleteFunc(injected(run), func(e history.Evidence) bool { return e.Time > until })
	for _, e := range faults {
		if x := faultOf(run, e, s.From.Points); x.failsCall() && x.Point != "" && c.Call.Call == "" {
			c.Call, c.Error, c.Exited = e.Event.Point, strings.TrimPrefix(Planned(run, e).Args["error"], "eio"), exitedDuring(run, e)
		}
		c.Files, c.Names = append(c.Files, e.LostFiles...), append(c.Names, e.LostNames...)
	}
	ops, alsoHeld := operations(s.To.History, a.Ops), heldIn(history.Test{Holds: s.Holds})
	switch {
	case slices.ContainsFunc(f.Faults, Fault.failsCall):
		return &Cause{Call: c.Call, Error: c.Error, Exited: c.Exited}
	case len(c.Files) > 0:
		return &Cause{Files: sorted(c.Files), Steady: steadyCalls(s.From, c.Files)}
	case len(c.Names) > 0:
		return &Cause{Names: sorted(c.Names)}
	case slices.ContainsFunc(f.Faults, Fault.kills):
		return &Cause{Window: s.Window}
	case len(ops) > 0 && !f.stops():
		return &Cause{Operation: ops[len(ops)-1].F, Race: s.Race, AlsoHeld: alsoHeld}
	}
	return &Cause{Race: s.Race, AlsoHeld: alsoHeld}
}

func sorted(all []string) []string { return slices.Compact(slices.Sorted(slices.Values(all))) }

// exitedDuring reports whether a node exited by itself while a fault was active on it.
func exitedDuring(run *history.Run, e history.Evidence) bool {
	return slices.ContainsFunc(run.Exits, func(exit history.NodeExit) bool {
		return failed(exit) && slices.Contains(e.Nodes, exit.Node) && e.Time <= exit.Time && exit.Time <= healed(run, e)
	})
}

// steadyCalls returns which of write and sync a run's nodes called on some files all the time. That
// tells a sync that is missing from one that comes too late.
func steadyCalls(run *history.Run, files []string) (calls []string) {
	const opsPerCall = 30 // one call may serve a batch of operations
	succeeded := lists.Count(run.History, func(op history.Op) bool { return op.Type == history.OK })
	for _, p := range run.Points {
		if (p.Call == "write" || p.Call == "sync") && slices.Contains(files, p.Path) && p.Count*opsPerCall >= succeeded && Ordinary(p.CrashPoint, run.Points) {
			calls = append(calls, p.Call)
		}
	}
	return sorted(calls)
}

// String describes the cause in a sentence, or returns "" if its place is not known.
func (c *Cause) String() string {
	switch {
	case c == nil:
	case c.Call.Call != "":
		return fmt.Sprintf("The call that must fail is the %s of %s.", c.Call.Call, pathName(c.Call.Path))
	case len(c.Files) > 0:
		return fmt.Sprintf("It takes the loss of unsynced data in %s.", prose.List(c.Files))
	case len(c.Names) > 0:
		return fmt.Sprintf("It takes the loss of an unsynced directory change, to %s.", strings.Join(c.Names, " or "))
	case len(c.Window) > 0:
		return fmt.Sprintf("The earliest crash that causes it comes %s.", c.Window[0])
	case c.Race != "":
		return fmt.Sprintf("It occurs most often if threads are held in %s.", c.Race)
	}
	return ""
}

// place names the cause in a few words, or returns "".
func (c *Cause) place() string {
	switch {
	case c == nil:
		return ""
	case c.Call.Call != "":
		return c.Call.Call + " of " + pathName(c.Call.Path)
	case len(c.Window) > 0:
		return c.Window[0].String()
	}
	return strings.Join(slices.Concat(c.Files, c.Names), ", ")
}

func pathName(path string) string {
	if path == "." {
		return "the data directory"
	}
	return path
}

// IDPattern matches the ID of a finding.
var IDPattern = regexp.MustCompile(`^bug-[0-9a-f]{6}\b`)

func idOf(words ...string) string {
	return fmt.Sprintf("bug-%.3x", sha256.Sum256([]byte(strings.Join(words, "\n"))))
}

// IDs returns those that the failure has by itself: its own, and those of earlier releases and
// builds.
func (f Failure) IDs() []string {
	ids := slices.Concat([]string{f.id(), f.releasedID()}, f.FormerIDs, f.Aliases)
	if f.Cause != nil && f.Cause.Race != "" { // they named a race by all holds that shrinking left
		if f.Cause.AlsoHeld != nil {
			f.Held = f.Cause.AlsoHeld
		}
		f.Cause = &Cause{Operation: f.Cause.Operation}
		ids = lists.AddOnce(ids, f.IDs()...)
	}
	return slices.DeleteFunc(ids, func(id string) bool { return id == "" })
}

// id returns the ID of the failure's bug, or "" if that is not known yet. Users keep IDs in their
// lists of known findings, so what goes into one must not change.
func (f Failure) id() string {
	needs := f.needs()
	switch harmed := slices.ContainsFunc(needs, Fault.harmsFiles); {
	case f.is(verdict.Assertion) && f.located(), f.IsTest():
		return cmp.Or(f.UnmaskedID, idOf(f.family()))
	case f.Minimal && f.Cause == nil: // an earlier release has shrunk it
		return f.releasedID()
	case f.located() && !harmed:
		return idOf(f.family())
	case !f.Minimal: // damaged files make a store crash in many places
		return ""
	}
	return idOf(append(f.whatBroke(), f.where()...)...)
}

// whatBroke describes the symptom of a minimal failure, without what varies between the runs that
// show one bug. The more is known about the cause, the less the symptom has to say.
func (f Failure) whatBroke() []string {
	c := f.Cause
	onDisk := c.Call.Call != "" || len(c.Files)+len(c.Names) > 0
	var what string
	switch {
	case f.stops() && onDisk: // each way to tear a file gives another error
		return []string{"stops"}
	case f.stops():
		return []string{f.family()}
	case (onDisk || len(c.Window) > 0) && f.family() != outage: // any checker may notice the loss
		what = wrongData
	case len(f.needs()) == 0 && len(f.heldFunctions()) > 0:
		return nil
	case c.Operation != "":
		return []string{f.effect(), c.Operation}
	default:
		what = f.effect()
	}
	if f.Nodes > 1 {
		return []string{what, "cluster"}
	}
	return []string{what}
}

// where describes what a minimal failure needs. Once the place on disk is known, the other faults
// only lead the store there.
func (f Failure) where() (words []string) {
	c, needs := f.Cause, f.needs()
	switch {
	case c.Call.Call != "":
		return []string{"call", c.Call.Call, c.Call.Path, c.Call.Stage, c.Error, fmt.Sprint(c.Exited)}
	case len(c.Files) > 0:
		torn := slices.ContainsFunc(needs, func(x Fault) bool { return x.Class == tornWrite })
		return slices.Concat([]string{"files", fmt.Sprint(torn)}, c.Files, []string{"steady"}, c.Steady)
	case len(c.Names) > 0:
		return append([]string{"names"}, c.Names...)
	case len(c.Window) > 0:
		first := c.Window[0]
		if f.stops() { // the error tells apart what the stage would
			first.Stage = ""
		}
		return []string{"window", first.When, first.Call, first.Path, first.Stage}
	case len(needs) == 0:
		return append([]string{"held"}, f.heldFunctions()...)
	}
	for _, x := range needs {
		words = append(words, x.Class+"@"+x.During)
	}
	return append([]string{"faults"}, sorted(words)...)
}
