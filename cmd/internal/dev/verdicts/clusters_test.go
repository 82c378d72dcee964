package verdicts

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/harness/built"
	"rift/harness/need"
	"rift/harness/sim/native"
)

// TestGeneratedClusters soaks replicated stores with up to two planted bugs, and compares each
// table of guarantees and each exit code with the truth. A failure begins with "WRONG (reason)",
// so that failures can be counted by kind.
func TestGeneratedClusters(t *testing.T) {
	need.Full(t)
	need.Machine(t, native.Able(t.Context()))
	need.Machine(t, exec.Command("cc", "--version").Run())
	path := *rift
	if path == "" {
		path = built.Program(t, "rift")
	}
	for seed := *first; seed < *first+cmp.Or(*cases, longEvery); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			s := &clusterSoak{T: t, cluster: generateCluster(seed), dir: t.TempDir()}
			s.build()
			s.soak(path, seed)
			s.checkBugs()
			s.checkVerdict()
		})
	}
}

// A clusterSoak is the soak of one generated cluster.
type clusterSoak struct {
	*testing.T
	cluster
	dir string

	code  int
	held  []cell
	ended []clusterRun
}

// A clusterRun is a run as soak.json lists it.
type clusterRun struct {
	Number                 int
	Dir, Outcome, Workload string
}

func (s *clusterSoak) build() {
	args := append(s.macros(), "-O1", "-static", "-o", filepath.Join(s.dir, "kv"), "testdata/cluster.c")
	if out, err := exec.Command("cc", args...).CombinedOutput(); err != nil {
		s.Fatalf("%v\n%s", err, out)
	}
	if err := os.WriteFile(filepath.Join(s.dir, "kv.yaml"), []byte(s.systemFile()), 0o644); err != nil {
		s.Fatal(err)
	}
}

// soak runs the soak, and reads its summary.
func (s *clusterSoak) soak(rift string, seed int) {
	args := fmt.Sprintf("soak kv.yaml --cluster sim --jobs 1 --keep 1000 --name night --seed %d %s", seed, s.flags())
	cmd := exec.Command(rift, strings.Fields(args)...)
	cmd.Dir = s.dir
	out, err := cmd.CombinedOutput()
	s.Cleanup(func() {
		if s.Failed() {
			s.Logf("macros: %s\n%s$ rift %s\n%s", strings.Join(s.macros(), " "), s.systemFile(), args, out)
		}
	})
	if s.code = cmd.ProcessState.ExitCode(); s.code < 0 || s.code > 2 {
		s.Fatalf("WRONG (no-verdict): %v", err)
	}
	var summary struct {
		Runs       []clusterRun
		Guarantees []struct {
			cell
			Result string
		}
	}
	s.decode(s.read("soak.json"), &summary)
	for _, c := range summary.Guarantees {
		if c.Result == "held" {
			s.held = append(s.held, c.cell)
		}
	}
	s.ended = slices.DeleteFunc(summary.Runs, func(r clusterRun) bool {
		return r.Dir == "" || !slices.Contains([]string{"valid", "invalid", "unknown"}, r.Outcome)
	})
	cpu := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	s.Logf("bugs %v, withdrawn %v, faults %v: %d runs, exit code %d, %d cells held, %.1f CPU seconds",
		s.bugs, s.withdrawn, s.nemesis, len(s.ended), s.code, len(s.held), cpu.Seconds())
}

// checkBugs checks that neither the table nor the exit code hides a bug.
func (s *clusterSoak) checkBugs() {
	for _, b := range s.bugs {
		held := slices.Contains(s.held, b.breaks)
		if held && b.odds == 1 && b.item != "" {
			s.Errorf("WRONG (held-but-certain): %v is held, but %s always shows %v", b.breaks, b.item, b)
		}
		runs := slices.DeleteFunc(slices.Clone(s.ended), func(r clusterRun) bool { return !s.occurred(b, r) })
		if len(runs) == 0 {
			continue
		}
		s.Logf("%v occurred in %d runs", b, len(runs))
		if i := slices.IndexFunc(runs, func(r clusterRun) bool { return s.testsCell(b, r) }); held && i >= 0 {
			s.Errorf("WRONG (held-but-occurred): %v is held, but run %d had %v", b.breaks, runs[i].Number, b)
		}
		if s.code == 0 && s.promises(b) {
			s.Errorf("WRONG (passed-but-occurred): the exit code is 0, but run %d had %v", runs[0].Number, b)
		}
	}
}

// checkVerdict checks that a store gets credit for keeping its promises.
func (s *clusterSoak) checkVerdict() {
	if s.code == 1 && !slices.ContainsFunc(s.bugs, s.mayFail) && !slices.ContainsFunc(s.bugs, s.neededNoPartition) {
		s.Error("WRONG (false-alarm): the store keeps its promises, but the exit code is 1")
	}
	if len(s.bugs) > 0 {
		return
	}
	// Each required fault may need a run of its own, and so may a failover.
	if s.code == 2 && s.runs > len(s.nemesis) {
		s.Error("WRONG (correct-but-unknown): the store is correct, but the exit code is 2")
	}
	if s.runs == longRuns && !slices.ContainsFunc(s.held, func(c cell) bool { return c.Faults != "none" }) {
		s.Errorf("WRONG (nothing-held): no cell with faults is held after %d runs", s.runs)
	}
}

// neededNoPartition reports whether a bug of an isolated node has occurred without a partition, as
// it can if both peers stall.
func (s *clusterSoak) neededNoPartition(b bug) bool {
	return b.breaks.Faults == "network" &&
		slices.ContainsFunc(s.ended, func(r clusterRun) bool { return s.occurred(b, r) && !s.had("partition", r) })
}

// occurred reports whether a run's own files prove that a bug has done harm in it.
func (s *clusterSoak) occurred(b bug, r clusterRun) bool {
	switch marks := s.marks(b, r); {
	case marks == 0:
		return false
	case b.macro == "LATE_EXIT" && s.had("disk-error", r): // a node may exit then
		return false
	case b.macro == "RUIN_KEY" && r.Workload != b.workload: // others may not read the key again
		return false
	case b.proof == allMarks:
		return marks == 3
	case b.proof == wrongData:
		return s.hasWrongData(r) && !slices.ContainsFunc(s.bugs, func(other bug) bool {
			return other != b && other.proof == wrongData && s.marks(other, r) > 0
		})
	}
	return true
}

// testsCell reports whether a run had a bug's workload and class of faults. In any other run, the
// harm may rightly count for another cell.
func (s *clusterSoak) testsCell(b bug, r clusterRun) bool {
	class := b.breaks.Faults
	return (b.workload == "" || b.workload == r.Workload) && (class == "none" || s.had(kinds[class][0], r))
}

// marks counts the nodes that logged a bug's mark in a run.
func (s *clusterSoak) marks(b bug, r clusterRun) (n int) {
	for _, log := range []string{"n1.log", "n2.log", "n3.log"} {
		if bytes.Contains(s.read(r.Dir, "nodes", log), []byte(mark+b.macro)) {
			n++
		}
	}
	return n
}

// had reports whether a kind of fault was injected in a run.
func (s *clusterSoak) had(kind string, r clusterRun) bool {
	for line := range bytes.Lines(s.read(r.Dir, "evidence.jsonl")) {
		var step struct{ Kind string }
		if s.decode(line, &step); step.Kind == kind {
			return true
		}
	}
	return false
}

func (s *clusterSoak) hasWrongData(r clusterRun) bool {
	type result struct{ Category, Verdict string }
	var report struct{ Results []result }
	s.decode(s.read(r.Dir, "results.json"), &report)
	return slices.Contains(report.Results, result{"data", "invalid"})
}

// read returns a file in the soak's directory.
func (s *clusterSoak) read(path ...string) []byte {
	data, err := os.ReadFile(filepath.Join(s.dir, "store", "night", filepath.Join(path...)))
	if err != nil {
		s.Fatal(err)
	}
	return data
}

func (s *clusterSoak) decode(data []byte, v any) {
	if err := json.Unmarshal(data, v); err != nil {
		s.Fatal(err)
	}
}
