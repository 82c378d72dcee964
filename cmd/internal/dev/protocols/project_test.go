// Package protocols tests whole runs of stores that speak gRPC, or keep their data in another role.
package protocols

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rift/harness/built"
	"rift/harness/need"
	"rift/harness/sim/native"
)

const repository = "../../../.."

func TestMain(m *testing.M) { os.Exit(built.Main(m)) }

// A project is a directory with the program ./server and the system file kv.yaml.
type project struct {
	*testing.T
	dir string
}

func newProject(t *testing.T, source, file string) project {
	need.Full(t)
	need.Machine(t, native.Able(t.Context()))
	p := project{t, t.TempDir()}
	if p.write("kv.yaml", file); source == "" {
		return p
	}
	build := exec.Command("go", "build", "-o", filepath.Join(p.dir, "server"), source)
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return p
}

// rift runs a command, which must have an exit code and print some strings.
func (p project) rift(code int, args string, want ...string) {
	p.Helper()
	cmd := exec.CommandContext(p.Context(), built.Program(p.T, "rift"), strings.Fields(args)...)
	cmd.Dir = p.dir
	out, err := cmd.CombinedOutput()
	for _, text := range append(want, "") {
		if cmd.ProcessState.ExitCode() != code || !bytes.Contains(out, []byte(text)) {
			p.Fatalf("rift %s: %v; want exit code %d, and %q in\n%s", args, err, code, text, out)
		}
	}
}

// withPlan writes a plan, and returns the flag for it.
func (p project) withPlan(text string) string {
	p.write("plan", text)
	return " --plan plan"
}

func (p project) write(name, text string) {
	if err := os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o644); err != nil {
		p.Fatal(err)
	}
}

func (p project) read(name string) string {
	text, err := os.ReadFile(filepath.Join(p.dir, name))
	if err != nil {
		p.Fatal(err)
	}
	return string(text)
}
