package main

import (
	"fmt"
	"slices"
	"testing"

	"rift/cmd/internal/dev/consensus/mutate"
)

func TestASaltChangesTheOrderButNotTheHalves(t *testing.T) {
	s := &server{name: "kv"}
	for i := range 200 {
		s.mutants = append(s.mutants, mutant{mutate.Mutant{ID: fmt.Sprintf("%08x", i)}, s, core})
	}
	ids := func(half, salt string) []string { return idsIn(s, sample([]*server{s}, half, salt)) }
	first, second, hidden := ids(development, "1"), ids(development, "2"), ids(sealed, "1")
	if slices.Equal(first, second) || len(without(first, second...)) > 0 || len(first) != len(second) {
		t.Errorf("got %v and %v, want the same mutants in two orders", first, second)
	}
	if len(first) < 80 || len(hidden) < 80 || len(without(first, hidden...))+len(hidden) != len(s.mutants) {
		t.Errorf("got halves of %d and %d, want each mutant in one", len(first), len(hidden))
	}
	if _, err := named(sample([]*server{s}, development, "1"), hidden[:1]); err == nil {
		t.Error("a sealed mutant could be named")
	}
}

func TestTheSettingHasOneLength(t *testing.T) {
	for _, on := range [][]string{watch, {"0123abcd"}, slices.Repeat([]string{"0123abcd"}, mostOn)} {
		if got := setting(on); len(got) != len(setting(nil)) || settingFlag.FindString(got+" --seed 1") != got {
			t.Errorf("with %d on: got %q, want %d characters that settingFlag matches", len(on), got, len(setting(nil)))
		}
	}
}
