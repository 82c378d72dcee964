//go:build linux && amd64

package native

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/sim/internal/kernel"
	"rift/harness/sim/internal/link"
	"rift/internal/base/host/userns"
	"rift/internal/base/scratch"
	"rift/internal/debugger"
)

// supervisorName is the os.Args[0] of the supervisor.
const supervisorName = "rift-simulation"

// An attempt is the input of the supervisor.
type attempt struct {
	Job
	Loops      []kernel.Loop // in which the earlier attempts got stuck
	Patient    bool          // see kernel.World.NeedsPatience
	CopyImages bool          // see rootfs.ErrOverlay
	Memory     int64         // for further snapshots, in bytes; 0 means none
}

// A report is a line of the supervisor's output. The last one has an outcome.
type report struct {
	Stuck         *kernel.Loop    `json:",omitempty"` // another attempt may get further
	NeedsCopy     bool            `json:",omitempty"` // so may one with CopyImages
	NeedsPatience bool            `json:",omitempty"` // or one with Patient
	Time          time.Duration   `json:",omitempty"` // that has been simulated
	Work          time.Duration   `json:",omitempty"` // so far; see kernel.World.Steps
	SetUpWork     time.Duration   `json:",omitempty"` // see Outcome
	Saved         *place          `json:",omitempty"` // it waits for an order
	Paused        *debugger.Pause `json:",omitempty"` // it waits for an order of its debugger
	Dropped       bool            `json:",omitempty"` // its last snapshot
	Unsaved       bool            `json:",omitempty"` // the error is that of a snapshot
	Outcome       *Outcome        `json:",omitempty"`
	Error         string          `json:",omitempty"`
	Failed        bool            `json:",omitempty"` // the simulation itself has stopped
	Unavailable   bool            `json:",omitempty"` // the error is this machine's
	Errno         syscall.Errno   `json:",omitempty"` // that has caused the error
	Resident      bool            `json:",omitempty"` // it can take another attempt
	HasFiles      bool            `json:",omitempty"` // its run directory waits to be copied
	Interrupted   bool            `json:",omitempty"`
}

// Run runs a job. It calls progress, unless that is nil, a few times a second with the virtual
// time, and copies the harness's warnings to warnings. If the context ends early, the error is
// [harness.ErrInterrupted], and the recorded part can be checked.
func Run(ctx context.Context, j Job, progress func(time.Duration), warnings io.Writer) (Outcome, error) {
	return j.unlessCrawling(ctx, func(ctx context.Context) (Outcome, error) {
		return retry(placeMidnight(ctx, j), func(a attempt) (report, error) { return a.run(ctx, progress, warnings) })
	})
}

// retry runs attempts at a job until one needs no other.
func retry(j Job, run func(attempt) (report, error)) (Outcome, error) {
	const attempts = 3
	a := attempt{Job: j}
	last, err := run(a)
	if a.CopyImages = last.NeedsCopy; a.CopyImages {
		last, err = run(a)
	}
	for stuck := err; last.NeedsPatience || last.Stuck != nil && len(a.Loops) < attempts; {
		if last.NeedsPatience {
			a.Loops, a.Patient = nil, true
		} else {
			a.Loops = append(a.Loops, *last.Stuck)
		}
		if last, err = run(a); last.Failed && !a.Patient {
			err = stuck // it was computing after all
		}
	}
	return *cmp.Or(last.Outcome, new(Outcome)), err
}

// run runs the attempt from boot, and returns its last report.
func (a attempt) run(ctx context.Context, progress func(time.Duration), warnings io.Writer) (report, error) {
	if ctx.Err() != nil {
		return report{}, harness.ErrInterrupted
	}
	p, err := start(a, warnings)
	if err != nil {
		return report{}, err
	}
	last := p.await(ctx, func(r report) {
		if r.Paused != nil {
			p.send(a.OnPause(*r.Paused))
		} else if progress != nil {
			progress(r.Time)
		}
	})
	p.keepFiles(a.Job, &last)
	return last, last.err(ctx, p.close())
}

// err returns the error of a run with a last report, given that of its supervisor.
func (r report) err(ctx context.Context, exited error) error {
	switch {
	case r.Interrupted || r.Outcome == nil && ctx.Err() != nil:
		return harness.ErrInterrupted
	case r.Outcome == nil:
		return fmt.Errorf("the simulation crashed: %w", exited)
	case r.Unavailable:
		return unavailable(r.Error, r.Errno)
	case r.Error != "":
		return errors.New(r.Error)
	}
	return nil
}

// namespaces returns the attributes of the supervisor, which is root in its user namespace.
func namespaces() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{
		Cloneflags:  unix.CLONE_NEWUSER | unix.CLONE_NEWPID | unix.CLONE_NEWNS | unix.CLONE_NEWNET | unix.CLONE_NEWIPC | unix.CLONE_NEWUTS,
		UidMappings: userns.Users(),
		GidMappings: userns.Groups(),
		Setsid:      true, // so that it has no terminal, and Ctrl-C reaches it only once
		Pdeathsig:   unix.SIGKILL,
	}
}

// unavailable returns ErrUnavailable with its cause. It adds advice only if the cause's error
// number shows that the kernel has refused something.
func unavailable(cause string, errno syscall.Errno) error {
	switch errno {
	case syscall.EPERM, syscall.EACCES:
		cause += "; " + cmp.Or(userns.Remedy().String(), "it needs permission for user namespaces and ptrace")
	case syscall.ENOSYS:
		cause += "; it needs Linux 5.12 with ptrace"
	}
	return fmt.Errorf("%w: %s", ErrUnavailable, cause)
}

// Able returns an error that wraps [ErrUnavailable] unless this machine can simulate a small
// program.
func Able(ctx context.Context) error {
	dir, err := scratch.Dir()
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	trial := attempt{Job: Job{Test: history.Test{Nodes: 1}, Dir: dir, Harness: []string{"/bin/sh", "-c", ":"}, WorkDir: "/"}}
	last, err := trial.run(ctx, nil, io.Discard)
	if err != nil && !errors.Is(err, ErrUnavailable) && ctx.Err() == nil {
		return unavailable(err.Error(), last.Errno)
	}
	return err
}

// Calm reports whether a seed gives some nodes one processor each, holds no threads, loses no
// packets, and has no bad disk. About one in nine does.
func Calm(seed int64, nodes int) bool {
	return kernel.Calm(seed) && link.RandomConditions(seed, nodes).Calm()
}
