package runner

import (
	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/base/usercache"
	"rift/internal/search/trial/runspec"
	"rift/internal/search/trial/suite"
)

// execJob is like job for the test of a command.
func execJob(s runspec.Spec, dir string) native.Job {
	e, t := suite.WithSurroundings(suite.ForRun(*s.Test.Exec, native.TestsFile), native.PythonDir), runspec.WithIdentity(s.Test, history.Test{})
	t.Exec = &e
	binds := []native.Bind{{From: "/tmp", To: "/tmp", Shared: true}, {From: "/var/tmp", To: "/var/tmp", Shared: true}, {From: e.Dir, To: e.Dir}}
	if e.Hidden != "" {
		binds = append(binds, native.Bind{To: e.Hidden})
	}
	if e.Program != "" {
		binds = append(binds, native.Bind{From: e.Program, To: e.Path})
	}
	var updates []native.Update
	if boot := runspec.BootSeed(t.Seed); boot != t.Seed && e.Check == "" {
		updates, t.Seed = []native.Update{{Seed: t.Seed}}, boot
	}
	return native.Job{
		Updates: updates, Modules: suite.Modules(e),
		Test: t, Dir: dir, Faults: s.Faults(), Binds: binds, Earlier: s.Origin.Files, Features: s.Origin.Features, Cache: usercache.Dir("instructions"),
	}
}
