//go:build linux && amd64

package native

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"syscall"
	"time"

	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/harness/sim/internal/recording"
	"rift/internal/base/lists"
	"rift/internal/base/sched"
	"rift/internal/diskmodel"
	"rift/nemesis/lossyfs"
)

// A run in memory that crashes a command does not run that command. The process has recorded it
// once, and puts the crash state on the disk. Only the check runs.

// A commandRecording is the run of a command without faults.
type commandRecording struct {
	key      jobKey
	recorder *recording.Recorder // nil once it is complete
	moments  []moment            // before each file call, and after the exit
	printed  []byte
	whole    history.Execution
}

// A moment is one at which the command may crash.
type moment struct {
	*recording.Moment // nil if it could not be recorded
	call, file        string
	time              time.Duration
	printed           int // bytes
}

// recordingKey returns what attempts have in common if they can share a recording.
func (a attempt) recordingKey() jobKey {
	a.Faults, a.Test.Plan, a.Test.Written, a.ListsDisks = nil, "", "", false
	return a.key()
}

// add adds the present moment. r may be nil.
func (r *commandRecording) add(c *commandRun, call, file string) {
	if r == nil {
		return
	}
	if r.recorder == nil {
		r.recorder = &recording.Recorder{Machine: c.parts()}
	}
	r.moments = append(r.moments, moment{r.recorder.Capture(), call, file, c.supervisor.world.Now(), c.printed.Len()})
}

// finish completes the recording of a command that has ended.
func (r *commandRecording) finish(c *commandRun, e history.Execution) {
	if r.add(c, "", ""); e.Failed() || e.Dropped > 0 {
		clear(r.moments)
	} else if e.More { // it has missed the calls in between
		r.moments[len(r.moments)-1].Moment = nil
	}
	e.Calls, e.More, e.Elsewhere = nil, false, nil
	r.recorder, r.printed, r.whole = nil, c.printed.Bytes(), e
}

func (c *commandRun) parts() recording.Machine {
	return recording.Machine{Machine: c.machine, Root: c.root, Disk: c.disk}
}

// listings returns the crash states of each moment. The more moments and unsynced pages there are,
// the fewer unlikely states it looks for.
func (r *commandRecording) listings() []*diskmodel.Listing {
	const effort, fewest, most = 1 << 16, 4, 1024
	all := make([]*diskmodel.Listing, len(r.moments))
	for i, m := range r.moments {
		if m.Moment == nil {
			continue
		}
		outcomes, complete := m.Pending.Outcomes(min(max(effort/len(all)/(1+m.Pending.Unsynced().Pages), fewest), most))
		all[i] = &diskmodel.Listing{Live: m.After(diskmodel.Outcome{}).Sum(), Complete: complete, Printed: m.printed}
		for _, o := range outcomes {
			all[i].Disks = append(all[i].Disks, diskmodel.Listed{Loss: o.Loss, Sum: m.After(o).Sum(), Likely: o.Likely})
		}
	}
	return all
}

// crashCall returns the number of the file call before which the job crashes its command, or 0 for
// its exit. It returns false unless a recording can stand in for the command.
func (s *supervisor) crashCall() (nth int, ok bool) {
	if !s.stays() || len(s.Faults) == 0 || s.Test.DurableAfter != 0 || !slices.Contains(s.Test.Holds, history.NoHolds) {
		return 0, false
	}
	first := s.Faults[0]
	for _, f := range s.Faults[1:] { // a recorded disk has nothing unsynced, unlike one after a kill
		if f.Trigger == nil || f.Trigger.Stage != history.StageRecovery || first.Kind == "kill" && f.Kind != "kill" {
			return 0, false
		}
	}
	if t := first.Trigger; t != nil {
		if nth = max(t.Nth, 1); *t != (history.Trigger{On: history.OnBefore, Call: "any", Nth: t.Nth}) {
			return 0, false
		}
	}
	return nth, first.Kind != "disk-error" && first.Args["keep"] == ""
}

// ensureRecording records the job's command, if the job can use that.
func (s *supervisor) ensureRecording() error {
	if _, ok := s.crashCall(); !ok {
		return nil
	}
	key := s.recordingKey()
	if s.recorded != nil && s.recorded.key == key {
		return nil
	}
	first := &supervisor{attempt: s.attempt, resident: s.resident, records: &commandRecording{key: key}}
	first.Faults = nil
	err := first.runUnsaved()
	if s.interrupted = first.interrupted; !first.closed {
		return cmp.Or(err, errors.New("the command could not be recorded"))
	}
	return nil
}

// recordedCrash returns the moment at which the job crashes its command, or nil if that must run.
func (s *supervisor) recordedCrash() *moment {
	nth, ok := s.crashCall()
	if !ok || nth >= len(s.recorded.moments) {
		return nil
	}
	if m := &s.recorded.moments[cmp.Or(nth, len(s.recorded.moments))-1]; m.Moment != nil {
		return m
	}
	return nil
}

// restoreCrash does in place of the command what a fault at some moment of it would have done.
func (c *commandRun) restoreCrash(ctx context.Context, m *moment, f history.PlannedFault) error {
	r := c.supervisor.recorded
	sched.Sleep(ctx, m.time)
	c.printed.Write(r.printed[:m.printed])
	c.restoring = m
	defer func() { c.restoring = nil }()
	if f.Trigger == nil {
		c.executions = append(c.executions, r.whole)
		return c.crashAtExit(ctx, f)
	}
	killed := host.ExitCode(syscall.WaitStatus(syscall.SIGKILL))
	c.executions = append(c.executions, history.Execution{End: m.time, Code: killed, Crashed: true, Printed: lastLine(c.printed.Bytes())})
	event := c.eventOf(lossyfs.Passage{Point: lossyfs.Point{Call: m.call, Stage: history.StageServing}, File: m.file}, history.OnBefore)
	err := c.crash(ctx, f, history.Evidence{Fault: f.ID, Kind: f.Kind, Step: history.StepInject, Time: m.time, Event: event}, "the command")
	if err == nil && f.Kind == "kill" {
		_, err = c.install(m, diskmodel.Outcome{})
	}
	return err
}

// install puts the outcome of a crash at some moment on the disk, and returns what that has lost.
func (c *commandRun) install(m *moment, o diskmodel.Outcome) (lost lossyfs.Lost, _ error) {
	lost.Names = lists.Map(o.Names, func(n diskmodel.PendingName) string { return n.Path })
	for _, f := range o.Files {
		if f.Lost > 0 {
			lost.Files = append(lost.Files, lossyfs.LostFile{Path: f.Path, Bytes: f.Lost})
		}
	}
	return lost, m.After(o).Install(c.parts())
}
