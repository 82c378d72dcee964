package build

import (
	"strings"
	"testing"
)

// TestRead reads a build that the Makefile has stamped, and one from packed sources.
func TestRead(t *testing.T) {
	const known = "0123456789abcdef0123456789abcdef01234567 2026-05-04T10:00:00+02:00"
	before := archive
	t.Cleanup(func() { stamp, archive = "", before })
	archive = known + "\n"
	if got := Read(); got.Commit+" "+got.Date != known {
		t.Errorf("from packed sources: %+v", got)
	}
	stamp, archive = known, before
	if got, want := Version(), "dev (0123456789ab)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got, want := Read().String(), "dev (0123456789ab) of 2026-05-04, go"; !strings.HasPrefix(got, want) {
		t.Errorf("got %q, want %q and more", got, want)
	}
}
