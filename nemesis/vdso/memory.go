//go:build linux && (amd64 || arm64)

package vdso

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// memory is the memory of a process. Offsets are addresses.
type memory interface {
	io.ReaderAt
	io.WriterAt
	io.Closer
}

// openMemory opens the memory of a process's current program.
func openMemory(pid int) (*os.File, error) {
	mem, err := os.OpenFile(fmt.Sprintf("/proc/%d/mem", pid), os.O_RDWR, 0)
	return mem, gone(err)
}

// peek reads len(b) bytes at an address of a process. The file stays bound to the program that was
// running when it was opened. So after an exec, or if the PID was reused, the error is ErrGone, and
// peek never reads another program's memory.
func peek(mem memory, address uint64, b []byte) error {
	if _, err := mem.ReadAt(b, int64(address)); err != nil {
		return fmt.Errorf("read %d bytes at %#x: %w", len(b), address, gone(err))
	}
	return nil
}

// poke writes b at an address of a process, even if the page is read-only. The process gets a
// private copy of the page.
func poke(mem memory, address uint64, b []byte) error {
	_, err := mem.WriteAt(b, int64(address))
	if errors.Is(err, unix.EIO) {
		err = fmt.Errorf("%w (does the kernel run with proc_mem.force_override=never?)", err)
	}
	if err != nil {
		return fmt.Errorf("write %d bytes at %#x: %w", len(b), address, gone(err))
	}
	return nil
}

// gone returns ErrGone for the errors with which the kernel reports that a process has ended.
func gone(err error) error {
	for _, ending := range []error{io.EOF, io.ErrUnexpectedEOF, io.ErrShortWrite, fs.ErrNotExist, unix.ESRCH, unix.ECHILD} {
		if errors.Is(err, ending) {
			return fmt.Errorf("%w (%w)", ErrGone, err)
		}
	}
	return err
}
