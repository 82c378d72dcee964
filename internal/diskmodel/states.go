package diskmodel

// A State is something that a power failure can leave behind. [Strict] can leave each one.
type State struct {
	Text string // a noun phrase
	Call string // the file call that it takes: write, create, rename or truncate; empty: any
	// Losses has the kinds that leave it on Ext4, or else on Strict, besides the random ones.
	Losses []Loss
	// On has the real file systems whose models can leave it, each with the grounds for that.
	On map[Model]Grounds
}

// Grounds says why a model can leave a state: either it is [Seen], or this is a reason from the
// documentation or source of the file system. A reason is a clause in which "it" is that system.
type Grounds string

// Seen means that the real file system has left the state, with its default options. The long tests
// of package rift/nemesis/lossyfs check that.
const Seen Grounds = "seen"

// Real lists the models of real file systems.
var Real = []Model{Ext4, XFS, Btrfs}

// Name returns the usual spelling of the model's file system.
func (m Model) Name() string {
	if m == XFS {
		return "XFS"
	}
	return string(m)
}

// The reasons. Each names its source in Linux.
const (
	ext4InPlace Grounds = "it overwrites blocks in place, and only its atomic writes prevent that " +
		"(Documentation/filesystems/ext4/atomic_writes.rst)"
	xfsInPlace Grounds = "it overwrites blocks in place, and only its atomic writes prevent that " +
		"(xfs_file_dio_write_atomic)"
	liveLength Grounds = "it records the current length whenever data has reached the disk, " +
		"even in the middle of a write (btrfs_inode_safe_disk_i_size_write)"
	noAllocation Grounds = "it can with the mount option noauto_da_alloc " +
		"(Documentation/admin-guide/ext4.rst), and by default it has left a file of zeros instead"
)

var (
	seenOnAll = map[Model]Grounds{Ext4: Seen, XFS: Seen, Btrfs: Seen}
	halves    = []Loss{FirstHalf, SecondHalf}
)

// States compares the models with the real file systems. The manual's table and the notes in
// findings are generated from it.
var States = []State{
	{"a file without its unsynced data", "write", []Loss{All, Data, Length}, seenOnAll},
	{"a file cut between two writes", "write", []Loss{Length}, seenOnAll},
	{"a write cut at a page boundary", "write", []Loss{Length}, map[Model]Grounds{Ext4: Seen, XFS: Seen, Btrfs: liveLength}},
	{"a write cut inside a page", "write", []Loss{Length}, nil},
	{"zeros at the end of a growing file", "write", halves, map[Model]Grounds{Ext4: Seen, Btrfs: Seen}},
	{"zeros before later appended data", "write", []Loss{FirstHalf}, seenOnAll},
	{"an overwrite without some of its pages", "write", halves, seenOnAll},
	{"an existing page torn between sectors", "write", halves, map[Model]Grounds{Ext4: ext4InPlace, XFS: xfsInPlace}},
	{"a new page torn between sectors", "write", halves, nil},
	{"an empty new file", "create", []Loss{Data, Length}, seenOnAll},
	{"an empty file after a rename over another", "rename", []Loss{All, Data, Length}, map[Model]Grounds{Ext4: noAllocation, XFS: Seen, Btrfs: Seen}},
	{"a file of zeros after a rename over another", "rename", halves, map[Model]Grounds{Ext4: Seen}},
	{"an empty file after a truncation and a write", "truncate", []Loss{Length}, seenOnAll},
	{"a mix of old and new data after a truncation and a write", "truncate", halves, nil},
	{"an unsynced overwrite that outlives an earlier directory change", "write", []Loss{Names, OlderNames}, map[Model]Grounds{Ext4: Seen, XFS: Seen}},
	{"an unsynced append that outlives an earlier directory change", "write", []Loss{Names}, nil},
	{"an unsynced directory change that outlives an earlier truncation", "truncate", []Loss{Data}, nil},
	{"an unsynced directory change that outlives an earlier one", "", []Loss{OlderNames}, nil},
}
