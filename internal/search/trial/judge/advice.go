package judge

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/systemfile/modelarg"
	"rift/workloads"
)

// causes lists the checkers whose unknown verdict probably explains those of the others, most
// likely first. For example, a cluster that does not recover also fails its final reads.
var causes = []string{clientChecker, "recovery", "node-logs", "final-reads", "failover"}

// explainUnknown sets the reason of an unknown report to its most likely cause, followed by the
// most likely fix.
func explainUnknown(r *history.Run, report *checker.Report) {
	if report.Verdict != checker.Unknown {
		return
	}
	rank := func(result *checker.Result) int {
		if i := slices.Index(causes, result.Checker); i >= 0 {
			return i
		}
		return len(causes)
	}
	var cause *checker.Result
	for i := range report.Results {
		result := &report.Results[i]
		if result.Verdict != checker.Unknown {
			continue
		}
		if result.Advice == "" {
			result.Advice = defaultAdvice(r, result.Checker)
		}
		if cause == nil || rank(result) < rank(cause) {
			cause = result
		}
	}
	if cause != nil {
		summary := cause.Summary
		if !strings.HasSuffix(summary, ".") {
			summary += "."
		}
		// A panic is a likelier cause than any that the advice guesses at.
		panicked := lists.First(report.Results, func(r checker.Result) bool {
			return r.Verdict == checker.Valid && r.Counts[checker.CountCaughtPanics] > 0
		})
		report.Reason = summary + " " + cmp.Or(panicked.Summary, cause.Advice)
	}
}

// defaultAdvice returns advice for a checker that gives none. A workload's checker usually had
// either too few successful operations or too many indeterminate ones.
func defaultAdvice(r *history.Run, name string) string {
	var counts [history.Info + 1]int
	for i := range r.History {
		if o := &r.History[i]; !o.Nemesis() && o.Type <= history.Info {
			counts[o.Type]++
		}
	}
	switch {
	case !slices.ContainsFunc(r.Phases, func(p history.Phase) bool { return p.Name == history.FinalPhase }):
		return "Run the test again and let it finish."
	case name == "convergence" && witnessAdvice(r) != "":
		return witnessAdvice(r)
	case name == "convergence" || name == "invariants" || name == "assertions":
		return "Read the node logs, and run the test again with fewer fault kinds in --nemesis."
	case counts[history.OK] == 0:
		return "Check the client, as `rift help client` describes."
	case counts[history.Info] > counts[history.OK]/10:
		return "Many operations are indeterminate: raise --op-timeout, or list the store's definite errors in `fail:`."
	case counts[history.Fail] > counts[history.OK]:
		return "Most operations failed: add --keep-quorum, or give the store more time between faults with --pace."
	case counts[history.OK] > 100_000:
		return "Lower --concurrency to make the history easier to check."
	}
	return "Raise --time or --rate so that more operations succeed."
}

// The flags of a single run that a soak has under another name, and those that it lacks.
var timeFlag, runOnlyFlags = regexp.MustCompile(`--time\b`), regexp.MustCompile(`--(plan|holds)\b`)

// ForSoak returns a report whose advice names the flags of a soak. It leaves out advice that a soak
// cannot follow, which for a gate is all of it.
func ForSoak(report checker.Report, gate bool) checker.Report {
	report.Results = slices.Clone(report.Results)
	for i, r := range report.Results {
		advice := timeFlag.ReplaceAllString(r.Advice, "--run-time")
		if gate || runOnlyFlags.MatchString(advice) {
			advice = ""
		}
		if report.Results[i].Advice = advice; r.Advice != "" {
			report.Reason = strings.Replace(report.Reason, " "+r.Advice, strings.TrimRight(" "+advice, " "), 1)
		}
	}
	return report
}

// weakerModel returns a note if a run would have no violation under a weaker consistency model.
// Otherwise it returns "".
func weakerModel(ctx context.Context, r *history.Run, w workloads.Workload) string {
	stated := modelarg.Apply(AtLevel(w, r.Test.Promises), r.Test.Model)
	for _, weaker := range modelarg.Weaker(stated, r.Test.Model) {
		lenient := *r
		lenient.Test.Model = maps.Clone(weaker)
		maps.Copy(lenient.Test.Model, r.Test.Model)
		if report, _ := checkStore(ctx, &lenient, w, nil); report.Verdict == checker.Invalid || ctx.Err() != nil {
			continue
		}
		var fields, flags []string
		for _, name := range slices.Sorted(maps.Keys(weaker)) {
			fields, flags = append(fields, name+": "+weaker[name]), append(flags, name+"="+weaker[name])
		}
		return fmt.Sprintf("A weaker consistency model allows this history. "+
			"If that is all the store guarantees, add `model: {%s}` to its system file, or pass --model-arg %s.",
			strings.Join(fields, ", "), strings.Join(flags, ","))
	}
	return ""
}

// unnamedServers returns a note if the nodes that clients contact only point to a leader of another
// role, and no client reported which node served it. Otherwise it returns "".
func unnamedServers(r *history.Run) string {
	var leaders []string
	for _, v := range r.Views {
		if v.Named && !slices.Contains(leaders, v.Node) {
			leaders = append(leaders, v.Node)
		}
	}
	if len(leaders) == 0 || slices.ContainsFunc(r.History, func(o history.Op) bool { return slices.Contains(leaders, o.Node) }) {
		return ""
	}
	return fmt.Sprintf(`Operations are attributed to the node that the client contacted first, but the leader was %s. `+
		`To see which node served each one, add "node" to the client's responses.`,
		strings.Join(leaders, ", then "))
}
