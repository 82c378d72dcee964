package shrinker

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/harness/shrink"
	"rift/internal/cli/plural"
	"rift/internal/cli/shell"
	"rift/internal/cli/terminal"
	"rift/internal/harness/judge"
	"rift/reports"
)

// maxListed is how many operations are printed with the smallest run.
const maxListed = 50

// print prints the smallest run, the command that replays it, and the suggested next command.
func (s *Shrinker) print(result shrink.Result, made judge.Outcome, next string) {
	out := s.Runner.Out
	how := "minimal: removing any one part loses the violation"
	if !result.Minimal {
		how = "stopped early, so it may shrink further"
	}
	fmt.Fprintf(out, "\n%s, in %s and %.1f s; %s\n",
		describe(result.Case), plural.Count(s.progress.runs, "run"), time.Since(s.progress.began).Seconds(), how)
	_ = reports.WriteFinding(out, made.Run, made.Report, s.symptom) // like the other lines
	fmt.Fprintf(out, "\n%s:\n%s", filepath.Join(made.Dir, history.PlanTextFile), indent(made.Run.Test.Plan))
	if ops := made.Run.Test.Ops; ops != nil && len(ops) <= maxListed {
		fmt.Fprintf(out, "%s:\n%s", filepath.Join(made.Dir, history.OpsFile), indent(string(history.OpsText(ops))))
	}
	fmt.Fprintln(out, "\nNext steps:")
	for _, command := range slices.Compact([]string{shell.Rift(made.Run.Test.OnHosts("replay", made.Dir)...), next}) {
		_ = terminal.PrintCommand(out, "  ", command)
	}
	if !result.Minimal {
		fmt.Fprintln(out, "To shrink it further:")
		_ = terminal.PrintCommand(out, "  ", shell.Rift(made.Run.Test.OnHosts("shrink", made.Dir)...))
	}
	fmt.Fprintln(out, "report", filepath.Join(made.Dir, history.ReportFile))
}

func indent(text string) string {
	if text = strings.TrimRight(text, "\n"); text == "" {
		return "  (nothing)\n"
	}
	return "  " + strings.ReplaceAll(text, "\n", "\n  ") + "\n"
}

// describe is the size of a case in a few words.
func describe(c shrink.Case) string {
	ops := "the workload's operations"
	if c.Ops != nil {
		ops = plural.Count(len(c.Ops), "operation")
	}
	faults := plural.Count(len(c.Faults), "fault")
	if c.Rounds > 1 {
		faults += fmt.Sprintf(" in %d rounds", c.Rounds)
	}
	if (history.Test{Holds: c.Holds}).NamesHolds() {
		faults += ", " + plural.Count(len(c.Holds), "held place")
	}
	return fmt.Sprintf("%s, %s, %s, %s, %s", faults, ops, plural.Count(activeClients(c), "client"), plural.Count(c.Nodes, "node"),
		c.Time.Round(time.Millisecond))
}

// activeClients returns how many clients of a case have operations. A case may have more, since a
// client's number decides which node it uses.
func activeClients(c shrink.Case) int {
	if c.Ops == nil {
		return c.Clients
	}
	clients := make(map[int]bool)
	for _, o := range c.Ops {
		clients[o.Client] = true
	}
	return len(clients)
}
