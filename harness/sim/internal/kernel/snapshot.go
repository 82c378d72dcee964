//go:build linux && amd64

package kernel

import (
	"errors"
	"fmt"
	"runtime/debug"

	"rift/harness/sim/internal/snapshot"
	"rift/harness/sim/internal/tracee"
)

// ErrBusy reports that a world cannot be saved at this moment, because a process has borrowed the
// memory of another. It can continue.
var ErrBusy = errors.New("a process is starting another")

// Save adds a snapshot of the world, between two calls of [World.Run]. It returns how many bytes
// that takes, of which it allows limit. The tracer's parent must capture the tracer next, and then
// Continue must be called; see package snapshot. skip is the real path of the shared pages.
func (w *World) Save(skip string, limit int64) (size int64, err error) {
	real := snapshot.World{Skip: skip, TemplateID: firstTemplateID}
	for _, m := range w.machines {
		if m.ipc.Namespace != 0 {
			real.IPC = append(real.IPC, &m.ipc)
		}
		for _, p := range m.processes {
			if p.lender != nil {
				return 0, ErrBusy
			}
			if p.undoes {
				return 0, fmt.Errorf("%s uses SEM_UNDO", p.threads[0])
			}
			saved := snapshot.Process{ID: p.id, IPC: &m.ipc}
			for _, t := range p.threads {
				saved.Threads = append(saved.Threads, snapshot.Thread{Thread: t.Thread, ClearID: t.clearID})
			}
			real.Processes = append(real.Processes, saved)
		}
	}
	if len(real.Processes) > maxSavedProcesses {
		return 0, fmt.Errorf("it has more than %d processes", maxSavedProcesses)
	}
	// No finalizer may close a descriptor until Continue, and the less memory there is to copy, the
	// faster a restore is.
	w.paused = pause{*w.Shared, debug.SetGCPercent(-1)}
	w.spareBuffer = nil
	debug.FreeOSMemory()
	w.stopWatchdog()
	return w.snapshots.Push(real, limit)
}

// maxSavedProcesses leaves IDs for the templates of three snapshots.
const maxSavedProcesses = (idsPerMachine - firstTemplateID) / 3

// A pause is what Save has changed until Continue.
type pause struct {
	shared    tracee.Shared
	gcPercent int
}

// Continue makes the world ready to run after Save. If the tracer has been rewound to here, it
// restores the snapshot.
func (w *World) Continue(rewound bool) (err error) {
	if rewound {
		w.stopWatchdog()
		err = w.snapshots.Restore()
	}
	*w.Shared = w.paused.shared
	debug.SetGCPercent(w.paused.gcPercent)
	for _, m := range w.machines {
		for _, p := range m.processes {
			p.shared = nil // a segment may have a new ID
			if rewound && tracee.ProcID(p.id) != p.id {
				m.unlistProcess(p.id)
				m.listProcess(p.id)
			}
		}
	}
	return errors.Join(err, avoidProgramIDs(), w.resumeWatchdog())
}

// DropSnapshot frees the last snapshot.
func (w *World) DropSnapshot() error {
	w.stopWatchdog()
	return errors.Join(w.snapshots.Pop(), w.resumeWatchdog())
}
