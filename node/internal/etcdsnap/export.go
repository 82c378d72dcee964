package etcdsnap

import (
	"crypto/sha256"
	"encoding/binary"
	"io"
	"os"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"rift/internal/base/cli/plural"
	"rift/node/internal/backup"
	"rift/node/internal/state"
)

// Export converts a backup to a new file for "etcdutl snapshot restore".
func Export(backupPath, snapshotPath string) (Summary, error) {
	out := exporter{leases: map[int64]bool{}, ttlLeases: map[int64]int64{}}
	err := create(snapshotPath, func(f *os.File) error {
		_, s, err := backup.Read(backupPath, nil)
		if err != nil {
			return err
		}
		if out.db, err = newWriter(f.Name()); err != nil {
			return err
		}
		out.write(s)
		size, err := out.db.close()
		if err != nil {
			return err
		}
		if err := f.Truncate(size); err != nil { // bbolt grows its file ahead of time
			return err
		}
		sum := sha256.New()
		if _, err := io.Copy(sum, f); err != nil {
			return err
		}
		_, err = f.Write(sum.Sum(nil))
		return err
	})
	return out.Summary, err
}

// An exporter writes etcd's database.
type exporter struct {
	Summary
	db        *writer
	leases    map[int64]bool  // the ids in use
	ttlLeases map[int64]int64 // the ids of the leases made for keys with a TTL, by their seconds
	lastLease int64           // the last of those ids
}

func (out *exporter) write(s *state.State) {
	out.Revision, out.Keys = etcdRevision(s.Revision), s.Len()
	base, compacted := s.HistoryBase(), s.Compacted()
	if base > 0 {
		// etcd lets a watch start at the compacted revision, so all its changes should be known.
		compacted = min(base+1, s.Revision)
	}
	if compacted > 0 {
		for _, key := range compactionKeys {
			out.db.put(metaBucket, []byte(key), position{revision: etcdRevision(compacted)}.encode())
		}
	}
	s.EachLease(func(id uint64, l state.Lease) { out.addLease(int64(id), wholeSeconds(l.Ttl)) })
	out.addKeys(s, base)
	if s.LastChange() < s.Revision {
		// etcd does not store its revision: it is that of the last record or compaction. A record
		// without a key advances it, as in "etcdutl snapshot restore --bump-revision".
		out.db.putMessage(keyBucket, position{revision: etcdRevision(s.Revision)}.encode(), &mvccpb.KeyValue{})
	}
	if s.Auth != nil {
		out.addPolicy(s.Auth)
	}
	if n := s.Sessions(); n > 0 {
		out.warn("left out %s", plural.Count(n, "session"))
	}
}

func (out *exporter) addKeys(s *state.State, base uint64) {
	var at position
	var typed, expiring int
	for v := range s.KeyVersions(base) {
		if revision := etcdRevision(v.Revision); revision != at.revision {
			at = position{revision: revision}
		}
		stored := &mvccpb.KeyValue{Key: []byte(v.Key)}
		if at.tombstone = v.Version == 0; !at.tombstone {
			stored.Value, stored.Version, stored.Lease = []byte(v.Value), int64(v.Version), int64(v.Lease)
			stored.CreateRevision, stored.ModRevision = etcdRevision(v.Created), at.revision
		}
		if v.TTL > 0 {
			stored.Lease = out.leaseFor(wholeSeconds(v.TTL))
			expiring++
		}
		if v.ContentType != "" {
			typed++
		}
		out.db.putMessage(keyBucket, at.encode(), stored)
		at.index++
	}
	if expiring > 0 {
		out.warn("created %s for %s with a time to live", plural.Count(len(out.ttlLeases), "lease"), plural.Count(expiring, "key"))
	}
	if typed > 0 {
		out.warn("left out the content type of %s", plural.Count(typed, "value"))
	}
}

func (out *exporter) addLease(id, seconds int64) {
	out.db.putMessage(leaseBucket, binary.BigEndian.AppendUint64(nil, uint64(id)), encodeLease(id, seconds))
	out.leases[id] = true
	out.Leases++
}

// leaseFor returns the lease for all keys with the given time to live.
func (out *exporter) leaseFor(seconds int64) int64 {
	for out.ttlLeases[seconds] == 0 {
		if out.lastLease++; !out.leases[out.lastLease] {
			out.addLease(out.lastLease, seconds)
			out.ttlLeases[seconds] = out.lastLease
		}
	}
	return out.ttlLeases[seconds]
}

// wholeSeconds rounds up, so that nothing expires early.
func wholeSeconds(d time.Duration) int64 { return int64((d + time.Second - 1) / time.Second) }
