package main

import (
	"bytes"
	"go/parser"
	"go/token"
	"os"
	"strings"
	"testing"
)

const root = "../../../.."

func TestEveryMutantStillApplies(t *testing.T) {
	all, err := parse(list)
	if err != nil || len(all) < 60 {
		t.Fatalf("%d mutants: %v", len(all), err)
	}
	names := map[string]bool{healthy.name: true}
	for _, m := range all {
		if names[m.name] {
			t.Errorf("two mutants are called %s", m.name)
		}
		names[m.name] = true
		source, err := m.source(root)
		if err != nil {
			t.Error(err)
			continue
		}
		if _, err := parser.ParseFile(token.NewFileSet(), m.name, source, 0); err != nil {
			t.Error(err)
		}
		if original, _ := os.ReadFile(m.path(root)); bytes.Equal(source, original) {
			t.Errorf("%s changes nothing", m.name)
		}
	}
}

func TestMutantsThatAreKeptAsideOnlyCount(t *testing.T) {
	all, err := parse(strings.Repeat("a sync f.go\nIt is wrong.\n- x\n+\n\n", 2) + "b index f.go\nSo is this.\n- x\n+ y")
	if err != nil {
		t.Fatal(err)
	}
	if got := describe(all[2], &finding{}) + "; " + describe(all[0], nil); got != "kept aside; missed: It is wrong." {
		t.Errorf("got %q", got)
	}
	var printed strings.Builder
	report(&printed, all, map[string]bool{"b": true})
	const want = "index 100 % 1 of 1 sync 0 % 0 of 2 kept aside 100 % 1 of 1 all 33 % 1 of 3"
	if got := strings.Join(strings.Fields(printed.String()), " "); got != want {
		t.Errorf("got %q", got)
	}
}
