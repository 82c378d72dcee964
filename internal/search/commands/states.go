package commands

import (
	"fmt"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/diskmodel"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/guarantee"
	"rift/internal/search/soak"
	"rift/internal/search/soak/part"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
	"rift/nemesis/lossyfs"
)

// A command's run is exact, so its nth file call is the same in every run with the same seed. A
// crash comes right before a call. The files are then as after the call before it, and the command
// has acknowledged as much as it will by then.

// Limits on the states.
const (
	maxAlike      = 2  // failures of one fault at one kind of call; further such states are skipped
	maxRecoveries = 20 // different series of calls with which the check recovers
	maxInRecovery = 50 // calls of one of those at which it is crashed
)

// A state is the faults of one run.
type state struct {
	faults []history.PlannedFault
	call   int    // the index of the call that the last fault waits for
	kind   string // is the same for the same fault at the same kind of call
	rank   int    // is lower for a milder fault
	round  int    // see rounds
	leads  bool   // it is the first of its class
	taken  bool   // it has begun, or was skipped
	done   bool   // its run has ended
}

// crashes reports whether the state begins with a crash, rather than with a disk error.
func (s state) crashes() bool { return s.faults[0].Kind != "disk-error" }

// class names the state's kind of fault. A valid soak has tried a state of each class.
func (s state) class() string {
	switch f := s.faults[0]; {
	case !s.crashes() && (f.Trigger.Call == lossyfs.CallWrite || f.Trigger.Call == lossyfs.CallSync):
		return "a failed " + f.Trigger.Call
	case f.Kind != "power":
		return "a " + f.Kind + " fault"
	case f.Trigger == nil:
		return "a power failure after the exit"
	default:
		return "a power failure with loss=" + diskmodel.Loss(f.Args["loss"]).Kind()
	}
}

// States are the crash states and disk errors of a command. Those that crash the check come last,
// since they follow from the runs of the others.
type States struct {
	Part   part.Part // the share of them to try
	TryAll bool      // even those that are like others which have failed

	test    history.Test
	kinds   []string
	calls   []history.ExecCall
	bound   string          // see [ledger.Command]
	paths   map[string]bool // of those
	all     []state
	first   int   // how many of them do not crash the check
	queue   []int // the indexes of those that may be left, in the order in which to try them
	skipped int
	failed  map[string]int  // by the kind of the state
	killed  map[int]bool    // the calls at which a mere kill has failed
	ways    map[string]bool // in which the check has changed the command's files

	checklists map[faultclass.Class]guarantee.Checklist // nil outside a soak
}

// crashAt returns a crash before the call with an index, in a stage. It is a power failure with a
// kind of loss, or a kill if that is empty.
func crashAt(call int, loss, stage string) history.PlannedFault {
	f := history.PlannedFault{Kind: "kill", Target: "one", For: history.Duration(time.Millisecond)}
	if f.Trigger = (&history.Trigger{On: history.OnBefore, Call: "any", Nth: call + 1, Stage: stage}); loss != "" {
		f.Kind, f.Args = "power", map[string]string{"loss": loss}
	}
	return f
}

func (s *States) add(call, rank int, kind string, faults ...history.PlannedFault) {
	if slices.ContainsFunc(faults, func(f history.PlannedFault) bool { return !s.allows(f.Kind) }) {
		return
	}
	if s.first > 0 { // the first states are queued once they are sorted
		s.queue = append(s.queue, len(s.all))
	}
	s.all = append(s.all, state{faults: faults, call: call, kind: kind, rank: rank})
	s.count(len(s.all)-1, guarantee.Checklist{Total: 1})
}

// beginChecklists returns the counts of this part's states by class, and keeps them up to date.
func (s *States) beginChecklists() map[faultclass.Class]guarantee.Checklist {
	s.checklists = make(map[faultclass.Class]guarantee.Checklist)
	for i := range s.all {
		s.count(i, guarantee.Checklist{Total: 1})
	}
	return s.checklists
}

// finish notes that the run of the state with an index has ended.
func (s *States) finish(i int) {
	if !s.all[i].done {
		s.all[i].done = true
		s.count(i, guarantee.Checklist{Done: 1})
	}
}

// count adds to the checklist that has the state with an index.
func (s *States) count(i int, more guarantee.Checklist) {
	if s.checklists != nil && (i >= s.first || s.Part.Has(i+1)) {
		class := faultclass.SetOf(lists.Map(runspec.FaultKinds(s.all[i].faults), nemesis.ClassOf)...).Class()
		s.checklists[class] = s.checklists[class].Plus(more)
	}
}

func (s *States) allows(kind string) bool { return len(s.kinds) == 0 || slices.Contains(s.kinds, kind) }

func withFaults(t history.Test, faults ...history.PlannedFault) history.Test {
	t.Plan = nemesis.Text(faults)
	return t
}

// Len returns the number of states that are known so far.
func (s *States) Len() int { return len(s.all) }

// Test returns the test of the state with an index.
func (s *States) Test(i int) history.Test { return withFaults(s.test, s.all[i].faults...) }

// Describe names the state with an index: "loss=all at call 3: sync log".
func (s *States) Describe(i int) string {
	one := s.all[i]
	last := one.faults[len(one.faults)-1]
	where := "after the exit"
	switch {
	case i >= s.first:
		where = fmt.Sprintf("then at call %d of the check", one.call+1)
	case one.call < len(s.calls):
		last, where = one.faults[0], fmt.Sprintf("at call %d: %s %s", one.call+1, s.calls[one.call].Call, s.calls[one.call].Path)
	}
	for _, name := range []string{"loss", "error"} {
		if value := last.Args[name]; value != "" {
			return fmt.Sprintf("%s=%s %s", name, value, where)
		}
	}
	return where
}

func (s *States) classes() []string {
	return lists.Map(lists.Filter(s.all, func(one state) bool { return one.leads }), state.class)
}

// Next returns the index of the next state that is worth a run. It returns false if there is none,
// or none until the runs in progress have ended.
func (s *States) Next() (int, bool) {
	for ; len(s.queue) > 0; s.queue = s.queue[1:] {
		i := s.queue[0]
		switch one := &s.all[i]; {
		case one.taken, i < s.first && !s.Part.Has(i+1):
		case s.TryAll || s.failed[one.kind] < maxAlike && !(i < s.first && s.killed[one.call] && one.crashes()): // milder ones come first
			return i, true
		default:
			one.taken, s.skipped = true, s.skipped+1
		}
	}
	return 0, false
}

// run returns the run of the state with an index, which Next then leaves out.
func (s *States) run(i int) soak.Run {
	s.all[i].taken = true
	return soak.Run{Test: s.Test(i), Source: statesSource, Turn: i, Style: s.Describe(i), Faults: runspec.FaultKinds(s.all[i].faults), MustFinish: s.all[i].leads, Screen: true}
}

// find returns the index of a run's state. Those that crash the check have no fixed one.
func (s *States) find(r ledger.Run) (int, bool) {
	if r.Key == "" { // an earlier release has numbered them differently
		for i, one := range s.all[:s.first] {
			if s.Describe(i) == r.Style && slices.Equal(runspec.FaultKinds(one.faults), r.Faults) {
				return i, true
			}
		}
		return 0, false
	}
	if r.Turn < s.first || r.Turn < len(s.all) && soak.Key(s.Test(r.Turn)) == r.Key {
		return r.Turn, true
	}
	for i := s.first; i < len(s.all); i++ {
		if soak.Key(s.Test(i)) == r.Key {
			return i, true
		}
	}
	return 0, false
}

// Learn records the run of the state with an index. If its check has recovered in a new way, Learn
// adds the states that crash it, and returns true.
func (s *States) Learn(i int, run *history.Run, failed bool) bool {
	one := s.all[i]
	if s.all[i].taken = true; failed {
		s.failed[one.kind]++
		s.killed[one.call] = s.killed[one.call] || i < s.first && one.faults[0].Kind == "kill"
	}
	check, _ := run.LastCheck()
	calls := s.recoveryCalls(check)
	way := fmt.Sprint(slices.Compact(lists.Map(calls, func(n int) history.CrashPoint { return check.Calls[n].Point("") })))
	if failed || i >= s.first || !one.crashes() || len(calls) == 0 || s.ways[way] || len(s.ways) == maxRecoveries {
		return false
	}
	s.ways[way] = true
	s.addRecovery(one, check, calls)
	return true
}

// recoveryCalls returns the indexes of a check's first calls on the command's files.
func (s *States) recoveryCalls(check history.Execution) (calls []int) {
	for n, c := range check.Calls {
		if len(calls) < maxInRecovery && s.paths[c.Path] {
			calls = append(calls, n)
		}
	}
	return calls
}

// addRecovery adds the states that follow another with a crash at some calls of its check.
func (s *States) addRecovery(after state, check history.Execution, calls []int) {
	for _, n := range calls {
		c := check.Calls[n]
		u := history.Unsynced{Names: c.Unsynced.Names, Files: c.Unsynced.Files} // so that no file is torn
		if after.faults[0].Kind == "kill" {                                     // on a recorded disk, the check has seen only its own
			left := s.calls[after.call].Unsynced
			u.Names, u.Files = u.Names || left.Names, max(u.Files, left.Files)
		}
		losses := lists.Strings(s.likely(u))
		if n > 0 {
			losses = slices.Insert(losses, 0, "")
		}
		for _, loss := range losses {
			s.add(n, 0, fmt.Sprint("recovery ", loss, " ", c.Call, c.Path), append(slices.Clone(after.faults), crashAt(n, loss, history.StageRecovery))...)
		}
	}
}
