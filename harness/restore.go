package harness

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"rift/harness/history"
	"rift/internal/base/sched"
	"rift/nemesis"
)

// errRejected marks the failure of a restore that is due to the backup, if others can be restored.
var errRejected = errors.New(history.BackupRejected)

// restorePhase restores each kept backup into a new cluster, and records what that cluster has. The
// new clusters take the place of the old one, on the same hosts.
func (r *run) restorePhase(ctx context.Context) {
	kept := r.backups.all()
	if len(kept) == 0 || ctx.Err() != nil {
		return
	}
	end := r.phase.begin(history.RestorePhase, 0)
	r.cluster.onRestart(nil)
	r.cluster.setStage(ctx, "", namesOf(r.cluster.All())...)
	for _, b := range kept {
		event := r.record.Append(history.Op{
			Process: int(r.driver.nextProcess.Add(1) - 1), Type: history.Invoke,
			F: history.RestoreFunction, Value: strconv.AppendInt(nil, int64(b.number), 10),
		})
		state, err := r.restore(ctx, b)
		if errors.Is(err, errRejected) { // it must not be a mishap of this machine
			state, err = r.restore(ctx, b)
		}
		if err == nil {
			event.Type, event.Value = history.OK, state
		} else {
			event.Type, event.Error = history.Fail, strings.ToValidUTF8(err.Error(), "?")
		}
		event.Error = r.driver.secrets.Text(event.Error)
		r.record.Append(event)
		if err != nil && !errors.Is(err, errRejected) { // the others would take as long to fail
			break
		}
	}
	end(interruption(ctx))
}

// restore replaces the cluster by one that starts from a backup, and returns its value of each key.
// It stops that cluster again, and saves the backup and the cluster's logs.
func (r *run) restore(ctx context.Context, b backup) (state json.RawMessage, err error) {
	ctx, cancel := sched.WithTimeout(ctx, setupTimeOf(r.System))
	defer cancel()
	c, base := r.cluster, filepath.Join(r.Dir, history.BackupsDir, strconv.Itoa(b.number))
	c.endExits()
	if err := cmp.Or(os.MkdirAll(filepath.Dir(base), 0o755), os.WriteFile(base+".backup", r.Secrets.Content(base, b.data), 0o644), c.killAll(ctx)); err != nil {
		return nil, err
	}
	logged := make(map[string]int64)
	for _, n := range c.nodes {
		logged[n.Name] = fileSize(c.LogPath(n.Name))
	}
	defer func() { // the checkers would mistake the new cluster's lines for the old one's
		err = errors.Join(err, c.killAll(context.WithoutCancel(ctx)))
		for node, size := range logged {
			err = errors.Join(err, moveEnd(c.LogPath(node), size, base+"-"+node+".log"))
		}
	}()
	if err := c.startRestored(ctx, b.data); err != nil {
		return nil, err
	}
	return r.readAll(ctx)
}

func (c *Cluster) killAll(ctx context.Context) (err error) {
	for _, n := range c.All() {
		err = errors.Join(err, c.hosts.Kill(ctx, n.Name))
	}
	return err
}

// moveEnd moves what a file has from an offset on into another file.
func moveEnd(path string, offset int64, to string) error {
	if fileSize(path) <= offset {
		return nil
	}
	from, err := os.Open(path)
	if err != nil {
		return err
	}
	defer from.Close()
	f, err := os.Create(to)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, io.NewSectionReader(from, offset, fileSize(path)-offset))
	return errors.Join(err, f.Close(), os.Truncate(path, offset))
}

// startRestored starts the nodes, which are down, from a backup, and waits until they serve.
func (c *Cluster) startRestored(ctx context.Context, backup []byte) error {
	if s, ok := c.system.(interface{ Restoring() }); ok {
		s.Restoring()
	}
	for _, n := range c.nodes {
		script, l, err := c.system.(Restorable).LaunchRestored(n, c.nodes, c.test)
		if err == nil {
			err = c.Wipe(ctx, n.Name)
		}
		if err == nil && script != "" {
			err = c.runRestore(ctx, n, l, script, backup)
		}
		if err == nil {
			err = c.Relaunch(ctx, n.Name, l)
		}
		if err != nil {
			return err
		}
	}
	err := c.startRoles(ctx)
	if errors.Is(err, nemesis.ErrEndedAtOnce) {
		return fmt.Errorf("%w: %s", errRejected, c.missing(err))
	} else if err != nil {
		return fmt.Errorf("the restored cluster did not form: %w", err)
	}
	if s, ok := c.system.(laggard); ok {
		s.CatchUp(ctx, c.nodes)
	}
	return nil
}

// runRestore runs a restore script on a stopped node.
func (c *Cluster) runRestore(ctx context.Context, n Node, l Launch, script string, backup []byte) error {
	l = scriptLaunch(l, "restore", script, c.hosts.Kind())
	l.Texts, l.Env = withEntry(l.Texts, BackupPath(n), string(backup)), append(l.Env, "BACKUP="+BackupPath(n))
	_, err := c.runScript(ctx, n, "restore", l)
	if errors.As(err, new(scriptError)) {
		return fmt.Errorf("%w: %w", errRejected, err)
	}
	return err
}

// readAll reads every key of the run, and returns an object with the values. It asks the leader if
// there is one, since a replica may still be loading.
func (r *run) readAll(ctx context.Context) (json.RawMessage, error) {
	const readers = 8
	nodes := r.cluster.serving(r.cluster.nodes)
	from := nodes[0]
	for _, n := range nodes {
		asking, cancel := sched.WithTimeout(ctx, viewTimeout)
		if v, err := r.cluster.system.View(asking, n); err == nil && v.State == StateLeader {
			from = n
		}
		cancel()
	}
	keys := r.driver.keys.list
	values := make([]json.RawMessage, len(keys))
	err := sched.Each(ctx, readers, func(reader int) (err error) {
		w := &worker{node: from}
		defer r.driver.retire(w)
		for i := reader; i < len(keys) && err == nil; i += readers {
			values[i], err = r.readUntilOK(ctx, w, keys[i])
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	state := make(map[string]json.RawMessage, len(keys))
	for i, key := range keys {
		state[key] = values[i]
	}
	return json.Marshal(state)
}

func (r *run) readUntilOK(ctx context.Context, w *worker, key string) (json.RawMessage, error) {
	for {
		value, err := r.driver.call(ctx, w, history.Op{Type: history.Invoke, F: "read", Key: key, Node: w.node.Name})
		if err == nil {
			return value, nil
		}
		if r.driver.retire(w); !sched.Sleep(ctx, maxBackOff) {
			return nil, fmt.Errorf("read %s from %s of the restored cluster: %w", key, w.node.Name, err)
		}
	}
}
