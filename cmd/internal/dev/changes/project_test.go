// Package changes tests on generated Git histories whether rift blames the right change. Their
// stores have open bugs, and it is known by construction which commits add another.
package changes

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rift/harness/built"
	"rift/harness/need"
	"rift/harness/sim/native"
	"rift/internal/search/ledger"
)

var (
	all  = flag.Bool("all", false, "test all histories, which takes over an hour of CPU time")
	keep = flag.String("keep", "", "a directory in which to leave the projects")
)

func TestMain(m *testing.M) { os.Exit(built.Main(m)) }

// A project is a Git repository with a store.
type project struct {
	*testing.T
	dir string
	env []string
	cpu time.Duration // of the last command
}

// newProject returns one whose first commit has a store with some edits.
func newProject(t *testing.T, s store, edits ...edit) *project {
	t.Helper()
	need.Machine(t, native.Able(t.Context()))
	for _, name := range []string{"cc", "git", "make", "bash"} {
		need.Program(t, name)
	}
	p := &project{T: t, dir: filepath.Join(t.TempDir(), "project"), env: append(os.Environ(),
		"PATH="+filepath.Dir(built.Program(t, "rift"))+":"+os.Getenv("PATH"), "GIT_CONFIG_GLOBAL=/dev/null",
		"GIT_AUTHOR_NAME=test", "GIT_AUTHOR_EMAIL=test@example.invalid", "GIT_COMMITTER_NAME=test", "GIT_COMMITTER_EMAIL=test@example.invalid")}
	if *keep != "" {
		dir, err := os.MkdirTemp(*keep, strings.ReplaceAll(t.Name(), "/", "-")+".")
		p.check(err)
		p.dir = filepath.Join(dir, "project")
	}
	p.check(os.MkdirAll(p.dir, 0o755))
	for _, pattern := range s.files {
		paths, _ := filepath.Glob(pattern)
		for _, path := range paths {
			text, err := os.ReadFile(path)
			p.check(err)
			p.write(filepath.Base(path), strings.Replace(string(text), "program: planted-raft", "program: ./node", 1))
		}
	}
	p.write("Makefile", "node: *.c\n\tcc -g -o node.new *.c -lpthread && cp node.new node\n.PHONY: node\n")
	p.write(".gitignore", "node*\nstore\nrift-store\n")
	p.must(0, "git init -q -b main")
	p.commit(edits...)
	return p
}

func (p *project) check(err error) {
	if p.Helper(); err != nil {
		p.Fatal(err)
	}
}

func (p *project) write(name, text string) {
	p.check(os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o644))
}

func (p *project) read(name string) string {
	text, err := os.ReadFile(filepath.Join(p.dir, name))
	p.check(err)
	return string(text)
}

// in returns the project as seen from a directory beside it.
func (p *project) in(name string) *project {
	return &project{T: p.T, dir: filepath.Join(p.dir, "..", name), env: p.env}
}

// run runs a script in the project, and returns its exit code and its output.
func (p *project) run(script string) (int, string) {
	cmd := exec.CommandContext(p.Context(), "bash", "-e", "-c", script)
	cmd.Dir, cmd.Env = p.dir, p.env
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		p.Fatal(err)
	}
	p.cpu = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	return cmd.ProcessState.ExitCode(), string(out)
}

// must is like run, but ends the test unless the script has an exit code, and prints some strings.
func (p *project) must(code int, script string, want ...string) string {
	p.Helper()
	got, out := p.run(script)
	for _, text := range append(want, "") {
		if got != code || !strings.Contains(out, text) {
			p.Fatalf("%s: exit code %d; want %d, and %q in\n%s", script, got, code, text, out)
		}
	}
	return out
}

// commit commits some edits, and returns the hash.
func (p *project) commit(edits ...edit) string {
	p.Helper()
	paths, _ := filepath.Glob(filepath.Join(p.dir, "*.[ch]"))
	for _, e := range edits {
		found := false
		for _, path := range paths {
			text := p.read(filepath.Base(path))
			found = found || strings.Contains(text, e.old)
			p.write(filepath.Base(path), strings.ReplaceAll(text, e.old, e.new))
		}
		if !found {
			p.Fatalf("the edit %q does not apply", e.name)
		}
	}
	return strings.TrimSpace(p.must(0, "git add -A && git commit -q --allow-empty -m change && git rev-parse HEAD"))
}

func (e edit) reverted() edit { return edit{"revert: " + e.name, e.new, e.old} }

func (p *project) soak(dir string) *ledger.Soak {
	p.Helper()
	s, err := ledger.Read(filepath.Join(p.dir, dir))
	p.check(err)
	return s
}
