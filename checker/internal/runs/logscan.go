package runs

import (
	"context"
	"errors"
	"fmt"
	"io"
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
	views    []history.View     // of this node
	exits    []history.NodeExit // that the scan has not reached yet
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
	lines   int // how many belong to it at most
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
	for len(s.exits) > 0 {
		s.reach(s.exits[0].Logged)
	}
	return ctx.Err()
}

// read examines the current line. Any line may begin a report, even one within another report.
func (s *logScan) read(in *logReader) {
	line := in.current
	if strings.Contains(line.text, "unexpected fault address") {
		s.faulted = line
	}
	within := s.last != nil && line.number < s.last.first.number+s.last.lines
	rule := s.find(line.text)
	if rule == nil || within && (rule.guessed() || in.continues()) || rule.Kind == uncaught && in.handled(s.views) {
		if within && s.last.quoted != nil {
			s.last.quoted.Steps = append(s.last.quoted.Steps, line.text)
		}
		return
	}
	r := &report{stop: stop{kind: rule.Kind, cause: in.cause(rule.Kind), guessed: rule.guessed()}, first: line, lines: rule.Lines}
	a := verdict.Anomaly{Kind: rule.Kind, Node: s.node, Rule: rule.Doc, Steps: []string{line.text}, Quote: shorten(strings.Join(r.cause, " "))}
	a.Summary = fmt.Sprintf("Line %d of %s's log: %s", line.number, s.node, a.Quote)
	switch rule.Kind {
	case caughtPanic:
		s.found.caught(a.Summary)
		return
	case crashSignal: // of a child process, as its parent reports it
		r.signal = signalIn(line.text)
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

// reach examines the exits that came before an offset in the log.
func (s *logScan) reach(offset int64) {
	for len(s.exits) > 0 && s.exits[0].Logged <= offset {
		e := s.exits[0]
		crash := stop{kind: crashSignal, signal: e.Signal(), mayBeAbort: e.Init}
		name := crashSignals[crash.signal]
		summary := fmt.Sprintf("%s crashed with %s (%s) %s.", s.node, crash.signal, strings.ToLower(name), words.At(e.Time))
		switch {
		case name == "":
			for _, line := range s.recent[max(0, len(s.recent)-quotedAtExit):] {
				s.found.lastLines[e] = append(s.found.lastLines[e], s.node+": "+line.text)
			}
		case !s.explain(&crash, e.Time):
			if s.last.signal == crash.signal && s.last.quoted != nil { // a wrapper's line has no time
				s.last.quoted.Summary, s.last.quoted.Quote = summary, ""
			}
		default:
			crash.listed = slices.ContainsFunc(s.stops, crash.has)
			a := verdict.Anomaly{Kind: crashSignal, Node: s.node, Rule: crashRule, Summary: summary}
			for _, line := range s.recent {
				a.Steps = append(a.Steps, line.text)
			}
			s.found.addStop(crash, a, crash.under(strainDuring(s.stressed, s.node, interval{e.Time, e.Time})))
		}
		s.exits, s.recent, s.last, s.faulted = s.exits[1:], nil, nil, logLine{}
	}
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
	if last != nil && outlived(last.first) {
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

// signalIn returns the crash signal that a line names in words.
func signalIn(line string) string {
	for signal, name := range crashSignals {
		if strings.Contains(line, name) {
			return signal
		}
	}
	return ""
}
