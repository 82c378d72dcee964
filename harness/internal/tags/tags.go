// Package tags manages run tags. A run's tag is part of the name of every resource that the run
// creates, and a lock on the tag shows whether the run is still alive.
//
// The locks are in /run/rift for root. `rift cleanup`, with which every run starts, removes only
// resources whose tag is not locked. Firewall tables and packet queues belong to Rift's socket, and
// clock skew lives inside a node's process, so neither can outlive its owner. `make kills` kills
// Rift at random moments, and verifies that the machine ends up unchanged.
package tags

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"golang.org/x/sys/unix"
)

// Prefix starts every tag, and so the name of every container, network, bridge, namespace, nft
// table and data directory that a run creates.
const Prefix = "rift"

// format is what a tag looks like, alone or as the beginning of a name.
var format = regexp.MustCompile(`^` + Prefix + `[0-9a-f]{6}`)

// Of returns the tag at the start of name, or "" if there is none.
func Of(name string) string { return format.FindString(name) }

// Owner is a run's claim on its tag. The run's process holds a lock on the tag's file, so a sweep
// can detect a dead run without relying on PIDs.
type Owner struct {
	Tag  string // Prefix and six hexadecimal digits
	path string
	file *os.File
}

// Claim creates a new tag and locks it.
func Claim() (*Owner, error) {
	dir := claimsDir()
	if err := makeOwn(dir); err != nil {
		return nil, fmt.Errorf("claim a tag for the run: %w", err)
	}
	const tries = 100 // each of which fails only by a rare chance
	var err error
	for range tries {
		var o *Owner
		if o, err = claim(dir); err == nil {
			return o, nil
		}
	}
	return nil, fmt.Errorf("claim a tag for the run: %w", err)
}

// unlocked is the suffix of a tag's file until it is locked. A sweep that saw the final name before
// that would consider the run dead.
const unlocked = ".new"

// claim tries one random tag. It fails if another run has the tag, even a dead one, or if a sweep
// removes the file before it is locked.
func claim(dir string) (*Owner, error) {
	var random [3]byte
	if _, err := rand.Read(random[:]); err != nil {
		return nil, err
	}
	tag := Prefix + hex.EncodeToString(random[:])
	path := filepath.Join(dir, tag)
	if _, err := os.Lstat(path); err == nil {
		return nil, fmt.Errorf("tag %s is taken", tag)
	}
	f, err := os.OpenFile(path+unlocked, os.O_CREATE|os.O_RDWR|os.O_EXCL, 0o644)
	if err != nil {
		return nil, err
	}
	err = unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	if err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("lock tag %s: %w", tag, err), f.Close())
	}
	return &Owner{Tag: tag, path: path, file: f}, nil
}

// Release releases the tag. No resource with the tag may be left on the machine.
func (o *Owner) Release() error {
	err := os.Remove(o.path)
	return errors.Join(err, o.file.Close())
}

// Keeper identifies where claims are kept: a host name and a directory. Only a process with the
// same keeper can tell whether a tag is dead. Another user, or a container that shares the Docker
// engine, has a different one.
func Keeper() string {
	host, err := os.Hostname()
	if err != nil {
		host = "unknown"
	}
	return host + ":" + claimsDir()
}
