// Package lossyfs is a file system that loses all unsynced changes when it simulates a power
// failure. Mounted at a node's data directory, it shows whether an unmodified program really stores
// the data that it reports as stored.
//
// It writes changes through, and remembers how to undo them. The backing directory always has the
// live files. Memory has only the data to restore: for each file the durable length and the pages
// that were overwritten since its last fsync, and for each directory the changed names. If the last
// name of a file is removed, a hard link in a hidden directory keeps the file until its removal is
// durable. PowerFail aborts the mount, restores the pages, and rebuilds the directories from hard
// links. If the process that serves the mount dies, the live files stay.
//
// Options.Model says which changes are durable. No real flush is needed, so an fsync costs only a
// round trip through FUSE.
//
//   - Ext4: a sync makes a file's content durable. If the file itself has changed, it also commits
//     the journal, and with it every change of a name and every truncation made before. For an
//     fsync any change counts; for an fdatasync only that of the length, or of where the bytes lie:
//     a file that is overwritten in place commits nothing.
//   - XFS: the same, but for an fdatasync a new mode, owner or name of the file counts too, and an
//     fsync of a directory commits the journal only if names in it have changed.
//   - Btrfs: a sync of a file makes its content and its own names durable. If it has lost a name,
//     it does so for all names in the directories concerned.
//   - Strict: names are durable only once their directory was synced, which is all that POSIX
//     promises. It shows which other guarantees a program relies on.
//
// A sync of a file covers only what was written before it began. A sync of a directory, or of the
// whole file system, covers all changes until it returns.
//
// An overwrite does not even change a file's times if the one before it was in the same tick of the
// kernel's clock, 1 to 10 ms. An fsync then commits no more than an fdatasync.
//
// Only Strict cuts a file at any byte. The other models leave a length that the file has had, or a
// page boundary inside a write. They tear no page that gets a new block, and keep lengths in order
// with directory changes.
//
// Modes, owners and times are durable at once. O_SYNC and O_DSYNC work, but sync(2) and syncfs(2)
// need [FS.FilterCalls] or [FS.CountSyncs]. After a failed fsync, the pages count as clean though
// they were not written, as on Linux. A later fsync succeeds, but the pages are still lost unless
// they were written again. A read with O_DIRECT or after POSIX_FADV_DONTNEED returns their old
// content.
//
// The simulation uses the same models for its disks. For unmodified programs it uses this file
// system itself, without FUSE: see [Intercept].
//
// Each call that changes the disk passes two points, before and after its change. After SetStage
// the disk counts them, and a [Trap] can block a call at one while the caller is killed.
//
// The order matters: kill the programs, call PowerFail, call Remount, and only then start the
// programs. A process must not access its own mounts through mmap, nor start programs whose binary
// or working directory is on one. That can deadlock, since the thread that waits for a page may be
// the one that must serve it.
//
// Mount starts the program's own binary once more, as "lossyfs-watchdog". That process never
// reaches main. It lets the program end if that is killed during a call to its own mount.
//
// The package needs /dev/fuse and permission to mount. Its models were checked on Linux 6.18.
package lossyfs

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"time"

	"rift/internal/base/sched"
)

// A Model is the file system whose rules decide when a change is durable.
type Model string

// The models; see the package's documentation.
const (
	Ext4   Model = "ext4"
	XFS    Model = "xfs"
	Btrfs  Model = "btrfs"
	Strict Model = "strict"
)

// Models lists all models, the most forgiving first.
var Models = []Model{Ext4, XFS, Btrfs, Strict}

// Options configures a mount.
type Options struct {
	// Backing is the directory with the live files. It must not be a mount point, and must support
	// hard links. A hidden directory beside it keeps removed files while the file system is in use.
	Backing string
	// Mountpoint is an existing directory. Neither of Mountpoint and Backing may contain the other.
	Mountpoint string
	// Tag names the mount in the table of mounts, for Sweep. "" means "lossyfs".
	Tag string
	// Model is one of Models; "" means Ext4.
	Model Model
	// DurableAfter is the time after which a change becomes durable without an fsync, since kernels
	// write data back by themselves; 0 means never. It may take up to a quarter longer.
	DurableAfter time.Duration
	// Log gets errors that occur while serving; nil discards them.
	Log *slog.Logger
	// OnChange, if not nil, is told of each call that has changed the disk or failed to, while the
	// disk has a stage.
	OnChange func(Change)

	// virtual carries the scheduler of a file system from Intercept. It is nil for a mounted one.
	virtual context.Context
}

// A Change is a call that changes a disk.
type Change struct {
	Call     string // one of Calls
	File, To string // To is the new path of a rename
	Offset   int64  // of a write
	Bytes    int    // likewise
	Err      error
}

// context returns the context in whose time the file system works.
func (o *Options) context() context.Context { return cmp.Or(o.virtual, context.Background()) }

func (o *Options) now() time.Time { return sched.Now(o.context()) }

// invalid returns the error for a field that is out of range.
func invalid(field string, given any, allowed string) error {
	return fmt.Errorf("invalid %s %v: must be %s", field, given, allowed)
}
