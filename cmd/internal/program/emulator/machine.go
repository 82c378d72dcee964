//go:build linux && amd64

package emulator

import (
	"bytes"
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

	"golang.org/x/sys/unix"

	"rift/internal/base/cli/interrupt"
	"rift/internal/base/host/memory"
	"rift/internal/base/lists"
)

// A Machine is an emulator with a kernel.
type Machine struct {
	qemu   string
	kernel kernel
}

// Find returns the machine that is installed here, or else [ErrMissing].
func Find() (Machine, error) {
	qemu, err := exec.LookPath("qemu-system-x86_64")
	if err != nil || Inside() {
		return Machine{}, ErrMissing
	}
	k, ok := findKernel(os.DirFS("/"))
	if !ok {
		return Machine{}, ErrMissing
	}
	return Machine{qemu, k}, nil
}

// flags returns those of QEMU, which has the initramfs as descriptor 3, and the serial port as 4.
// The kernel's messages go to its standard output.
func (m Machine) flags() []string {
	const mostCores, perCore = 8, 2 << 30
	cores := min(runtime.GOMAXPROCS(0), mostCores)
	size := min(int64(1+cores)*perCore, memory.Limit()/4*3)
	return []string{
		"-nodefaults", "-no-user-config", "-no-reboot", "-display", "none", "-serial", "stdio",
		"-accel", "tcg", "-cpu", "Haswell-noTSX", "-smp", fmt.Sprint(cores), "-m", fmt.Sprint(size>>20, "M"),
		"-kernel", "/" + m.kernel.image, "-initrd", "/dev/fd/3",
		"-append", "console=ttyS0 quiet panic=-1 mitigations=off init_on_alloc=0 cryptomgr.notests tsc=reliable -- " + InitWord,
		"-virtfs", "local,path=/,security_model=none,multidevs=remap,mount_tag=" + rootTag,
		"-chardev", "socket,id=port,fd=4", "-device", "virtio-serial-pci", "-device", "virtserialport,chardev=port,nr=1",
	}
}

// currentJob returns the job that runs this program with some arguments, as it would run here.
func currentJob(args []string) (job, error) {
	program, noProgram := os.Executable()
	dir, noDir := os.Getwd()
	groups, noGroups := os.Getgroups()
	return job{
		Program: program, Dir: dir, Args: append([]string{os.Args[0]}, args...), Env: os.Environ(),
		UID: uint32(os.Geteuid()), GID: uint32(os.Getegid()), Groups: lists.Map(groups, func(id int) uint32 { return uint32(id) }),
	}, errors.Join(noProgram, noDir, noGroups)
}

// Run runs this program with some arguments on the machine, and returns its exit code. If the
// context ends, the program gets an interrupt.
func (m Machine) Run(ctx context.Context, args []string, out, errOut io.Writer) (exit int, err error) {
	const leastMemory = 1 << 30
	if limit := memory.Limit(); limit < leastMemory {
		return 0, fmt.Errorf("the emulated machine needs %d MiB of memory, but this one is limited to %d", leastMemory>>20, limit>>20)
	}
	j, err := currentJob(args)
	if err != nil {
		return 0, err
	}
	fd, err := unix.MemfdCreate("initramfs", unix.MFD_CLOEXEC) // the job may have secrets
	if err != nil {
		return 0, fmt.Errorf("create the emulated machine's initramfs: %w", err)
	}
	initramfs := os.NewFile(uintptr(fd), "initramfs")
	defer initramfs.Close()
	if err := m.kernel.writeInitramfs(initramfs, j); err != nil {
		return 0, fmt.Errorf("write the emulated machine's initramfs: %w", err)
	}
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0, err
	}
	port, theirs := os.NewFile(uintptr(pair[0]), "port"), os.NewFile(uintptr(pair[1]), "port")
	defer port.Close()

	var console bytes.Buffer
	cmd := exec.Command(m.qemu, m.flags()...)
	cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = &console, &console, []*os.File{initramfs, theirs}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: unix.SIGKILL} // Ctrl-C must not reach it
	runtime.LockOSThread()                                                         // or it is killed when this thread exits
	defer runtime.UnlockOSThread()
	if err := errors.Join(cmd.Start(), theirs.Close()); err != nil {
		return 0, fmt.Errorf("start QEMU: %w", err)
	}
	defer interrupt.Allow(ctx, interrupt.CleanupTime)()
	defer context.AfterFunc(ctx, func() { _, _ = port.Write([]byte{0}) })() // QEMU may have exited
	exit, finished := relay(port, out, errOut)
	_ = cmd.Process.Kill() // likewise
	if _ = cmd.Wait(); !finished && ctx.Err() != nil {
		return 0, errors.New("interrupted while the emulated machine was starting")
	} else if !finished {
		return 0, fmt.Errorf("the emulated machine stopped before its command finished (%v); its console says:\n%s", cmd.ProcessState, summary(console.String()))
	}
	return exit, nil
}

// relay copies the command's output until it exits, and reports whether it did.
func relay(port io.Reader, out, errOut io.Writer) (exit int, finished bool) {
	for messages := json.NewDecoder(port); ; {
		var m message
		if messages.Decode(&m) != nil {
			return 0, false
		}
		_, _ = out.Write(m.Out) // the command continues without a reader
		_, _ = errOut.Write(m.Err)
		if m.Exit != nil {
			return *m.Exit, true
		}
	}
}

// summary returns the first lines of a console, without QEMU's warnings about the processor.
func summary(console string) string {
	const few = 12
	lines := lists.Filter(strings.Split(strings.TrimSpace(console), "\n"), func(line string) bool { return !strings.Contains(line, "TCG doesn't support") })
	return strings.ReplaceAll(strings.Join(lines[:min(few, len(lines))], "\n"), "\r", "")
}
