package runcmd

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/pflag"

	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/search/stores"
	"rift/internal/search/trial/runner"
	"rift/internal/search/trial/runspec"
)

// plainFlags may not fit the reference node's other deployments. Any of them keeps a soak to one.
var plainFlags = []string{
	"system", "base", "workloads", "nemesis", "nodes", "spares", "upgrade", "upgrade-from", "liveness", "consistency-model", "model-arg",
}

// hasDeployments reports whether the soak tests all deployments of the reference node. A gate must
// run the same tests whatever is wrong with the node, so --set and --bug do not narrow it.
func (o *soakFlags) hasDeployments(given *pflag.FlagSet) bool {
	narrowed := slices.ContainsFunc(plainFlags, given.Changed) || !o.gate && (given.Changed("set") || given.Changed("bug"))
	return o.command == nil && !narrowed
}

// hasRounds reports whether the soak has [stores.Rounds].
func (o *soakFlags) hasRounds(given *pflag.FlagSet) bool {
	switch {
	case !o.hasDeployments(given) || o.onlyStates:
		return false
	case o.cluster == history.Simulated:
		return o.engine != history.Native && o.test.Disk != runspec.HostDisk
	case o.onlyReal || slices.ContainsFunc([]string{"cluster", "runs", "bin"}, given.Changed):
		return false
	}
	_, err := runner.ReadProgram("") // `make rift` builds none
	return err == nil
}

// rounds returns the soak's rounds, with as many deployments as its flags and this machine allow.
func (o *soakFlags) rounds(ctx context.Context, test runspec.Options) (*stores.Rounds, error) {
	switch {
	case o.engine == history.Wasm:
		return stores.NewRounds(test, errors.New("--engine wasm rules that out"))
	case test.Program != "":
		return stores.NewRounds(test, errors.New("--bin names a WebAssembly program"))
	}
	return stores.NewRounds(test, native.Able(ctx))
}
