package runs

import (
	"math"
	"regexp"
	"slices"
	"time"

	"rift/harness/history"
)

// A strain is an effect of a fault that may make a node stop deliberately. A larger one excuses
// more.
type strain int

const (
	unstrained strain = iota
	slowed            // it is throttled
	starved           // it lacks memory or file descriptors
	failing           // its disk returns errors
	corrupted         // its files are corrupted
)

// strainOf returns the largest strain among a fault's effects.
func strainOf(e history.Evidence) strain {
	switch {
	case e.Has(history.EffectDamage):
		return corrupted
	case e.Has(history.EffectDiskError):
		return failing
	case e.Has(history.EffectStarve):
		return starved
	case e.Has(history.EffectSlow):
		return slowed
	}
	return unstrained
}

// stopTime is how long after a fault's heal a node may still stop because of it.
const stopTime = 10 * time.Second

// stress is an interval in which a node had reason to stop.
type stress struct {
	interval
	node   string
	strain strain
}

// stresses returns the intervals in which faults gave nodes reason to stop. Corruption is
// permanent. A disk failure may leave damage that a node finds only when it restarts.
func stresses(evidence []history.Evidence) (all []stress) {
	spans := faultSpans(evidence)
	for i, f := range spans {
		s := f.strain
		for _, node := range f.nodes {
			switch {
			case s == corrupted:
				all = append(all, stress{interval{f.from, history.Never}, node, s})
			case s != unstrained:
				all = append(all, stress{f.extended(), node, s})
			}
			for _, later := range spans[i+1:] {
				if s == failing && later.restarts && slices.Contains(later.nodes, node) {
					all = append(all, stress{later.extended(), node, s})
				}
			}
		}
	}
	return all
}

// faultSpan is a fault from the beginning of its injection to the end of its heal.
type faultSpan struct {
	interval
	id       int
	kind     string
	nodes    []string
	strain   strain
	restarts bool
}

func (f faultSpan) extended() interval {
	return interval{f.from, min(f.to, history.Never-stopTime) + stopTime}
}

// faultSpans returns the injected faults in order. Faults that affected no call have no nodes.
func faultSpans(evidence []history.Evidence) (spans []faultSpan) {
	at := make(map[int]int)
	for _, e := range evidence {
		i, begun := at[e.Fault]
		switch {
		case e.Step == history.StepInject && !e.Skipped && !begun:
			at[e.Fault] = len(spans)
			spans = append(spans, faultSpan{interval{e.Time, history.Never}, e.Fault, e.Kind, e.Nodes, strainOf(e), restarts(e)})
		case e.Step == history.StepHeal && begun:
			spans[i].to = e.Time + e.Took
			if e.Unmet {
				spans[i].nodes = nil
			}
		}
	}
	slices.SortStableFunc(spans, func(a, b faultSpan) int { return int(a.from - b.from) })
	return spans
}

// logStress is a byte range of a node's log that was written under stress.
type logStress struct {
	from, to int64
	strain   strain
}

// inLog returns the parts of a node's log that may have been written under stress. The views sample
// the log's size; without them, any part may have been.
func inLog(node string, all []stress, views []history.View) (parts []logStress) {
	for _, s := range all {
		if s.node != node {
			continue
		}
		part := logStress{0, math.MaxInt64, s.strain}
		for _, v := range views {
			switch {
			case v.Node != node || v.Logged == 0:
			case v.Time <= s.from:
				part.from = v.Logged
			case v.Time >= s.to:
				part.to = min(part.to, v.Logged)
			}
		}
		parts = append(parts, part)
	}
	return parts
}

// strainAt returns the largest strain under which a byte of a log was written.
func strainAt(parts []logStress, offset int64) strain {
	s := unstrained
	for _, p := range parts {
		if p.from <= offset && offset < p.to {
			s = max(s, p.strain)
		}
	}
	return s
}

var (
	// injectedError matches the errors that faults cause.
	injectedError = regexp.MustCompile(`(?i)input/output error|no space left|too many open files|cannot allocate|out of memory|resource temporarily unavailable|` +
		`memory ?error|bad_alloc|\b(eio|enospc|emfile|enomem)\b`)
	// badMapping matches the crash of a Go program whose mapped file cannot be read.
	badMapping = regexp.MustCompile(`^fatal error: fault|^\[signal SIGBUS`)
	// programError matches panics that are never deliberate.
	programError = regexp.MustCompile(`runtime error|^\[signal SIG|^fatal error: |Sanitizer: |index out of bounds|` +
		`(NullPointer|IndexOutOfBounds|ClassCast|ConcurrentModification)Exception|^(Type|Name|Attribute|Index|UnboundLocal)Error\b`)
	// externalError matches exceptions that a lost peer, a shutdown or a busy machine can cause.
	externalError = regexp.MustCompile(`(?i)connect|socket|time(d )?out|broken ?pipe|unreachable|no ?route|unknownhost|nodedown|` +
		`already in use|eaddrinuse|interrupt|shutdown in progress|shutting down|rejectedexecution|closedchannel|memory ?error|bad_alloc|start_failure`)
)

// A reaction classifies a crash line in a node's log.
type reaction int

const (
	unexcused reaction = iota // as if there had been no fault
	doubtful                  // it may be a deliberate stop, or a defect
	external                  // the same, for an error that the environment caused
	expected                  // the node was right to stop
)

// reactionTo classifies a crash that matches a rule and was logged under a strain.
func (r logRules) reactionTo(cause []string, rule *logRule, s strain) reaction {
	has := func(p *regexp.Regexp) bool { return slices.ContainsFunc(cause, p.MatchString) }
	listed := slices.ContainsFunc(r.stops, has)
	// Lost peers and shutdowns are no strain, but cause such exceptions.
	outside := rule.Kind == uncaught && has(externalError) && !has(programError)
	// Failed calls often end in an assertion or exception that does not name the error.
	unnamed := rule.Kind == failedAssertion || rule.Kind == uncaught
	switch {
	case outside && listed:
		return expected
	case outside:
		return external
	case s == unstrained || rule.Kind == dataRace:
		return unexcused
	case rule.Kind == fatalLog && (s > slowed || rule.lenient()), listed,
		s >= failing && has(badMapping),
		s >= starved && rule.Kind == fatalError && has(injectedError):
		return expected
	case s == corrupted, s >= starved && has(injectedError), (s == failing || s == starved && unnamed) && !has(programError):
		return doubtful
	}
	return unexcused
}

func matchesAny(patterns []*regexp.Regexp, line string) bool {
	return slices.ContainsFunc(patterns, func(p *regexp.Regexp) bool { return p.MatchString(line) })
}
