package node

import (
	"context"
	"log/slog"

	"rift/node/internal/backup"
	"rift/node/internal/cluster"
	"rift/node/internal/config"
	"rift/node/internal/kv"
	"rift/node/internal/state"
	"rift/node/internal/storage"
	"rift/node/internal/watch"
)

// Keys and errors.
type (
	// An Item is a key with its value and metadata: its content type, its lease, the revisions at
	// which it was created and last changed, and its version. A key or value that is not valid
	// UTF-8 is in base64; KeyBytes and Bytes return the originals.
	Item = kv.Item
	// An Error describes a failed operation. Code classifies the failure. If Definite is true, the
	// operation had no effect and never will; otherwise its outcome is unknown.
	Error = kv.Error
	// A Code classifies an [Error]. Codes never change their meaning.
	Code = kv.Code
	// A Peer is the ID and the HTTP address of a node.
	Peer = kv.Peer
)

// The error codes that a node returns. They are described in docs/node/errors.md.
const (
	CodeBadRequest       = kv.CodeBadRequest
	CodeUnauthenticated  = kv.CodeUnauthenticated
	CodeTokenExpired     = kv.CodeTokenExpired
	CodePermissionDenied = kv.CodePermissionDenied
	CodeUnknownUser      = kv.CodeUnknownUser
	CodeUnknownRole      = kv.CodeUnknownRole
	CodeNotFound         = kv.CodeNotFound
	CodeKeyNotFound      = kv.CodeKeyNotFound
	CodeLeaseNotFound    = kv.CodeLeaseNotFound
	CodeMemberNotFound   = kv.CodeMemberNotFound
	CodeMethodNotAllowed = kv.CodeMethodNotAllowed
	CodeCompareFailed    = kv.CodeCompareFailed
	CodeOperationRefused = kv.CodeOperationRefused
	CodeClusterMismatch  = kv.CodeClusterMismatch
	CodeIDTaken          = kv.CodeIDTaken
	CodeNoQuorum         = kv.CodeNoQuorum
	CodeUnreachable      = kv.CodeUnreachable
	CodeNotCaughtUp      = kv.CodeNotCaughtUp
	CodeSequenceUsed     = kv.CodeSequenceUsed
	CodeLeaseExists      = kv.CodeLeaseExists
	CodeWrongShard       = kv.CodeWrongShard
	CodeCrossShard       = kv.CodeCrossShard
	CodeUpgradeNeeded    = kv.CodeUpgradeNeeded
	CodeFutureRevision   = kv.CodeFutureRevision
	CodeCompacted        = kv.CodeCompacted
	CodeSessionExpired   = kv.CodeSessionExpired
	CodeTooLarge         = kv.CodeTooLarge
	CodeOverloaded       = kv.CodeOverloaded
	CodeNotLeader        = kv.CodeNotLeader
	CodeNoSpace          = kv.CodeNoSpace
	CodeStorage          = kv.CodeStorage
	CodeInternal         = kv.CodeInternal
	CodeTooStale         = kv.CodeTooStale
	CodeNoLeader         = kv.CodeNoLeader
	CodeLeadershipLost   = kv.CodeLeadershipLost
	CodeShuttingDown     = kv.CodeShuttingDown
	CodeTimeout          = kv.CodeTimeout
)

// Reads and watches.
type (
	// A Query selects the keys in [From, To) for [Node.Query], with optional filters, an order, a
	// limit and a past Revision. The zero value is a linearizable read of all keys.
	Query = state.Query
	// A Reading sets the consistency of a [Query]: linearizable (the zero value), Serializable, or
	// at most MaxStale old.
	Reading = state.Reading
	// An Answer holds the Items that a [Query] found, and the Revision at which they were read.
	Answer = state.Answer
	// A Watch selects changes for [Node.Watch]: those of the keys in [From, To), starting at
	// Revision. With Previous, events include the replaced item.
	Watch = watch.Request
	// A Watcher delivers the changes that a [Watch] selects, in order and without gaps. Call Next
	// repeatedly from one goroutine, and Close at the end.
	Watcher = watch.Watcher
	// Events is a batch of changes from a [Watcher], complete up to its Revision. A revision is
	// never split between batches. Watchers share batches, so they must not be modified.
	Events = watch.Events
	// An Event is a "put" or a "delete" of one key.
	Event = state.Event
)

// Below returns the range of the keys with a prefix, for a [Query] or a [Watch].
func Below(prefix string) (from, to string) { return state.Below(prefix) }

// One returns the range that contains only the given key.
func One(key string) (from, to string) { return state.One(key) }

// WithToken returns a context whose operations are authorized by the token.
func WithToken(ctx context.Context, token string) context.Context {
	return state.WithToken(ctx, token)
}

// The storage that a [Host] provides.
type (
	// A Storage holds a node's durable data: the Raft log, the term and vote, and the snapshots.
	Storage = storage.Storage
	// StorageOptions select the data directory to open, its log store and its encryption keys.
	StorageOptions = storage.Options
)

// Configuration.
type (
	// A Config configures a node. Start from [DefaultConfig], and set ID, HTTPAddr, RaftAddr and
	// either DataDir or InMemory; set Join to enter an existing cluster. The other fields
	// correspond to the flags in 'node -help'.
	Config = config.Config
	// TLS has the paths of a node's PEM certificates and keys. The zero value disables TLS.
	TLS = config.TLS
	// A Host provides a node's network and storage: Listen, Dial, OpenStorage and FreeSpace.
	// [LocalHost] returns the real one; a simulation supplies its own.
	Host = config.Host
	// A Bug is a planted bug: it breaks a guarantee on purpose, to show that a test finds it.
	Bug = config.Bug
)

// JoinTokenVariable is the environment variable from which the node command reads Config.JoinToken.
const JoinTokenVariable = config.JoinTokenVariable

// DefaultConfig returns the default configuration. It lacks the ID, addresses and data directory.
func DefaultConfig() Config { return config.DefaultConfig() }

// Bugs returns all planted bugs, sorted by name. Config.Bugs enables them.
func Bugs() []Bug { return config.Bugs() }

type (
	// A Status is the response to GET /v1/status: a node's local view of its role, term, leader and
	// log. Producing it involves no other node.
	Status = cluster.Status
	// A StatusLeader identifies the leader in a [Status].
	StatusLeader = cluster.StatusLeader
)

// Backups and data directories.
type (
	// A BackupInfo describes a backup: its cluster, its revision and its number of keys.
	BackupInfo = backup.Info
	// A Restoration has the options of [Restore]: the backup to read From, and how many revisions
	// to skip.
	Restoration = backup.Restoration
	// A Verification is the result of [Verify]: the term, vote, log and snapshots of a data
	// directory, any Damage, and whether a node can start from it.
	Verification = backup.Verification
	// A SnapshotInfo describes a snapshot in a [Verification]. A damaged one has only its name.
	SnapshotInfo = backup.SnapshotInfo
)

// VerifyBackup reads a whole backup and describes it. If it is damaged, the error names the file
// and the offset.
func VerifyBackup(path string) (BackupInfo, error) { return backup.Verify(path) }

// VerifyBackups is like [VerifyBackup], for the backups of all groups of a sharded deployment. It
// also returns an error if a group is missing, or if a shard has moved between the backups.
func VerifyBackups(paths []string) ([]BackupInfo, error) { return backup.VerifySet(paths) }

// Verify checks the data directory of a stopped node, without changing it. If the directory is
// encrypted, keyFile has the keys. Damage is reported in the result; an error means that the
// directory could not be checked.
func Verify(dir, keyFile string, host Host) (Verification, error) {
	return backup.VerifyData(dir, keyFile, host)
}

// Restore creates a node's data directory from a backup. The result is a new cluster with all
// replicated data, whose only member is this node. The configuration needs ID, RaftAddr and a
// DataDir that is empty or missing; ClusterID, LogStore and KeyFile are optional. The old cluster's
// tokens become invalid.
func Restore(r Restoration, config Config, host Host, logger *slog.Logger) (BackupInfo, error) {
	return backup.Restore(r, config, host, logger)
}

// The values of Config.LogStore. Prefer LogStoreWAL: a failed write can corrupt a bbolt file.
const (
	LogStoreWAL  = storage.LogStoreWAL
	LogStoreBolt = storage.LogStoreBolt
)

// The values of Config.Storage.
const (
	StorageMemory = config.StorageMemory
	StorageLSM    = config.StorageLSM
)

// OpenWAL opens a data directory whose log is stored by package wal. It uses only plain files, so
// it also works in the simulation.
func OpenWAL(o StorageOptions) (*Storage, error) { return storage.OpenWAL(o) }
