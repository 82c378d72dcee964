package riftcmd

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"rift/cmd/internal/command"
	"rift/cmd/internal/command/root"
	"rift/cmd/internal/e2e"
)

// TestDocsAreFresh also runs the example in docs/reference/histories.md.
func TestDocsAreFresh(t *testing.T) {
	docs := filepath.Join(repository, "docs")
	generator := root.Docs(docs)
	for _, name := range generator.Files() {
		want, err := generator.Generate(name)
		if err != nil {
			t.Fatal(err)
		}
		if e2e.Read(t, filepath.Join(docs, name)) != want {
			t.Errorf("docs/%s is stale: run `make docs`", name)
		}
	}
	example := e2e.Read(t, filepath.Join(docs, "reference/histories.md"))
	if !strings.Contains(example, "✗ INVALID") || !strings.Contains(example, "The exit code is 1.") {
		t.Error("the example in docs/reference/histories.md shows no violation")
	}
}

func TestDocsWritesTheParts(t *testing.T) {
	docs := t.TempDir()
	if err := os.CopyFS(docs, os.DirFS(filepath.Join(repository, "docs"))); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(docs, "reference/checkers.md")
	fresh := e2e.Read(t, path)
	head, rest, _ := strings.Cut(fresh, "| Workload |")
	_, tail, _ := strings.Cut(rest, "<!-- end workloads -->")
	if err := os.WriteFile(path, []byte(head+"stale <!-- end workloads -->"+tail), 0o644); err != nil {
		t.Fatal(err)
	}
	if code, _, errOut := rift(t, "docs", docs); code != e2e.ExitValid || e2e.Read(t, path) != fresh {
		t.Errorf("exit %d, %s; the table did not come back", code, errOut)
	}
	if err := os.WriteFile(path, []byte("nothing"), 0o644); err != nil {
		t.Fatal(err)
	}
	if code, _, errOut := rift(t, "docs", docs); code != e2e.ExitFailed || !strings.Contains(errOut, "has no place for its part") {
		t.Errorf("exit %d, %s", code, errOut)
	}
}

// TestCommandsInSentencesExist checks the subcommands and flags that the manual's prose mentions.
// The commands in its blocks are run by cmd/internal/dev/manual.
func TestCommandsInSentencesExist(t *testing.T) {
	pages, err := filepath.Glob(filepath.Join(repository, "docs/*/*.md"))
	if err != nil || len(pages) == 0 {
		t.Fatalf("no pages: %v", err)
	}
	span := regexp.MustCompile("`(?:sudo )?(?:bin/)?rift ([^`]+)`")
	rift := root.New(&command.App{})
	rift.InitDefaultHelpCmd()
	for _, page := range append(pages, filepath.Join(repository, "README.md")) {
		for _, m := range span.FindAllStringSubmatch(e2e.Read(t, page), -1) {
			c, args, err := rift.Find(strings.Fields(m[1]))
			if err != nil || !c.HasParent() {
				t.Errorf("%s: %s: no such command: %v", page, m[0], err)
				continue
			}
			for _, arg := range args {
				if arg == "--" { // the user's command follows
					break
				}
				if name, ok := strings.CutPrefix(arg, "--"); ok && c.Flag(strings.Split(name, "=")[0]) == nil {
					t.Errorf("%s: %s: no flag %s", page, m[0], arg)
				}
			}
		}
	}
}
