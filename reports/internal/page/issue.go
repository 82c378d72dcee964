package page

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/shell"
	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/internal/search/ledger/finding"
	"rift/reports/internal/nodelog"
	"rift/reports/internal/render"
)

// These limits keep an issue below the 65,536 characters that GitHub accepts.
const (
	issueRunes    = 300 // of a quoted line
	issueLines    = 30  // of the requests, or of one log
	issueLogs     = 3
	issueCommands = 3 // of each role
	issueSteps    = 12
	issueTitle    = 160 // runes; GitHub accepts 256
)

// WriteIssue writes a bug report for the maintainers of the store, in GitHub Flavored Markdown. It
// assumes no knowledge of Rift.
func WriteIssue(w io.Writer, run *history.Run, rep checker.Report) error {
	p, b := New(run, rep), new(issue)
	if rep.Verdict != checker.Invalid {
		b.heading(1, storeText(run.Test)+": no violation was found")
		b.text(rep.Reason)
		b.WriteString(render.MarkdownSuspicions(p.Suspicions))
		_, err := io.WriteString(w, b.String())
		return err
	}
	b.heading(1, prose.Clip(storeText(run.Test)+": "+strings.TrimSuffix(prose.Lead(rep.Reason), "."), issueTitle))
	b.text("This was found by Rift, which runs a program under faults and delays, and checks the results. Times count from the start of the test.")
	b.violation(p)
	b.crashes(p)
	b.WriteString(render.MarkdownSuspicions(p.Suspicions))
	b.heading(2, "Steps")
	until := run.Length()
	if len(p.Data.Violations) > 0 && p.Data.Violations[0].From >= 0 {
		until = time.Duration(p.Data.Violations[0].When)
	}
	if run.Test.Exec != nil {
		b.command(run)
	} else {
		b.numbered(steps(run, until))
		b.setup(run.Test)
	}
	b.logs(p, run.Test)
	b.heading(2, "How often it happens")
	b.text(frequency(run))
	b.replay(run)
	_, err := io.WriteString(w, b.String())
	return err
}

// An issue is a report that is being written.
type issue struct{ strings.Builder }

func (b *issue) heading(level int, text string) {
	fmt.Fprintf(b, "%s %s\n\n", strings.Repeat("#", level), render.MarkdownText(text))
}

func (b *issue) text(text string) { b.WriteString(render.MarkdownText(text) + "\n\n") }

func (b *issue) numbered(items []string) {
	for i, item := range items {
		fmt.Fprintf(b, "%d. %s\n", i+1, render.MarkdownText(prose.Clip(item, 2*issueRunes)))
	}
	b.WriteString("\n")
}

// quote writes the first lines of some output.
func (b *issue) quote(lines []string) {
	shown := lists.Map(lines[:min(len(lines), issueLines)], func(line string) string { return prose.Clip(line, issueRunes) })
	if more := len(lines) - issueLines; more > 0 {
		shown = append(shown, "… and "+plural.Count(more, "more line"))
	}
	b.WriteString(render.MarkdownCode("text", shown) + "\n")
}

// violation describes the first violation, and names the others.
func (b *issue) violation(p Page) {
	b.heading(2, "What went wrong")
	if len(p.Anomalies) == 0 {
		b.text(p.Reason)
		return
	}
	v := p.Anomalies[0]
	fmt.Fprintf(b, "**Expected:** %s\n\n**Observed:** %s\n\n", render.MarkdownText(v.Rule), render.MarkdownText(v.Summary))
	if len(v.LeadUp) > 0 {
		b.WriteString("**What came before:**\n\n")
		b.numbered(v.LeadUp)
	}
	if proof := slices.DeleteFunc(slices.Clone(v.Steps), func(s string) bool { return strings.Contains(v.Summary, s) }); len(proof) > 0 {
		b.WriteString("**Evidence:**\n\n" + render.MarkdownList(proof[:min(len(proof), issueSteps)]))
	}
	if v.Suspect.Story != "" {
		b.text(v.Suspect.Node + v.Suspect.AfterName())
	}
	var others []string
	for _, r := range p.Results {
		if r.Verdict == checker.Invalid && !strings.HasPrefix(r.Summary, v.Summary) {
			others = append(others, r.Summary)
		}
	}
	if len(others) > 0 {
		b.WriteString("Other checks failed too:\n\n" + render.MarkdownList(others))
	}
	if len(v.Rows) > 0 {
		b.heading(2, "Requests and responses")
		rows := [][]string{{"#", "sent at", "to", "key", "operation", "outcome", "took"}}
		for _, r := range v.Rows[:min(len(v.Rows), issueSteps)] {
			outcome := strings.NewReplacer("fail", "failed", "info", "unknown").Replace(r.Type)
			rows = append(rows, []string{fmt.Sprint(r.Index), r.Invoked, r.Node, r.Key, r.Label, strings.TrimSuffix(outcome+": "+r.Error, ": "), r.Took})
		}
		b.WriteString(render.MarkdownTable(rows))
		if lines := exchangeLines(v.Anomaly); len(lines) > 0 {
			b.quote(lines)
		}
	}
}

// crashes quotes the stack traces of the crashes that the first violation does not cover.
func (b *issue) crashes(p Page) {
	const most = 2
	var kinds []string
	for _, r := range p.Results {
		for _, a := range r.Anomalies {
			first := len(p.Anomalies) > 0 && a.Summary == p.Anomalies[0].Summary
			if finding.CategoryOf(r.Result) != verdict.Crash || r.Verdict != checker.Invalid || first || slices.Contains(kinds, a.Kind) || len(kinds) == most {
				continue
			}
			kinds = append(kinds, a.Kind)
			b.heading(2, fmt.Sprintf("%s also failed (%s)", a.Node, a.Kind))
			b.quote(a.Steps)
		}
	}
}

// command gives the steps of a command's run: its command line, its faults or delays, and its
// check.
func (b *issue) command(run *history.Run) {
	e := run.Test.Exec
	b.text("Run the command:")
	b.WriteString(render.MarkdownCode("sh", strings.Split(shell.Line(e.Typed), "\n")) + "\n")
	if events := finding.LeadUp(run, checker.Anomaly{}, nil); len(events) > 0 {
		b.numbered(events)
	}
	if e.Check != "" {
		b.text(fmt.Sprintf("Then run this check on the files that are left on %s, with the command's output as its input:", run.Test.Disk))
		b.WriteString(render.MarkdownCode("sh", strings.Split(e.Check, "\n")) + "\n")
	}
}

// setup describes the store, its settings, and how its nodes were started.
func (b *issue) setup(t history.Test) {
	b.heading(2, "Setup")
	facts := []string{"Store: " + storeText(t)}
	if t.Program != nil {
		facts = append(facts, "SHA-256 of its program: "+t.Program.SHA256)
	}
	if len(t.Options) > 0 {
		facts = append(facts, "Settings: "+prose.Pairs(t.Options))
	}
	if t.Promises != "" {
		facts = append(facts, "Isolation level: "+t.Promises)
	}
	for _, name := range slices.Sorted(maps.Keys(t.Subject)) {
		if !slices.Contains(versionKeys, name) {
			facts = append(facts, name+": "+t.Subject[name])
		}
	}
	b.WriteString(render.MarkdownList(facts))
	var commands []string
	shown := make(map[string]int) // by role
	for _, node := range slices.Sorted(maps.Keys(t.Launches)) {
		if shown[t.Role(node)]++; shown[t.Role(node)] <= issueCommands {
			commands = append(commands, "# "+t.Label(node), prose.Clip(t.Launches[node], 5*issueRunes))
		}
	}
	if len(commands) > 0 {
		b.WriteString(render.MarkdownCode("sh", commands) + "\n")
	}
}

// logs quotes the nodes' logs, the suspect's first.
func (b *issue) logs(p Page, t history.Test) {
	all := slices.DeleteFunc(slices.Clone(p.Logs), func(e nodelog.Excerpt) bool { return len(e.Lines) == 0 })
	if len(all) == 0 {
		return
	}
	if at := slices.IndexFunc(all, func(e nodelog.Excerpt) bool { return e.Open }); at > 0 {
		all = slices.Concat(all[at:at+1], all[:at], all[at+1:])
	}
	b.heading(2, "Logs")
	for _, e := range all[:min(len(all), issueLogs)] {
		lines, which := e.Lines[max(0, len(e.Lines)-issueLines):], "the last lines"
		if len(p.Data.Violations) > 0 && p.Data.Violations[0].From >= 0 {
			f := p.Data.Violations[0]
			window := nodelog.Window{From: time.Duration(f.Began), To: time.Duration(f.When)}
			if telling := nodelog.Telling(p.Data.Logs, t.Label(e.Node), window, issueLines); len(telling) > 0 {
				lines, which = telling, "up to the violation, one line of each kind"
			}
		}
		fmt.Fprintf(b, "<details><summary>%s: %s</summary>\n\n", render.MarkdownText(e.Node), which)
		b.quote(lines)
		b.WriteString("</details>\n\n")
	}
}

func frequency(run *history.Run) string {
	switch r := run.Replays; {
	case run.Test.Cluster == history.Simulated && run.Simulation.Difference == "":
		return "In every replay with the same programs and build of Rift: the test ran in a deterministic simulation of machines, network and disks."
	case r != nil && len(r.Replays) > 0:
		return fmt.Sprintf("In %d of %s on the same machine. It depends on timing.", r.Hits, plural.Count(len(r.Replays), "replay"))
	}
	return "It was seen once, and has not been replayed."
}

// Archive returns the name of the archive that goes with the issue of a run, and of the directory
// in it.
func Archive(run *history.Run) (file, dir string) {
	dir = fmt.Sprintf("rift-%d", run.Test.Seed)
	return dir + ".tar.gz", dir
}

// replay says how to repeat the run from its archive.
func (b *issue) replay(run *history.Run) {
	file, dir := Archive(run)
	b.heading(2, "Reproducing it")
	b.text(fmt.Sprintf("The attached %s has the whole history, all logs and a timeline (report.html). With Rift %s on Linux:", file, cmp.Or(run.Test.Version, "installed")))
	replay := append([]string{"rift"}, run.Test.OnHosts("replay")...)
	commands := []string{"tar xzf " + file, shell.Line(append(slices.Clone(replay), dir)) + "  # exits with 1 if the violation occurs"}
	if e := run.Test.Exec; e != nil {
		commands = append(commands, shell.Line(slices.Concat(replay, []string{dir, "--"}, e.Typed))+"  # the same with your own build")
	} else if run.Test.Program != nil {
		commands = append(commands, shell.Line(append(replay, "--bin", "./fixed", dir))+"  # the same with your own build")
	}
	b.WriteString(render.MarkdownCode("sh", commands) + "\n")
	needs := ""
	switch {
	case run.Test.Engine == history.Native:
		needs = "A replay needs an x86-64 machine. "
	case run.Test.Cluster == "docker":
		needs = "A replay needs Docker. "
	case run.Test.Cluster == "local":
		needs = "A replay needs root, or permission to create user namespaces and mount FUSE file systems. "
	}
	b.WriteString(render.MarkdownText(needs+"It runs the programs in the archive; Rift lists them, and asks first unless they are simulated. "+
		"Exit code 2 means that the violation did not recur, 0 that it is gone with another build, and 3 that the replay could not run.") + "\n")
}
