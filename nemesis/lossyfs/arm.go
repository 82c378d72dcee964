//go:build linux

package lossyfs

import (
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// Arm adds faults to those that are already armed. If several could hit a call, the earliest does.
// The faults stay until Disarm, even across power failures. If reads should fail or flip bits, Arm
// drops the kernel's cache of the files, so that reads reach the disk.
func (f *FS) Arm(faults Faults) (*Armed, error) {
	if err := faults.Validate(); err != nil {
		return nil, fmt.Errorf("arm faults: %w", err)
	}
	a := f.faults.arm(faults)
	if faults.ReadError == (Chance{}) && faults.FlipRead == (Chance{}) || faults.Stall {
		return a, nil
	}
	f.life.Lock()
	defer f.life.Unlock()
	if f.volume != nil && !f.Intercepted() {
		f.volume.dropCaches()
	}
	return a, nil
}

// Counts returns what has happened since Mount.
func (f *FS) Counts() Counts {
	f.faults.mu.Lock()
	defer f.faults.mu.Unlock()
	return f.faults.counts
}

// dropCached makes the kernel drop a part of a file from its cache, during a write that fails.
// Linux 7.3 would otherwise keep that write's data, and return it to later reads.
func (v *volume) dropCached(node uint64, offset, length int64) {
	const patience = 10 * time.Millisecond
	dropped := make(chan struct{})
	v.running.Go(func() {
		defer close(dropped)
		v.server.InodeNotify(node, offset, length) // fails only if the kernel does not know the file
	})
	select {
	case <-dropped:
	case <-time.After(patience): // the write has locked a page, which is dropped when it has returned
	}
}

// dropCaches makes the kernel drop its cache of all files.
func (v *volume) dropCaches() {
	v.mu.Lock()
	var ids []uint64
	for id, n := range v.byID {
		if n.mode == unix.S_IFREG {
			ids = append(ids, id)
		}
	}
	v.mu.Unlock()
	for _, id := range ids {
		v.server.InodeNotify(id, 0, 0) // fails only if the kernel does not know the file
	}
}
