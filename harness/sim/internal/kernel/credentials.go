//go:build linux && amd64

package kernel

import (
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// credentials are the IDs that a process is told; see credentials(7).
type credentials struct {
	uid, gid           uint32 // the effective ones
	realUID, realGID   uint32
	savedUID, savedGID uint32
	groups             []uint32 // never changed in place
	keepsCapabilities  bool     // it may change its IDs although it is no longer root
}

func credentialsOf(uid, gid uint32) credentials {
	return credentials{uid: uid, gid: gid, realUID: uid, realGID: gid, savedUID: uid, savedGID: gid}
}

func (c *credentials) privilege() tracee.Privilege {
	switch {
	case c.uid == 0:
		return tracee.Privileged
	case c.realUID == 0 || c.savedUID == 0:
		return tracee.Suspended
	}
	return tracee.Unprivileged
}

func (c *credentials) maySetIDs() bool { return c.uid == 0 || c.keepsCapabilities }

func (p *Process) ucred() unix.Ucred { return unix.Ucred{Pid: int32(p.id), Uid: p.uid, Gid: p.gid} }

// ids returns the real, the effective and the saved ID that a call is about: those of the user, or
// those of the group.
func (t *thread) ids() [3]*uint32 {
	c := &t.process.credentials
	switch t.nr {
	case unix.SYS_GETGID, unix.SYS_GETEGID, unix.SYS_GETRESGID, unix.SYS_SETGID, unix.SYS_SETREGID, unix.SYS_SETRESGID:
		return [...]*uint32{&c.realGID, &c.gid, &c.savedGID}
	}
	return [...]*uint32{&c.realUID, &c.uid, &c.savedUID}
}

func (t *thread) getID() int64 {
	if t.nr == unix.SYS_GETUID || t.nr == unix.SYS_GETGID {
		return int64(*t.ids()[0])
	}
	return int64(*t.ids()[1])
}

func (t *thread) getIDs() int64 {
	for i, id := range t.ids() {
		store(t, t.args[i], *id)
	}
	return 0
}

// setIDs serves setresuid and its relatives. The C library and Go repeat them in each thread.
func (t *thread) setIDs() int64 {
	const same = ^uint32(0)
	ids, mayAll := t.ids(), t.process.maySetIDs()
	old := []uint32{*ids[0], *ids[1], *ids[2]}
	wanted := [3]uint32{uint32(t.args[0]), uint32(t.args[1]), uint32(t.args[2])}
	switch t.nr {
	case unix.SYS_SETUID, unix.SYS_SETGID:
		if wanted[1], wanted[2] = wanted[0], wanted[0]; !mayAll {
			wanted[0], wanted[2] = same, same
		}
	case unix.SYS_SETREUID, unix.SYS_SETREGID:
		switch wanted[2] = same; {
		case wanted[1] != same && (wanted[0] != same || wanted[1] != old[0]):
			wanted[2] = wanted[1]
		case wanted[0] != same:
			wanted[2] = old[1]
		}
	}
	if !mayAll && slices.ContainsFunc(wanted[:], func(id uint32) bool { return id != same && !slices.Contains(old, id) }) {
		return failure(unix.EPERM)
	}
	for i, id := range wanted {
		if id != same {
			*ids[i] = id
		}
	}
	t.SetPrivilege(t.process.privilege())
	return 0
}

func (t *thread) getgroups() int64 {
	groups := t.process.groups
	switch room := t.int(0); {
	case room == 0:
	case room < len(groups):
		return failure(unix.EINVAL)
	default:
		t.Store(t.args[1], tracee.Bytes(groups))
	}
	return int64(len(groups))
}

func (t *thread) setgroups() int64 {
	const most = 65536
	switch {
	case !t.process.maySetIDs():
		return failure(unix.EPERM)
	case uint32(t.args[0]) > most:
		return failure(unix.EINVAL)
	}
	t.process.groups = tracee.ReadAll[uint32](t.Thread, t.args[1], t.int(0))
	slices.Sort(t.process.groups)
	return 0
}
