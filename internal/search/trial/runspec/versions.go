package runspec

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"rift/harness"
	"rift/harness/custom"
	"rift/harness/history"
	"rift/internal/base/cli/usage"
	"rift/internal/systemfile"
	"rift/nemesis"
)

// This file has the other versions of a system, which its nodes run before or after an upgrade.

// versions returns the values of Upgrade and UpgradeFrom for a test.
func (o Options) versions(s harness.System) (upgrade, from string) {
	if v, ok := s.(harness.Versioned); ok && o.UpgradeFrom == "" {
		o.Upgrade = cmp.Or(o.Upgrade, v.Upgrade())
	}
	return versionName(o.Upgrade), versionName(o.UpgradeFrom)
}

// versionName makes a version absolute if it is a path, so that the test can be rerun from any
// directory.
func versionName(version string) string {
	if _, err := os.Stat(version); err != nil {
		return version
	}
	return absolute(version)
}

// hasUpgrade reports whether a written plan has an upgrade, or is not valid.
func hasUpgrade(plan string, seed int64, length history.Duration) bool {
	faults, err := nemesis.Expand(plan, seed, time.Duration(length))
	return err != nil || slices.Contains(FaultKinds(faults), nemesis.UpgradeKind)
}

// checkVersions returns an error if the test has an older version that it cannot use.
func checkVersions(t history.Test) error {
	switch {
	case t.UpgradeFrom == "":
	case t.Upgrade != "":
		return usage.Errorf("--upgrade-from and --upgrade cannot be used together: the first upgrades to the system's own version, and the second from it")
	case t.Plan != "" && !hasUpgrade(t.Plan, t.Seed, t.Time):
		return usage.Errorf("--upgrade-from needs an upgrade in the plan, such as: at 5s upgrade all then=finish for 10s")
	}
	return nil
}

// withUpgrade adds the upgrade to the generated faults of a test that starts with an older version.
// It may be rolled back only if the system claims to survive that.
func (s Spec) withUpgrade(faults []history.PlannedFault) []history.PlannedFault {
	if s.Test.UpgradeFrom == "" {
		return faults
	}
	var survived []string
	if r, ok := s.System.(harness.Resilient); ok {
		_, survived = r.Survives(s.Test)
	}
	return nemesis.WithUpgrade(faults, s.Test, slices.Contains(survived, nemesis.UpgradeKind))
}

// findVersions finds the versions that the test's upgrades need. recorded has the programs that an
// earlier run of it has used.
func (s *Spec) findVersions(faults []history.PlannedFault, recorded map[string]history.Program) error {
	var names []string
	for _, f := range faults {
		if f.Kind == nemesis.UpgradeKind {
			names = append(names, cmp.Or(f.Args[nemesis.ArgTo], s.Test.Upgrade), s.Test.UpgradeFrom)
		}
	}
	names = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(names))), func(name string) bool { return name == "" })
	c, hasFile := s.System.(*custom.System)
	if hasFile && !runsProgram(c.File()) {
		c.UseVersions(names)
		return nil
	}
	s.Test.Versions = nil
	for _, name := range names {
		p, known := recorded[name]
		if !known {
			sum, err := digestOf(name)
			if err != nil && (hasFile || s.Test.Engine == history.Native) {
				return usage.Errorf("invalid version %s: the nodes of %s run a local program, so it must be the path of one: %w", name, s.Test.System, err)
			} else if err != nil {
				continue // it may be an image
			}
			p = history.Program{Path: absolute(name), SHA256: sum}
		}
		if s.Test.Versions == nil {
			s.Test.Versions = make(map[string]history.Program)
		}
		s.Test.Versions[name] = p
	}
	return nil
}

// runsProgram reports whether the nodes that clients connect to run a local program.
func runsProgram(f systemfile.File) bool {
	return slices.ContainsFunc(f.Roles, func(r systemfile.Role) bool { return r.Name == f.Clients && r.Program != "" })
}

// KeepVersions saves the programs of a test's other versions in a run directory.
func KeepVersions(dir string, t history.Test) error {
	for _, p := range t.Versions {
		if err := os.MkdirAll(filepath.Join(dir, history.ProgramsDir), 0o755); err != nil {
			return err
		}
		if len(copiesOf(dir, p)) > 0 {
			continue
		}
		if err := keepFile(dir, p, keptPath(dir, p), nil); err != nil {
			return fmt.Errorf("save another version of %s: %w", t.System, err)
		}
	}
	return nil
}

// locateVersions updates the paths of a run's other versions to where the same programs are now.
func locateVersions(run *history.Run) error {
	for name, p := range run.Test.Versions {
		places := append([]string{p.Path}, copiesOf(run.Dir, p)...)
		at := slices.IndexFunc(places, func(path string) bool { sum, _ := digestOf(path); return sum == p.SHA256 })
		if at < 0 {
			return usage.Errorf("%s: the run's upgrade used %s (SHA-256 %.12s), which is missing or has changed; restore it", run.Dir, p.Path, p.SHA256)
		}
		p.Path = absolute(executable(run.Dir, places[at]))
		run.Test.Versions[name] = p
	}
	return nil
}

// versions gives the test of a guest its other versions, at their paths in the simulation, and
// returns those paths.
func (p *placer) versions(g *Guest, t history.Test, earlier map[string]string) (paths map[string]string, err error) {
	for i, name := range slices.Sorted(maps.Keys(t.Versions)) {
		if paths == nil {
			paths = make(map[string]string)
		}
		below := fmt.Sprintf("version-%d/%s", i+1, filepath.Base(name))
		if paths[name], err = p.program(t.Versions[name].Path, below, earlier[name]); err != nil {
			return nil, err
		}
	}
	// The names that the command line has given may be paths of this machine. A plan's stay.
	g.Test.Upgrade, g.Test.UpgradeFrom = cmp.Or(paths[t.Upgrade], t.Upgrade), cmp.Or(paths[t.UpgradeFrom], t.UpgradeFrom)
	for _, f := range g.Plan.Faults {
		if name := f.Args[nemesis.ArgTo]; f.Kind == nemesis.UpgradeKind && paths[name] != "" {
			if g.Test.Versions == nil {
				g.Test.Versions = make(map[string]history.Program)
			}
			g.Test.Versions[name] = history.Program{Path: paths[name]}
		}
	}
	return paths, nil
}
