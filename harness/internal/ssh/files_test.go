//go:build linux

package ssh_test

import (
	"fmt"
	"testing"

	"rift/harness/built"
	"rift/harness/careless"
	"rift/harness/need"
)

// The machine shares /etc, /var/lib and /dev/shm with this one. Its agent is root in both cases.
func TestAStoreCannotChangeTheFilesOfItsMachine(t *testing.T) {
	need.Full(t)
	need.KernelAllows(t, "setpriv", "--reuid=65534", "unshare", "-rn", "ip", "tuntap", "add", "t", "mode", "tap")
	withMachines(t, 1, func(l *lab) {
		for _, user := range []int{0, 65534} {
			store := careless.New(l.T, user)
			l.sh(`install "$1" "$2"; chown "$3" /run/machines/key`, built.Program(l, "rift"), store.Project, fmt.Sprint(user))
			command := []string{"setpriv", fmt.Sprint("--reuid=", user), fmt.Sprint("--regid=", user), "--clear-groups"}
			command = append(command, "env", "-C", store.Project, "TMPDIR="+store.Results, "./rift", "run", "--hosts", "m1")
			l.start(append(command, store.Args(store.SystemFile(), "power")...)...).want(0)
			store.CheckTried(false)

		}
	})
}
