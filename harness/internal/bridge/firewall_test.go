//go:build linux

package bridge

import (
	"errors"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"rift/harness/need"
)

// withFirewall takes the test to a network namespace of its own, where the firewall for IP sees
// what bridges forward, and carries nft's commands out.
func withFirewall(t *testing.T, commands string) {
	t.Helper()
	need.Root(t, "changing firewall rules")
	nft := need.Program(t, "nft")
	runtime.LockOSThread() // for good: the thread ends with the test's goroutine
	if err := errors.Join(unix.Unshare(unix.CLONE_NEWNET), BringLoopbackUp()); err != nil {
		t.Fatal(err)
	}
	need.Machine(t, os.WriteFile("/proc/sys/net/bridge/bridge-nf-call-iptables", []byte("1"), 0))
	cmd := exec.Command(nft, "-f", "-")
	cmd.Stdin = strings.NewReader(commands)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

func TestForwardingThroughAFirewall(t *testing.T) {
	for rules, want := range map[string]error{
		"": nil,
		"add table inet host; add chain inet host forward { type filter hook forward priority 0; policy drop; }":                                                           errFirewall,
		"add table inet host; add chain inet host forward { type filter hook forward priority 0; }; add rule inet host forward reject with icmpx type admin-prohibited":    errFirewall,
		"add table inet host; add chain inet host forward { type filter hook forward priority 0; policy drop; }; add rule inet host forward ip saddr 198.18.0.0/15 accept": nil,
	} {
		t.Run("", func(t *testing.T) {
			withFirewall(t, strings.ReplaceAll(rules, "; add", "\nadd"))
			if err := TryForwarding(t.Context(), "rift0fa11e"); !errors.Is(err, want) {
				t.Errorf("%s: %v, want %v", rules, err, want)
			}
			links, err := netlink.LinkList()
			if err != nil || len(links) != 1 {
				t.Errorf("left: %v, %v", links, err)
			}
		})
	}
}

func TestFirewallsOfExistingBridges(t *testing.T) {
	withFirewall(t, "add table inet host\nadd chain inet host forward { type filter hook forward priority 0; policy drop; }")
	const tag = "rift0fa11f"
	subnets, err := FreeSubnets(tag)
	if err != nil {
		t.Fatal(err)
	}
	if err := Create(t.Context(), tag, subnets[0], nil); err != nil {
		t.Fatal(err)
	}
	if err := TryFirewall(t.Context(), tag, tag, subnets[0]); !errors.Is(err, errFirewall) {
		t.Errorf("with a firewall that drops: %v", err)
	}
	if err := os.WriteFile("/proc/sys/net/bridge/bridge-nf-call-iptables", []byte("0"), 0); err != nil {
		t.Fatal(err)
	}
	if err := TryFirewall(t.Context(), tag, tag, subnets[0]); err != nil {
		t.Errorf("after the remedy: %v", err)
	}
	if removed, err := Remove(t.Context(), tag); err != nil || len(removed) != 1 {
		t.Errorf("removed %v, %v; want the bridge alone", removed, err)
	}
}

func TestMissingIptablesIsNamed(t *testing.T) {
	withFirewall(t, "add table inet host\nadd chain inet host forward { type filter hook forward priority 0; policy drop; }")
	t.Setenv("PATH", t.TempDir())
	if err := TryForwarding(t.Context(), "rift0fa120"); !errors.Is(err, errFirewall) || !strings.Contains(err.Error(), "install iptables") {
		t.Errorf("got %v", err)
	}
}
