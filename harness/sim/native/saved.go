package native

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"rift/internal/base/secret"
	"rift/internal/base/usercache"
)

// savedDisk is the subdirectory of a job's directory into which [SaveDisk] copies a disk.
const savedDisk = "disk"

// SavedDisk returns a value for [Job.Disk]: the disk that the harness of a job saves with
// [SaveDisk], or "" if it saves none. The result is kept in a directory of disks, so the job runs
// only once. It must therefore depend on nothing but its input, its environment and its images. A
// disk with one of the secrets is not kept either.
func SavedDisk(ctx context.Context, j Job, disks string, secrets secret.Set, warnings io.Writer) (string, error) {
	key, err := keyOf(j)
	if err != nil {
		return "", err
	}
	dir := filepath.Join(disks, key)
	if os.Chtimes(dir, time.Time{}, time.Now()) != nil {
		usercache.RemoveUnused(disks)
		if err := createAtomically(dir, func(part string) (err error) {
			j.Dir = part
			j.Keep = func(from string, _ Outcome) error {
				return keepDisk(filepath.Join(from, savedDisk), filepath.Join(part, savedDisk), secrets)
			}
			_, err = Run(ctx, j, nil, warnings)
			return err
		}); err != nil {
			return "", err
		}
	}
	disk := filepath.Join(dir, savedDisk)
	if _, err = os.Stat(disk); errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return disk, err
}

// keyOf returns a name that differs between jobs, builds of this program, and kernels.
func keyOf(j Job) (string, error) {
	self, err := os.Stat("/proc/self/exe")
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	release, _ := os.ReadFile("/proc/sys/kernel/osrelease") // the simulation cannot run without it
	all, err := json.Marshal([]any{j.Test, j.Harness, j.Env, j.Input, j.Images, self.Size(), self.ModTime().UnixNano(), release})
	return fmt.Sprintf("%.16x", sha256.Sum256(all)), err
}
