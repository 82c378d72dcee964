package stores

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rift/harness"
	"rift/harness/custom"
	"rift/harness/history"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/cli/usage"
	"rift/internal/base/lists"
	"rift/internal/search/change"
	"rift/internal/search/replay"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runspec"
)

// builds returns those of a prepared series, and the spec of a test on the base, if it has one.
func (s Series) builds() (b change.Builds, base runspec.Spec, err error) {
	first, err := s.startingRun()
	if b.Own = (trial.Build{SystemFile: first.Test.SystemFile, Program: s.Options.Program}); err != nil || s.Base == "" {
		return b, base, err
	}
	varied := lists.Map(runspec.VariedOptions(s.System), func(o history.Option) string { return o.Name })
	b.Varied = lists.Filter(varied, func(name string) bool { return s.Options.Set[name] == "" })
	switch b.Base = new(b.Own); {
	case slices.Contains([]string{".yaml", ".yml", ".json"}, filepath.Ext(s.Base)):
		other, err := runspec.FindSystem(s.Base, "")
		if err != nil {
			return b, base, usage.Errorf("--base: %w", err)
		}
		*b.Base = trial.Build{SystemFile: s.Base}
		for name := range runspec.DeclaredOptions(s.System) {
			if runspec.DeclaredOptions(other)[name] == "" {
				b.Added = append(b.Added, name)
			}
		}
	case runspec.RunsImage(s.System):
		b.Base.Image = s.Base
	default:
		if info, err := os.Stat(s.Base); err != nil || info.IsDir() {
			return b, base, usage.Errorf("invalid --base %s: must be the path of the base build's program or system file", s.Base)
		}
		b.Base.Program = s.Base
	}
	if base, err = (trial.Trial{Test: b.ForBase(first.Test), Build: *b.Base}).Spec(); err != nil {
		return b, base, usage.Errorf("--base: %w", err)
	}
	return b, base, nil
}

// CheckBase returns an error unless the base build of a prepared series starts, and is another
// build than its own. A build that is compared with itself would have no new failure, so if that
// remains possible, the soak of the series cannot pass.
func (s *Series) CheckBase(ctx context.Context, p *trial.Pool) error {
	b, base, err := s.builds()
	if err != nil {
		return err
	}
	sameFile := b.Base.SystemFile == b.Own.SystemFile || runspec.SameFile(b.Base.SystemFile, b.Own.SystemFile)
	mine, other := runspec.NodesRun(s.System, b.Own.Program), runspec.NodesRun(base.System, b.Base.Program)
	itself := usage.Errorf("invalid --base %s: it runs %s, as the build under test does; give the base build its own path or tag", s.Base, other)
	alike := (runspec.SameFile(mine, other) || mine == other) &&
		(sameFile || slices.Equal(digests(runspec.FilesOf(s.System, s.Options)), digests(runspec.FilesOf(base.System, runspec.Options{}))))
	if alike && (sameFile || !runspec.IsInstalled(s.System)) {
		return itself
	}
	if c, ok := base.System.(*custom.System); ok && s.usesLocalImages() {
		if err := c.Provide(ctx, "docker", p.Err); err != nil {
			return fmt.Errorf("--base: %w", err)
		}
	}
	p.Showf("checking that the base build starts")
	test := s.runOfSpec(base).Test
	made, err := p.Keep(ctx, replay.Of(test, *b.Base))
	if err != nil {
		return fmt.Errorf("the base build %s does not start: %w", s.Base, err)
	}
	if discard(made.Dir); !alike {
		return nil
	}
	// An installed program may be an interpreter, and read files that differ between the builds.
	again, err := p.Run(ctx, replay.Of(test, b.Own))
	switch {
	case err != nil, !maps.Equal(again.Run.Simulation.Depends, made.Run.Simulation.Depends): // the soak reports the error
	case s.Cluster == history.Simulated && strings.HasPrefix(other, "/usr/local/"): // installing the base may have replaced the change
		return itself
	case s.Cluster == history.Simulated || slices.Equal(ownFiles(s.System, s.Options, b.Own), ownFiles(base.System, runspec.Options{}, *b.Base)):
		s.likeBase = fmt.Sprintf("both run %s with the same files", other)
		fmt.Fprintf(p.Err, "rift: note: this soak cannot pass, since the change and its base %s\n", terminal.Escape(s.likeBase))
	}
	return nil
}

// ownFiles returns the paths of a build's files, apart from its system file.
func ownFiles(s harness.System, o runspec.Options, b trial.Build) []string {
	return slices.DeleteFunc(runspec.FilesOf(s, o), func(path string) bool { return runspec.SameFile(path, b.SystemFile) })
}

// discard removes a run directory, and its parent unless that has other runs.
func discard(dir string) {
	_ = os.RemoveAll(dir) // it does no harm
	_ = os.Remove(filepath.Dir(dir))
}

// digests returns those of some files, sorted.
func digests(files []string) (all []string) {
	for _, path := range files {
		sum, _ := runspec.Digest(path) // a missing file differs from any other
		all = append(all, sum)
	}
	slices.Sort(all)
	return all
}

// usesLocalImages reports whether any images of the nodes come from this machine's Docker engine.
func (s Series) usesLocalImages() bool {
	return s.Cluster == history.Simulated || s.Cluster == "docker"
}
