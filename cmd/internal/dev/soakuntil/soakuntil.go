// Package soakuntil runs a soak until it has found what a measurement is looking for.
package soakuntil

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"rift/cmd/internal/dev/tool"
	"rift/reports"
)

const (
	interval = 200 * time.Millisecond // between two looks at a soak
	stopTime = time.Minute            // for a soak to remove its nodes, before it is killed
)

// ErrGaveUp means that a soak ended because several runs in a row could not start.
var ErrGaveUp = errors.New("the soak gave up")

// A Soak is a `rift soak` with one job.
type Soak struct {
	Rift string   // the program
	Dir  string   // holds its record and its runs
	Args []string // the system and further flags
}

// Run starts or resumes the soak, and returns when it has ended or enough has returned true.
//
// It calls enough before the start, and then several times a second, with all runs so far and the
// CPU time since the start. That includes simulated nodes and shrinking, but no containers.
func (s Soak) Run(ctx context.Context, enough func(runs []reports.SoakRun, cpu time.Duration) bool) error {
	r := record{dir: s.Dir}
	if r.refresh(); enough(r.Runs, 0) {
		return nil
	}
	running, stop := context.WithCancel(ctx)
	defer stop()
	var output bytes.Buffer
	cmd := tool.Command(running, s.Rift, append([]string{"soak", "--resume", "--jobs", "1", "--store", filepath.Dir(s.Dir), "--name", filepath.Base(s.Dir)}, s.Args...)...)
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = &output, &output, stopTime
	if err := cmd.Start(); err != nil {
		return err
	}
	exited := make(chan error)
	go func() { exited <- cmd.Wait() }()
	for cpu := time.Duration(0); ; {
		select {
		case <-time.After(interval):
			// A process that is being reaped may be missed, so the sum can dip.
			r.refresh()
			if cpu = max(cpu, CPU(cmd.Process.Pid)); enough(r.Runs, cpu) {
				stop()
				<-exited
				return nil
			}
		case err := <-exited:
			r.refresh()
			switch cpu = max(cpu, cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime()); {
			case enough(r.Runs, cpu), r.State == reports.SoakDone:
				return nil
			case ctx.Err() != nil:
				return ctx.Err()
			case r.State == reports.SoakFailed:
				err = ErrGaveUp
			}
			return fmt.Errorf("the soak in %s ended early: %w\n%s", s.Dir, err, output.Bytes()[max(0, output.Len()-1000):])
		}
	}
}

// A record is the latest content of a soak's soak.json. It is zero until the soak has begun.
type record struct {
	reports.Soak
	dir  string
	file os.FileInfo // when it was read
}

// refresh reads the record again if it has changed.
func (r *record) refresh() {
	file, err := os.Stat(filepath.Join(r.dir, reports.SoakFile))
	if entries, missing := os.Stat(filepath.Join(r.dir, "ledger.jsonl")); missing == nil && entries.Size() != r.Ledger {
		r.file = nil
	}
	if err != nil || r.file != nil && file.ModTime().Equal(r.file.ModTime()) && file.Size() == r.file.Size() {
		return
	}
	if soak, err := reports.ReadSoak(r.dir); err == nil {
		r.Soak, r.file = *soak, file
	}
}
