package changes

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rhysd/actionlint"
)

func TestWorkflowsPassActionlint(t *testing.T) {
	const root = "../../../.."
	p, texts := newProject(t, solo), make(map[string]string)
	for name, before := range map[string]string{
		"generated": "true",
		"in Go":     `echo 'module kv' >go.mod && echo 'package main; func main() {}' >main.go`,
		"below":     `mkdir "my kv" && cp store.yaml "my kv" && cd "my kv"`,
	} {
		p.must(0, "git clean -qdf && "+before+" && rift init --workflow")
		texts[name] = p.read(".github/workflows/rift.yml")
	}
	texts["broken"] = strings.Replace(texts["generated"], "github.run_id", "github.run", 1)
	files, _ := filepath.Glob(root + "/.github/workflows/*.yml")
	for _, file := range append(files, root+"/docs/examples/parts/matrix.yml") {
		text, err := os.ReadFile(file)
		p.check(err)
		texts[file] = string(text)
	}

	linter, err := actionlint.NewLinter(io.Discard, &actionlint.LinterOptions{})
	p.check(err)
	project, err := actionlint.NewProject(root)
	p.check(err)
	for name, text := range texts {
		if strings.Contains(text, "-latest") {
			t.Errorf("%s does not pin its runner", name)
		}
		if problems, err := linter.Lint(name, []byte(text), project); err != nil || (len(problems) > 0) != (name == "broken") {
			t.Errorf("%s: %v, %v", name, problems, err)
		}
	}
}
