package search

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"time"

	"rift/checker"
	"rift/internal/cli/interrupt"
)

// worker is a child process that runs simulations one at a time. Unlike a goroutine, it can be
// killed if a simulated node spins forever.
type worker struct {
	cmd     *exec.Cmd
	seeds   io.WriteCloser
	results chan Result // closed when the process has ended
	ended   chan error
}

// startWorker starts a worker with the command line of a simulated run. When the context is
// cancelled, the worker is asked to finish its run early and save it.
// An empty program means this one.
func startWorker(ctx context.Context, program string, args []string) (*worker, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find the rift executable: %w", err)
	}
	cmd := exec.CommandContext(ctx, cmp.Or(program, self), append(slices.Clone(args), "--worker")...)
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // so that Ctrl-C reaches it only once
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = interrupt.SaveTime
	seeds, err := cmd.StdinPipe()
	if err != nil {
		return nil, fmt.Errorf("start a worker: %w", err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, fmt.Errorf("start a worker: %w", err)
	}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start a worker: %w", err)
	}
	w := &worker{cmd: cmd, seeds: seeds, results: make(chan Result), ended: make(chan error, 1)}
	done := interrupt.Allow(ctx, cmd.WaitDelay+interrupt.Grace)
	go func() {
		defer done()
		w.read(json.NewDecoder(out))
	}()
	return w, nil
}

// read hands on results until the process ends.
func (w *worker) read(out *json.Decoder) {
	for {
		var r Result
		if err := out.Decode(&r); err != nil {
			break
		}
		w.results <- r
	}
	w.ended <- w.cmd.Wait()
	close(w.results)
}

// What [Result.Broke] holds for a run that gave no result.
const (
	crashed = "simulation: crashed"
	hung    = "simulation: hung"
)

// Lost reports whether the simulation crashed or hung before it gave a result.
func (r Result) Lost() bool {
	return slices.Contains(r.Broke, crashed) || slices.Contains(r.Broke, hung)
}

// ask has the worker run a seed, and returns the result. If alive is false, the worker has exited.
func (w *worker) ask(seed int64, maxWall time.Duration) (r Result, alive bool) {
	lost := Result{Seed: seed, Instant: -1, Verdict: checker.Unknown}
	fmt.Fprintln(w.seeds, seed) // a worker that has ended gives no result
	late := time.NewTimer(maxWall)
	defer late.Stop()
	select {
	case r, alive = <-w.results:
		if alive {
			return r, true
		}
		lost.Broke = []string{crashed}
		lost.Reason = fmt.Sprintf("the worker process exited: %v", <-w.ended)
		return lost, false
	case <-late.C:
		_ = w.cmd.Process.Kill() // it may just have ended
		w.drain()
		lost.Broke, lost.Wall = []string{hung}, maxWall
		lost.Reason = fmt.Sprintf("the run did not finish within %s (--give-up); a node may be stuck in a busy loop", maxWall)
		return lost, false
	}
}

// close tells the worker to exit, and waits until it has.
func (w *worker) close() {
	w.seeds.Close()
	w.drain()
}

func (w *worker) drain() {
	for range w.results {
	}
}
