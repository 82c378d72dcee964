// Package config has a node's configuration, its host interface, and the list of planted bugs.
package config

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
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

// A Config configures a node. DefaultConfig fills in all but the first four fields.
type Config struct {
	ID string // unique in the cluster, 1 to 64 characters of [A-Za-z0-9._-]
	// host:port for clients; advertised, so not 0.0.0.0
	HTTPAddr string
	RaftAddr string // host:port for Raft; also advertised
	DataDir  string // for the log, vote and snapshots; created if missing

	// Join has the HTTP addresses of members. A node without data asks them to admit it. The
	// list may include the node's own address, so all nodes can have the same one.
	Join     []string
	Learner  bool // join as a non-voter; requires Join
	InMemory bool // keep nothing on disk
	// LogStore is LogStoreWAL or LogStoreBolt. The default is what the data directory has, or
	// LogStoreWAL if it is new.
	LogStore string
	// KeyFile has the keys that encrypt the log and snapshots. If it is empty, they are not
	// encrypted.
	KeyFile string
	// JoinToken is the secret that a node needs to join. If it is empty, any node may join; once
	// authentication is on, only admins may add one.
	JoinToken string
	TLS       TLS // the zero value disables TLS
	// AllowedHosts are further names by which HTTP clients may reach the node. It always accepts IP
	// addresses, localhost, and the names in its addresses, in Join and in its certificate.
	AllowedHosts []string
	// AuditLog is the file for logins, refused requests and changes. If it is empty, auditing is
	// off.
	AuditLog  string
	Audit     []string // the classes of package audit to log; empty means all
	ClusterID string   // if empty, learned when joining, or random when founding

	// HeartbeatTimeout is how long a follower waits for its leader before starting an election.
	// Each wait is random in [HeartbeatTimeout, 2·HeartbeatTimeout). Leaders send ten heartbeats in
	// that time.
	HeartbeatTimeout time.Duration
	// ElectionTimeout is how long a candidate waits for votes; at least HeartbeatTimeout.
	ElectionTimeout time.Duration
	// CommitTimeout is how often an idle leader sends to each follower, and so the longest delay
	// before they learn of a commit. Zero means 1/50 of HeartbeatTimeout, but at least 1ms.
	CommitTimeout time.Duration
	// LeaseTimeout is how long a leader without a quorum waits before stepping down; at most
	// HeartbeatTimeout.
	LeaseTimeout time.Duration

	SnapshotThreshold uint64        // take a snapshot after this many log entries
	SnapshotInterval  time.Duration // how often to check; randomized up to twice as long
	// TrailingLogs is the number of log entries kept after a snapshot, for lagging followers.
	TrailingLogs uint64

	// HistoryRevisions and HistoryAge limit the history kept for reads at past revisions and for
	// resumed watches: this many revisions (up to a tenth more), and none that was overwritten
	// longer ago. Zero means no limit.
	HistoryRevisions uint64
	HistoryAge       time.Duration

	// Storage is where the state lives while the node runs: StorageMemory (the default) or
	// StorageLSM. It may differ between nodes, and between restarts.
	Storage string
	// SpillBytes is the size from which values are kept on disk instead of in memory. Zero keeps
	// all in memory, as InMemory does. StorageLSM ignores it.
	SpillBytes uint64
	// QuotaBytes is the size at which the state stops growing; zero means no quota. The leader's
	// setting applies.
	QuotaBytes uint64
	// ReserveBytes is the free disk space required besides room for a snapshot. With less, the
	// state stops growing.
	ReserveBytes uint64

	MaxRequests int  // limit on requests in flight; further ones fail as overloaded
	Profiles    bool // serve Go profiles to admins

	// PasswordCost is the bcrypt cost, 4 to 16; each step doubles the time. Zero means 10.
	PasswordCost int

	Bugs    []string // names of the planted bugs to enable; see Bugs
	Version string   // shown by /v1/status
	Trace   bool     // log every state transition, for the invariants checker

	// WallClock replaces time.Now in tests of the bugs that use the wall clock.
	WallClock func() time.Time
}

// The values of Config.Storage.
const (
	StorageMemory = "memory" // everything but long values is in memory
	StorageLSM    = "lsm"    // keys, history, leases and sessions are in an LSM store on the disk
)

// JoinTokenVariable is the environment variable for Config.JoinToken.
const JoinTokenVariable = "RIFT_JOIN_TOKEN"

// DefaultConfig returns the defaults. The timeouts suit five nodes that share two busy cores:
// leadership is stable, and a failed leader is replaced within one to two seconds.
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
	check(ValidID(c.ID), "invalid -id %q: must be 1 to 64 characters of [A-Za-z0-9._-]", c.ID)
	check(c.ClusterID == "" || ValidID(c.ClusterID), "invalid -cluster-id %q: must be 1 to 64 characters of [A-Za-z0-9._-]", c.ClusterID)
	check(c.InMemory || c.DataDir != "", "a data directory is required")
	for _, a := range []struct{ flag, address string }{{"haddr", c.HTTPAddr}, {"raddr", c.RaftAddr}} {
		if err := ValidAddress(a.address); err != nil {
			problems = append(problems, fmt.Errorf("%s: %w", a.flag, err))
		}
	}
	check(slices.Contains([]string{"", storage.LogStoreWAL, storage.LogStoreBolt}, c.LogStore),
		"invalid -log-store %q: must be %s or %s", c.LogStore, storage.LogStoreWAL, storage.LogStoreBolt)
	check(values.Supported || c.SpillBytes == 0, "invalid -spill-bytes: this build can keep values only in memory")
	check(slices.Contains([]string{"", StorageMemory, StorageLSM}, c.Storage), "invalid -storage %q: must be %s or %s", c.Storage, StorageMemory, StorageLSM)
	check(c.Storage != StorageLSM || !c.InMemory, "-storage lsm needs a disk; remove -inmem")
	check(c.Storage != StorageLSM || values.Supported, "invalid -storage: this build can keep its state only in memory")
	for _, a := range c.Join {
		check(a != "" && strings.Contains(a, ":"), "invalid -join %q: must be host:port", a)
	}
	check(!c.Learner || len(c.Join) > 0, "-learner requires -join: a node that founds a cluster must be a voter")
	problems = append(problems, c.TLS.Problems()...)
	check(c.AuditLog != "" || len(c.Audit) == 0, "-audit requires -audit-log")
	for _, class := range c.Audit {
		check(slices.Contains(audit.Classes(), audit.Class(class)), "invalid -audit %q: must be one of %v", class, audit.Classes())
	}
	const minimum = 20 * time.Millisecond
	check(c.HeartbeatTimeout >= minimum, "invalid -heartbeat-timeout %s: must be at least %s", c.HeartbeatTimeout, minimum)
	check(c.ElectionTimeout >= c.HeartbeatTimeout, "invalid -election-timeout %s: must be at least -heartbeat-timeout (%s)", c.ElectionTimeout, c.HeartbeatTimeout)
	check(c.LeaseTimeout >= minimum && c.LeaseTimeout <= c.HeartbeatTimeout,
		"invalid -lease-timeout %s: must be between %s and -heartbeat-timeout (%s)", c.LeaseTimeout, minimum, c.HeartbeatTimeout)
	check(c.CommitTimeout == 0 || c.CommitTimeout >= time.Millisecond && c.CommitTimeout <= c.HeartbeatTimeout,
		"invalid -commit-timeout %s: must be 0, or between 1ms and -heartbeat-timeout (%s)", c.CommitTimeout, c.HeartbeatTimeout)
	check(c.SnapshotThreshold >= 1, "invalid -snapshot-threshold %d: must be at least 1", c.SnapshotThreshold)
	check(c.SnapshotInterval >= minimum, "invalid -snapshot-interval %s: must be at least %s", c.SnapshotInterval, minimum)
	check(c.HistoryAge == 0 || c.HistoryAge >= time.Second, "invalid -history-age %s: must be 0 or at least 1s", c.HistoryAge)
	check(c.MaxRequests >= 1, "invalid -max-requests %d: must be at least 1", c.MaxRequests)
	check(c.PasswordCost == 0 || c.PasswordCost >= 4 && c.PasswordCost <= 16, "invalid -password-cost %d: must be 4 to 16", c.PasswordCost)
	return errors.Join(append(problems, CheckBugs(c.Bugs))...)
}

// CheckBugs reports every name that is not a planted bug.
func CheckBugs(names []string) error {
	var problems []error
	for _, name := range names {
		if !slices.Contains(bugNames(), name) {
			problems = append(problems, fmt.Errorf("invalid -bug %q: must be one of %s", name, strings.Join(bugNames(), ", ")))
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

// ValidAddress returns an error unless s can be advertised to other machines. Port 0 is for tests:
// the node then advertises the port that it was given.
func ValidAddress(s string) error {
	if name, port, _ := strings.Cut(s, ":"); hostName.MatchString(name) {
		if _, err := strconv.ParseUint(port, 10, 16); err == nil {
			return nil
		}
	}
	a, err := netip.ParseAddrPort(s)
	if err != nil {
		return fmt.Errorf("invalid address %q: must be IP:port or name:port", s)
	}
	if a.Addr().IsUnspecified() {
		return fmt.Errorf("invalid address %q: must name a specific interface, because it is advertised to other nodes", s)
	}
	return nil
}

// NewClusterID returns a random ID for a new cluster.
func NewClusterID() string {
	name := make([]byte, 6)
	rand.Read(name) // never fails
	return hex.EncodeToString(name)
}

// A Host provides a node's network and storage. Time, randomness and files come from Go itself.
// LocalHost is the real host; a simulation supplies its own.
type Host struct {
	// Listen opens a TCP listener at an address of the form host:port.
	Listen func(address string) (net.Listener, error)
	// Dial connects to an address of the form host:port.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// OpenStorage opens or creates a node's data directory.
	OpenStorage func(storage.Options) (*storage.Storage, error)
	// FreeSpace returns the free bytes on the disk of a directory. If it is nil, disk space is not
	// monitored.
	FreeSpace func(dir string) (uint64, error)
}

// TLS has the paths of a node's PEM certificates and keys. The zero value disables TLS. A node with
// a certificate encrypts all its connections, so either all nodes of a cluster use TLS or none.
type TLS struct {
	Cert, Key string // presented to clients
	// ClientCA, if set, has the CAs that must have signed the clients' certificates.
	ClientCA string
	// PeerCert and PeerKey are presented to other nodes. They default to Cert and Key.
	PeerCert, PeerKey string
	PeerCA            string // the CAs that must have signed other nodes' certificates
}

// Problems returns an error for each required file that is not set.
func (t *TLS) Problems() []error {
	if *t == (TLS{}) {
		return nil
	}
	var all []error
	for _, f := range []struct{ flag, path, why string }{
		{"cert-file", t.Cert, "TLS needs the node's certificate"},
		{"key-file", t.Key, "TLS needs the private key of the node's certificate"},
		{"peer-ca-file", t.PeerCA, "TLS needs the CA that signs the certificates of the cluster's nodes"},
	} {
		if f.path == "" {
			all = append(all, fmt.Errorf("-%s is required: %s", f.flag, f.why))
		}
	}
	if (t.PeerCert == "") != (t.PeerKey == "") {
		all = append(all, errors.New("-peer-cert-file and -peer-key-file must be given together"))
	}
	return all
}
