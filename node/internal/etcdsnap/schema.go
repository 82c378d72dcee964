package etcdsnap

import (
	"encoding/binary"
	"fmt"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"
)

// A snapshot of etcd is a bbolt database with these buckets, followed by its SHA-256.
const (
	keyBucket   = "key"       // position → mvccpb.KeyValue
	leaseBucket = "lease"     // id → lease
	userBucket  = "authUsers" // name → authpb.User
	roleBucket  = "authRoles" // name → authpb.Role
	metaBucket  = "meta"
	authBucket  = "auth"
)

// allBuckets also has those that are left empty.
var allBuckets = []string{
	keyBucket, leaseBucket, userBucket, roleBucket, metaBucket, authBucket,
	"alarm", "cluster", "members", "members_removed",
}

// Keys in authBucket.
const (
	authEnabledKey  = "authEnabled"  // a byte, 0 or 1
	authRevisionKey = "authRevision" // eight bytes, big-endian
)

// compactionKeys in metaBucket have the positions of the last compaction that began and the last
// that ended.
var compactionKeys = []string{"scheduledCompactRev", "finishedCompactRev"}

func etcdRevision(ours uint64) int64  { return int64(ours) + 1 }
func nodeRevision(etcds int64) uint64 { return uint64(max(etcds, 1) - 1) }

// A position is the place of a change in etcd's history.
type position struct {
	revision  int64
	index     uint64 // among the changes of the revision
	tombstone bool
}

func (p position) encode() []byte {
	b := binary.BigEndian.AppendUint64(nil, uint64(p.revision))
	b = binary.BigEndian.AppendUint64(append(b, '_'), p.index)
	if p.tombstone {
		b = append(b, 't')
	}
	return b
}

func decodePosition(b []byte) (position, error) {
	tombstone := len(b) == 18 && b[17] == 't'
	if len(b) != 17 && !tombstone || b[8] != '_' {
		return position{}, fmt.Errorf("%x is not a revision", b)
	}
	return position{int64(binary.BigEndian.Uint64(b)), binary.BigEndian.Uint64(b[9:]), tombstone}, nil
}

// A stored lease is a message of etcd's server module, with the id in field 1 and the time to live
// in field 2. The API's LeaseCheckpoint has the same two fields, and stands in for it.

func encodeLease(id, seconds int64) proto.Message {
	return &etcdserverpb.LeaseCheckpoint{ID: id, Remaining_TTL: seconds}
}

func decodeLease(b []byte) (id, seconds int64, err error) {
	var l etcdserverpb.LeaseCheckpoint
	err = proto.Unmarshal(b, &l)
	return l.ID, l.Remaining_TTL, err
}
