package rerun

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"rift/internal/base/build"
	"rift/internal/base/cli/usage"
)

// A Build names what a run has tested, and with which Rift.
type Build struct {
	Files string // a short hash of the subject's files; empty if they are not known
	// Reads is a short hash of the project's other files that a simulated run has read, such as a
	// library or a Makefile. It is empty if there are none, or if the run has not ended.
	Reads   string
	Release string // of Rift
	Commit  string // of Rift, abbreviated; may be empty
}

// BuildOf returns this build of Rift, with a subject whose files have some checksums.
func BuildOf(sums ...string) Build {
	const digits = 7
	info := build.Read()
	return Build{Files: Hash(sums), Release: info.Release, Commit: info.Commit[:min(digits, len(info.Commit))]}
}

// Hash returns a short hash of a set of checksums, or "" if it has none.
func Hash(sums []string) string {
	if sums = slices.DeleteFunc(slices.Clone(sums), func(sum string) bool { return sum == "" }); len(sums) == 0 {
		return ""
	}
	slices.Sort(sums)
	return fmt.Sprintf("%.3x", sha256.Sum256([]byte(strings.Join(slices.Compact(sums), " "))))
}

// String returns the value of --build, such as 5be1c0@0.8.0+1f0c5b6. Reads is part of --rest.
func (b Build) String() string { return b.Files + "@" + b.rift() }

func (b Build) rift() string { return strings.TrimSuffix(b.Release+"+"+b.Commit, "+") }

var buildPattern = regexp.MustCompile(`^([0-9a-f]{6})?@([ -~]+?)(?:\+([0-9a-f]{7}))?$`)

func parseBuild(text string) (Build, error) {
	m := buildPattern.FindStringSubmatch(text)
	if m == nil {
		return Build{}, usage.Errorf("invalid --%s %q: must be like 5be1c0@0.8.0; %s", BuildFlag, text, copyAgain)
	}
	return Build{Files: m[1], Release: m[2], Commit: m[3]}, nil
}

// Differences returns a sentence for each way in which a build differs from the one that a line
// names. A clone and a package of the same commit are the same Rift, whatever their releases.
func (b Build) Differences(named Build, subject string) (notes []string) {
	if named.Files != "" && b.Files != named.Files {
		notes = append(notes, fmt.Sprintf("this build of %s (%s) differs from the one that the run tested (%s), so the run may differ too", subject, b.Files, named.Files))
	}
	if b.Commit != named.Commit || b.Commit == "" && b.Release != named.Release {
		notes = append(notes, fmt.Sprintf("this is rift %s, but the run used rift %s, so the run may differ", b.rift(), named.rift()))
	}
	return notes
}
