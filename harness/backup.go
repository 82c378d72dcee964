package harness

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/internal/history/exchange"
)

// Restorable is a system that can back up a running cluster, and restore a backup into a new one.
type Restorable interface {
	// CanRestore reports whether the other methods work.
	CanRestore() bool
	// Backup returns a backup from a node. It must have every write that was acknowledged before
	// the call.
	Backup(ctx context.Context, n Node, t history.Test) ([]byte, error)
	// LaunchRestored returns how to start node n of a new cluster, and a script for sh that runs
	// before, while n has no data. The script may be empty. It has the launch's files, user and
	// environment, and the paths of the backup and of the launch's program in $BACKUP and $PROGRAM.
	LaunchRestored(n Node, all []Node, t history.Test) (script string, l Launch, err error)
}

// BackupPath returns the value of $BACKUP on a node.
func BackupPath(n Node) string { return filepath.Join(host.Aside(n), "backup") }

// FunctionsOf returns the functions of a system's client, and [history.BackupFunction] if the
// system is [Restorable].
func FunctionsOf(s System) []string {
	if r, ok := s.(Restorable); ok && r.CanRestore() {
		return append(slices.Clip(s.Functions()), history.BackupFunction)
	}
	return s.Functions()
}

// RestoresOn returns an error unless backups can be restored on a kind of cluster.
func RestoresOn(cluster string) error {
	if slices.Contains([]string{history.Simulated, history.Kubernetes, SSH}, cluster) {
		return fmt.Errorf("backups cannot be restored with --cluster %s; use local or docker", cluster)
	}
	return nil
}

// Limits of backups.
const (
	backupTime     = 10 * time.Second // unless operations have longer
	maxBackupBytes = 64 << 20
	// backupsUnderLoad is how many backups of the main phase are restored. Each takes seconds.
	backupsUnderLoad = 3
)

// A backup is one that succeeded.
type backup struct {
	number   int
	data     []byte
	priority float64 // those with the highest are restored
}

// backups holds the backups that a run will restore. It is safe for concurrent use.
type backups struct {
	mu   sync.Mutex
	kept []backup // by descending priority
}

// offer keeps b if it is among the limit backups with the highest priority.
func (k *backups) offer(b backup, limit int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.kept = append(k.kept, b)
	slices.SortFunc(k.kept, func(a, b backup) int { return cmp.Compare(b.priority, a.priority) })
	k.kept = slices.Delete(k.kept, min(len(k.kept), limit), len(k.kept))
}

func (k *backups) all() []backup {
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.Clone(k.kept)
}

// backUp performs a backup operation. A backup changes nothing, so all its errors are definite.
func (r *run) backUp(ctx context.Context, op history.Op) (json.RawMessage, error) {
	b, err := r.takeBackup(ctx, op)
	if err != nil {
		if !errors.Is(err, ErrDidNotHappen) {
			err = fmt.Errorf("%w (%w)", err, ErrDidNotHappen)
		}
		return nil, err
	}
	// Backups are picked at random, but rather those that met a fault. The final one is always
	// restored: it shows whether restoring works at all.
	limit := backupsUnderLoad
	b.priority = history.Rand(r.Test.Seed, fmt.Sprint("backup/", b.number)).Float64()
	if r.driver.final != nil {
		b.priority, limit = 2, limit+1
	} else if len(r.faults.Active()) > 0 {
		b.priority += 0.25
	}
	r.backups.offer(b, limit)
	return op.Value, nil
}

func (r *run) takeBackup(ctx context.Context, op history.Op) (b backup, err error) {
	if err := json.Unmarshal(op.Value, &b.number); err != nil {
		return b, fmt.Errorf("invalid backup %s: must be a number", op.Value)
	}
	n, _ := r.cluster.Node(op.Node)
	starts := r.cluster.startsOf(n.Name)
	ctx, _ = exchange.With(ctx, nil) // the backup does not belong in the record of requests
	b.data, err = r.System.(Restorable).Backup(ctx, n, r.Test)
	switch {
	case err != nil:
	case r.cluster.startsOf(n.Name) != starts:
		// An earlier step may have made sure that the node was up to date, but not this process.
		err = errors.New("the node was restarted meanwhile")
	case len(b.data) > maxBackupBytes:
		err = fmt.Errorf("the backup is larger than %d MiB", maxBackupBytes>>20)
	}
	return b, err
}
