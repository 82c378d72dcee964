package stores

import (
	"testing"

	"rift/harness/sim/native"
)

func TestItemsThatReachChangedCodeComeFirst(t *testing.T) {
	s := begun(t, simulatedFile(t, watched), t.TempDir())
	last, late := functionsOf([]native.Function{{Name: "serve"}, {Name: "compact"}}), s.items[len(s.items)-1].Name
	for _, it := range s.items {
		last.Reached[it.Name] = []byte{0b01}
	}
	last.Reached[late] = []byte{0b11}
	if s.favoured = last.reaching([]string{"serve", "unknown"}); len(s.favoured) > 0 {
		t.Errorf("code that all items reach favours %v", s.favoured)
	}
	if s.favoured = last.reaching([]string{"serve", "compact"}); s.byPriority()[1].Name != late {
		t.Errorf("the second item is %s; want %s", s.byPriority()[1].Name, late)
	}
}
