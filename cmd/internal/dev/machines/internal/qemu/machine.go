//go:build linux

// Package qemu builds machines from Debian's packages, and runs commands on them under emulation.
// It needs no KVM, and the machines have no network.
//
// A machine is built and booted once, and then saved in the user's cache directory. Every command
// resumes it from there, which takes seconds, and several commands can do so at once. Only what a
// command writes to the shared directory is kept.
//
// A machine's clock counts one nanosecond for each instruction, so slow emulation causes no
// timeouts. QEMU can do that with only one processor.
package qemu

import (
	"context"
	"os/exec"
	"syscall"
)

// Machine describes an emulated machine. An amd64 machine has systemd, and runs commands in the
// login session of an ordinary user who may use sudo. An arm64 machine runs them as root.
type Machine struct {
	Name   string
	Suite  string // the release of Debian
	Arch   string // amd64 or arm64
	Kernel string // the kernel's package
	CPU    string // QEMU's processor model
}

// emulator returns the program that emulates m.
func (m Machine) emulator() string {
	if m.Arch == "arm64" {
		return "qemu-system-aarch64"
	}
	return "qemu-system-x86_64"
}

// hardware returns the flags that must be the same when m is saved and when it is resumed. They
// name files of the image, which is the emulator's working directory.
func (m Machine) hardware() []string {
	board, console := "pc", "ttyS0"
	if m.Arch == "arm64" {
		board, console = "virt", "ttyAMA0"
	}
	return []string{
		"-machine", board, "-cpu", m.CPU, "-m", "3G", "-accel", "tcg", "-icount", "shift=0",
		"-nodefaults", "-display", "none", "-no-reboot", "-device", "virtio-rng-pci",
		"-kernel", "kernel", "-initrd", "initrd", "-append", "quiet panic=-1 console=" + console,
		"-drive", "file=disk,format=raw,if=virtio,cache=unsafe",
	}
}

// command returns a command that does not outlive this process.
func command(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return cmd
}
