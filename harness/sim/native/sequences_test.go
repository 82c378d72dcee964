//go:build linux && amd64

package native

import (
	"context"
	"flag"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"rift/harness/need"
)

var (
	sequences = flag.Int("sequences", 0, "compare this many sequences of calls with this machine's Linux")
	update    = flag.Bool("update", false, "record the results of the sample of sequences on this machine's Linux")
)

// recordedFile has a checksum of what Linux prints for each sequence of the sample. Kernels differ
// in details, so the sample does not depend on the one that runs the test.
const recordedFile = "testdata/sequences.txt"

func init() { scenarios["sequences"] = sequencesScenario }

// sequencesScenario runs sequences.py on n1, and on n2 too if that is its place.
func sequencesScenario(ctx context.Context, command []string) {
	const place = 4
	nodes := boot(ctx, "root", "n1", "n2")
	var serving sync.WaitGroup
	defer serving.Wait()
	if command[place] == "n2" {
		serving.Go(func() { nodes[1].print(ctx, append(command[:place:place], "serve")...) })
	}
	nodes[0].print(ctx, command...)
}

// A sample of generated sequences of calls on sockets and pipes has the results that Linux had.
func TestSequencesHaveTheirRecordedResults(t *testing.T) {
	t.Parallel()
	const sample = 500
	if *update {
		var sums strings.Builder
		for _, s := range runSequences(t, "linux", firstSeeds(sample)) {
			sums.WriteString(s.checksum() + "\n")
		}
		if err := os.WriteFile(recordedFile, []byte(sums.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	recorded := strings.Fields(string(must(os.ReadFile(recordedFile))))
	for _, s := range simulateSequences(t, firstSeeds(need.Rounds(sample))) {
		if s.checksum() != recorded[s.seed] {
			t.Errorf("sequence %d (%s) differs from Linux; `make sequences` shows where:\n%s", s.seed, s.place, s.steps)
		}
	}
}

// Generated sequences have the same results as on this machine's Linux.
func TestSequencesBehaveAsOnLinux(t *testing.T) {
	t.Parallel()
	need.Asked(t, *sequences > 0, "-sequences")
	const batch = 1000
	for seeds := range slices.Chunk(firstSeeds(*sequences), batch) {
		t.Run(strconv.Itoa(seeds[0]), func(t *testing.T) {
			t.Parallel()
			real := runSequences(t, "linux", seeds)
			for _, s := range simulateSequences(t, seeds) {
				if difference := s.differenceFrom(real[s.seed-seeds[0]]); difference != "" {
					t.Error(difference)
				}
			}
		})
	}
}

// A sequence is what sequences.py prints for a seed.
type sequence struct {
	seed         int
	place, steps string
}

func (s sequence) checksum() string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(s.steps))) }

// differenceFrom describes the first step in which s differs from Linux, or returns "".
func (s sequence) differenceFrom(real sequence) string {
	want, got := strings.Split(real.steps+"; the end", "; "), strings.Split(s.steps+"; the end", "; ")
	for i := range want {
		if want[i] != got[i] {
			return fmt.Sprintf("sequence %d (%s), after %s\n    Linux: %s\nsimulated: %s", s.seed, s.place, strings.Join(want[:i], "; "), want[i], got[i])
		}
	}
	return ""
}

func firstSeeds(n int) []int {
	seeds := make([]int, n)
	for i := range seeds {
		seeds[i] = i
	}
	return seeds
}

// simulateSequences runs sequences within one node. It runs some of those for TCP between two nodes
// too, where segments take time and may be lost.
func simulateSequences(t *testing.T, seeds []int) []sequence {
	t.Helper()
	const oneIn = 4
	local := runSequences(t, "simulated", seeds)
	var connected []int
	for _, s := range local {
		if strings.HasPrefix(s.steps, "TCP:") {
			connected = append(connected, s.seed)
		}
	}
	return append(local, runSequences(t, "n2", connected[:len(connected)/oneIn])...)
}

func runSequences(t *testing.T, place string, seeds []int) (all []sequence) {
	t.Helper()
	command := []string{python, "-SB", must(filepath.Abs("testdata/calls/lib/sequences.py")), "/", place}
	for _, seed := range seeds {
		command = append(command, strconv.Itoa(seed))
	}
	var printed string
	if place == "linux" {
		real, err := onLinux(t, command...).CombinedOutput()
		if printed = string(real); err != nil {
			t.Fatalf("on Linux: %v\n%s", err, real)
		}
	} else {
		printed = output(t, scenario(t, "sequences", command...))
	}
	lines := slices.Collect(strings.Lines(printed))
	if len(lines) != len(seeds) {
		t.Fatalf("%s: got these lines for %d sequences:\n%s", place, len(seeds), printed)
	}
	for i, line := range lines {
		steps, ok := strings.CutPrefix(strings.TrimSpace(line), fmt.Sprint(seeds[i], " "))
		if !ok {
			t.Fatalf("%s: got %q for sequence %d", place, line, seeds[i])
		}
		all = append(all, sequence{seeds[i], place, steps})
	}
	return all
}
