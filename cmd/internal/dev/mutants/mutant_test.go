package main

import (
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/checker"
	"rift/reports"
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
		source, err := os.ReadFile(filepath.Join(root, "node", m.file))
		if err != nil {
			t.Fatal(err)
		}
		woven, err := weave(string(source), m.file, all)
		if err == nil {
			_, err = parser.ParseFile(token.NewFileSet(), m.name, woven, 0)
		}
		if err != nil || m.old == m.new {
			t.Errorf("%s: %v", m.name, err)
		}
	}
}

func TestTheReportShowsEachResultAndCountsEachSet(t *testing.T) {
	mutants, err := parse("b index f.go\nIt is wrong.\n- x\n+ y\n\n" + strings.Repeat("a sync f.go\nSo is this.\n- x\n+\n\n", setAside))
	if err != nil {
		t.Fatal(err)
	}
	failed := &reports.Soak{Verdict: checker.Invalid, Runs: []reports.SoakRun{{Number: 2}, {Number: 3, Outcome: reports.OutcomeInvalid, Alike: "set (lost)"}}}
	if got := describe(healthy, failed) + "; " + describe(healthy, &reports.Soak{Reason: "Too short."}); got != "found in run 3: set (lost); unknown: Too short." {
		t.Errorf("got %q", got)
	}
	var printed strings.Builder
	report(&printed, defects(mutants), map[string]bool{"b": true, "no-fsync": true})
	const want = "mutants 5 % 1 of 21 mutants (index) 100 % 1 of 1 mutants (sync) 0 % 0 of 20 mutants set aside 0 % 0 of 20 planted bugs (node) 3 % 1 of"
	if got := strings.Join(strings.Fields(printed.String()), " "); !strings.HasPrefix(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestAMutantIsACopyOfItsFunction(t *testing.T) {
	const source = "package p\nfunc f(a int) (n int) { return a + 1 }\nfunc g() { f(2) }\n"
	got, err := weave(source, "p.go", []mutant{{name: "minus", file: "p.go", old: "a +", new: "a -"}, {name: "none", file: "p.go", old: "f(2)"}})
	const want = `package p; import mutantOS "os" func f(a int) (n int) { if mutant0 { return func() (n int) { return a - 1 }() } return a + 1 } ` +
		`func g() { if mutant1 { func() { }(); return } f(2) } ` +
		`var mutant0 = mutantOS.Getenv("RIFT_MUTANT") == "minus" var mutant1 = mutantOS.Getenv("RIFT_MUTANT") == "none"`
	if got = strings.Join(strings.Fields(got), " "); got != want || err != nil {
		t.Errorf("got %s, %v", got, err)
	}
	if _, err := weave(source, "p.go", []mutant{{file: "p.go", old: "int"}}); err == nil {
		t.Error("an ambiguous edit was accepted")
	}
}
