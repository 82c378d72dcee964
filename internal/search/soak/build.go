package soak

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"

	"rift/harness/history"
	"rift/internal/search/ledger"
	"rift/internal/search/trial/runspec"
)

// Evidence counts only for the build that has given it. A build is the subject's own files, and all
// others that its simulated runs read, except for those of the system and of other tools.
var notOfBuild = regexp.MustCompile(`^/(usr|lib\w*|s?bin|etc|proc|sys|dev|run|rift|var/(lib|cache|log))/|` +
	`/(\.git|\.config|\.local/(share|state)|\.\w*cache|go-build|__pycache__)/`)

// Reads returns the files of its build that a run has read.
func Reads(run *history.Run) (files []string) {
	for path := range run.Simulation.Depends {
		if filepath.IsAbs(path) && !notOfBuild.MatchString(path) {
			files = append(files, path)
		}
	}
	return files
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
// starts again, and keeps only the failures.
func (s *Soak) identifyBuild(ctx context.Context) error {
	files, facts := s.Subject.Build(ctx)
	s.files = contents{}.add(files)
	b, programs, digest := s.Record.Build, s.files.digest(), s.files.digest(facts...)
	if b.Digest == "" || b.Digest == digest && b.Mixed == "" && b.Contents == (contents{}).add(b.Files).digest() {
		s.files.add(b.Files)
	} else {
		fmt.Fprintln(s.Pool.Out, "the build has changed, so the soak starts again; only the failures of earlier runs still count")
		s.remove(slices.DeleteFunc(slices.Clone(s.Record.Runs), func(r ledger.Run) bool { return r.Outcome == ledger.OutcomeInvalid }))
		b = ledger.Build{Restarts: b.Restarts + 1, Inherited: s.Record.Counts.Invalid}
	}
	b.Digest, b.Programs = digest, programs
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
