//go:build linux && amd64

package kernel

import (
	"fmt"
	"maps"
	"time"

	"golang.org/x/sys/unix"
)

// This file has what a machine keeps of processes that have ended, apart from its files. With that,
// a command's check can run in another world than the command.

// Remains are a machine's counters.
type Remains struct {
	lastID, lastName, inodes int
	lastPort                 uint16
}

// Remains returns the machine's counters. It returns false if its processes would also leave
// System V objects behind.
func (m *Machine) Remains() (Remains, bool) {
	return Remains{m.lastID, m.lastName, len(m.inodes), m.lastPort}, len(m.ipc.Segments)+len(m.ipc.Semaphores) == 0
}

// SetRemains sets the counters of a machine that has run nothing, after [Machine.SetMetadata].
func (m *Machine) SetRemains(r Remains) {
	m.lastID, m.lastName, m.lastPort = r.lastID, r.lastName, r.lastPort
	for n := len(m.inodes); n < r.inodes; n++ { // the files that are gone keep their numbers
		m.inodes[fileID{inode: uint64(n)}] = 0
	}
}

// Reseed makes all that follows independent of the random numbers that the machine's earlier
// processes have used, and frees their ports. The streams of Config.Rand must have got that seed.
func (m *Machine) Reseed(seed int64) {
	m.entropy, m.world.streak, m.world.last = newEntropy(seed, m.Name), 0, nil
	m.closing = nil
	m.planDelay()
}

// Metadata is what only the simulation knows about a file.
type Metadata struct {
	modified, accessed time.Duration
	touched, dated     bool // it has those; see files
	number             uint64
	attributes         attributes
}

// Metadata returns that of a real file.
func (m *Machine) Metadata(st *unix.Stat_t) Metadata {
	id := fileID{st.Dev, st.Ino}
	d := Metadata{number: m.inodes[id], attributes: maps.Clone(m.attributes[id])}
	d.modified, d.touched = m.world.files.modified[id]
	d.accessed, d.dated = m.world.files.accessed[id]
	return d
}

// SetMetadata gives a real file the metadata of another.
func (m *Machine) SetMetadata(st *unix.Stat_t, d Metadata) {
	id := fileID{st.Dev, st.Ino}
	if d.touched {
		m.world.files.modified[id] = d.modified
	}
	if d.dated {
		m.world.files.accessed[id] = d.accessed
	}
	if d.number != 0 {
		m.inodes[id] = d.number
	}
	if d.attributes != nil {
		m.attributes[id] = maps.Clone(d.attributes)
	}
}

// Touched reports whether a program has changed the file, or has begun to.
func (d Metadata) Touched() bool { return d.touched }

// Explicit describes the times and attributes that a program has set, or is empty.
func (d Metadata) Explicit() (text string) {
	if d.dated {
		text = fmt.Sprint(d.modified, d.accessed)
	}
	if len(d.attributes) > 0 {
		text += fmt.Sprint(d.attributes)
	}
	return text
}
