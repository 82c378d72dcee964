package builtin

import (
	"bytes"
	"os"
	"testing"
)

// The manual links to each file. An editor that replaces such a link leaves the two to drift apart.
func TestTheManualShowsTheReadySystems(t *testing.T) {
	for _, name := range Names() {
		own, err := Systems.ReadFile("systems/" + name + ".yaml")
		if err != nil {
			t.Fatal(err)
		}
		if shown, err := os.ReadFile("../../../docs/examples/systems/" + name + ".yaml"); err != nil || !bytes.Equal(shown, own) {
			t.Errorf("docs/examples/systems/%s.yaml must be a link to the built-in file (read error: %v)", name, err)
		}
	}
}
