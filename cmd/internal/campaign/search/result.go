package search

import (
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/harness/history"
)

// NotMade is the entry in Result.Broke for a seed that could not run.
const NotMade = "simulation: could not run"

// Result is the outcome of one seed: a line of a worker's output.
type Result struct {
	Seed    int64
	Verdict checker.Verdict
	// Broke names each checker that found a violation, with the kind of its first one. It is
	// sorted.
	Broke   []string
	Reason  string
	Dir     string        // of a run that was kept
	Command string        // reproduces the run
	Virtual time.Duration // length of the run
	Wall    time.Duration // real time taken, including the check
	// Instant is from the start of the load to the last operation of the first violation. It is
	// negative if that is not known.
	Instant     time.Duration
	Operations  int
	Assertions  map[string]int // how often each was checked
	Situations  map[string]int // how often each was met
	Faults      map[string]Effect
	Interrupted bool
	// Aborted means that a simulation of unmodified programs hung, crashed or could not run.
	Aborted bool `json:",omitempty"`
	// Repeated means that the seed ran twice. Difference says where the runs differed, if they did.
	Repeated   bool   `json:",omitempty"`
	Difference string `json:",omitempty"`
}

// Effect counts the faults of one kind that were planned, and those that took effect.
type Effect struct {
	Planned int
	Proven  int `json:"Bit"` // the name in existing journals
}

// Failed reports whether the seed violated a guarantee, or the simulation itself failed.
func (r Result) Failed() bool { return len(r.Broke) > 0 }

// Take fills in the result from a run and its report.
func (r *Result) Take(run *history.Run, report checker.Report) {
	r.Verdict, r.Reason, r.Virtual = report.Verdict, report.Reason, run.Length()
	for _, op := range run.History {
		if op.Process >= 0 && op.Type == history.Invoke {
			r.Operations++
		}
	}
	r.Assertions = make(map[string]int)
	for _, c := range report.Results {
		if c.Verdict == checker.Invalid {
			r.Broke = append(r.Broke, c.Checker+": "+firstKind(c))
			if at := FirstWitness(run, c); at >= 0 && (r.Instant < 0 || at < r.Instant) {
				r.Instant = at
			}
		}
		for name, n := range c.Counts {
			if assertion, ok := strings.CutPrefix(name, checker.CountChecked); ok {
				r.Assertions[assertion] = n
			}
		}
	}
	slices.Sort(r.Broke)
	r.Situations, r.Faults = situations(run), effects(run)
}

func firstKind(c checker.Result) string {
	if len(c.Anomalies) == 0 {
		return "violation"
	}
	return c.Anomalies[0].Kind
}

// FirstWitness returns the time from the start of the main phase to the end of the first violation
// in r, or a negative duration if there is none.
func FirstWitness(run *history.Run, r checker.Result) time.Duration {
	var start, first time.Duration = 0, -1
	for _, p := range run.Phases {
		if p.Name == history.MainPhase {
			start = p.Start
		}
	}
	for _, anomaly := range r.Anomalies {
		var last time.Duration
		for _, i := range anomaly.Ops {
			if i < len(run.History) {
				last = max(last, run.History[i].Time)
			}
		}
		if at := last - start; last > 0 && (first < 0 || at < first) {
			first = at
		}
	}
	return first
}

// effects counts a run's faults by kind.
func effects(run *history.Run) map[string]Effect {
	counts := make(map[string]Effect)
	for _, p := range run.Plan.Faults {
		n := counts[p.Kind]
		n.Planned++
		if slices.ContainsFunc(run.Evidence, func(e history.Evidence) bool {
			return e.Fault == p.ID && e.Step == history.StepInject && e.Proven
		}) {
			n.Proven++
		}
		counts[p.Kind] = n
	}
	return counts
}

// situations counts the situations that a run met, as far as its nodes' logs show them.
func situations(run *history.Run) map[string]int {
	trace, err := checker.ReadTrace(run.Logs)
	if err != nil { // the checker node-logs reports it
		return nil
	}
	return checker.Met(run, trace)
}
