// Typecheck checks that some packages and all their dependencies are well typed for a platform.
// It generates no code, so it takes a fraction of the time of a build.
//
//	go run ./cmd/internal/dev/typecheck darwin/arm64 ./cmd/rift
package main

import (
	"errors"
	"fmt"
	"go/ast"
	"os"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: typecheck OS/ARCH PACKAGE...")
		os.Exit(64)
	}
	if err := check(os.Args[1], os.Args[2:]...); err != nil {
		fmt.Fprintf(os.Stderr, "typecheck: for %s:\n%v\n", os.Args[1], err)
		os.Exit(1)
	}
}

// check returns the errors that some packages have on a platform.
func check(platform string, patterns ...string) error {
	system, arch, _ := strings.Cut(platform, "/")
	config := &packages.Config{
		Mode: packages.LoadAllSyntax | packages.NeedModule,
		Env:  append(os.Environ(), "GOOS="+system, "GOARCH="+arch, "CGO_ENABLED=0"),
	}
	roots, err := packages.Load(config, patterns...)
	problems := []error{err}
	for p := range packages.Postorder(roots) {
		for _, e := range p.Errors {
			problems = append(problems, e)
		}
		if p.Module != nil && p.Module.Main {
			problems = append(problems, missingBodies(p)...)
		}
	}
	return errors.Join(problems...)
}

// missingBodies reports the functions that need assembly, if their package has none for the
// platform. The type checker leaves that to the compiler.
func missingBodies(p *packages.Package) (problems []error) {
	if slices.ContainsFunc(p.OtherFiles, func(name string) bool { return strings.HasSuffix(name, ".s") }) {
		return nil
	}
	for _, file := range p.Syntax {
		for _, decl := range file.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok && f.Body == nil {
				problems = append(problems, fmt.Errorf("%s: missing function body", p.Fset.Position(f.Pos())))
			}
		}
	}
	return problems
}
