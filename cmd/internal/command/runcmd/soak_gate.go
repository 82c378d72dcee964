package runcmd

import (
	"math"

	"github.com/spf13/pflag"

	"rift/harness/history"
	"rift/internal/base/cli/usage"
	"rift/internal/search/ledger"
	"rift/internal/search/soak"
)

// gateOvertime is the default --give-up of a gate. Its runs take a few seconds, unless a
// WebAssembly node is in an endless loop, which only this limit ends.
const gateOvertime = "2m"

// takeGate returns an error if a flag does not fit --gate, and otherwise sets a gate's defaults.
func (o *soakFlags) takeGate(flags *pflag.FlagSet) error {
	for _, name := range []string{"time", "resume", "part", "crash-states", "known", "base"} {
		if flags.Changed(name) {
			return usage.Errorf("--gate and --%s cannot be used together: a gate runs a fixed list of tests until one fails", name)
		}
	}
	for name, value := range map[string]string{"cluster": history.Simulated, "give-up": gateOvertime} {
		if !flags.Changed(name) {
			_ = flags.Set(name, value) // the value is valid
		}
	}
	if flags.NArg() > 0 || o.cluster != history.Simulated || !o.hasRounds(flags) {
		return usage.Errorf("--gate simulates all deployments of the reference node, so it takes no system, and no flag that chooses " +
			"the cluster, nodes, workloads or faults; for other tests, use --time 3m instead")
	}
	return nil
}

// makeGate turns a new soak into a gate. Unless --keep is given, it removes the runs that pass.
func (o *soakFlags) makeGate(s *soak.Soak) {
	if o.runs == 0 {
		s.Record.Wanted = o.series.Rounds.Len()
	}
	s.Preceding, s.Limits.UntilFailure = soak.FindPreceding(s.Dir, o.test.Options), true
	if !s.Limits.KeepValid {
		s.Limits.DropValid, s.Limits.Keep = true, math.MaxInt
	}
}

// holdsGate reports whether the soak in dir is a gate, which the next one may replace.
func holdsGate(dir string) bool {
	was, err := ledger.Read(dir)
	return err == nil && was.IsGate()
}
