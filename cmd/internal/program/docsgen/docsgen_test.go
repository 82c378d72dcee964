package docsgen

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/nemesis"
)

const repository = "../../../.."

// TestEveryFaultIsDescribed checks that each kind has the text for docs/reference/faults.md.
func TestEveryFaultIsDescribed(t *testing.T) {
	for _, k := range nemesis.Kinds {
		if k.Doc == "" || k.How == "" || k.Proof == "" || len(k.Targets) == 0 {
			t.Errorf("%s: Doc, Targets, How and Proof must all be given: %+v", k.Name, k)
		}
	}
}

// TestEveryCheckerIsInTheTable checks that checkerRows has a row for each checker type, and that
// the files named in it exist.
func TestEveryCheckerIsInTheTable(t *testing.T) {
	var accounted []string
	for _, a := range checkerRows {
		accounted = append(accounted, a.code)
		for _, file := range []string{a.rejects, a.nearMiss()} {
			if _, err := os.Stat(filepath.Join(repository, file)); err != nil {
				t.Errorf("%s: %v", a.name, err)
			}
		}
	}
	for _, proof := range modelExamples {
		for _, file := range proof {
			if _, err := os.Stat(filepath.Join(repository, modelTestdata, file)); err != nil {
				t.Error(err)
			}
		}
	}
	found := checkerTypes(t)
	for _, code := range found {
		if !slices.Contains(accounted, code) {
			t.Errorf("%s has no row in checkerRows (cmd/internal/program/docsgen/checkers.go)", code)
		}
	}
	for _, code := range accounted {
		if !slices.Contains(found, code) {
			t.Errorf("%s has a row, but is not a checker", code)
		}
	}
}

// checkerTypes returns the types with an exported method Check, in package checker and those
// below it, as package.Type.
func checkerTypes(t *testing.T) []string {
	t.Helper()
	above, _ := filepath.Glob(filepath.Join(repository, "checker", "*.go"))
	below, _ := filepath.Glob(filepath.Join(repository, "checker", "*", "*.go"))
	inside, _ := filepath.Glob(filepath.Join(repository, "checker", "internal", "*", "*.go"))
	files := slices.Concat(above, below, inside)
	if len(above) == 0 || len(below) == 0 {
		t.Fatalf("no sources in checker, or none below it: %v", files)
	}
	var types []string
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		source, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range source.Decls {
			f, is := d.(*ast.FuncDecl)
			if !is || f.Recv == nil || f.Name.Name != "Check" {
				continue
			}
			receiver := f.Recv.List[0].Type
			if p, is := receiver.(*ast.StarExpr); is {
				receiver = p.X
			}
			types = append(types, source.Name.Name+"."+receiver.(*ast.Ident).Name)
		}
	}
	return types
}
