//go:build !wasip1

package lsm

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// A scratchFS keeps Pebble's sorted files on the disk, encrypted with a key that only this process
// has. Its few other files are in memory.
//
// Failed writes are reported to the owner and not to Pebble, which would retry for ever and block
// its writers. What was not written cannot be decrypted, so it is never taken for data.
type scratchFS struct {
	vfs.FS // in memory
	secret [32]byte
	failed func(error)
}

func newScratchFS(failed func(error)) *scratchFS {
	fs := &scratchFS{FS: vfs.NewMem(), failed: failed}
	rand.Read(fs.secret[:]) // never fails
	return fs
}

func onDisk(name string) bool { return strings.HasSuffix(name, ".sst") }

// seal wraps a file. Each name has a key of its own, and Pebble uses no name twice.
func (fs *scratchFS) seal(name string, f vfs.File) vfs.File {
	key := hmac.New(sha256.New, fs.secret[:])
	key.Write([]byte(name))
	block, _ := aes.NewCipher(key.Sum(nil)) // the key has a valid size
	aead, _ := cipher.NewGCM(block)         // and so has the block
	return &sealedFile{File: f, name: name, aead: aead, failed: fs.failed}
}

// Create creates a file, in memory if the disk refuses.
func (fs *scratchFS) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	if onDisk(name) {
		f, err := vfs.Default.Create(name, c)
		if err == nil {
			return fs.seal(name, f), nil
		}
		fs.failed(err)
	}
	return fs.FS.Create(name, c)
}

// Open opens a file for reading.
func (fs *scratchFS) Open(name string, options ...vfs.OpenOption) (vfs.File, error) {
	if !onDisk(name) {
		return fs.FS.Open(name, options...)
	}
	f, err := vfs.Default.Open(name, options...)
	if err != nil {
		return nil, errors.New(err.Error()) // Pebble takes ErrNotExist for fatal
	}
	return fs.seal(name, f), nil
}

// Stat describes a file.
func (fs *scratchFS) Stat(name string) (vfs.FileInfo, error) {
	if !onDisk(name) {
		return fs.FS.Stat(name)
	}
	info, err := vfs.Default.Stat(name)
	return sealedInfo{info}, err
}

// Remove removes a file.
func (fs *scratchFS) Remove(name string) error {
	if !onDisk(name) {
		return fs.FS.Remove(name)
	}
	return vfs.Default.Remove(name)
}

// GetDiskUsage returns the size of the disk, and how much of it is free.
func (*scratchFS) GetDiskUsage(path string) (vfs.DiskUsage, error) {
	return vfs.Default.GetDiskUsage(path)
}
