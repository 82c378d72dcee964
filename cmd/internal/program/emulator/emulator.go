// Package emulator runs a rift command on a machine that QEMU emulates, where this one does not
// allow the simulation. That needs no privilege.
//
// The machine boots a kernel that is installed here, with this program as its first process. That
// mounts this machine's root directory over 9P, and runs the command with the same user, working
// directory and environment. The machine has no network, and no disk of its own.
package emulator

import (
	"errors"
	"os"
)

// InitWord is the first argument that makes rift run [Init].
const InitWord = "emulated-init"

// ErrMissing means that QEMU or a kernel is not installed.
var ErrMissing = errors.New("install QEMU and a kernel (qemu-system-x86, linux-image-amd64) to simulate without any privilege, but slowly")

// insideVariable is set for a command on the emulated machine.
const insideVariable = "RIFT_EMULATED"

// Inside reports whether this process runs on the emulated machine. It cannot see the processes and
// the locks of the real one.
func Inside() bool { return os.Getenv(insideVariable) != "" }

// A job is the command that the machine runs.
type job struct {
	Program, Dir string
	Args, Env    []string
	UID, GID     uint32
	Groups       []uint32
	Modules      []string // the files of the kernel modules, in the order in which they load
}

// jobFile is where the initramfs has the job.
const jobFile = "job.json"

// A message is what the machine sends through its serial port. The last one has the exit code. In
// the other direction, each byte stands for an interrupt.
type message struct {
	Out, Err []byte `json:",omitempty"`
	Exit     *int   `json:",omitempty"`
}

// rootTag is the name under which QEMU offers the root directory.
const rootTag = "root"
