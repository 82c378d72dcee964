// Package backup writes, reads and restores backups, and verifies data directories.
package backup

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"

	"rift/node/internal/state"
	"rift/node/wal"
)

// signature opens every backup; its last digit is the version of the format. Frames follow
// (frames.go): the first begins with a Info as a line of JSON, and behind that line stands a
// snapshot as snapshot.go writes it.
const signature = "rift backup 1\n"

// An Info describes a backup.
type Info struct {
	Cluster   string `json:"cluster"`
	Node      string `json:"node"` // that took it
	Revision  uint64 `json:"revision"`
	Compacted uint64 `json:"compacted_revision"` // the first revision that can be read
	Keys      int    `json:"keys"`
	StateHash string `json:"state_hash"`
	Version   string `json:"version"` // of the node
}

// Write writes a backup of a state.
func Write(to io.Writer, about Info, s *state.State) error {
	if _, err := io.WriteString(to, signature); err != nil {
		return err
	}
	frames := &frameWriter{to: to, at: int64(len(signature))}
	if err := json.NewEncoder(frames).Encode(about); err != nil {
		return err
	}
	if err := s.WriteSnapshot(frames); err != nil {
		return err
	}
	return frames.Close()
}

// Read reads a whole backup into a store. If it is damaged, the error is or wraps a
// *wal.DamageError, which names the file and the offset.
func Read(path string, store *state.Store) (about Info, s *state.State, err error) {
	about, err = read(path, func(snapshot io.Reader) (err error) {
		s, err = state.ReadSnapshot(snapshot, store)
		return err
	})
	if err != nil {
		return about, nil, err
	}
	return about, s, nil
}

// read reads a whole backup, and passes its snapshot to consume.
func read(path string, consume func(snapshot io.Reader) error) (about Info, err error) {
	f, err := os.Open(path)
	if err != nil {
		return about, err
	}
	defer f.Close()
	in := bufio.NewReaderSize(f, 2*framePayload)
	magic := make([]byte, len(signature))
	if n, err := io.ReadFull(in, magic); string(magic) != signature {
		if err != nil && string(magic[:n]) == signature[:n] {
			return about, &wal.DamageError{File: path, Offset: int64(n), What: "it is truncated"}
		}
		if IsEtcdSnapshot(f) {
			return about, fmt.Errorf("%s looks like an etcd snapshot; convert it to a backup with 'node from-etcd'", path)
		}
		return about, fmt.Errorf("%s is not a backup that this version can read: it begins with %q", path, magic[:n])
	}
	frames := &frameReader{name: path, from: in, at: int64(len(signature))}
	content := bufio.NewReaderSize(frames, framePayload)
	head, err := content.ReadBytes('\n')
	if err == nil {
		err = json.Unmarshal(head, &about)
	}
	if err == nil {
		err = consume(content)
	}
	if err == nil {
		_, err = io.Copy(io.Discard, content) // up to the end, which must be there
	}
	if frames.err != nil && frames.err != io.EOF {
		err = frames.err // the reason of whatever went wrong above
	}
	if err == nil {
		err = frames.checkTrailer(f)
	}
	return about, err
}

// Verify reads a whole backup and describes it. If it is damaged, the error names the file and the
// offset.
func Verify(path string) (Info, error) {
	about, _, err := verify(path)
	return about, err
}

// verify is like Verify, and also describes the backup's snapshot.
func verify(path string) (about Info, content state.Summary, err error) {
	about, err = read(path, func(snapshot io.Reader) (err error) {
		content, err = state.CheckSnapshot(snapshot)
		return err
	})
	return about, content, err
}
