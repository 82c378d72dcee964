package backup

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/raft"

	"rift/node/internal/command"
	"rift/node/internal/config"
	"rift/node/internal/state"
	"rift/node/internal/storage"
	"rift/node/seal"
	"rift/node/wal"
)

// A Verification describes the content of a data directory, and any damage.
type Verification struct {
	Cluster   string         `json:"cluster"`
	Term      uint64         `json:"term"`
	VoteTerm  uint64         `json:"vote_term"`       // 0: it has never voted
	VotedFor  string         `json:"voted_for"`       // a Raft address
	First     uint64         `json:"first_log_index"` // 0, like Last, if the log is empty
	Last      uint64         `json:"last_log_index"`
	Commands  int            `json:"commands"` // in these entries
	Torn      int            `json:"torn_blocks"`
	Snapshots []SnapshotInfo `json:"snapshots"` // the newest first
	Damage    []string       `json:"damage"`    // each with its file and offset
	Starts    bool           `json:"starts"`    // a node can start from the intact data
}

// A SnapshotInfo describes a snapshot. A damaged one has only its name.
type SnapshotInfo struct {
	Name     string   `json:"name"`
	Whole    bool     `json:"whole"`
	Index    uint64   `json:"index"`
	Term     uint64   `json:"term"`
	Bytes    int64    `json:"bytes"`
	Revision uint64   `json:"revision"`
	Keys     int      `json:"keys"`
	Members  []string `json:"members"`
}

// VerifyData checks the data directory of a stopped node, without changing it. If the directory is
// encrypted, keyFile has the keys. An error means that it could not be checked.
func VerifyData(dir, keyFile string, host config.Host) (v Verification, err error) {
	v.Snapshots, v.Damage = []SnapshotInfo{}, []string{}
	o := storage.Options{Dir: dir, KeyFile: keyFile, ReadOnly: true, Logger: slog.New(slog.DiscardHandler)}
	var opened *storage.Storage
	err = storage.Guarded(func() (err error) {
		opened, err = host.OpenStorage(o)
		return err
	})
	if damage := new(wal.DamageError); errors.As(err, &damage) {
		v.Damage = append(v.Damage, damage.Error())
		return v, v.readSnapshots(o)
	}
	if err != nil {
		return v, err
	}
	s := opened.Summed()
	v.Torn = opened.Torn
	logIntact := false // a node can start despite a damaged snapshot, but not a damaged log
	err = storage.Guarded(func() error {
		v.readRecords(s.Stable)
		v.readLog(s.Logs)
		logIntact = len(v.Damage) == 0
		return v.readSnapshots(o)
	})
	newest := slices.IndexFunc(v.Snapshots, func(i SnapshotInfo) bool { return i.Whole })
	switch {
	case newest >= 0 && v.First > v.Snapshots[newest].Index+1:
		v.addDamage("log entries %d to %d are missing: the log starts after the newest intact snapshot", v.Snapshots[newest].Index+1, v.First-1)
	case newest < 0 && v.First > 1:
		v.addDamage("log entries 1 to %d are missing, and no intact snapshot has them", v.First-1)
	default:
		v.Starts = v.Cluster != "" && logIntact
	}
	return v, errors.Join(err, opened.Close())
}

func (v *Verification) addDamage(format string, args ...any) {
	v.Damage = append(v.Damage, fmt.Sprintf(format, args...))
}

// readRecords reads what is kept beside the log. Missing records are none that are damaged.
func (v *Verification) readRecords(from raft.StableStore) {
	note := func(err error) {
		if err != nil && err.Error() != storage.ErrNoRecord {
			v.addDamage("%v", err)
		}
	}
	var err error
	var cluster, vote []byte
	v.Term, err = from.GetUint64([]byte(storage.KeyTerm))
	note(err)
	cluster, err = from.Get([]byte(storage.KeyCluster))
	note(err)
	v.VoteTerm, vote, err = storage.NewVoteStore(from, nil, nil).Vote()
	note(err)
	v.Cluster, v.VotedFor = string(cluster), string(vote)
}

// readLog reads each entry as a node does that applies it.
func (v *Verification) readLog(from raft.LogStore) {
	var errs [2]error
	v.First, errs[0] = from.FirstIndex()
	v.Last, errs[1] = from.LastIndex()
	if err := errors.Join(errs[:]...); err != nil {
		v.addDamage("the log: %v", err)
		return
	}
	for i := v.First; i != 0 && i <= v.Last; i++ {
		var l raft.Log
		err := from.GetLog(i, &l)
		if errors.Is(err, raft.ErrLogNotFound) {
			continue // an installed snapshot leaves a gap
		}
		var e command.Entry
		if err == nil && l.Type == raft.LogCommand {
			e, err = command.DecodeEntry(l.Data)
		}
		if err != nil {
			v.addDamage("log entry %d: %v", i, err)
		}
		v.Commands += len(e.Commands)
	}
}

// readSnapshots reads all snapshots, and not only those that a node would choose from.
func (v *Verification) readSnapshots(o storage.Options) error {
	folders, err := os.ReadDir(filepath.Join(o.Dir, storage.SnapshotFolder))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read the snapshots: %w", err)
	}
	store, err := storage.OpenSnapshots(o)
	if err != nil {
		return err
	}
	for _, f := range slices.Backward(folders) { // the names begin with the term and the index
		if !f.IsDir() || strings.HasSuffix(f.Name(), storage.Unfinished) {
			continue
		}
		info, err := readSnapshotInfo(store, f.Name())
		if err != nil {
			v.Damage = append(v.Damage, damageOf(o, f.Name(), err).Error())
		}
		v.Snapshots = append(v.Snapshots, info)
	}
	return nil
}

func readSnapshotInfo(store raft.SnapshotStore, name string) (SnapshotInfo, error) {
	info := SnapshotInfo{Name: name, Members: []string{}}
	meta, content, err := store.Open(name)
	if err != nil {
		return info, err
	}
	defer content.Close()
	summary, err := state.CheckSnapshot(content)
	if err != nil {
		return info, err
	}
	info.Whole, info.Index, info.Term, info.Bytes, info.Revision, info.Keys = true, meta.Index, meta.Term, meta.Size, summary.Revision, summary.Keys
	for _, server := range meta.Configuration.Servers {
		info.Members = append(info.Members, string(server.ID))
	}
	return info, nil
}

// damageOf names the place up to which a damaged snapshot makes sense. The damage is there, or
// before: a snapshot has one checksum for all of it.
func damageOf(o storage.Options, name string, why error) error {
	path := filepath.Join(o.Dir, storage.SnapshotFolder, name, storage.StateFile)
	keys, err := seal.Read(o.KeyFile)
	if err != nil {
		return err
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	seen := &countingReader{Reader: f}
	plain, _, err := keys.Decrypt(seen)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	// which the reader of snapshots takes as it is
	in := bufio.NewReaderSize(plain, 64<<10)
	// it fails, or it is the checksum that does not fit
	_, _ = state.CheckSnapshot(in)
	return &wal.DamageError{File: path, Offset: seen.count - int64(in.Buffered()), What: fmt.Sprintf("%v (the damage is at or before this offset)", why)}
}

// A countingReader counts what is read.
type countingReader struct {
	io.Reader
	count int64
}

func (r *countingReader) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	r.count += int64(n)
	return n, err
}
