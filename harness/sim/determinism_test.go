package sim_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/harness/need"
	"rift/harness/sim"
	"rift/internal/history/tape"
)

// childSeeds tells the process that makes the second run of each seed how many there are, in its
// environment.
const childSeeds = "RIFT_SIM_CHILD_SEEDS"

// seeds is how many seeds are run twice; RIFT_SIM_SEEDS asks for another number.
func seeds(t *testing.T) int64 {
	t.Helper()
	const defaultSeeds = 2
	asked := os.Getenv("RIFT_SIM_SEEDS")
	if asked == "" {
		return defaultSeeds
	}
	n, err := strconv.ParseInt(asked, 10, 64)
	if err != nil || n < 1 {
		t.Fatalf("RIFT_SIM_SEEDS: %q given, a number from 1 allowed", asked)
	}
	return n
}

// twice is what is run twice for a seed.
func twice(seed int64) trial {
	return trial{seed: seed, length: 2 * time.Second, nemesis: []string{"kill", "partition", "clock", "power", "delay"}}
}

// TestSameSeedSameBytes runs each seed in this process, the first beside a core that is kept busy,
// and again in another one, without a tape. Under `go test`, the two have different engines.
func TestSameSeedSameBytes(t *testing.T) {
	p := node(t)
	here, seen := make(map[int64]string), make(map[string]int64)
	rest := keepBusy()
	for seed := int64(1); seed <= seeds(t); seed++ {
		taped, recorded := twice(seed), new(tape.Tape)
		taped.change = func(s *sim.Spec) { s.Tape = recorded }
		left := taped.run(t, p)
		if all := recorded.Decode(); len(all.Messages) == 0 || len(all.Calls) == 0 {
			t.Errorf("seed %d: the tape has %d messages and %d file calls", seed, len(all.Messages), len(all.Calls))
		}
		rest()
		rest = func() {}
		here[seed] = digest(t, left.Dir)
		if before, known := seen[here[seed]]; known {
			t.Errorf("seeds %d and %d gave the same run", before, seed)
		}
		seen[here[seed]] = seed
		if succeeded(left.History) == 0 {
			t.Errorf("seed %d: no operation succeeded, so that the run shows nothing", seed)
		}
	}
	there := inAnotherProcess(t, seeds(t))
	for seed, digest := range here {
		if there[seed] != digest {
			t.Errorf("seed %d: %s in this process, %s in another", seed, digest, there[seed])
		}
	}
}

// keepBusy keeps a core busy until the function that it returns is called.
func keepBusy() (rest func()) {
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for !isClosed(stop) {
		}
	}()
	return func() {
		close(stop)
		<-stopped
	}
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

func succeeded(h history.History) (n int) {
	for _, op := range h {
		if op.Type == history.OK {
			n++
		}
	}
	return n
}

// inAnotherProcess runs seeds in a process with the engine of `make build`, and returns the
// digests.
func inAnotherProcess(t *testing.T, seeds int64) map[int64]string {
	t.Helper()
	digests := make(map[int64]string)
	for line := range strings.Lines(runQuick(t, "TestInAnotherProcess", fmt.Sprintf("%s=%d", childSeeds, seeds))) {
		var seed int64
		var digest string
		if n, _ := fmt.Sscanf(line, "seed %d: %s", &seed, &digest); n == 2 {
			digests[seed] = digest
		}
	}
	return digests
}

// TestInAnotherProcess is the other process.
func TestInAnotherProcess(t *testing.T) {
	seeds, err := strconv.ParseInt(os.Getenv(childSeeds), 10, 64)
	need.Asked(t, err == nil, "TestSameSeedSameBytes tells it how many seeds")
	p := node(t)
	for seed := int64(1); seed <= seeds; seed++ {
		fmt.Printf("seed %d: %s\n", seed, digest(t, twice(seed).run(t, p).Dir))
	}
}

// TestALeakIsCaught shows that the comparison of two runs finds what depends on anything but the
// seed: a node is built that lets a number from outside the world decide how long it waits before
// it dials.
func TestALeakIsCaught(t *testing.T) {
	need.Full(t)
	if doneQuickly(t) {
		return
	}
	// With the scheduler of `make build`, the node's packages are already compiled.
	p := load(t, buildWith(t, "rift/cmd/node", "go", "run", "./engine", "-schedule", t.TempDir(), "-overlay="+leakyOverlay(t)))
	source := func() uint64 { return 0 }
	if err := sim.ExportLeak(t.Context(), p, func() uint64 { return source() }); err != nil {
		t.Fatal(err)
	}
	same := func() bool {
		first := digest(t, twice(1).run(t, p).Dir)
		return first == digest(t, twice(1).run(t, p).Dir)
	}
	if !same() {
		t.Error("two runs differ although the number is always the same")
	}
	for name, leak := range map[string]func() uint64{
		"real time":           func() uint64 { return uint64(time.Now().UnixNano()) },
		"unseeded randomness": rand.Uint64,
	} {
		if source = leak; same() {
			t.Errorf("%s in the node was not found: two runs gave the same bytes", name)
		}
	}
}

// leakyOverlay replaces the program's main file by one that leaks.
func leakyOverlay(t *testing.T) string {
	t.Helper()
	original, err := filepath.Abs("../../cmd/node/main_wasip1.go")
	if err != nil {
		t.Fatal(err)
	}
	source, err := os.ReadFile(original)
	if err != nil {
		t.Fatal(err)
	}
	leaky := strings.Replace(string(source), "Dial: guest.Dial", "Dial: leaky", 1) + leak
	leaky = strings.Replace(leaky, "import (", "import (\n\t\"net\"\n\t\"time\"", 1)
	dir := t.TempDir()
	changed, overlay := filepath.Join(dir, "main_wasip1.go"), filepath.Join(dir, "overlay.json")
	b, err := json.Marshal(map[string]any{"Replace": map[string]string{original: changed}})
	if err := errors.Join(err, os.WriteFile(changed, []byte(leaky), 0o644), os.WriteFile(overlay, b, 0o644)); err != nil {
		t.Fatal(err)
	}
	return overlay
}

const leak = `
//go:wasmimport leak number
func number() uint64

func leaky(ctx context.Context, address string) (net.Conn, error) {
	time.Sleep(time.Duration(number() % 1_000_000))
	return guest.Dial(ctx, address)
}
`
