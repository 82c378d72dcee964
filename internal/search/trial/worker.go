package trial

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"

	"rift/harness"
	"rift/internal/base/cli/interrupt"
)

// WorkerCommand is the hidden subcommand of rift that calls [Serve]. Without arguments, it
// simulates the trials on its standard input:
//
//	rift worker [--cluster CLUSTER FILE]
//
// A trial on real nodes has its own process, and its request is in a file, because that process may
// have to start again in a container or a user namespace.
const WorkerCommand = "worker"

// anyCore leaves the choice of a core to the kernel.
const anyCore = -1

// A worker handles one request at a time in a child process. It keeps that process for further
// simulations, since loading WebAssembly nodes for each would take a third of the time.
type worker struct {
	core    int
	verbose bool
	display *display
	boot    int64 // the boot seed of its last trial

	cmd       *exec.Cmd          // nil while there is no process
	interrupt context.CancelFunc // sends it SIGTERM, and kills it if that does not help
	release   chan struct{}      // lets the thread that has started it exit
	requests  io.WriteCloser
	responses *json.Decoder
	stderr    []byte // its incomplete line
}

// handle returns the response to a request. If the process crashes or is interrupted, the next
// request gets a new one.
func (w *worker) handle(ctx context.Context, r request) (result response, err error) {
	shown := &running{workload: r.Test.Workload, since: time.Now()}
	defer w.display.begin(shown)()
	if r.simulated() {
		err = w.sendSimulation(r)
	} else {
		var file string
		if file, err = writeRequest(r); err == nil {
			defer os.Remove(file)
			err = w.start("--cluster", r.Test.Cluster, file)
		}
	}
	if err != nil {
		return result, fmt.Errorf("start a worker: %w", err)
	}
	stop := w.stopWith(ctx, r)
	for err == nil && !result.Done {
		err = w.responses.Decode(&result)
		w.display.live.Change(func() { shown.progress = result.Progress })
	}
	if interrupted := stop(); interrupted || err != nil || !r.simulated() {
		if exited := w.close(); err != nil {
			return result, fmt.Errorf("the run's process exited: %w", cmp.Or(exited, err))
		}
	}
	return result, result.Error.err()
}

func (w *worker) sendSimulation(r request) error {
	if w.cmd == nil {
		if err := w.start(); err != nil {
			return err
		}
	}
	_ = json.NewEncoder(w.requests).Encode(r) // a process that has exited gives no response
	return nil
}

// writeRequest saves a request in its results directory, which the worker can reach from anywhere.
func writeRequest(r request) (path string, err error) {
	if err := harness.CheckStore(r.Store); err != nil {
		return "", err
	}
	f, err := os.CreateTemp(r.Store, ".request-")
	if err != nil {
		return "", err
	}
	return f.Name(), errors.Join(json.NewEncoder(f).Encode(r), f.Close())
}

// stopWith stops a request when a context ends. Shrinking discards many runs that are not kept, so
// the process is first asked to drop those, and lives on if it does. stop must be called after the
// response, and reports whether the process was interrupted.
func (w *worker) stopWith(ctx context.Context, r request) (stop func() (interrupted bool)) {
	responded, interrupted := make(chan struct{}), make(chan bool)
	go func() {
		signal := ctx.Done()
		if r.Scratch != "" || r.InMemory {
			patience, cancel := context.WithCancel(context.Background())
			defer cancel()
			select {
			case <-ctx.Done():
				_ = json.NewEncoder(w.requests).Encode(request{Cancel: true}) // as in sendSimulation
				defer time.AfterFunc(interrupt.Grace, cancel).Stop()
			case <-responded:
			}
			signal = patience.Done()
		}
		select {
		case <-signal:
			w.interrupt()
			interrupted <- true
		case <-responded:
			interrupted <- false
		}
	}()
	return func() bool {
		close(responded)
		return <-interrupted
	}
}

// start starts a process that is killed if this one dies.
func (w *worker) start(args ...string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	cmd := exec.CommandContext(ctx, self, append([]string{WorkerCommand, fmt.Sprint("--verbose=", w.verbose)}, args...)...)
	cmd.Stderr, cmd.SysProcAttr, cmd.WaitDelay = w, detached(), interrupt.CleanupTime
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	started, release := make(chan error), make(chan struct{})
	if err = errors.Join(inErr, outErr); err == nil {
		go func() {
			// Pdeathsig fires when the thread that started the child exits. This one exits with the
			// goroutine.
			runtime.LockOSThread()
			bindThread(w.core)
			started <- cmd.Start()
			<-release
		}()
		err = <-started
	}
	if err != nil {
		cancel()
		close(release)
		return err
	}
	w.cmd, w.interrupt, w.release, w.requests, w.responses = cmd, cancel, release, in, json.NewDecoder(out)
	return nil
}

// Write passes on the standard error of the process, line by line.
func (w *worker) Write(b []byte) (int, error) {
	w.stderr = append(w.stderr, b...)
	for {
		line, rest, complete := bytes.Cut(w.stderr, []byte("\n"))
		if !complete {
			return len(b), nil
		}
		w.display.warn(string(line))
		w.stderr = rest
	}
}

// close lets the process exit, if there is one, and returns its error.
func (w *worker) close() error {
	cmd := w.cmd
	if w.cmd = nil; cmd == nil {
		return nil
	}
	defer close(w.release)
	defer w.interrupt()
	w.requests.Close()
	return cmd.Wait()
}
