//go:build linux && amd64

package snapshot

import (
	"slices"
	"testing"
)

func TestTheHostsMountsAreNotOurs(t *testing.T) {
	own := []mount{{target: "/sys", kind: "tmpfs"}, {target: "/sys/n1/root/usr/bin/sh"}}
	all := []mount{{target: "/"}, {target: "/sys/fs/cgroup"}, {target: "/var/lib/docker/a"}, own[0], {target: "/system"}, own[1]}
	if got := ownMounts(all); !slices.Equal(got, own) {
		t.Errorf("got %v, want %v", got, own)
	}
}
