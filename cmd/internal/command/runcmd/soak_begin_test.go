package runcmd

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"rift/cmd/internal/command"
)

// TestOnlyTheReferenceNodeBeginsAgain has soaks that are killed as soon as they have their name.
func TestOnlyTheReferenceNodeBeginsAgain(t *testing.T) {
	a, store := app{&command.App{Err: io.Discard}}, filepath.Join(t.TempDir(), "store")
	dir := filepath.Join(store, "night")
	if err := a.beginInstead(dir); err != nil {
		t.Errorf("an unused name: %v", err)
	}
	var releases []func()
	for _, reference := range []bool{true, false, true} {
		release, err := reserveName(dir, reference)
		if err != nil {
			t.Fatal(err)
		}
		if err := a.beginInstead(dir); (err == nil) != reference {
			t.Errorf("the killed soak was of the reference node: %t, and resuming it returns %v", reference, err)
		}
		releases = append(releases, release)
	}
	releases[0]()
	if _, err := os.Stat(store); err == nil {
		t.Error("a soak that did not begin has left its directory")
	}
}
