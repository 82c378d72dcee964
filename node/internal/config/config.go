// Package config says how a node is set up: its configuration, the machine that it runs on, and the
// bugs that it may have on purpose.
package config

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/node/audit"
	"rift/node/internal/storage"
	"rift/node/values"
)

// A Config says who a node is and how it behaves. DefaultConfig fills in all but the first four
// fields.
type Config struct {
	ID string // unique in the cluster, 1 to 64 characters of [A-Za-z0-9._-]
	// host:port for clients and other nodes; it must be concrete, for others are told it
	HTTPAddr string
	RaftAddr string // host:port for raft; likewise
	DataDir  string // where the node keeps its log, vote and snapshots; created if it is missing

	// HTTP addresses of members; empty: a node without data founds a cluster of its own
	Join     []string
	Learner  bool // join without asking for a vote; Join must not be empty
	InMemory bool // keep nothing on disk
	// LogStoreWAL or LogStoreBolt; "": whichever the data directory has, LogStoreWAL if it is new
	LogStore string
	// has the keys that encrypt the log and the snapshots; "": they are not encrypted
	KeyFile string
	// whoever wants to join must know it; "": anybody may, or only admins once there are users
	JoinToken string
	TLS       TLS // the zero value: nothing is encrypted
	// the file where to write down who was let in, refused, and changed what; "": nowhere
	AuditLog  string
	Audit     []string // the classes of events that are written there, of package audit; none: all
	ClusterID string   // "": learnt from the cluster; a founder draws one at random

	// HeartbeatTimeout is how long a follower waits for a sign of its leader before it stands for
	// election; it draws each wait from [HeartbeatTimeout, 2·HeartbeatTimeout). Leaders send ten
	// heartbeats in that time.
	HeartbeatTimeout time.Duration
	// how long a candidate waits for votes; at least HeartbeatTimeout
	ElectionTimeout time.Duration
	// CommitTimeout is how long after a write followers hear that it is committed, if no other
	// message tells them; 0: a fiftieth of HeartbeatTimeout, at least 1ms. It is also how often an
	// idle leader writes to each.
	CommitTimeout time.Duration
	// a leader steps down that long after it lost touch with a quorum; at most HeartbeatTimeout
	LeaseTimeout time.Duration

	SnapshotThreshold uint64        // log entries since the last snapshot that call for a new one
	SnapshotInterval  time.Duration // how often that is looked at (randomly up to twice as long)
	// log entries that stay after a snapshot, for followers that lag
	TrailingLogs uint64

	// The past that is kept, for reads at old revisions and for watches that resume: this many
	// revisions (up to a tenth more), and none that was overwritten longer ago than HistoryAge. 0:
	// no such limit.
	HistoryRevisions uint64
	HistoryAge       time.Duration

	// Storage is where the state is while the node runs: StorageMemory, which is also what ""
	// means, or StorageLSM. It may differ between nodes, and from one start to the next.
	Storage string
	// SpillBytes is the length from which on values are on the disk while the node runs, and not in
	// memory; 0: all are in memory, as they are with InMemory. StorageLSM ignores it.
	SpillBytes uint64
	// QuotaBytes is the size at which the state must not grow any more; 0: there is no limit. The
	// leader's counts.
	QuotaBytes uint64
	// ReserveBytes is how much the disk must have left, besides room for a snapshot; with less,
	// nothing may grow. 0: a snapshot only.
	ReserveBytes uint64

	MaxRequests int  // under way at a time; whoever comes then is told to come again later
	Profiles    bool // serve Go's profiles, to those who may change the cluster

	// bcrypt's, 4 to 16: each more makes checking a password take twice as long; 0: 10
	PasswordCost int

	Bugs    []string // names of bugs on purpose, see Bugs
	Version string   // shown by /v1/status
	Trace   bool     // write every transition to the log, for whoever checks them, see trace.go

	// WallClock is for tests of bugs that go by the time of day; nil: time.Now
	WallClock func() time.Time
}

// The values of Config.Storage.
const (
	StorageMemory = "memory" // everything but long values is in memory
	StorageLSM    = "lsm"    // keys, history, leases and sessions are in an LSM store on the disk
)

// JoinTokenVariable is where the environment may have Config.JoinToken.
const JoinTokenVariable = "RIFT_JOIN_TOKEN"

// DefaultConfig returns the defaults. Its timeouts suit five nodes that share two busy cores:
// leaders do not change without a reason, and after a failure a new one is elected within one to
// two seconds.
func DefaultConfig() Config {
	c := Config{
		HeartbeatTimeout:  500 * time.Millisecond,
		ElectionTimeout:   500 * time.Millisecond,
		LeaseTimeout:      500 * time.Millisecond,
		SnapshotThreshold: 8192,
		SnapshotInterval:  30 * time.Second,
		TrailingLogs:      10240,
		HistoryRevisions:  100_000,
		ReserveBytes:      128 << 20,
		MaxRequests:       8192,
		Version:           "devel",
	}
	if values.Supported {
		c.SpillBytes = 1 << 10 // a value on the disk still takes about 250 bytes in memory
	}
	return c
}

// Validate reports every field that is out of range.
func (c *Config) Validate() error {
	var problems []error
	check := func(ok bool, format string, args ...any) {
		if !ok {
			problems = append(problems, fmt.Errorf(format, args...))
		}
	}
	check(ValidID(c.ID), "id: %q is not 1 to 64 characters of [A-Za-z0-9._-]", c.ID)
	check(c.ClusterID == "" || ValidID(c.ClusterID), "cluster-id: %q is not 1 to 64 characters of [A-Za-z0-9._-]", c.ClusterID)
	check(c.InMemory || c.DataDir != "", "data directory: missing")
	for _, a := range []struct{ flag, address string }{{"haddr", c.HTTPAddr}, {"raddr", c.RaftAddr}} {
		if err := ValidAddress(a.address); err != nil {
			problems = append(problems, fmt.Errorf("%s: %w", a.flag, err))
		}
	}
	check(slices.Contains([]string{"", storage.LogStoreWAL, storage.LogStoreBolt}, c.LogStore), "log-store: %q is neither %s nor %s", c.LogStore, storage.LogStoreWAL, storage.LogStoreBolt)
	check(values.Supported || c.SpillBytes == 0, "spill-bytes: this program can keep values in memory only")
	check(slices.Contains([]string{"", StorageMemory, StorageLSM}, c.Storage), "storage: %q is neither %s nor %s", c.Storage, StorageMemory, StorageLSM)
	check(c.Storage != StorageLSM || !c.InMemory, "storage: lsm needs a disk; leave out -inmem")
	check(c.Storage != StorageLSM || values.Supported, "storage: this program can keep its state in memory only")
	for _, a := range c.Join {
		check(a != "" && strings.Contains(a, ":"), "join: %q is not an address of the form host:port", a)
	}
	check(!c.Learner || len(c.Join) > 0, "learner: without an address to join, a node founds a cluster, in which it must vote; give -join")
	problems = append(problems, c.TLS.Problems()...)
	check(c.AuditLog != "" || len(c.Audit) == 0, "audit: without audit-log, nothing is written down")
	for _, class := range c.Audit {
		check(slices.Contains(audit.Classes(), audit.Class(class)), "audit: %q is not one of %v", class, audit.Classes())
	}
	const minimum = 20 * time.Millisecond
	check(c.HeartbeatTimeout >= minimum, "heartbeat-timeout: %s is less than %s", c.HeartbeatTimeout, minimum)
	check(c.ElectionTimeout >= c.HeartbeatTimeout, "election-timeout: %s is less than heartbeat-timeout (%s)", c.ElectionTimeout, c.HeartbeatTimeout)
	check(c.LeaseTimeout >= minimum && c.LeaseTimeout <= c.HeartbeatTimeout, "lease-timeout: %s is not between %s and heartbeat-timeout (%s)", c.LeaseTimeout, minimum, c.HeartbeatTimeout)
	check(c.CommitTimeout == 0 || c.CommitTimeout >= time.Millisecond && c.CommitTimeout <= c.HeartbeatTimeout, "commit-timeout: %s is neither 0 nor between 1ms and heartbeat-timeout (%s)", c.CommitTimeout, c.HeartbeatTimeout)
	check(c.SnapshotThreshold >= 1, "snapshot-threshold: %d is less than 1", c.SnapshotThreshold)
	check(c.SnapshotInterval >= minimum, "snapshot-interval: %s is less than %s", c.SnapshotInterval, minimum)
	check(c.HistoryAge == 0 || c.HistoryAge >= time.Second, "history-age: %s is neither 0 nor at least 1s", c.HistoryAge)
	check(c.MaxRequests >= 1, "max-requests: %d is less than 1", c.MaxRequests)
	check(c.PasswordCost == 0 || c.PasswordCost >= 4 && c.PasswordCost <= 16, "password-cost: %d is not between 4 and 16", c.PasswordCost)
	return errors.Join(append(problems, CheckBugs(c.Bugs))...)
}

// CheckBugs reports every name that is not that of a bug.
func CheckBugs(names []string) error {
	var problems []error
	for _, name := range names {
		if !slices.Contains(bugNames(), name) {
			problems = append(problems, fmt.Errorf("bug: there is no %q; there are %s", name, strings.Join(bugNames(), ", ")))
		}
	}
	return errors.Join(problems...)
}

// ValidID reports whether s has 1 to 64 letters, digits, dots, underscores and hyphens.
func ValidID(s string) bool {
	const allowed = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-"
	return len(s) >= 1 && len(s) <= 64 && strings.Trim(s, allowed) == ""
}

// hostName matches a name in DNS. Its last label begins with a letter, unlike that of an address.
var hostName = regexp.MustCompile(`^([A-Za-z0-9-]+\.)*[A-Za-z][A-Za-z0-9-]*$`)

// ValidAddress wants an address that other machines can be told. Port 0 is for tests: the node then
// goes by the port that it got.
func ValidAddress(s string) error {
	if name, port, _ := strings.Cut(s, ":"); hostName.MatchString(name) {
		if _, err := strconv.ParseUint(port, 10, 16); err == nil {
			return nil
		}
	}
	a, err := netip.ParseAddrPort(s)
	if err != nil {
		return fmt.Errorf("%q is not an address of the form IP:port or name:port", s)
	}
	if a.Addr().IsUnspecified() {
		return fmt.Errorf("%q names no interface; other nodes are told this address, so it must be a concrete one", s)
	}
	return nil
}

// NewClusterID draws the id of a new cluster.
func NewClusterID() string {
	name := make([]byte, 6)
	rand.Read(name) // never fails
	return hex.EncodeToString(name)
}
