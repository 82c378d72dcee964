package faulttrial

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/internal/base/build"
	"rift/internal/base/lists"
	"rift/internal/search/trial/runner"
)

// Measurements are the results of `rift bench --faults`, shown in docs/internals/benchmarks.md.
type Measurements struct {
	Date        string   `json:"date"`
	Version     string   `json:"version"`
	Machine     string   `json:"machine"`
	Cluster     string   `json:"cluster"`
	Nodes       int      `json:"nodes"`
	Repetitions int      `json:"repetitions"`
	Faults      []Fault  `json:"faults"`
	Overhead    Overhead `json:"overhead"`
}

// A Fault summarizes the trials of one kind of fault. Times are in milliseconds.
type Fault struct {
	Kind   string `json:"kind"`
	Nodes  string `json:"nodes"` // the system that it was tried on
	Target string `json:"target"`
	// Date and Repetitions are set if this kind was measured separately.
	Date        string `json:"date,omitempty"`
	Repetitions int    `json:"repetitions,omitempty"`
	// Proven counts the trials in which the fault took effect and was healed.
	Proven       int       `json:"proven"`
	Applied      Quantiles `json:"applied_ms"`    // time to inject
	AppliedProof Quantiles `json:"proven_in_ms"`  // time to inject and verify
	Healed       Quantiles `json:"healed_ms"`     // time to heal
	HealedProof  Quantiles `json:"proven_out_ms"` // time to heal and verify
}

// Quantiles are the median and the 99th percentile of some durations.
type Quantiles struct {
	P50 float64 `json:"p50"`
	P99 float64 `json:"p99"`
}

// quantiles uses the nearest rank, so for a small sample P99 is the maximum.
func quantiles(all []time.Duration) Quantiles {
	if len(all) == 0 {
		return Quantiles{}
	}
	slices.Sort(all)
	rank := func(share float64) float64 { return milliseconds(all[int(share*float64(len(all)-1)+0.5)]) }
	return Quantiles{rank(0.5), rank(0.99)}
}

// Measure tries faults and prints how long they took. If w selects all kinds, it also measures
// rift's own CPU usage, with program as the node if that is not empty.
func Measure(ctx context.Context, r runner.Runner, w Wanted, program string) (Measurements, error) {
	n := w.Times
	r.Sweep(ctx)
	m := Measurements{
		Date: time.Now().UTC().Format(time.DateOnly), Version: build.Version(), Machine: machine(), Cluster: r.Cluster, Nodes: Nodes, Repetitions: n,
	}
	fmt.Fprintf(r.Out, "%s; %d injections of each fault on %d nodes (%s); p50 and p99 in milliseconds\n\n", m.Machine, n, Nodes, r.Cluster)
	const row = "%-14s %-9s %8s %10s %10s %9s %9s %13s %11s\n"
	fmt.Fprintf(r.Out, row, "fault", "nodes", "verified", "inject p50", "inject p99", "heal p50", "heal p99", "inject+verify", "heal+verify")
	var trials []Trial // of the kind at hand
	kindEnds := func() {
		if len(trials) == 0 {
			return
		}
		f := sum(trials)
		m.Faults, trials = append(m.Faults, f), nil
		figure := func(ms float64) string { return fmt.Sprintf("%.2f", ms) }
		fmt.Fprintf(r.Out, row, f.Kind, f.Nodes, fmt.Sprintf("%d/%d", f.Proven, n), figure(f.Applied.P50), figure(f.Applied.P99),
			figure(f.Healed.P50), figure(f.Healed.P99), figure(f.AppliedProof.P50), figure(f.HealedProof.P50))
	}
	err := Each(ctx, r, w, func(t Trial) {
		if len(trials) > 0 && trials[0].Kind.Name != t.Kind.Name {
			kindEnds()
		}
		if trials = append(trials, t); !t.Proven() {
			fmt.Fprintf(r.Err, "%s was not verified: %s\n", t.Kind.Name, t.Failure())
		}
	})
	kindEnds()
	if err != nil || len(w.Kinds) > 0 {
		return m, err
	}
	if m.Overhead, err = measureOverhead(ctx, r, program); err != nil {
		return m, err
	}
	fmt.Fprintf(r.Out, "\nCPU usage of rift at %d operations per second: %.1f%% of a core, or %.1f%% with %d idle faults active\n",
		overheadRate, m.Overhead.Plain, m.Overhead.Armed, len(m.Overhead.Kinds))
	return m, nil
}

// sum summarizes the trials of one kind.
func sum(trials []Trial) Fault {
	f := Fault{Kind: trials[0].Kind.Name, Nodes: trials[0].System, Target: trials[0].Kind.Targets[0]}
	var in, inProven, out, outProven []time.Duration
	for _, t := range trials {
		if !t.Proven() {
			continue
		}
		f.Proven++
		in, inProven = append(in, duration(t.Inject)), append(inProven, t.Inject.Took)
		out, outProven = append(out, duration(t.Heal)), append(outProven, t.Heal.Took)
	}
	f.Applied, f.AppliedProof, f.Healed, f.HealedProof = quantiles(in), quantiles(inProven), quantiles(out), quantiles(outProven)
	return f
}

// machine describes the CPU count and the kernel.
func machine() string {
	var u unix.Utsname
	if unix.Uname(&u) != nil {
		return fmt.Sprintf("%d processors", runtime.NumCPU())
	}
	return fmt.Sprintf("%d processors, %s %s, %s", runtime.NumCPU(),
		unix.ByteSliceToString(u.Sysname[:]), unix.ByteSliceToString(u.Release[:]), unix.ByteSliceToString(u.Machine[:]))
}

// Replace returns older, updated with the kinds of fault that m measured.
func (m Measurements) Replace(older Measurements) Measurements {
	if older.Date == "" {
		return m
	}
	older.Faults = slices.Clone(older.Faults)
	for _, f := range m.Faults {
		f.Date, f.Repetitions = m.Date, m.Repetitions
		older.Faults = append(slices.DeleteFunc(older.Faults, func(o Fault) bool { return o.Kind == f.Kind }), f)
	}
	return older
}

// Write saves the measurements to a file.
func (m Measurements) Write(path string) error {
	slices.SortFunc(m.Faults, func(a, b Fault) int { return cmp.Compare(a.Kind, b.Kind) })
	return errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), history.WriteJSON(path, m))
}

// Read reads measurements from a file. A missing file is not an error.
func Read(path string) (m Measurements, err error) {
	b, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return m, nil
	}
	if err == nil {
		err = json.Unmarshal(b, &m)
	}
	if err != nil {
		return m, fmt.Errorf("%s: %w", path, err)
	}
	return m, nil
}

// Of returns the measurements of a kind of fault, if it took effect at least once.
func (m Measurements) Of(kind string) (Fault, bool) {
	return lists.Find(m.Faults, func(f Fault) bool { return f.Kind == kind && f.Proven > 0 })
}
