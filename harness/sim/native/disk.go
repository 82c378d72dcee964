//go:build linux && amd64

package native

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"rift/harness"
	"rift/internal/base/sched"
	"rift/internal/base/secret"
)

// createTime is the virtual time after which SaveDisk gives up.
const createTime = 5 * time.Minute

// SaveDisk runs a command on a new node, and saves the node's disk for [SavedDisk] if the command
// succeeds. Like [Hosts], it is for the harness of a job.
func SaveDisk(ctx context.Context, command func(harness.Node) (harness.Launch, error)) error {
	const interval = 100 * time.Millisecond
	name := harness.NodeNames(1)[0]
	n, err := createNode.Call(ctx, world, name)
	if err != nil {
		return err
	}
	l, err := command(n)
	if err != nil || relaunchNode.do(ctx, name, l) != nil || startNode.do(ctx, name, none{}) != nil {
		return nil // a run without the disk reports that, as it does a command that fails
	}
	for waited := time.Duration(0); nodeRuns.get(name, none{}); waited += interval {
		if waited > createTime || !sched.Sleep(ctx, interval) {
			return ctx.Err()
		}
	}
	if exits, err := killNode.call(ctx, name, none{}); err != nil || len(exits) != 1 || exits[0].Code != 0 {
		return err
	}
	return saveDisk.do(ctx, name, none{})
}

var saveDisk = onNode("save", func(_ context.Context, n *node, _ none) (none, error) {
	if n.machine.HasAttributes() { // a copy would lack them, so each run creates its own disk
		return none{}, nil
	}
	return none{}, copyDisk(n.backing(), filepath.Join(runDir, savedDisk))
})

// keepDisk copies a disk that a job has saved, unless there is none or it has one of the secrets.
func keepDisk(from, to string, secrets secret.Set) error {
	withheld := false
	_ = filepath.WalkDir(from, func(path string, e fs.DirEntry, err error) error { // it returns no error
		if withheld = err != nil || e.Type().IsRegular() && secrets.InLargeFile(path); withheld {
			return fs.SkipAll
		}
		return nil
	})
	if withheld {
		return nil
	}
	return copyDisk(from, to)
}

// copyDisk copies the files of a node's disk, and the permissions of its top directory.
func copyDisk(from, to string) error {
	top, err := os.Stat(from)
	if err == nil {
		err = errors.Join(copyTree(from, to), os.Chmod(to, top.Mode().Perm()))
	}
	if err != nil {
		return fmt.Errorf("copy a saved disk: %w", err)
	}
	return nil
}
