//go:build linux && amd64

package native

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
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/sim/internal/kernel"
	"rift/internal/host/userns"
)

// supervisorName is the os.Args[0] of the supervisor.
const supervisorName = "rift-simulation"

// An attempt is the input of the supervisor.
type attempt struct {
	Job
	Loops      []kernel.Loop // in which the earlier attempts got stuck
	Patient    bool          // see kernel.World.NeedsPatience
	CopyImages bool          // see rootfs.ErrOverlay
}

// A report is a line of the supervisor's output. The last one has an outcome.
type report struct {
	Stuck         *kernel.Loop  `json:",omitempty"` // another attempt may get further
	NeedsCopy     bool          `json:",omitempty"` // so may one with CopyImages
	NeedsPatience bool          `json:",omitempty"` // or one with Patient
	Time          time.Duration `json:",omitempty"` // that has been simulated
	Outcome       *Outcome      `json:",omitempty"`
	Error         string        `json:",omitempty"`
	Failed        bool          `json:",omitempty"` // the simulation itself has stopped
	Unavailable   bool          `json:",omitempty"` // the error is this machine's
	Errno         syscall.Errno `json:",omitempty"` // that has caused the error
	Interrupted   bool          `json:",omitempty"`
}

// Run runs a job. It calls progress, unless that is nil, a few times a second with the virtual
// time, and copies the harness's warnings to warnings. If the context ends early, the error is
// [harness.ErrInterrupted], and the recorded part can be checked.
func Run(ctx context.Context, j Job, progress func(time.Duration), warnings io.Writer) (Outcome, error) {
	const attempts = 3
	a := attempt{Job: j}
	last, err := a.run(ctx, progress, warnings)
	if a.CopyImages = last.NeedsCopy; a.CopyImages {
		last, err = a.run(ctx, progress, warnings)
	}
	for stuck := err; last.NeedsPatience || last.Stuck != nil && len(a.Loops) < attempts; {
		if last.NeedsPatience {
			a.Loops, a.Patient = nil, true
		} else {
			a.Loops = append(a.Loops, *last.Stuck)
		}
		if last, err = a.run(ctx, progress, warnings); last.Failed && !a.Patient {
			err = stuck // it was computing after all
		}
	}
	return *cmp.Or(last.Outcome, new(Outcome)), err
}

// run starts a supervisor, and returns its last report.
func (a attempt) run(ctx context.Context, progress func(time.Duration), warnings io.Writer) (last report, err error) {
	job, err := json.Marshal(a)
	if err != nil {
		return last, err
	}
	const grace = 2 * healTime // a program that spins keeps the supervisor from seeing the signal
	cmd := exec.CommandContext(ctx, "/proc/self/exe")
	// HOST_PROC keeps the initializer of Testcontainers from reading about every process.
	cmd.Args, cmd.Env = []string{supervisorName}, []string{"GOMAXPROCS=2", "GOGC=400", "HOST_PROC=" + os.DevNull}
	cmd.Stdin, cmd.Stderr, cmd.SysProcAttr = bytes.NewReader(job), warnings, namespaces()
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(unix.SIGTERM) }, grace
	out, err := cmd.StdoutPipe()
	if err != nil {
		return last, err
	}
	runtime.LockOSThread() // the supervisor is killed when the thread that has started it exits
	defer runtime.UnlockOSThread()
	if err := cmd.Start(); ctx.Err() != nil && err != nil {
		return last, harness.ErrInterrupted
	} else if err != nil {
		return last, unavailable("create a user namespace: "+err.Error(), syscall.EPERM) // also if a limit is 0
	}
	for lines := json.NewDecoder(out); lines.Decode(&last) == nil && last.Outcome == nil; {
		if progress != nil {
			progress(last.Time)
		}
	}
	err = cmd.Wait()
	switch {
	case last.Interrupted || last.Outcome == nil && ctx.Err() != nil:
		return last, harness.ErrInterrupted
	case last.Outcome == nil:
		return last, fmt.Errorf("the simulation crashed: %w", err)
	case last.Unavailable:
		return last, unavailable(last.Error, last.Errno)
	case last.Error != "":
		return last, errors.New(last.Error)
	}
	return last, nil
}

// namespaces returns the attributes of the supervisor, which is root in its user namespace.
func namespaces() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{
		Cloneflags:  unix.CLONE_NEWUSER | unix.CLONE_NEWPID | unix.CLONE_NEWNS | unix.CLONE_NEWNET | unix.CLONE_NEWIPC | unix.CLONE_NEWUTS,
		UidMappings: mapIDs(os.Geteuid(), unix.CAP_SETUID, "/proc/self/uid_map"),
		GidMappings: mapIDs(os.Getegid(), unix.CAP_SETGID, "/proc/self/gid_map"),
		Setsid:      true, // so that it has no terminal, and Ctrl-C reaches it only once
		Pdeathsig:   unix.SIGKILL,
	}
}

// mapIDs returns the user or group IDs of the supervisor's namespace. Its capabilities apply only
// to the files of those, so root maps all that it has, as listed in a file. It could not enter
// another user's home directory otherwise.
func mapIDs(own, capability int, file string) (all []syscall.SysProcIDMap) {
	var sets [2]unix.CapUserData
	_ = unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &sets[0]) // or it has none
	ranges, err := os.ReadFile(file)
	if own != 0 || sets[0].Effective&(1<<capability) == 0 || err != nil {
		return []syscall.SysProcIDMap{{HostID: own, Size: 1}}
	}
	for line := range strings.Lines(string(ranges)) {
		var first, outside, size int
		if _, err := fmt.Sscan(line, &first, &outside, &size); err == nil {
			all = append(all, syscall.SysProcIDMap{ContainerID: first, HostID: first, Size: size})
		}
	}
	return all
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
	dir, err := os.MkdirTemp("", "rift-trial-")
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
