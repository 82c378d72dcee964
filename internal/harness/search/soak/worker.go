package soak

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
)

// WorkerFlag is the hidden flag with which rift sim calls [Serve].
const WorkerFlag = "worker"

// A Request asks for a run.
type Request struct {
	Args     []string // of rift
	EndEarly bool     // a simulation may end at its first violation
	Repeat   bool     // unmodified programs run twice, even without a violation
	Failures []string // those that need not be repeated; see [Request.Has]
}

// A response says how a simulated run has ended.
type response struct {
	Dir   string // empty if it has none
	Error string // why it could not run, if so
}

// Serve is the loop of a worker, which simulates one run after another. Loading the nodes' program
// for each would take a third of the time. simulate returns the run's directory.
func Serve(ctx context.Context, in io.Reader, out io.Writer, simulate func(Request) (dir string, err error)) error {
	requests, responses := json.NewDecoder(in), json.NewEncoder(out)
	for ctx.Err() == nil && requests.More() {
		var r Request
		if err := requests.Decode(&r); err != nil {
			return fmt.Errorf("read a request: %w", err)
		}
		dir, err := simulate(r)
		result := response{Dir: dir}
		if err != nil {
			result.Error = err.Error()
		}
		if err := responses.Encode(result); err != nil {
			return fmt.Errorf("write a response: %w", err)
		}
	}
	return nil
}

// A worker is a child process that calls Serve. Its first run starts it.
type worker struct {
	cmd       *exec.Cmd // nil while there is no process
	interrupt context.CancelFunc
	requests  io.WriteCloser
	responses *json.Decoder
	stderr    tail
}

func (w *worker) start() error {
	ctx, cancel := context.WithCancel(context.Background())
	w.stderr = nil
	cmd := child(ctx, &w.stderr, "sim", "--"+WorkerFlag)
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	err := errors.Join(inErr, outErr)
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		cancel()
		return fmt.Errorf("start a worker: %w", err)
	}
	w.cmd, w.interrupt, w.requests, w.responses = cmd, cancel, in, json.NewDecoder(out)
	return nil
}

// run has the worker simulate a run. If that crashes it, or the context ends, the next run gets a
// new process.
func (w *worker) run(ctx context.Context, r Request) exit {
	if w.cmd == nil {
		if err := w.start(); err != nil {
			return exit{reason: err.Error(), err: errUnmade}
		}
	}
	stop := context.AfterFunc(ctx, w.interrupt)
	var result response
	_ = json.NewEncoder(w.requests).Encode(r) // a worker that has exited gives no response
	err := w.responses.Decode(&result)
	if interrupted := !stop(); interrupted || err != nil {
		if exited := w.close(); err != nil {
			err = fmt.Errorf("the simulation's process exited: %w", cmp.Or(exited, err))
			return exit{reason: unmadeReason(string(w.stderr), err), err: errUnmade}
		}
	}
	if result.Error != "" {
		return exit{dir: result.Dir, reason: strings.Join(strings.Fields(result.Error), " "), err: errUnmade}
	}
	return exit{dir: result.Dir}
}

// close lets the process exit, if there is one, and returns its error.
func (w *worker) close() error {
	cmd := w.cmd
	if w.cmd = nil; cmd == nil {
		return nil
	}
	defer w.interrupt()
	w.requests.Close()
	return cmd.Wait()
}
