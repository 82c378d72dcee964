package runner

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/lists"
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
	s.setCommand(line)
}

// noteReads completes the command line of a simulated run that has ended, with the files of the
// project that only the run has revealed. It prints a note if the runner expects other files.
func (r Runner) noteReads(dir string, s *prepared, depends map[string]string) error {
	line, known := s.line(dir), s.sources(dir).Sums
	sums := lists.Map(runspec.ProjectFiles(s.Test, depends), func(path string) string { return depends[path] })
	line.Build.Reads = rerun.Hash(slices.DeleteFunc(sums, func(sum string) bool {
		return slices.ContainsFunc(known, func(whole string) bool { return strings.HasPrefix(whole, sum) })
	}))
	if r.Expected != (rerun.Build{}) && r.Expected.Files == line.Build.Files && r.Expected.Reads != line.Build.Reads {
		fmt.Fprintf(r.Err, "rift: note: what %s has read of this checkout differs from what it read in the original run, so the run may differ too\n", terminal.Escape(s.Test.System))
	}
	if line.Build.Reads == "" {
		return nil
	}
	s.setCommand(line)
	var recorded history.Test
	path := filepath.Join(dir, history.TestFile)
	if err := readJSON(path, &recorded); err != nil {
		return err
	}
	recorded.Command, recorded.CommandIsUnshrunk = s.Test.Command, s.Test.CommandIsUnshrunk
	return history.WriteJSON(path, recorded)
}

// setCommand records a line in the test. A shrunk run gets its original's instead, if its own is
// too long.
func (s *prepared) setCommand(line rerun.Line) {
	t := &s.Test
	t.Command = line.String()
	isLong := len(t.Command) > rerun.Short && len(s.Unshrunk) <= rerun.Short
	if t.CommandIsUnshrunk = s.Unshrunk != "" && (isLong || !line.Fits()); t.CommandIsUnshrunk {
		t.Command = s.Unshrunk
	}
}

// sources returns those of a run that has saved its system in dir.
func (s prepared) sources(dir string) (sources runspec.Sources) {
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
	return sources
}

// line returns the command line of such a run.
func (s prepared) line(dir string) rerun.Line {
	t, sources := s.Test, s.sources(dir)
	t.SystemFile, t.Options = sources.SystemFile, make(map[string]string)
	maps.Copy(t.Options, sources.Secrets)
	maps.Copy(t.Options, s.options)
	return rerun.Line{
		Test: t, Program: sources.Program, Build: rerun.BuildOf(sources.Sums...), PlanFile: s.PlanFile, OpsFile: s.OpsFile,
		EndsEarly: t.Engine != history.Native && s.world.Early.Line != nil,
	}.InDir(dir)
}
