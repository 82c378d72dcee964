package sim_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"rift/harness/built"
)

// quickly is set in the environment of a test program that has the engine of `make build`.
const quickly = "RIFT_SIM_QUICK"

// quick is a second test program with the same tests. It uses the engine of `make build`, and no
// race detector, so simulations take a fraction of the time. The runs of TestSameSeedSameBytes use
// the same code with the race detector. Under `make test`, this program is already the quick one.
var quick struct {
	sync.Mutex
	path string
}

// doneQuickly runs the calling test in the faster test program, and returns true. In that program
// itself, it returns false.
func doneQuickly(t *testing.T) bool {
	t.Helper()
	if os.Getenv(quickly) != "" {
		return false
	}
	t.Log(runQuick(t, t.Name()))
	return true
}

// runQuick runs one test in the faster test program, and returns its output.
func runQuick(t *testing.T, name string, env ...string) string {
	t.Helper()
	c := exec.CommandContext(t.Context(), buildQuick(t), "-test.run=^"+name+"$", "-test.v")
	c.Env = append(append(os.Environ(), quickly+"=yes", built.Inherited(t)), env...)
	out, err := c.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", c, err, out)
	}
	return string(out)
}

// buildQuick builds the twin, once for all tests, beside the programs that it runs.
func buildQuick(t *testing.T) (path string) {
	t.Helper()
	if os.Getenv(quickly) != "" {
		self, err := os.Executable()
		if err != nil {
			t.Fatal(err)
		}
		return self
	}
	quick.Lock()
	defer quick.Unlock()
	if quick.path != "" {
		return quick.path
	}
	dir := built.Dir(t)
	quick.path = filepath.Join(dir, "sim.test")
	c := exec.CommandContext(t.Context(), "go", "test", "-c", "-trimpath", "-vet=off", "-ldflags=-s", "-modfile="+filepath.Join(dir, "engine", "go.mod"), "-o", quick.path, "./harness/sim")
	// as `make build` has it, so that both build the same packages
	c.Dir, c.Env = "../..", append(os.Environ(), "CGO_ENABLED=0")
	if out, err := c.CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", c, err, out)
	}
	return quick.path
}
