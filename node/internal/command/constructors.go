package command

import (
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	"rift/node/auth"
	"rift/node/internal/codec"
)

// Sessions and leases are known to clients by 16 hexadecimal digits, see FormatID.

// NewID returns a random id for a session or lease. It is positive as an int64, like those of etcd.
func NewID() uint64 {
	var b [8]byte
	_, _ = rand.Read(b[:]) // never fails
	return max(1, binary.BigEndian.Uint64(b[:])>>1)
}

// FormatID returns the id of a session or of a lease as clients know it.
func FormatID(id uint64) string { return fmt.Sprintf("%016x", id) }

// ParseID is the inverse of FormatID. It returns 0 for the empty string.
func ParseID(id string) uint64 {
	if id == "" {
		return 0
	}
	n, _ := strconv.ParseUint(id, 16, 64)
	return n
}

// NameCluster names the cluster, unless it has a name already.
func NameCluster(id string) Command { return Command{Op: OpCluster, Value: id} }

// SetAddress records a node's HTTP address.
func SetAddress(node, address string) Command {
	return Command{Op: OpMember, Key: node, Value: address}
}

// Compact discards all changes up to a revision. The keys stay readable at that revision.
func Compact(revision uint64) Command {
	return Command{Op: OpCompact, Value: strconv.FormatUint(revision, 10)}
}

// Elapse advances replicated time.
func Elapse(passed time.Duration) Command { return Command{Op: OpElapse, Span: passed} }

// OpenSession opens a session that expires after its time to live without a write.
func OpenSession(id uint64, ttl time.Duration) Command {
	return Command{Op: OpSession, Key: FormatID(id), Value: encodeDuration(ttl)}
}

// EnsureSession is like OpenSession, but a session that is open keeps its latest write.
func EnsureSession(id uint64, ttl time.Duration) Command {
	c := OpenSession(id, ttl)
	c.Condition = IfRevision // 0, as for a key that must not exist
	return c
}

// KeepSession gives a session a new time to live. It is refused if the session has ended.
func KeepSession(id uint64, ttl time.Duration) Command {
	c := OpenSession(id, ttl)
	c.Condition = IfExists
	return c
}

// EndSession ends a session, if there is one with that id.
func EndSession(id uint64) Command { return Command{Op: OpSession, Key: FormatID(id)} }

// The changes that an OpLease makes to its lease. The letters are on disk, as the first byte of its
// value: never change them.
const (
	LeaseGrant  = 'g' // the time to live follows
	LeaseCreate = 'c' // like LeaseGrant, but refused if the lease exists
	LeaseKeep   = 'k'
	LeaseRevoke = 'r'
)

// GrantLease grants a lease.
func GrantLease(id uint64, ttl time.Duration) Command {
	return Command{Op: OpLease, Key: FormatID(id), Value: string(byte(LeaseGrant)) + encodeDuration(ttl)}
}

// NewLease grants a lease with an ID that the client chose, or a random one if that is 0. The
// command's key is the ID.
func NewLease(id uint64, ttl time.Duration) Command {
	if id == 0 {
		return GrantLease(NewID(), ttl)
	}
	return Command{Op: OpLease, Key: FormatID(id), Value: string(byte(LeaseCreate)) + encodeDuration(ttl)}
}

// KeepLease renews a lease for its full time to live.
func KeepLease(id uint64) Command {
	return Command{Op: OpLease, Key: FormatID(id), Value: string(byte(LeaseKeep))}
}

// RevokeLease ends a lease.
func RevokeLease(id uint64) Command {
	return Command{Op: OpLease, Key: FormatID(id), Value: string(byte(LeaseRevoke))}
}

// LeaseChange returns what an OpLease does and, for a grant, the time to live.
func (c *Command) LeaseChange() (what byte, ttl time.Duration) {
	return c.Value[0], decodeDuration(c.Value[1:])
}

// GrantsLease reports whether the command grants a lease.
func (c *Command) GrantsLease() bool {
	return c.Op == OpLease && (c.Value[0] == LeaseGrant || c.Value[0] == LeaseCreate)
}

// Duration returns what the value of an opSession or an opAge says; 0 if it is empty.
func (c *Command) Duration() time.Duration { return decodeDuration(c.Value) }

func encodeDuration(d time.Duration) string {
	return string(binary.AppendUvarint(nil, uint64(d)))
}

func decodeDuration(s string) time.Duration {
	d, _ := binary.Uvarint([]byte(s))
	return time.Duration(d)
}

// A Space has the quota and the disk alarms that the leader last logged. The zero value has no
// limits.
type Space struct {
	// the size at which the state stops growing; 0 if there is no quota
	Quota uint64 `json:"quota,omitempty"`
	// the voters with nearly full disks, if the others are not a quorum: the state must not grow
	Short []string `json:"short,omitempty"`
	// the same, if the others are a quorum: only an alarm, so older versions may ignore it
	Low []string `json:"low,omitempty"`
}

// Is reports whether two spaces are the same.
func (s Space) Is(other Space) bool {
	return s.Quota == other.Quota && slices.Equal(s.Short, other.Short) && slices.Equal(s.Low, other.Low)
}

// NearlyFull returns the voters whose disks are nearly full.
func (s Space) NearlyFull() []string { return slices.Concat(s.Short, s.Low) }

// SetSpace sets the quota and the disk alarms.
func SetSpace(s Space) (Command, error) {
	value, err := json.Marshal(s)
	return Command{Op: OpSpace, Value: string(value)}, err
}

// ChangeAuth changes the users and roles.
func ChangeAuth(c *auth.Change) Command { return Command{Op: OpAuth, Value: c.Encode()} }

// AgeTokens advances the clock of tokens.
func AgeTokens(passed time.Duration) Command {
	return Command{Op: OpAge, Value: encodeDuration(passed)}
}

// OnBehalf wraps a user's commands, which are applied only if all are allowed.
func OnBehalf(who *auth.Claims, commands []Command) Command {
	b := codec.AppendString(nil, string(who.Encode()))
	return Command{Op: OpBehalf, Value: string(appendCommands(b, commands))}
}

// Behalf is the inverse of OnBehalf.
func (c *Command) Behalf() (auth.Claims, []Command) {
	d := codec.NewDecoder([]byte(c.Value))
	who, ok := auth.DecodeClaims([]byte(d.String()))
	commands, err := decodeCommands(d, 0, func(o Op) bool { return (o.known() || o == opExpiringPut) && o != OpBehalf })
	if !ok || err != nil || len(d.Rest()) > 0 {
		// as for any entry that cannot be read
		panic(fmt.Sprintf("a user's commands in the log: %v", err))
	}
	return who, commands
}
