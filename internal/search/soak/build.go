package soak

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/lists"
	"rift/internal/search/ledger"
	"rift/internal/search/trial/runspec"
)

// Evidence counts only for the build that has given it. A build is the subject's own files, and all
// others that its simulated runs read, except for the state of the machine and of other tools.
var ofMachine = regexp.MustCompile(`^/(etc|proc|sys|dev|run|rift|var/(lib|cache|log))/`)

// Reads returns the files of its build that a run has read. The project counts wherever it lies.
func Reads(run *history.Run) (files []string) {
	project, _ := os.Getwd() // or no file is known to belong to it
	for path := range run.Simulation.Depends {
		below, inProject := strings.CutPrefix(path, project+"/")
		if filepath.IsAbs(path) && !runspec.IsOfTools("/"+below) && (inProject && project != "" || !ofMachine.MatchString(path)) {
			files = append(files, path)
		}
	}
	return files
}

// movedTo returns where a path is now, if the directories of some file have moved from one place to
// another.
func movedTo(path, from, to string) string {
	for from != to && filepath.Base(from) == filepath.Base(to) {
		from, to = filepath.Dir(from), filepath.Dir(to)
	}
	if rest, err := filepath.Rel(from, path); err == nil && filepath.IsLocal(rest) {
		if _, err := os.Stat(filepath.Join(to, rest)); err == nil || from != "/" {
			return filepath.Join(to, rest)
		}
	}
	return path
}

// DirOfCommand returns the working directory of the command that the soak in dir tests. If the soak
// lay below that, the two move together.
func DirOfCommand(dir string, r *ledger.Soak) string {
	now, _ := filepath.Abs(dir) // or it has no such suffix
	if below, ok := strings.CutPrefix(r.Build.Dir, r.Command.Dir+"/"); ok && strings.HasSuffix(now, "/"+below) {
		return strings.TrimSuffix(now, "/"+below)
	}
	return r.Command.Dir
}

// recordedFiles returns the files of a recorded build, and whether they are unchanged. If one of
// the subject's own files has moved, so have those around it.
func recordedFiles(b ledger.Build, own []string) (files []string, same bool) {
	to, moved := lists.Find(own, func(path string) bool { return !slices.Contains(b.Files, path) })
	for _, from := range b.Files {
		if moved && filepath.Base(from) == filepath.Base(to) {
			if files = lists.Map(b.Files, func(path string) string { return movedTo(path, from, to) }); (contents{}).add(files).digest() == b.Contents {
				return files, true
			}
		}
	}
	return b.Files, files == nil && contents{}.add(b.Files).digest() == b.Contents
}

// contents has the digests of some files, by their paths. That of a missing file is empty.
type contents map[string]string

// add reads the files that it lacks.
func (c contents) add(paths []string) contents {
	for _, path := range paths {
		if _, known := c[path]; !known {
			c[path], _ = runspec.Digest(path)
		}
	}
	return c
}

// digest covers the files and some facts. It does not depend on where the files are.
func (c contents) digest(facts ...string) string {
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, slices.Sorted(maps.Values(c)), facts)))
}

// identifyBuild records the build that the next runs will test. If the soak has tested another, it
// starts again, and only the failures still count. All run directories stay.
func (s *Soak) identifyBuild(ctx context.Context) error {
	files, facts := s.Subject.Build(ctx)
	s.files = contents{}.add(files)
	b, programs, digest := s.Record.Build, s.files.digest(), s.files.digest(facts...)
	if recorded, same := recordedFiles(b, files); b.Digest == "" || b.Digest == digest && b.Mixed == "" && same {
		s.files.add(recorded)
	} else {
		fmt.Fprintln(s.Pool.Out, "the build has changed, so the soak starts again; only the failures of earlier runs still count")
		page := filepath.Join(s.Dir, fmt.Sprintf("build-%d.html", b.Restarts+1))
		if os.Rename(filepath.Join(s.Dir, "soak.html"), page) == nil {
			fmt.Fprintln(s.Pool.Out, "the earlier build's runs are listed in", page)
		}
		b = ledger.Build{Restarts: b.Restarts + 1, Inherited: s.Record.Counts.Invalid}
	}
	b.Digest, b.Programs = digest, programs
	b.Dir, _ = filepath.Abs(s.Dir) // it is only needed after a move
	return s.appendBuild(b)
}

// describeBuild records and prints the program and the commit under test.
func (s *Soak) describeBuild(ctx context.Context) error {
	b := s.Record.Build
	if b.Program, b.Commit = s.plan.Program, cmp.Or(b.Commit, commitIn(ctx, cmp.Or(s.plan.Project, "."))); b.Program != "" {
		fmt.Fprintln(s.Pool.Out, "program", terminal.Escape(b.Program))
	}
	if b.Commit != "" && !s.Record.IsGate() {
		fmt.Fprintln(s.Pool.Out, "commit", b.Commit)
	}
	return s.appendBuild(b)
}

func (s *Soak) appendBuild(b ledger.Build) error {
	b.Files, b.Contents = slices.Sorted(maps.Keys(s.files)), s.files.digest()
	return s.ledger.Append(ledger.Entry{Build: &b})
}

// addFiles adds the files that a run has read to the build.
func (s *Soak) addFiles(paths []string) error {
	if before := len(s.files); s.files == nil || len(s.files.add(paths)) == before {
		return nil
	}
	return s.appendBuild(s.Record.Build)
}

// checkBuild records if a file of the build has changed. The soak then ends.
func (s *Soak) checkBuild() error {
	b := s.Record.Build
	for _, path := range b.Files {
		if now, _ := runspec.Digest(path); now != s.files[path] && b.Mixed == "" {
			b.Mixed = path + " changed while it ran; resume it to test the new build"
			return s.appendBuild(b)
		}
	}
	return nil
}
