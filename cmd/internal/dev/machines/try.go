//go:build linux

package main

import (
	"bytes"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"rift/checker"
	"rift/harness/history"
)

// quickly is how soon rift must report that it cannot run on a machine.
const quickly = 2 * time.Second

// plan injects each kind of fault once or twice in ten seconds.
//
//go:embed machines.plan
var plan string

// row is the result of a setting.
type row struct {
	setting setting
	cluster string // the kind of cluster
	verdict string // the run's verdict, "refused", "failed" or "untried"
	proven  string // the faults that took effect
	said    string // why the run was refused or is not valid
	took    time.Duration
	trouble string // signals that other processes got
}

// good reports whether the result is the expected one.
func (r row) good() bool {
	if r.setting.refuses && r.verdict != refused {
		return false
	}
	return r.trouble == "" && (r.verdict == checker.Valid.String() || r.verdict == untried || r.verdict == refused && r.took <= quickly)
}

const (
	refused = "refused"
	failed  = "failed"
	untried = "untried"
)

// visit runs a command in a setting, for a user or a test.
func visit(ctx context.Context, s setting, bin string, command []string) (exit int, err error) {
	m, err := newMachine()
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, m.remove()) }()
	if len(command) == 0 {
		command = []string{"bash", "--norc", "-i"}
	}
	exit, err = m.run(ctx, order{Setting: s.name, Bin: bin, Command: command}, os.Stdout)
	if b, unread := os.ReadFile(filepath.Join(m.folder, troubleFile)); unread == nil && len(b) > 0 {
		fmt.Fprintf(os.Stderr, "machines: the command sent signals to other processes:\n%s\n", b)
		exit = max(exit, exitBad)
	}
	return exit, err
}

// tryAll runs a test on each machine, and prints the table.
func tryAll(ctx context.Context, chosen []setting, bin string) (exit int, err error) {
	fmt.Printf("%-16s %-10s %-8s %6s  %-28s %s\n", "setting", "nodes in", "verdict", "took", "faults that took effect", "other processes")
	for _, s := range chosen {
		r, err := try(ctx, s, bin)
		if err != nil {
			return 0, fmt.Errorf("%s: %w", s.name, err)
		}
		untouched := "untouched"
		if r.trouble != "" {
			untouched = "TOUCHED: " + r.trouble
		}
		fmt.Printf("%-16s %-10s %-8s %5.1fs  %-28s %s\n", s.name, r.cluster, r.verdict, r.took.Seconds(), r.proven, untouched)
		if r.said != "" {
			fmt.Printf("%16s %s\n", "", r.said)
		}
		if !r.good() {
			exit = exitBad
		}
	}
	return exit, nil
}

// try runs a ten-second test on a machine.
func try(ctx context.Context, s setting, bin string) (r row, err error) {
	if s.suite != "" {
		if _, err := os.Stat(filepath.Join(bin, "engines", s.suite)); err != nil {
			return row{setting: s, cluster: "-", verdict: untried, said: "run `make engines` to get this engine from Debian's packages"}, nil
		}
	}
	m, err := newMachine()
	if err != nil {
		return row{}, err
	}
	defer func() { err = errors.Join(err, m.remove()) }()
	if err := os.MkdirAll(m.data(), 0o755); err != nil {
		return row{}, err
	}
	if err := os.WriteFile(filepath.Join(m.data(), "plan"), []byte(plan), 0o644); err != nil {
		return row{}, err
	}
	var said bytes.Buffer
	began := time.Now()
	command := append([]string{"sh", "-c", `date +%s.%N >began; exec rift run --workload register --plan plan --time 10s --seed 1 --store store "$@"`, "sh"}, s.flags...)
	exit, err := m.run(ctx, order{Setting: s.name, Bin: bin, Command: command}, io.Writer(&said))
	if err != nil {
		return row{}, fmt.Errorf("%w\n%s", err, said.String())
	}
	r = m.outcome(exit, said.String())
	r.setting = s
	r.took = time.Since(m.began(began))
	return r, nil
}

// began returns when the machine's command started, since the machine takes a moment to boot.
func (m *machine) began(otherwise time.Time) time.Time {
	st, err := os.Stat(filepath.Join(m.data(), "began"))
	if err != nil {
		return otherwise
	}
	return st.ModTime()
}

// outcome returns the result of a run from its files.
func (m *machine) outcome(exit int, said string) row {
	r := row{cluster: "-", verdict: refused, said: strings.TrimSpace(said)}
	if exit == exitError && strings.HasPrefix(r.said, "machines: ") { // the machine did not start
		r.verdict = failed
		return r
	}
	if b, err := os.ReadFile(filepath.Join(m.folder, troubleFile)); err != nil {
		r.trouble = err.Error()
	} else {
		r.trouble = strings.ReplaceAll(string(b), "\n", "; ")
	}
	dir := filepath.Join(m.data(), "store", "latest")
	b, err := os.ReadFile(filepath.Join(dir, history.ResultsFile))
	if err != nil || exit == exitNotRun {
		return r
	}
	report, err := checker.ParseReport(b)
	if err != nil {
		r.verdict = failed
		return r
	}
	run := history.LoadRecords(dir)
	r.verdict, r.cluster, r.proven, r.said = report.Verdict.String(), run.Test.Cluster, proven(run.Evidence), ""
	if report.Verdict != checker.Valid || exit != 0 {
		r.said = report.Reason
	}
	return r
}

// proven returns how many faults of each kind took effect.
func proven(evidence []history.Evidence) string {
	var kinds []string
	seen, effective := make(map[string]int), make(map[string]int)
	for _, e := range evidence {
		if e.Step != history.StepInject {
			continue
		}
		if seen[e.Kind]++; seen[e.Kind] == 1 {
			kinds = append(kinds, e.Kind)
		}
		if e.Proven {
			effective[e.Kind]++
		}
	}
	for i, kind := range kinds {
		kinds[i] = fmt.Sprintf("%s %d/%d", kind, effective[kind], seen[kind])
	}
	return strings.Join(kinds, " ")
}
