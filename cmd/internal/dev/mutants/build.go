package main

import (
	"context"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"rift/harness/history"
)

// variable is the environment variable that names the mutant which a node runs as.
const variable = "RIFT_MUTANT"

// build builds one node with all mutants in a directory. The node's source stays as it is.
func build(ctx context.Context, all []mutant, dir string, native bool) error {
	program, command := filepath.Join(dir, "node"), []string{"build"}
	if !native {
		program, command = program+".wasm", []string{"run", "-trimpath", "./harness/sim/engine", "-schedule", filepath.Join(dir, "runtime")}
	}
	overlay, err := writeOverlay(all, program+".source")
	if err != nil {
		return err
	}
	command = append(command, "-overlay="+overlay, "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", program, "./cmd/node")
	cmd := exec.CommandContext(ctx, "go", command...)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if printed, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build the mutants: %w\n%s", err, printed)
	}
	return nil
}

// writeOverlay writes the files with mutants into a directory, and returns the path for -overlay.
func writeOverlay(all []mutant, dir string) (string, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	overlay := struct{ Replace map[string]string }{make(map[string]string)}
	for _, m := range all {
		path := filepath.Join("node", m.file)
		if overlay.Replace[path] != "" {
			continue
		}
		overlay.Replace[path] = filepath.Join(dir, m.name+".txt")
		source, err := os.ReadFile(path)
		if err != nil {
			return "", err
		}
		woven, err := weave(string(source), m.file, all)
		if err := errors.Join(err, os.WriteFile(overlay.Replace[path], []byte(woven), 0o644)); err != nil {
			return "", err
		}
	}
	path := filepath.Join(dir, "overlay.json")
	return path, history.WriteJSON(path, overlay)
}

// weave returns the source of a file with all of its mutants. Each function that has one begins
// with a changed copy of its body, which runs instead if the environment names that mutant.
func weave(source, file string, all []mutant) (string, error) {
	parsed, err := parser.ParseFile(token.NewFileSet(), file, source, 0)
	if err != nil {
		return "", err
	}
	offset := func(p token.Pos) int { return int(p - parsed.FileStart) }
	added := map[int]string{offset(parsed.Name.End()): `; import mutantOS "os"`} // by offset
	for i, m := range all {
		if m.file != file {
			continue
		}
		found := regexp.MustCompile(strings.Join(strings.Fields(regexp.QuoteMeta(m.old)), `\s+`)).FindAllStringIndex(source, -1)
		at := slices.IndexFunc(parsed.Decls, func(d ast.Decl) bool {
			f, ok := d.(*ast.FuncDecl)
			return ok && len(found) == 1 && offset(f.Body.Pos()) < found[0][0] && found[0][1] <= offset(f.End())
		})
		if at < 0 {
			return "", fmt.Errorf("%s: %q occurs %d times in %s, and must occur once, in a function; update mutants.txt", m.name, m.old, len(found), file)
		}
		f := parsed.Decls[at].(*ast.FuncDecl)
		body, results := offset(f.Body.Pos()), offset(f.Type.Params.End())
		call := "func()" + source[results:found[0][0]] + m.new + source[found[0][1]:offset(f.End())] + "()"
		if f.Type.Results == nil {
			call += "; return"
		} else {
			call = "return " + call
		}
		added[body+1] += fmt.Sprintf("\nif mutant%d { %s }\n", i, call)
		added[len(source)] += fmt.Sprintf("\nvar mutant%d = mutantOS.Getenv(%q) == %q\n", i, variable, m.name)
	}
	var b strings.Builder
	for i := range len(source) {
		b.WriteString(added[i])
		b.WriteByte(source[i])
	}
	return b.String() + added[len(source)], nil
}
