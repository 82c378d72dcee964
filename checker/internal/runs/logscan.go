package runs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
)

// lastWords is how many lines before a fatal signal may give its reason.
const lastWords = 8

// quotedAtExit is how many of its last lines are shown for a node that exited by itself.
const quotedAtExit = 3

// A logScan finds the stops of one node: the reports in its log, and the crashes among its exits.
type logScan struct {
	logRules
	node     string
	views    []history.View      // of this node
	exits    []history.NodeExit  // that the scan has not reached yet
	masked   []history.StackDump // likewise
	stressed []stress
	parts    []logStress
	found    *findings

	// These describe the node's current process.
	recent  []logLine // its last lines
	last    *report   // its last report; may be nil
	faulted logLine   // in which Go last announced a memory fault
}

// A report is a stop that a log shows.
type report struct {
	stop
	first   logLine
	at      time.Duration // in place of first, for a signal that no line has reported
	lines   int           // how many belong to it at most
	verdict verdict.Verdict
	quoted  *finding // nil if it is expected or only counted
}

// scan reads the node's log.
func (s *logScan) scan(ctx context.Context, file string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	in := newLogReader(f)
	for start := int64(0); ctx.Err() == nil && in.next(); start = in.current.end + 1 {
		s.reach(start)
		s.found.counts["lines"]++
		s.read(in)
		if s.recent = append(s.recent, in.current); len(s.recent) > lastWords {
			s.recent = s.recent[1:]
		}
	}
	if in.err != nil && !errors.Is(in.err, io.EOF) {
		return fmt.Errorf("%s: %w", filepath.Base(file), in.err)
	}
	s.reach(math.MaxInt64)
	return ctx.Err()
}

// read examines the current line. Any line may begin a report, even one within another report.
func (s *logScan) read(in *logReader) {
	line := in.current
	if strings.Contains(line.text, "unexpected fault address") {
		s.faulted = line
	}
	within := s.last != nil && line.number < s.last.first.number+s.last.lines
	rule := s.find(line.whole)
	if rule == nil || within && (rule.guessed() || in.continues()) || rule.Kind == uncaught && in.handled(s.views) {
		if within && s.last.quoted != nil {
			s.last.quoted.Steps = append(s.last.quoted.Steps, line.text)
		}
		return
	}
	r := &report{stop: stop{kind: rule.Kind, cause: in.cause(rule.Kind), guessed: rule.guessed()}, first: line, lines: rule.Lines}
	a := verdict.Anomaly{Kind: rule.Kind, Node: s.node, Rule: rule.Doc, Steps: []string{line.text}, Quote: shorten(strings.Join(r.cause, " "))}
	if a.Time = s.loggedBefore(line); len(s.exits) > 0 {
		a.Time = min(a.Time, s.exits[0].Time)
	}
	a.Summary = fmt.Sprintf("Line %d of %s's log: %s", line.number, s.node, a.Quote)
	switch rule.Kind {
	case caughtPanic:
		s.found.caught(a.Summary)
		return
	case crashSignal: // of a child process, as its parent reports it, or from a handler
		if caughtSignal.MatchString(line.whole) && responses(s.views, line.end) >= enoughResponses {
			return // the handler has dealt with it
		}
		r.signal = signalIn(line.whole)
		if !s.explain(&r.stop, s.loggedBefore(line)) {
			return
		}
	case panicked:
		if s.last != nil && s.last.kind == panicked && r.has(secondPanic) {
			return
		}
	}
	if rule.Kind == fatalError && s.faulted.number > 0 && line.number-s.faulted.number <= rule.Lines {
		r.cause = append(r.cause, s.faulted.text) // Go prints in pieces, between which others may log
	}
	if signal, ok := in.signalLine(rule.Kind, rule.Lines); ok {
		r.cause = append(r.cause, signal)
	}
	r.listed = slices.ContainsFunc(s.stops, r.has)
	if r.verdict = r.under(strainAt(s.parts, line.end)); r.verdict == verdict.Invalid && rule.Verdict != verdict.Invalid {
		r.verdict = rule.Verdict // a caller's pattern may ask for less
	}
	r.quoted, s.last = s.found.addStop(r.stop, a, r.verdict), r
}

// reach examines the exits and the masked crashes that came before an offset in the log.
func (s *logScan) reach(offset int64) {
	for {
		switch {
		case len(s.masked) > 0 && s.masked[0].Logged <= offset && (len(s.exits) == 0 || s.masked[0].Time <= s.exits[0].Time):
			d := s.masked[0]
			s.crashed(stop{kind: crashSignal, signal: d.Signal}, d.Time)
			s.masked = s.masked[1:]
		case len(s.exits) > 0 && s.exits[0].Logged <= offset:
			s.exited(s.exits[0])
			s.exits, s.recent, s.last, s.faulted = s.exits[1:], nil, nil, logLine{}
		default:
			return
		}
	}
}

// exited examines an exit of the node.
func (s *logScan) exited(e history.NodeExit) {
	switch {
	case crashSignals[e.Signal()] != "":
		s.crashed(stop{kind: crashSignal, signal: e.Signal(), mayBeAbort: e.Init}, e.Time)
	case s.last != nil && s.last.kind == crashSignal && s.last.verdict == verdict.Invalid:
		s.found.afterSignal = append(s.found.afterSignal, e)
	default:
		for _, line := range s.recent[max(0, len(s.recent)-quotedAtExit):] {
			s.found.lastLines[e] = append(s.found.lastLines[e], s.node+": "+line.text)
		}
	}
}

// crashed counts a fatal signal, unless the log has already reported it.
func (s *logScan) crashed(crash stop, at time.Duration) {
	summary := fmt.Sprintf("%s crashed with %s (%s) %s.", s.node, crash.signal, strings.ToLower(crashSignals[crash.signal]), words.At(at))
	if !s.explain(&crash, at) {
		if s.last.signal == crash.signal && s.last.quoted != nil { // a line of the log has no time
			s.last.quoted.Summary, s.last.quoted.Quote = summary, ""
		}
		return
	}
	crash.listed = slices.ContainsFunc(s.stops, crash.has)
	a := verdict.Anomaly{Kind: crashSignal, Node: s.node, Rule: crashRule, Summary: summary, Time: at}
	for _, line := range s.recent {
		a.Steps = append(a.Steps, line.text)
	}
	v := crash.under(strainDuring(s.stressed, s.node, interval{at, at}))
	s.last = &report{stop: crash, at: at, verdict: v, quoted: s.found.addStop(crash, a, v)}
}

// loggedBefore returns a time before the first view that includes a line, or Never.
func (s *logScan) loggedBefore(line logLine) time.Duration {
	if at := slices.IndexFunc(s.views, func(v history.View) bool { return v.Logged > line.end }); at >= 0 {
		return s.views[at].Time - 1
	}
	return history.Never
}

// explain adds the node's last words to a fatal signal. It returns false if the signal only ends a
// crash that has been counted: runtimes abort after their report, and a wrapper script names the
// signal before it exits. A line that the node outlived explains nothing.
func (s *logScan) explain(crash *stop, at time.Duration) bool {
	responded := slices.DeleteFunc(slices.Clone(s.views), func(v history.View) bool { return v.State == history.Unreachable || v.Time > at })
	outlived := func(line logLine) bool { return responses(responded, line.end) >= enoughResponses }
	last := s.last
	if last != nil && (last.at == 0 && outlived(last.first) || last.at > 0 && at != history.Never && at-last.at > stopTime) {
		last = nil
	}
	if last == nil || last.kind == fatalLog {
		for _, line := range slices.DeleteFunc(slices.Clone(s.recent), outlived) {
			crash.cause = append(crash.cause, line.text)
		}
		crash.afterFatal = last != nil
		return true
	}
	same := crash.aborts() || crash.traps() || last.signal == crash.signal ||
		crash.signal == "SIGBUS" && last.busError() || crash.signal == "SIGSEGV" && last.has(segfault)
	return !same && last.verdict != verdict.Invalid
}
