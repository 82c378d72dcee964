// Package mutate rewrites Go source so that it contains many small mistakes, each behind a switch.
//
// A rewritten file keeps its line numbers, and imports the package mutant, which [WriteSupport]
// provides as a module.
package mutate

import (
	"bytes"
	"crypto/sha256"
	_ "embed"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"strings"
)

// An Operator is a kind of mistake.
type Operator string

// These are the operators.
const (
	Negate        Operator = "negate"         // the condition of an if or a case is reversed
	DropCondition Operator = "drop-condition" // a guard, or an operand of && or ||, is missing
	Shift         Operator = "shift"          // < becomes <=, and so on
	DropStatement Operator = "drop-statement" // an assignment or a call is missing
	Swap          Operator = "swap"           // two adjacent calls change places
)

// IDLength is the length of every ID.
const IDLength = 8

// A Mutant is one mistake.
type Mutant struct {
	// ID depends only on the file's name, the function, the operator and the changed code. So it
	// survives changes elsewhere.
	ID       string
	File     string
	Line     int
	Function string
	Operator Operator
	Code     string // what is changed, on one line
}

//go:embed mutant/mutant.go
var support []byte

// WriteSupport writes the module mutant into dir.
func WriteSupport(dir string) error {
	return errors.Join(
		os.MkdirAll(dir, 0o755),
		os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module mutant\n\ngo 1.21\n"), 0o644),
		os.WriteFile(filepath.Join(dir, "mutant.go"), support, 0o644))
}

// File returns a source file with all its mutants, and lists them.
func File(name string, source []byte) ([]byte, []Mutant, error) {
	files := token.NewFileSet()
	syntax, err := parser.ParseFile(files, name, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, nil, err
	}
	r := rewriter{file: files.File(syntax.Pos()), source: source, seen: make(map[string]int)}
	for _, decl := range syntax.Decls {
		if f, ok := decl.(*ast.FuncDecl); ok && f.Body != nil && !describes(f) {
			r.function = f.Name.Name
			if f.Recv != nil {
				r.function = strings.TrimPrefix(types.ExprString(f.Recv.List[0].Type), "*") + "." + r.function
			}
			ast.Inspect(f.Body, r.visit)
		}
	}
	if len(r.mutants) == 0 {
		return source, nil, nil
	}
	r.wrap(syntax.Name, "", `; import "mutant"`)
	out := bytes.NewBuffer(r.apply())
	for _, m := range r.mutants {
		fmt.Fprintf(out, "\nvar mutant%s = mutant.Switch{ID: %q}\n", m.ID, m.ID)
	}
	return out.Bytes(), r.mutants, nil
}

// A rewriter collects the mutants of a file, and the edits that add them.
type rewriter struct {
	file     *token.File
	source   []byte
	function string         // that is being visited
	seen     map[string]int // how often each change has occurred
	mutants  []Mutant
	edits    []edit
}

// add records a mutant that changes some code, and returns the name of its switch.
func (r *rewriter) add(operator Operator, code ast.Node) string {
	text := strings.Join(strings.Fields(r.text(code)), " ")
	key := strings.Join([]string{r.file.Name(), r.function, string(operator), text}, "\n")
	r.seen[key]++
	id := fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, key, "\n", r.seen[key])))[:IDLength]
	r.mutants = append(r.mutants, Mutant{id, r.file.Name(), r.file.Line(code.Pos()), r.function, operator, text})
	return "mutant" + id
}

func (r *rewriter) text(n ast.Node) string {
	return string(r.source[r.file.Offset(n.Pos()):r.file.Offset(n.End())])
}
