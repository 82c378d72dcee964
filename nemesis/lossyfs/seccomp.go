//go:build linux

package lossyfs

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The kernel does not pass sync(2), syncfs(2) and posix_fadvise(2) on to a FUSE file system. So a
// seccomp filter holds these calls until the volume has done their work; see seccomp_unotify(2).

// FilterCalls makes sync(2), syncfs(2) and POSIX_FADV_DONTNEED work in the programs that the
// calling thread starts from now on, until the file system is closed. The caller must be locked to
// its thread, and must never unlock it. It needs CAP_SYS_ADMIN.
func (f *FS) FilterCalls() error {
	listener, err := installFilter()
	if err != nil {
		return fmt.Errorf("install a seccomp filter: %w", err)
	}
	f.life.Lock()
	defer f.life.Unlock()
	if f.aside == nil {
		return listener.Close()
	}
	f.listeners = append(f.listeners, listener)
	f.listening.Go(func() {
		defer listener.Close()
		if conn, err := listener.SyscallConn(); err == nil {
			_ = conn.Read(f.serveHeld) // it fails when the file system is closed
		}
	})
	return nil
}

// stopFiltering ends the work of FilterCalls.
func (f *FS) stopFiltering() {
	f.life.Lock()
	listeners := f.listeners
	f.listeners = nil
	f.life.Unlock()
	for _, l := range listeners {
		l.Close() // it may be closed already
	}
	f.listening.Wait()
}

// installFilter installs the filter in the calling thread, and returns its listener.
func installFilter() (*os.File, error) {
	const number, architecture, advice = 0, 4, 40 // offsets in a seccomp_data
	native, known := map[string]uint32{"amd64": unix.AUDIT_ARCH_X86_64, "arm64": unix.AUDIT_ARCH_AARCH64}[runtime.GOARCH]
	if !known {
		return nil, errors.ErrUnsupported
	}
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_ABS, K: architecture},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: native, Jf: 7},
		{Code: unix.BPF_LD | unix.BPF_ABS, K: number},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_SYNC, Jt: 4},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_SYNCFS, Jt: 3},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_FADVISE64, Jf: 3},
		{Code: unix.BPF_LD | unix.BPF_ABS, K: advice},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.FADV_DONTNEED, Jf: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_USER_NOTIF},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	install := func(flags uintptr) (fd, _ uintptr, _ unix.Errno) {
		flags |= unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW
		return unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&program)))
	}
	fd, _, errno := install(unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV)
	if errno == unix.EINVAL { // before Linux 5.19
		fd, _, errno = install(0)
	}
	if errno != 0 {
		return nil, errno
	}
	err := unix.SetNonblock(int(fd), true) // so that closing it ends a wait
	return os.NewFile(fd, "seccomp"), err
}

// heldCall is a seccomp_notif.
type heldCall struct {
	id        uint64
	thread, _ uint32
	number, _ int32
	_         uint64
	args      [6]uint64
}

// descriptor returns a path to the file that is the call's first argument.
func (c heldCall) descriptor() string {
	return fmt.Sprintf("/proc/%d/fd/%d", c.thread, int32(c.args[0]))
}

// verdict is a seccomp_notif_resp.
type verdict struct {
	id    uint64
	_     int64
	_     int32
	flags uint32
}

// serveHeld serves the calls that are waiting. It reports whether no program is left.
func (f *FS) serveHeld(listener uintptr) (done bool) {
	for {
		state := []unix.PollFd{{Fd: int32(listener), Events: unix.POLLIN}}
		if _, err := unix.Poll(state, 0); err != nil {
			continue // a signal
		}
		if state[0].Revents&unix.POLLIN == 0 {
			return state[0].Revents&unix.POLLHUP != 0
		}
		var call heldCall
		if _, _, errno := unix.Syscall(unix.SYS_IOCTL, listener, unix.SECCOMP_IOCTL_NOTIF_RECV, uintptr(unsafe.Pointer(&call))); errno != 0 {
			continue // the caller has been interrupted
		}
		switch {
		case call.number != unix.SYS_SYNC && !f.concerns(call):
		case call.number == unix.SYS_FADVISE64:
			f.evictFor(call)
		default:
			f.syncFor(call)
		}
		v := verdict{id: call.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}
		_, _, _ = unix.Syscall(unix.SYS_IOCTL, listener, unix.SECCOMP_IOCTL_NOTIF_SEND, uintptr(unsafe.Pointer(&v))) // it may be dead
	}
}

// concerns reports whether the call's first argument is a file of this file system. The caller may
// have mounted a part of it anywhere.
func (f *FS) concerns(call heldCall) bool {
	var file, own unix.Statx_t
	err := errors.Join(
		unix.Statx(unix.AT_FDCWD, call.descriptor(), unix.AT_STATX_DONT_SYNC, 0, &file),
		unix.Statx(unix.AT_FDCWD, f.options.Mountpoint, unix.AT_STATX_DONT_SYNC, 0, &own))
	return err == nil && file.Dev_major == own.Dev_major && file.Dev_minor == own.Dev_minor
}

// evictFor gives the dropped pages that the kernel is about to evict their content on the disk.
// Errors are ignored, since the call is only advice.
func (f *FS) evictFor(call heldCall) {
	var st unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, call.descriptor(), unix.AT_STATX_DONT_SYNC, unix.STATX_INO, &st) != nil {
		return
	}
	f.life.Lock()
	defer f.life.Unlock()
	v := f.volume
	if v == nil {
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if n := v.byIno[st.Ino]; n != nil && n.failures > 0 {
		if _, err := n.acquire(); err == nil {
			defer n.release()
			_ = n.dontNeed(int64(call.args[1]), int64(call.args[2]))
		}
	}
}

// syncFor syncs the file system.
func (f *FS) syncFor(call heldCall) {
	_ = syncfs(f.options.Mountpoint) // for mapped pages; the caller's own call reports an error
	f.life.Lock()
	defer f.life.Unlock()
	if f.volume != nil && !killed(call.thread) {
		_ = f.volume.syncAll() // only that of an intercepted volume can fail
	}
}
