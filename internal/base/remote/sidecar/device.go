//go:build linux

package sidecar

import (
	"errors"
	"fmt"
	"net"
	"os"

	"github.com/hashicorp/yamux"
	"golang.org/x/sys/unix"
)

// mountFiles mounts the user's file system, forwarding the kernel's FUSE requests over a stream.
// This process must not use the mount itself, since it forwards the responses. end unmounts it, and
// aborts all pending calls.
func mountFiles(session *yamux.Session, at string) (end func(), err error) {
	fd, err := unix.Open("/dev/fuse", unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open /dev/fuse to serve the command's files: %w", err)
	}
	// os.Open would poll the device, which fails before the mount.
	device := os.NewFile(uintptr(fd), "/dev/fuse")
	options := fmt.Sprintf("fd=%d,rootmode=%o,user_id=0,group_id=0,allow_other", fd, unix.S_IFDIR)
	if err := errors.Join(os.MkdirAll(at, 0o755), unix.Mount("rift", at, "fuse.rift", unix.MS_NODEV, options)); err != nil {
		device.Close()
		return nil, fmt.Errorf("mount the command's files: %w", err)
	}
	end = func() { _ = unix.Unmount(at, unix.MNT_FORCE|unix.MNT_DETACH) } // a second call does no harm
	stream, err := open(session, filesStream)
	if err != nil {
		end()
		return nil, err
	}
	go func() {
		defer stream.Close()
		carryRequests(device, stream)
	}()
	go func() {
		defer end()
		carryAnswers(device, stream)
	}()
	return end, nil
}

// carryRequests forwards requests until the mount ends. Each read returns one complete request.
func carryRequests(device *os.File, stream net.Conn) {
	buffer := make([]byte, maxData+maxHeaders)
	for {
		n, err := device.Read(buffer)
		if errors.Is(err, unix.ENOENT) || errors.Is(err, unix.EAGAIN) {
			continue // the caller was interrupted before the request could be read
		}
		if err != nil {
			return
		}
		if _, err := stream.Write(buffer[:n]); err != nil {
			return
		}
	}
}

// carryAnswers forwards responses until the stream closes.
func carryAnswers(device *os.File, stream net.Conn) {
	for {
		answer, err := readMessage(stream)
		if err != nil {
			return
		}
		_, _ = device.Write(answer) // fails if the caller was interrupted
	}
}
