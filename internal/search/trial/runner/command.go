package runner

import (
	"fmt"
	"maps"

	"rift/harness/history"
	"rift/internal/base/cli/terminal"
	"rift/internal/search/trial/rerun"
	"rift/internal/search/trial/runspec"
	"rift/internal/search/trial/suite"
)

// noteCommand records in a test the command line that repeats its run, which has saved its system
// in dir. It prints a note if the build is not the one that the runner expects.
func (r Runner) noteCommand(dir string, s *prepared) {
	line := s.line(dir)
	if r.Expected != (rerun.Build{}) {
		for _, note := range line.Build.Differences(r.Expected, s.Test.System) {
			fmt.Fprintln(r.Err, "rift: note:", terminal.Escape(note))
		}
	}
	t := &s.Test
	t.Command = line.String()
	isLong := len(t.Command) > rerun.Short && len(s.Unshrunk) <= rerun.Short
	if t.CommandIsUnshrunk = s.Unshrunk != "" && (isLong || !line.Fits()); t.CommandIsUnshrunk {
		t.Command = s.Unshrunk
	}
}

// line returns the command line of a run that has saved its system in dir.
func (s prepared) line(dir string) rerun.Line {
	var sources runspec.Sources
	if e := s.Test.Exec; e == nil {
		sources = s.Sources(dir)
	} else {
		for _, path := range suite.Files(*e) {
			sum, _ := runspec.Digest(path) // the run reports a missing program
			sources.Sums = append(sources.Sums, sum)
		}
	}
	if s.Test.OnWasm() && s.world.Program != nil {
		sources.Sums = append(sources.Sums, s.world.Program.Checksum())
	}
	t := s.Test
	t.SystemFile, t.Options = sources.SystemFile, make(map[string]string)
	maps.Copy(t.Options, sources.Secrets)
	maps.Copy(t.Options, s.options)
	return rerun.Line{
		Test: t, Program: sources.Program, Build: rerun.BuildOf(sources.Sums...), PlanFile: s.PlanFile, OpsFile: s.OpsFile,
		EndsEarly: t.Engine != history.Native && s.world.Early.Line != nil,
	}.InDir(dir)
}
