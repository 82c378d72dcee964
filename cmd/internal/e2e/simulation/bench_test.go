package simulation

import (
	"os/exec"
	"slices"
	"testing"
	"time"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
)

// BenchmarkUnmodifiedPrograms compares the processor time of a simulated run with that of the same
// test on real nodes. Both include the harness, its clients and its checkers.
func BenchmarkUnmodifiedPrograms(b *testing.B) {
	for _, system := range []string{"etcd", "node"} {
		used := func(command ...string) time.Duration {
			test := []string{"--system", system, "--nodes", "3", "--concurrency", "3", "--rate", "70", "--time", "20s", "--seed", "1", "--store", b.TempDir()}
			cmd := exec.CommandContext(b.Context(), built.Program(b, "rift"), slices.Concat(command, test)...)
			cmd.Dir = e2e.Repository // `make systems` has put etcd there
			if out, err := cmd.CombinedOutput(); err != nil {
				b.Fatalf("%v\n%s", err, out)
			}
			return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
		}
		b.Run(system, func(b *testing.B) {
			var simulated, real time.Duration
			for b.Loop() {
				simulated += used("sim", "--engine", "native")
				real += used("run", "--cluster", "local")
			}
			b.ReportMetric(simulated.Seconds()/float64(b.N), "cpu-s/simulated")
			b.ReportMetric(real.Seconds()/float64(b.N), "cpu-s/real")
			b.ReportMetric(float64(simulated)/float64(real), "ratio")
		})
	}
}
