package replay

import (
	"cmp"
	"fmt"
	"runtime"

	"rift/harness/history"
	"rift/internal/base/build"
	"rift/internal/base/cli/shell"
	"rift/internal/search/trial/runner"
)

// checkIdentical compares the records of a simulated run with those of its replay by the build
// named version. If they differ, the error says where, and why.
func checkIdentical(run *history.Run, replay history.Replay, version string) error {
	difference, err := runner.Compare(run, replay.Dir)
	if difference == "" || err != nil {
		return err
	}
	return explainDifference(run, replay, version, fmt.Sprintf("%s and %s first differ at %s", run.Dir, replay.Dir, difference))
}

// unversioned is the version of every build that does not know its commit.
const unversioned = "dev"

// otherBuild says that a run was not recorded by the build named version.
func otherBuild(run *history.Run, version string) string {
	return fmt.Sprintf("this run was recorded by another build of rift, version %q; this is %q", cmp.Or(run.Test.Version, "unknown"), version)
}

// explainDifference returns the error for a replay that differs from its run. It suggests
// nondeterminism only if the same build recorded both.
func explainDifference(run *history.Run, replay history.Replay, version, where string) error {
	const sameBuild = "A seed repeats a simulated run exactly only on the build that recorded it."
	switch {
	case len(run.Problems) > 0:
		return fmt.Errorf("%s; the run directory is damaged: %s", where, run.Problems[0])
	case run.Test.Go != "" && run.Test.Go != runtime.Version() && (run.Test.Version == version || build.Matches(run.Test.Version)):
		return fmt.Errorf("not identical, because the run came from a Rift that was built with %s, and this one with %s.\n%s\n%s.\n%s",
			run.Test.Go, runtime.Version(), sameBuild, where, nextStep(replay))
	case run.Test.Version != version:
		return fmt.Errorf("not identical, because the run came from another build.\n%s\n%s.\n%s", sameBuild, where, nextStep(replay))
	case run.Test.Engine == history.Native: // where has the cause
		return fmt.Errorf("not identical: %s.\n%s", where, nextStep(replay))
	case version == unversioned:
		return fmt.Errorf("not identical, and the run may come from another build (neither records its commit).\n%s\n%s.\n%s",
			sameBuild, where, nextStep(replay))
	}
	return fmt.Errorf("%s; either rift or node.wasm was rebuilt from modified sources, or the simulation is not deterministic", where)
}

// nextStep suggests how to continue after a replay by another build.
func nextStep(replay history.Replay) string {
	if replay.Reproduced {
		return fmt.Sprintf("The replay still reproduced the violation, and `rift replay %s` repeats it exactly", shell.Quote(replay.Dir))
	}
	return "Use the original build, or search for a new seed with `rift sim --seeds`"
}
