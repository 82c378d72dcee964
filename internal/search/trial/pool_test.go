package trial

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/bubble"
	"rift/internal/base/cli/usage"
	"rift/internal/search/trial/runner"
)

// TestMain plays a worker if a test has started this program as one. The name of a trial says how
// it ends, and its error names the process.
func TestMain(m *testing.M) {
	if !slices.Contains(os.Args, WorkerCommand) {
		os.Exit(m.Run())
	}
	// Like a real worker, it responds after SIGTERM, so the pool learns of the run's directory.
	terminated, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	for r := range readRequests(terminated, os.Stdin) {
		fmt.Fprintln(os.Stderr, "a warning")
		result := response{Done: true, Error: remote(usage.Errorf("process %d: %w", os.Getpid(), syscall.ENOSPC))}
		switch r.Test.Name {
		case "crash":
			os.Exit(7)
		case "hang":
			<-terminated.Done()
			os.Exit(1)
		case "wait":
			fmt.Fprintln(os.Stderr, "waiting")
			<-r.ctx.Done()
		case "keep":
			result.Dir = filepath.Join(r.Store, fmt.Sprint(r.Test.Seed))
			_ = os.Mkdir(result.Dir, 0o755)
		}
		_ = json.NewEncoder(os.Stdout).Encode(result)
	}
}

func newPool(t *testing.T, warnings io.Writer, l Limits) *Pool {
	p := NewPool(runner.Runner{Cluster: history.Simulated, Err: warnings, Progress: io.Discard, Log: slog.Default()}, l)
	t.Cleanup(p.Close)
	return p
}

func named(name string) Trial {
	return Trial{Test: history.Test{Name: name, Cluster: history.Simulated}}
}

type writerFunc func(string)

func (f writerFunc) Write(b []byte) (int, error) { f(string(b)); return len(b), nil }

func TestAWorkerIsReplacedOnlyIfItCrashes(t *testing.T) {
	unwanted, discard := context.WithCancel(t.Context())
	var warnings []string
	p := newPool(t, writerFunc(func(line string) {
		if warnings = append(warnings, line); line == "waiting\n" {
			discard()
		}
	}), Limits{Jobs: 2})
	_, first := p.Run(t.Context(), named("refuse"))
	if !usage.Is(first) || !errors.Is(first, syscall.ENOSPC) {
		t.Errorf("the error has lost its properties: %v", first)
	}
	if _, err := p.Run(unwanted, named("wait")); !errors.Is(err, harness.ErrInterrupted) {
		t.Errorf("a discarded trial: %v", err)
	}
	if _, again := p.Run(t.Context(), named("refuse")); again.Error() != first.Error() {
		t.Errorf("got %v, and then %v", first, again)
	}
	if _, err := p.Run(t.Context(), named("crash")); !strings.Contains(err.Error(), "exit status 7") {
		t.Errorf("after a crash: %v", err)
	}
	if _, last := p.Run(t.Context(), named("refuse")); !usage.Is(last) || last.Error() == first.Error() {
		t.Errorf("got %v, and at the end %v", first, last)
	}
	if want := []string{"a warning\n", "waiting\n"}; !slices.Equal(warnings, want) {
		t.Errorf("the warnings are %q, want %q", warnings, want)
	}
}

func TestATrialThatHangsIsStopped(t *testing.T) {
	hang := named("hang")
	hang.Store = t.TempDir()
	if _, err := newPool(t, io.Discard, Limits{Time: time.Millisecond}).Run(t.Context(), hang); !errors.Is(err, ErrTimeout) {
		t.Errorf("got %v", err)
	}
}

func TestOutcomesComeInOrderAndUnwantedRunsAreRemoved(t *testing.T) {
	keep := named("keep")
	keep.Store = t.TempDir()
	var got []string
	for made := range newPool(t, io.Discard, Limits{Jobs: 3}).All(t.Context(), 100, keep.WithLaterSeed) {
		if got = append(got, made.Dir); len(got) == 5 {
			break
		}
	}
	if left, _ := filepath.Glob(filepath.Join(keep.Store, "*")); !slices.Equal(got, left[:min(5, len(left))]) || len(left) > 5 {
		t.Errorf("got %v; the results directory has %v", got, left)
	}
}

func TestRealNodesHaveTheMachineToThemselves(t *testing.T) {
	simulated, onRealNodes := named(""), Trial{Test: history.Test{Cluster: "local"}}
	for _, pair := range [][2]Trial{{simulated, simulated}, {simulated, onRealNodes}, {onRealNodes, simulated}, {onRealNodes, onRealNodes}} {
		bubble.Test(t, func(t *testing.T) {
			p := NewPool(runner.Runner{Cluster: "local", Progress: io.Discard, Log: slog.Default()}, Limits{Jobs: 2, Mixed: true})
			defer p.Close()
			_, release, _ := p.await(t.Context(), pair[0])
			time.AfterFunc(time.Minute, release)
			start := time.Now()
			_, _, err := p.await(t.Context(), pair[1])
			if together := time.Since(start) == 0; err != nil || together != (pair[0].simulated() && pair[1].simulated()) {
				t.Errorf("%s beside %s: %t, %v", pair[1].Test.Cluster, pair[0].Test.Cluster, together, err)
			}
		})
	}
}
