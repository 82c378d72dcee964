package shrinker

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/harness/shrink"
	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/terminal"
	"rift/internal/history/difference"
	"rift/internal/search/trial"
	"rift/reports"
)

// maxListed is how many operations are printed with the smallest run.
const maxListed = 50

// stepRow is the format of the row for a step that has made the run smaller. It fits 80 columns.
const stepRow = "%7s %6s %10s %7s %5s %7s  %s\n"

// begin prints the heads of the rows, and the run to be shrunk.
func (s *Shrinker) begin(c shrink.Case) {
	s.began = time.Now()
	s.Pool.Show(func() string {
		return fmt.Sprintf("shrinking for %s of at most %s", time.Since(s.began).Round(time.Second), s.Budget)
	})
	fmt.Fprintf(s.Pool.Out, stepRow, "elapsed", "faults", "operations", "clients", "nodes", "length", "step")
	s.step("original run", c, 0)
}

// step prints what a step has left.
func (s *Shrinker) step(name string, c shrink.Case, _ int) {
	ops := "generated"
	if c.Ops != nil {
		ops = plural.Thousands(len(c.Ops))
	}
	s.Pool.Print(func() {
		fmt.Fprintf(s.Pool.Out, stepRow, fmt.Sprintf("%.1f s", time.Since(s.began).Seconds()), plural.Thousands(len(c.Faults)), ops,
			fmt.Sprint(activeClients(c)), fmt.Sprint(c.Nodes), c.Time.Round(time.Millisecond), name)
	})
}

// print prints the smallest run, the command that replays it, and the suggested next command.
func (s *Shrinker) print(result shrink.Result, made trial.Outcome, next string) {
	out := s.Pool.Out
	how := "minimal: removing any one part loses the violation"
	if !result.Minimal {
		how = "stopped early, so it may shrink further"
	}
	fmt.Fprintf(out, "\n%s, in %s and %.1f s; %s\n",
		describe(result.Case), plural.Count(s.runs, "run"), time.Since(s.began).Seconds(), how)
	_ = reports.WriteFinding(out, made.Run, made.Report, s.symptom) // like the other lines
	if c := difference.Load(made.Dir); c != nil {
		fmt.Fprintln(out)
		c.Write(out)
	}
	fmt.Fprintf(out, "\n%s:\n%s", filepath.Join(made.Dir, history.PlanTextFile), indent(made.Run.Test.Plan))
	if ops := made.Run.Test.Ops; ops != nil && len(ops) <= maxListed {
		fmt.Fprintf(out, "%s:\n%s", filepath.Join(made.Dir, history.OpsFile), indent(string(history.OpsText(ops))))
	}
	fmt.Fprintln(out, "\nNext steps:")
	for _, command := range slices.Compact([]string{shell.Rift(made.Run.Test.OnHosts("replay", made.Dir)...), next}) {
		_ = terminal.PrintCommand(out, "  ", command)
	}
	fmt.Fprintf(out, "Without the results, this %s:\n", made.Run.Test.CommandDoc())
	_ = terminal.PrintCommand(out, "  ", shell.Typed(made.Run.Test.Command))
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
