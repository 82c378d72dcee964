package runs

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"rift/checker/internal/prefilter"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/behaviour"
	"rift/internal/history/logline"
)

// NodeLogs searches the nodes' logs and exits for crashes, data races and fatal errors. These are
// defects even if no client noticed them.
type NodeLogs struct {
	Files    []string     // paths; a node is named after its file
	Patterns []LogPattern // most severe first; nil: DefaultLogPatterns
	// regular expressions for lines to ignore; nil: DefaultExpectedLines
	Expected []string
	// Damaged lists the nodes whose files were damaged at an unknown time; see Evidence.
	Damaged []string

	// A node may be right to stop when a fault fails its disk, damages its files or starves it of
	// resources. Evidence gives the times of those faults, and Views the part of the log written
	// during them. Stops has regular expressions for the panics that are deliberate then.
	Evidence []history.Evidence
	Views    []history.View
	Stops    []string

	// Phases records which nodes exited by themselves, and Exits when and how. Without Exits, a
	// crash that logs nothing looks like any other exit.
	Phases []history.Phase
	Exits  []history.NodeExit
	// Stacks has the crashes that a simulation has seen, even if no exit code shows them.
	Stacks []history.StackDump
}

// DamagedNodes returns the nodes whose files a fault has corrupted or whose disks it has failed.
func DamagedNodes(plan history.Plan, evidence []history.Evidence) (nodes []string) {
	for _, e := range evidence {
		at := slices.IndexFunc(plan.Faults, func(f history.PlannedFault) bool { return f.ID == e.Fault })
		if at < 0 {
			continue
		}
		if e.Kind = plan.Faults[at].Kind; strainOf(e) >= failing {
			nodes = append(nodes, e.Nodes...)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// Limits on what is reported.
const (
	maxLogLine         = 4 << 10 // bytes quoted per line
	maxLogReports      = 4       // findings reported per kind; the rest are only counted
	maxDistinctReports = 24      // likewise, if each has another message
)

// logRule is a compiled pattern.
type logRule struct {
	LogPattern
	match *prefilter.Regexp
}

// guessed reports whether the rule is only a guess at what a system's fatal lines look like.
func (r logRule) guessed() bool { return r.Kind == fatalLog && r.Verdict == verdict.Unknown }

// logRules holds everything that lines are matched against.
type logRules struct {
	faults          []logRule // most severe first
	expected, stops []*regexp.Regexp
}

// Check implements Checker. It ignores the history.
func (n NodeLogs) Check(ctx context.Context, _ history.History) verdict.Result {
	r := verdict.Result{Checker: "node-logs", Category: verdict.Crash, Counts: map[string]int{"files": len(n.Files)}}
	rules, err := n.compile()
	if err != nil {
		r.Summary = fmt.Sprintf("Cannot search the logs: %v.", err)
		return r
	}
	var unread error // of the first log that could not be read
	for _, node := range n.absent() {
		r.Exercised.Try(verdict.Feature{Kind: verdict.Log, Name: node}, false)
		unread = cmp.Or(unread, fmt.Errorf("the log of %s is missing", node))
	}
	if len(n.Files) == 0 {
		r.Summary = "There are no node logs, so crashes could not be detected."
		return r
	}
	stressed, found := stresses(n.Evidence, n.restarted()), &findings{counts: r.Counts, lastLines: make(map[history.NodeExit][]string)}
	for _, node := range n.Damaged {
		stressed = append(stressed, stress{interval{0, history.Never}, node, corrupted})
	}
	for _, file := range n.Files {
		node := logline.NodeOf(file)
		s := logScan{logRules: rules, node: node, exits: n.exitsOf(node), stressed: stressed, found: found}
		s.views = slices.DeleteFunc(slices.Clone(n.Views), func(v history.View) bool { return v.Node != node })
		s.masked = slices.DeleteFunc(slices.Clone(n.Stacks), func(d history.StackDump) bool {
			return d.Node != node || !d.Masked || crashSignals[d.Signal] == ""
		})
		s.parts = inLog(node, stressed, logSamples(s.views, s.exits))
		err := s.scan(ctx, file)
		r.Exercised.Try(verdict.Feature{Kind: verdict.Log, Name: node}, err == nil)
		unread = cmp.Or(unread, err)
	}
	if unread == nil { // a log that was not read may explain an exit
		n.checkExits(stressed, found)
	}
	if found.conclude(&r, rules); len(r.Anomalies) > 0 {
		return r
	}
	if unread != nil {
		r.Verdict, r.Summary = verdict.Unknown, fmt.Sprintf("Cannot read the logs: %v.", unread)
		return r
	}
	r.Summary = fmt.Sprintf("No crashes, data races or fatal errors in %s of %s", words.Count(r.Counts["lines"], "line"), words.Count(len(n.Files), "log"))
	switch {
	case r.Counts[countStops] > 0:
		r.Summary += ", except where a node stopped deliberately under a fault."
	case r.Counts["lines"] == 0:
		r.Summary = "The nodes logged nothing."
	default:
		r.Summary += "."
	}
	if caught := r.Counts[CountCaughtPanics]; caught > 0 {
		r.Summary = fmt.Sprintf("The nodes caught %s and continued. %s", words.Count(caught, "panic"), found.firstCaught)
	}
	return r
}

func (n NodeLogs) compile() (rules logRules, err error) {
	patterns, lines := n.Patterns, n.Expected
	if patterns == nil {
		patterns = DefaultLogPatterns()
	}
	if lines == nil {
		lines = DefaultExpectedLines()
	}
	for _, p := range patterns {
		match, err := prefilter.Compile(p.Regexp)
		if err != nil {
			return rules, fmt.Errorf("pattern %s: %w", p.Kind, err)
		}
		rules.faults = append(rules.faults, logRule{p, match})
	}
	if rules.expected, err = compileAll(lines); err != nil {
		return rules, fmt.Errorf("expected line: %w", err)
	}
	if rules.stops, err = compileAll(n.Stops); err != nil {
		return rules, fmt.Errorf("stops: %w", err)
	}
	return rules, nil
}

func compileAll(texts []string) (all []*regexp.Regexp, err error) {
	for _, text := range texts {
		p, err := regexp.Compile(text)
		if err != nil {
			return nil, err
		}
		all = append(all, p)
	}
	return all, nil
}

// absent returns the nodes that had logged something, but whose logs are not among the files.
func (n NodeLogs) absent() (nodes []string) {
	known := lists.Map(n.Files, logline.NodeOf)
	for _, v := range n.Views {
		if v.Logged > 0 && !slices.Contains(known, v.Node) {
			nodes = lists.AddOnce(nodes, v.Node)
		}
	}
	return nodes
}

// CountCaughtPanics names the count of panics that the nodes caught.
const CountCaughtPanics = "caught_panics"

// countStops names the count of deliberate stops.
const countStops = "expected_stops"

// A finding is an anomaly with its verdict, and with advice if that is unknown.
type finding struct {
	verdict.Anomaly
	verdict verdict.Verdict
	advice  string
}

// findings collects the stops of all nodes.
type findings struct {
	all         []*finding
	counts      map[string]int // of the result
	firstCaught string         // describes the first panic that a node caught
	// lastLines has the end of the log at each exit that was not a crash.
	lastLines map[history.NodeExit][]string
	// afterSignal has the exits that only follow a fatal signal, which has been counted.
	afterSignal []history.NodeExit
}

// addStop adds a stop with its verdict. It returns nil if the stop is expected or only counted.
func (f *findings) addStop(s stop, a verdict.Anomaly, v verdict.Verdict) *finding {
	advice := "If the store stops this way on purpose, add the line that it logs to `stops:` in its system file."
	switch {
	case v == verdict.Valid:
		f.counts[countStops]++
		return nil
	case s.guessed:
		a.Excuse = verdict.Unsure // if the node has exited, that is an anomaly of its own
		advice = "No disk or resource fault explains this line. Fix its cause, or list the lines that really are fatal in `fatal:`."
	case s.external():
		a.Rule = "A node may leave an error of its environment uncaught only if that is how it is meant to stop."
	case v == verdict.Unknown:
		a.Rule = "A node may crash during a disk or resource fault only if that is how it is meant to stop."
	}
	return f.add(a, v, advice)
}

// add counts an anomaly. It keeps the first few of each kind and verdict, and any with another
// message, so that a node that keeps crashing in one way hides no other crash.
func (f *findings) add(a verdict.Anomaly, v verdict.Verdict, advice string) *finding {
	f.counts[a.Kind]++
	alike := slices.DeleteFunc(slices.Clone(f.all), func(other *finding) bool { return other.Kind != a.Kind || other.verdict != v })
	known := slices.ContainsFunc(alike, func(other *finding) bool { return behaviour.Template(other.Quote) == behaviour.Template(a.Quote) })
	if len(alike) >= maxDistinctReports || known && len(alike) >= maxLogReports {
		return nil
	}
	f.all = append(f.all, &finding{a, v, advice})
	return f.all[len(f.all)-1]
}

// caught counts a panic that a node caught.
func (f *findings) caught(summary string) {
	f.counts[CountCaughtPanics]++
	f.firstCaught = cmp.Or(f.firstCaught, summary)
}

// conclude sets the verdict and the anomalies of a result, and its summary if it has any.
// Violations come first, and a report in a log says more than an exit.
func (f *findings) conclude(r *verdict.Result, rules logRules) {
	rank := func(x *finding) int {
		at := slices.IndexFunc(rules.faults, func(rule logRule) bool { return rule.Kind == x.Kind })
		if at < 0 {
			at = len(rules.faults)
		}
		if x.verdict != verdict.Invalid {
			at += len(rules.faults) + 1
		}
		return at
	}
	slices.SortStableFunc(f.all, func(a, b *finding) int { return rank(a) - rank(b) })
	for _, x := range f.all {
		r.Anomalies = append(r.Anomalies, x.Anomaly)
	}
	if r.Verdict = verdict.Valid; len(f.all) > 0 {
		r.Verdict, r.Summary = f.all[0].verdict, f.all[0].Summary
	}
	if r.Verdict == verdict.Unknown {
		r.Advice = f.all[0].advice
	}
}

// shorten cuts a long line for a summary.
func shorten(line string) string {
	const limit = 300
	if len(line) <= limit {
		return line
	}
	return strings.ToValidUTF8(line[:limit], "") + "..."
}

// find returns the rule that a line matches, or nil.
func (r logRules) find(line string) *logRule {
	prepared := prefilter.NewLine(line)
	at := slices.IndexFunc(r.faults, func(rule logRule) bool {
		switch {
		case !rule.match.Matches(prepared):
			return false
		case rule.guessed():
			return !routine.MatchString(line)
		}
		return rule.Kind != panicked || strings.HasPrefix(line, "panic:") || !recovered.MatchString(line)
	})
	if at < 0 || slices.ContainsFunc(r.expected, func(p *regexp.Regexp) bool { return p.MatchString(line) }) {
		return nil
	}
	return &r.faults[at]
}
