package etcdsnap

import (
	"fmt"
	"os"
	"time"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"

	"rift/internal/base/cli/plural"
	"rift/node/internal/backup"
	"rift/node/internal/kv"
	"rift/node/internal/state"
)

// Import converts a file that "etcdctl snapshot save" wrote to a new backup.
func Import(snapshotPath, backupPath string) (Summary, error) {
	if err := checkSnapshot(snapshotPath); err != nil {
		return Summary{}, err
	}
	db, err := bolt.Open(snapshotPath, 0, &bolt.Options{ReadOnly: true, Timeout: time.Second})
	if err != nil {
		return Summary{}, fmt.Errorf("open %s: %w", snapshotPath, err)
	}
	defer db.Close()
	tx, err := db.Begin(false)
	if err != nil {
		return Summary{}, err
	}
	defer tx.Rollback()
	in := importer{tx: tx, builder: state.NewBuilder()}
	err = create(backupPath, func(f *os.File) error {
		s, err := in.read()
		if err != nil {
			return fmt.Errorf("%s: %w", snapshotPath, err)
		}
		in.Revision, in.Keys = etcdRevision(s.Revision), s.Len()
		return backup.Write(f, backup.Info{
			Cluster: "from-etcd", Revision: s.Revision, Compacted: s.Compacted(),
			Keys: s.Len(), StateHash: fmt.Sprintf("%016x", s.Digest()),
		}, s)
	})
	return in.Summary, err
}

// checkSnapshot returns an error unless a file is a whole snapshot. bbolt has no checksums of its
// own, and may crash on a damaged file.
func checkSnapshot(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	if !backup.IsEtcdSnapshot(f) {
		if _, err := backup.Verify(path); err == nil {
			return fmt.Errorf("%s is already a backup; pass it to 'node restore'", path)
		}
		return fmt.Errorf("%s is not an etcd snapshot; create one with 'etcdctl snapshot save'", path)
	}
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if ok, err := backup.HasEtcdChecksum(f, info.Size()); ok || err != nil {
		return err
	}
	return fmt.Errorf("%s does not end with its SHA-256: it is damaged, truncated, or was not created by 'etcdctl snapshot save'", path)
}

// An importer reads etcd's database.
type importer struct {
	Summary
	tx         *bolt.Tx
	builder    state.Builder
	longValues int
}

func (in *importer) read() (*state.State, error) {
	for _, name := range []string{keyBucket, leaseBucket, metaBucket, authBucket, userBucket, roleBucket} {
		if in.bucket(name) == nil {
			return nil, fmt.Errorf("not an etcd snapshot: it has no bucket %q", name)
		}
	}
	if err := in.bucket(keyBucket).ForEach(in.addVersion); err != nil {
		return nil, fmt.Errorf("read the keys: %w", err)
	}
	if in.longValues > 0 {
		in.warn("kept %s of more than %d bytes, which is the limit for new writes", plural.Count(in.longValues, "value"), kv.MaxValue)
	}
	if err := in.bucket(leaseBucket).ForEach(in.addLease); err != nil {
		return nil, fmt.Errorf("read the leases: %w", err)
	}
	compacted, err := in.compacted()
	if err != nil {
		return nil, err
	}
	policy, err := in.policy()
	if err != nil {
		return nil, fmt.Errorf("read the users and roles: %w", err)
	}
	return in.builder.Finish(compacted, policy), nil
}

func (in *importer) bucket(name string) *bolt.Bucket { return in.tx.Bucket([]byte(name)) }

func (in *importer) addVersion(key, value []byte) error {
	at, err := decodePosition(key)
	if err != nil {
		return err
	}
	var stored mvccpb.KeyValue
	if err := proto.Unmarshal(value, &stored); err != nil {
		return fmt.Errorf("revision %d: %w", at.revision, err)
	}
	if len(stored.Value) > kv.MaxValue {
		in.longValues++
	}
	if len(stored.Key) == 0 { // from "etcdutl snapshot restore --bump-revision", or from Export
		in.builder.Skip(nodeRevision(at.revision))
		return nil
	}
	v := state.KeyVersion{Key: string(stored.Key), Revision: nodeRevision(at.revision)}
	if !at.tombstone {
		v.Value, v.Created = string(stored.Value), nodeRevision(stored.CreateRevision)
		v.Version, v.Lease = uint64(stored.Version), uint64(stored.Lease)
	}
	return in.builder.Add(v)
}

func (in *importer) addLease(_, value []byte) error {
	id, seconds, err := decodeLease(value)
	if err != nil {
		return err
	}
	in.builder.AddLease(uint64(id), time.Duration(seconds)*time.Second)
	in.Leases++
	return nil
}

// compacted returns the revision of the last compaction. One that has only begun counts, since it
// has removed a part of the history.
func (in *importer) compacted() (revision uint64, err error) {
	for _, key := range compactionKeys {
		if b := in.bucket(metaBucket).Get([]byte(key)); b != nil {
			at, err := decodePosition(b)
			if err != nil {
				return 0, fmt.Errorf("%s: %w", key, err)
			}
			revision = max(revision, nodeRevision(at.revision))
		}
	}
	return revision, nil
}
