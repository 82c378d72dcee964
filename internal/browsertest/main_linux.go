package browsertest

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/vishvananda/netlink"
)

// isolatedVariable is set for the test program that Main has started.
const isolatedVariable = "RIFT_TEST_ISOLATED"

// Main runs a package's tests in a network namespace of their own, if the user may make one, and
// returns their exit code. Chromium aborts its requests whenever the machine's addresses change,
// which happens each time another test starts a cluster.
func Main(m *testing.M) int {
	if os.Getenv(isolatedVariable) != "" {
		if err := netlink.LinkSetUp(&netlink.Device{LinkAttrs: netlink.LinkAttrs{Name: "lo"}}); err != nil {
			fmt.Fprintln(os.Stderr, "bring up the loopback interface:", err)
			return 1
		}
		return m.Run()
	}
	cmd := exec.Command("/proc/self/exe", os.Args[1:]...)
	cmd.Env = append(os.Environ(), isolatedVariable+"=1")
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
	if cmd.Start() != nil {
		return m.Run()
	}
	_ = cmd.Wait() // the exit code says how it ended
	return cmd.ProcessState.ExitCode()
}
