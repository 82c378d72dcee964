package main

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"rift/harness/history"
)

// A build is a rift program.
type build struct {
	program string
	label   string       // its file name and its hash
	hash    string       // so that no other program's results are reused
	file    os.FileInfo  // when it was hashed
	cpu     atomic.Int64 // of all its steps, including the saved ones
	counted sync.Map     // the steps that cpu includes
}

func newBuild(program string) (*build, error) {
	file, err := os.Stat(program)
	if err != nil {
		return nil, err
	}
	content, err := os.ReadFile(program)
	hash := fmt.Sprintf("%.6x", sha256.Sum256(content))
	return &build{program: program, label: filepath.Base(program) + "-" + hash[:6], hash: hash, file: file}, err
}

func (b *build) spent() time.Duration { return time.Duration(b.cpu.Load()) }

// A bench is a build with a server. It implements [tester].
type bench struct {
	*build
	server *server
}

// step returns the saved result for a key, or else calls do with an empty directory and saves its
// result. A measurement depends on nothing but its steps, so it resumes by starting again.
func step[T any](ctx context.Context, b bench, key any, do func(dir string) (T, time.Duration, error)) (T, error) {
	var saved struct {
		Result T
		CPU    time.Duration
	}
	name := fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendf(nil, "%+v", key)))
	path := filepath.Join(*dir, "results", b.hash, b.server.name+"-"+b.server.hash, name)
	if _, again := b.counted.LoadOrStore(path, true); !again {
		defer func() { b.cpu.Add(int64(saved.CPU)) }()
	}
	if text, err := os.ReadFile(path + ".json"); err == nil {
		err = json.Unmarshal(text, &saved)
		return saved.Result, err
	}
	if now, err := os.Stat(b.program); err != nil || !now.ModTime().Equal(b.file.ModTime()) {
		return saved.Result, fmt.Errorf("%s has changed during the measurement", b.program)
	}
	err := errors.Join(os.RemoveAll(path), os.MkdirAll(path, 0o755))
	if err == nil {
		saved.Result, saved.CPU, err = do(path)
	}
	if err = cmp.Or(ctx.Err(), err); err == nil {
		err = history.WriteJSON(path+".json", saved)
	}
	return saved.Result, err
}
