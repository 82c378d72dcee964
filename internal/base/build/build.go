// Package build identifies this build of rift.
package build

import (
	_ "embed" // for archive
	"runtime"
	"runtime/debug"
	"strings"
)

// Release is the version number. Package main sets it.
var Release = "dev"

// Package is the URL of this release's Debian package, or "". `make package` sets it.
var Package string

// stamp is the commit and its date, such as "1f0c... 2026-05-04T10:00:00Z". The Makefile sets it
// with -ldflags, because Go's own VCS stamping misses some repositories.
var stamp string

// archive is like stamp, but filled in by `git archive`. In a repository it is a placeholder that
// starts with a dollar sign.
//
//go:embed archive.txt
var archive string

// Info describes a build.
type Info struct {
	Release  string `json:"release"`
	Commit   string `json:"commit,omitempty"`
	Date     string `json:"date,omitempty"` // of the commit, RFC 3339
	Go       string `json:"go"`
	Platform string `json:"platform"`
}

// Read returns information about this build.
func Read() Info {
	i := Info{Release: Release, Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH}
	known := stamp
	if known == "" && !strings.HasPrefix(archive, "$") {
		known = strings.TrimSpace(archive)
	}
	if i.Commit, i.Date, _ = strings.Cut(known, " "); known != "" {
		return i
	}
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			switch s.Key {
			case "vcs.revision":
				i.Commit = s.Value
			case "vcs.time":
				i.Date = s.Value
			}
		}
	}
	return i
}

// Version returns the release, followed by the commit if that is known.
func Version() string { return Read().version() }

// Matches reports whether a recorded [Version] is that of this build, or of another with its
// commit. A clone and a package have different releases.
func Matches(version string) bool {
	i := Read()
	return version == i.version() || len(i.Commit) >= shortCommit && strings.HasSuffix(version, strings.TrimPrefix(i.version(), i.Release))
}

// shortCommit is the number of digits in an abbreviated commit.
const shortCommit = 12

// String returns the build in a line: "dev (1f0c5b6d7e8f) of 2026-05-04, go1.26.0, linux/amd64".
func (i Info) String() string {
	text := i.version()
	if day, _, dated := strings.Cut(i.Date, "T"); dated {
		text += " of " + day
	}
	return text + ", " + i.Go + ", " + i.Platform
}

func (i Info) version() string {
	if len(i.Commit) < shortCommit {
		return i.Release
	}
	return i.Release + " (" + i.Commit[:shortCommit] + ")"
}
