//go:build linux

package resources

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/harness/need"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
)

// The image of an agent on Kubernetes has no shell.
func TestProbesNeedNoShell(t *testing.T) {
	g := faulttest.NewGroupCluster(t, 1).Group("n1")
	runtime.LockOSThread() // the thread ends with the test, and its mounts with it
	need.Machine(t, unix.Unshare(unix.CLONE_NEWNS))
	faulttest.Check(t, unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""))
	faulttest.Check(t, unix.Mount("/dev/null", "/bin/sh", "", unix.MS_BIND, ""))
	if u, err := useCPU(t.Context(), g, func(u cpuUse) bool { return u.used >= cpuFree }); err != nil || u.used < cpuFree {
		t.Errorf("CPU: %+v, error %v", u, err)
	}
	if u, err := useMemory(t.Context(), g, mebibyte); err != nil || u.probe != "a probe allocated 1.0 MiB" {
		t.Errorf("memory: %+v, error %v", u, err)
	}
}

// The kubelet gives the processes of most pods the same oom_score_adj as the probe has, so the
// kernel would kill the larger one.
func TestTheMemoryProbeCausesNoKill(t *testing.T) {
	need.Full(t)
	const size = 96 * mebibyte
	c := faulttest.NewGroupCluster(t, 1)
	// It holds its buffer until all of that has been read.
	large := exec.CommandContext(t.Context(), "sh", "-c", fmt.Sprintf("read begin; exec dd if=/dev/zero bs=%d count=1", size))
	begin, err := large.StdinPipe()
	faulttest.Check(t, err)
	out, err := large.StdoutPipe()
	faulttest.Check(t, errors.Join(err, large.Start()))
	adjustment := fmt.Sprintf("/proc/%d/oom_score_adj", large.Process.Pid)
	faulttest.Check(t, errors.Join(os.WriteFile(adjustment, []byte("1000"), 0), c.Group("n1").Join(large.Process.Pid), begin.Close()))
	_, err = out.Read(make([]byte, 1))
	faulttest.Check(t, err)

	f := faulttest.MakeFault(t, Memory, history.PlannedFault{Target: fault.All, Args: map[string]string{argHeadroom: "8"}})
	if e := faulttest.Inject(t, f, c); !e.Proven || e.Measures["n1_killed"] > 0 {
		t.Errorf("inject: %+v", e)
	}
	faulttest.Heal(t, f, c)
	if got, err := os.ReadFile(adjustment); string(got) != "1000\n" {
		t.Errorf("the node's oom_score_adj is %q (%v), want 1000 again", got, err)
	}
	_, err = io.Copy(io.Discard, out)
	if err := errors.Join(err, large.Wait()); err != nil {
		t.Errorf("the node's process: %v", err)
	}
}
