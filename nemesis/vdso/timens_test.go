//go:build linux && (amd64 || arm64)

package vdso

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"rift/harness/need"
)

// startInTimeNamespace starts an idle child in a new time namespace. Its monotonic clock is ahead
// by the given number of seconds.
func startInTimeNamespace(t *testing.T, ahead string) *childProcess {
	t.Helper()
	need.Root(t, "a time namespace")
	// Older kernels, such as 6.1, put only a child into the namespace.
	cmd := exec.Command("unshare", "--fork", "--time", "--monotonic", ahead, "/proc/self/exe")
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd.Args[len(cmd.Args)-1] = self
	cmd.Env = append(os.Environ(), childMode+"=idle", "GORACE=atexit_sleep_ms=0")
	c := startProcess(t, cmd)
	c.id = c.sample().PID
	return c
}

// Docker 29.5 and later start containers in time namespaces with the machine's clocks. Processes in
// such a namespace can be skewed.
func TestTimeNamespace(t *testing.T) {
	c := startInTimeNamespace(t, "0")
	ours, err := os.Readlink("/proc/self/ns/time")
	theirs, err2 := os.Readlink(fmt.Sprintf("/proc/%d/ns/time", c.pid()))
	if err := errors.Join(err, err2); err != nil || ours == theirs {
		t.Fatalf("the child is in the time namespace %s, this test in %s, error %v", theirs, ours, err)
	}
	p := c.attach()
	set(t, p, Skew{Wall: Clock{Offset: time.Hour}})
	checkSkewed(t, c, p)
	checkOffset(t, "the wall clock", read(t, p).Wall, time.Hour, time.Second)
}

func TestTimeNamespaceWithOtherClock(t *testing.T) {
	c := startInTimeNamespace(t, "1000")
	if p, err := Attach(c.pid()); !errors.Is(err, ErrUnsupported) {
		t.Errorf("Attach: %v, %v, want ErrUnsupported", p, err)
	}
}
