//go:build linux && amd64

package emulator

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Init is the machine's first process. It runs the job, and then waits to be turned off.
func Init() error {
	if os.Getpid() != 1 {
		return errors.New(InitWord + " is only for internal use")
	}
	var j job
	encoded, err := os.ReadFile(jobFile)
	if err := cmp.Or(err, json.Unmarshal(encoded, &j)); err != nil {
		return err
	}
	for _, module := range j.Modules {
		if err := load(module); err != nil {
			return fmt.Errorf("load the kernel module %s: %w", module, err)
		}
	}
	if err := enterRoot(); err != nil {
		return err
	}
	port, err := openPort()
	if err != nil {
		return err
	}
	s := &sender{messages: json.NewEncoder(port)}
	exit, err := j.run(port, s)
	if err != nil {
		return err
	}
	unix.Sync()
	for s.send(message{Exit: &exit}); ; {
		time.Sleep(time.Hour)
	}
}

func load(module string) error {
	f, err := os.Open(module)
	if err != nil {
		return err
	}
	defer f.Close()
	flags := 0
	if filepath.Ext(module) != ".ko" {
		flags = unix.MODULE_INIT_COMPRESSED_FILE
	}
	return unix.FinitModule(int(f.Fd()), "", flags)
}

// temporary is the directory for the command's temporary files. /tmp stays that of the real
// machine, since the user's files may be there.
const temporary = "/dev/shm"

// enterRoot makes the real machine's root directory that of this one.
func enterRoot() error {
	const root = "/host"
	_ = os.Remove("/init") // it only frees memory
	if err := os.Mkdir(root, 0o755); err != nil {
		return err
	}
	for _, m := range []struct{ source, target, kind, options string }{
		{rootTag, root, "9p", "trans=virtio,version=9p2000.L,msize=512000,cache=loose"},
		{"proc", root + "/proc", "proc", ""},
		{"sysfs", root + "/sys", "sysfs", ""},
		{"dev", root + "/dev", "devtmpfs", ""},
		{"shm", root + temporary, "tmpfs", ""},
	} {
		_ = os.Mkdir(m.target, 0o755) // most exist
		if err := unix.Mount(m.source, m.target, m.kind, 0, m.options); err != nil {
			return fmt.Errorf("mount %s: %w", m.target, err)
		}
	}
	// After a mere chroot, the kernel would refuse user namespaces.
	return errors.Join(os.Symlink("/proc/self/fd", root+"/dev/fd"), os.Chdir(root), unix.Mount(".", "/", "", unix.MS_MOVE, ""), unix.Chroot("."))
}

// openPort waits until the kernel has found the serial port, and opens it.
func openPort() (*os.File, error) {
	const interval, tries = 20 * time.Millisecond, 3000
	for range tries {
		if paths, _ := filepath.Glob("/dev/vport*p1"); len(paths) > 0 { // the pattern is valid
			return os.OpenFile(paths[0], os.O_RDWR, 0)
		}
		time.Sleep(interval)
	}
	return nil, errors.New("the serial port is missing")
}

// run runs the job, and returns its exit code. It interrupts the job when it reads a byte.
func (j job) run(interrupts io.Reader, s *sender) (exit int, err error) {
	cmd := &exec.Cmd{
		Path: j.Program, Args: j.Args, Dir: j.Dir, Env: append(j.Env, insideVariable+"=1", "TMPDIR="+temporary),
		Stdout: stream(func(b []byte) { s.send(message{Out: b}) }), Stderr: stream(func(b []byte) { s.send(message{Err: b}) }),
		SysProcAttr: &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: j.UID, Gid: j.GID, Groups: j.Groups}},
	}
	const files = 1 << 20 // as under systemd
	if err := cmp.Or(syscall.Setrlimit(unix.RLIMIT_NOFILE, &syscall.Rlimit{Cur: files, Max: files}), cmd.Start()); err != nil {
		return 0, err
	}
	go func() {
		var one [1]byte
		for n := 0; n == 0; time.Sleep(time.Second / 10) { // until it is connected, the port is at its end
			n, _ = interrupts.Read(one[:])
			if n > 0 {
				_ = cmd.Process.Signal(os.Interrupt) // it may have exited
			}
		}
	}()
	if err := cmd.Wait(); !cmd.ProcessState.Exited() {
		return 0, fmt.Errorf("run the command: %w", err)
	}
	return cmd.ProcessState.ExitCode(), nil
}

// A sender writes whole messages.
type sender struct {
	mu       sync.Mutex
	messages *json.Encoder
}

func (s *sender) send(m message) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_ = s.messages.Encode(m) // if nobody reads it, QEMU is being killed
}

// A stream is an [io.Writer] that cannot fail.
type stream func([]byte)

func (s stream) Write(b []byte) (int, error) {
	s(b)
	return len(b), nil
}
