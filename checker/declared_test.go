package checker

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/internal/base/lists"
)

// A literal with a Kind and a Rule defines an anomaly. Only the checkers that apply to every
// workload may leave its guarantee to their category.
func TestEveryAnomalyDeclaresWhatItBreaks(t *testing.T) {
	files, _ := filepath.Glob("internal/*/*.go")
	found := 0
	for _, path := range lists.Filter(files, func(path string) bool { return !strings.HasSuffix(path, "_test.go") }) {
		positions := token.NewFileSet()
		file, err := parser.ParseFile(positions, path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		general := slices.Contains([]string{"runs", "replicas", "own"}, file.Name.Name)
		for node := range ast.Preorder(file) {
			fields := fieldsOf(node)
			if fields["Kind"] == "" || fields["Rule"] == "" {
				continue
			}
			if found++; !general && (fields["Breaks"] == "" || fields["Breaks"] == "breach.Checked") {
				t.Errorf("%s: the anomaly %s declares no guarantee that it breaks", positions.Position(node.Pos()), fields["Kind"])
			}
		}
	}
	if found < 100 {
		t.Errorf("found only %d anomalies", found)
	}
}

// fieldsOf returns the source of each named field, if a node is a composite literal.
func fieldsOf(node ast.Node) map[string]string {
	fields := make(map[string]string)
	if literal, ok := node.(*ast.CompositeLit); ok {
		for _, element := range literal.Elts {
			if pair, ok := element.(*ast.KeyValueExpr); ok {
				fields[types.ExprString(pair.Key)] = types.ExprString(pair.Value)
			}
		}
	}
	return fields
}
