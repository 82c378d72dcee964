//go:build linux && amd64

package native

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/harness/sim/internal/kernel"
	"rift/harness/sim/internal/rootfs"
	"rift/internal/base/lists"
	"rift/internal/base/sched"
	"rift/internal/history/tape"
	"rift/internal/history/testlog"
)

// This file runs a test that has a command. That needs no clients, so the supervisor does it
// without a harness.

// outputFile is where a check finds what its command has printed.
const outputFile = "/rift/output"

// A commandRun is the run of a command in progress.
type commandRun struct {
	*node
	history.Exec
	printed    bytes.Buffer       // the command's standard output
	running    *history.Execution // nil between two
	executions []history.Execution
	evidence   []history.Evidence
	restoring  *moment       // nil except during restoreCrash
	dumping    bool          // see dumpWriter
	heard      int           // the length of printed when it was last seen to grow
	heardAt    time.Duration // the work until then
}

// runCommand runs the job's command and its check, or stops early as the job asks.
func (s *supervisor) runCommand() error {
	c := &commandRun{Exec: *s.Test.Exec}
	s.world.HoldCommand(c.Delays, s.Test.Holds)
	if c.Check == "" && (c.Surroundings.Midnight > 0 || slices.Contains(s.Test.Holds, history.NoHolds)) {
		s.world.WatchReadings()
	}
	s.world.OnReport = c.report
	if err := c.createMachine(s); err != nil {
		return err
	}
	s.begun = true
	var ended bool
	var failed error
	s.world.Go(func() { failed, ended = c.runAll(s.world.Context()), true })
	s.tidy = c.root.RemovePlaceholders
	err := s.runWorld(func() bool {
		if startUp := s.world.StartUp(); startUp > 0 && !s.ready {
			s.ready, s.readyAt, s.outcome.SetUpWork = true, s.world.Now(), startUp
		}
		return ended || s.stopIfDue() || !s.interrupted.IsZero() || c.isTooSlow()
	})
	if err == nil && c.isTooSlow() {
		err, c.running.TooSlow = fmt.Errorf("the command printed nothing for %s of CPU time", c.Patience), true
	}
	if s.outcome.Readings = s.world.Readings(); s.InMemory && err == nil && failed == nil {
		return c.collect(ended)
	} else if s.InMemory || errors.As(err, new(unsavedError)) {
		return cmp.Or(err, failed)
	}
	if err != nil && c.running != nil { // the other tests of a suite may still be simulated
		c.running.End, c.running.Stopped = s.world.Now(), "the simulation could not continue: "+err.Error()
		c.executions = append(c.executions, *c.running)
	} else if err != nil {
		failed = err
	} else if s.outcome.Stopped {
		failed = s.stopErr
	}
	return errors.Join(failed, c.save(ended && failed == nil))
}

// isTooSlow reports whether the command has used up its Patience.
func (c *commandRun) isTooSlow() bool {
	if c.Patience == 0 || c.running == nil {
		return false
	}
	work := c.supervisor.world.Work()
	if c.printed.Len() != c.heard {
		c.heard, c.heardAt = c.printed.Len(), work
	}
	return work-c.heardAt > time.Duration(c.Patience)
}

func (c *commandRun) createMachine(s *supervisor) (err error) {
	if err := os.MkdirAll(filepath.Join(runDir, history.NodesDir), 0o755); err != nil {
		return err
	}
	if c.node, err = s.addNode(CommandNode); err != nil {
		return err
	}
	isNew := c.root == nil
	if c.showPath = c.shown; isNew {
		spec := s.rootSpec(c.Node.Name, c.dir())
		spec.Needs = []string{c.Dir}
		if c.root, err = rootfs.Build(spec); err != nil {
			return err
		}
		if err := c.root.UseDisk(c.backing(), c.Dir); err != nil {
			return fmt.Errorf("create the command's disk: %w", err)
		}
	}
	if c.disk != nil {
		volumes := lists.Map(c.root.Volumes(), func(dir string) kernel.Volume { return kernel.Volume{Target: dir, Dir: dir[1:]} })
		c.machine.SetDisk(c.disk, volumes)
	}
	for _, name := range slices.Sorted(maps.Keys(s.Modules)) {
		err = errors.Join(err, c.root.Write(filepath.Join(PythonDir, name), s.Modules[name], 0o644))
	}
	if err = errors.Join(err, c.root.Write(outputFile, "", 0o644), c.machine.SetRoot(c.root)); isNew && s.stays() {
		c.root.Watch()
	}
	return err
}

// runAll runs the command with its faults. Then it runs the check once for each of that one's
// faults, and once more without any.
func (c *commandRun) runAll(ctx context.Context) error {
	var own, atExit, inCheck []history.PlannedFault
	for _, f := range c.supervisor.Faults {
		switch {
		case f.Trigger == nil:
			atExit = append(atExit, f)
		case f.Trigger.Stage == history.StageRecovery:
			inCheck = append(inCheck, f)
		default:
			own = append(own, f)
		}
	}
	if m := c.supervisor.recordedCrash(); m != nil {
		if err := c.restoreCrash(ctx, m, c.supervisor.Faults[0]); err != nil {
			return err
		}
		return c.runChecks(ctx, c.executions[0], inCheck)
	}
	log := &limitedWriter{to: c.log}
	input := &limitedWriter{to: &c.printed} // of the check, which could fail on a part of it
	printed := io.MultiWriter(log, input)
	e, err := c.execute(ctx, step{Command: c.command(c.Path, c.Args, nil), out: printed, log: log, stage: history.StageServing, faults: own})
	if r := c.supervisor.records; r != nil {
		r.finish(c, e)
		return err
	}
	for _, f := range atExit {
		err = errors.Join(err, c.crashAtExit(ctx, f))
	}
	if err != nil || c.Check == "" || e.Hang != "" || input.dropped > 0 {
		return err
	}
	return c.runChecks(ctx, e, inCheck)
}

func (c *commandRun) runChecks(ctx context.Context, command history.Execution, faults []history.PlannedFault) (err error) {
	f, err := c.supervisor.openLog(filepath.Join(runDir, history.NodesDir, history.CheckLog))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.saveMarks(0), f.file.Close()) }()
	log, code := &limitedWriter{to: f}, fmt.Sprint(command.Code)
	if command.Crashed {
		code = ""
	}
	args := []string{"sh", "-c", "exec <" + outputFile + "; " + c.Check}
	check := c.command("/bin/sh", args, []string{"RIFT_OUTPUT=" + outputFile, "RIFT_EXIT=" + code})
	for i := 0; err == nil && i <= len(faults); i++ {
		sched.Sleep(ctx, CheckPause)
		seed := history.Rand(c.supervisor.Test.Seed, fmt.Sprint("command/check/", i)).Int64()
		c.supervisor.seeds = append(c.supervisor.seeds, seed) // so it runs alike on a recorded disk
		c.machine.Reseed(seed)
		if err = c.root.Write(outputFile, c.printed.String(), 0o644); err == nil {
			_, err = c.execute(ctx, step{Command: check, out: log, log: log, stage: history.StageRecovery, faults: faults[i:min(i+1, len(faults))]})
		}
	}
	return err
}

func (c *commandRun) command(path string, args, env []string) kernel.Command {
	return kernel.Command{Path: path, Args: args, Env: lastOfEach(slices.Concat(c.Env, env)), Dir: c.Dir, UID: c.UID, GID: c.GID}
}

// A step is one start of the command or its check.
type step struct {
	kernel.Command
	out    io.Writer      // its standard output
	log    *limitedWriter // its standard error
	stage  string
	faults []history.PlannedFault // that wait for its file calls
}

// execute runs a step until it exits, crashes or hangs, and then kills what it has left running.
func (c *commandRun) execute(ctx context.Context, s step) (history.Execution, error) {
	world := c.supervisor.world
	e := history.Execution{Check: s.stage == history.StageRecovery, Start: world.Now(), Logged: s.log.written}
	s.Output = dumpWriter{s.out, c}
	p, err := c.machine.Start(s.Command)
	if err != nil {
		return e, err
	}
	p.SetErrors(dumpWriter{s.log, c})
	c.running, c.supervisor.onFailure = &e, func(f kernel.Failure) {
		if f.Process() != p {
			c.supervisor.outcome.ChildFailed, c.supervisor.outcome.ChildLogged = true, s.log.written
		}
	}
	c.recordCalls(&e, s.stage)
	var traps []*callTrap
	for _, f := range s.faults {
		traps = append(traps, c.setTrap(ctx, f, s.stage))
	}
	e.Hang = c.await(ctx, p)
	c.machine.Kill()
	e.End, e.Code, e.Unsynced = world.Now(), host.ExitCode(syscall.WaitStatus(p.Status)), c.unsynced()
	for _, t := range traps {
		e.Crashed = e.Crashed || t.crashed
		err = errors.Join(err, c.endTrap(ctx, t))
	}
	e.Dropped, s.log.dropped = s.log.dropped, 0
	if !e.Check {
		e.Printed = lastLine(c.printed.Bytes())
	}
	if elsewhere := c.machine.TakeChangedElsewhere(); !e.Check && len(c.supervisor.Faults) == 0 {
		const limit = 10
		e.Elsewhere = elsewhere[:min(len(elsewhere), limit)]
	}
	c.running, c.executions = nil, append(c.executions, e)
	return e, err
}

// await waits until a process has exited. If it hangs instead, await says how. The time in which
// Rift has held its threads does not count toward its limit.
func (c *commandRun) await(ctx context.Context, p *kernel.Process) (hang string) {
	const interval = time.Second
	const maxSlowdown = 100 // since some thread of a busy program may be held at all times
	world, limit := c.supervisor.world, time.Duration(c.supervisor.Test.Time)
	start, delayed := world.Now(), c.machine.Delayed()
	inTime := world.Work() // until it was overdue
	for hang == "" && !c.waitFor(ctx, p, interval, world.Work()-inTime > maxOverdueWork) {
		took := world.Now() - start
		own := max(took-(c.machine.Delayed()-delayed), took/maxSlowdown)
		if c.Overdue == 0 || own < time.Duration(c.Overdue) {
			inTime = world.Work()
		}
		if how, final := c.machine.Hang(); final || own >= limit {
			hang = cmp.Or(how, fmt.Sprintf("it has not exited after %s of simulated time", c.supervisor.Test.Time))
		}
	}
	if hang == "" {
		return ""
	}
	if c.Check == "" {
		world.EndHolds()
		c.dumping, c.running.Stacks = true, c.machine.DumpThreads()
		sched.WaitFor(ctx, p.Done(), interval/2)
		c.dumping = false
	}
	p.Signal(unix.SIGINT) // pytest then writes its report
	sched.WaitFor(ctx, p.Done(), 10*interval)
	return hang
}

// report adds to the report of the running execution.
func (c *commandRun) report(data []byte) {
	if e := c.running; e != nil && len(e.Report)+len(data) <= history.MaxReport {
		e.Report += strings.ToValidUTF8(string(data), "?")
	}
}

// A dumpWriter diverts a command's output to its report, while its programs print their threads.
type dumpWriter struct {
	io.Writer
	run *commandRun
}

func (w dumpWriter) Write(p []byte) (int, error) {
	if !w.run.dumping {
		return w.Writer.Write(p)
	}
	w.run.report(p)
	return len(p), nil
}

// testReports returns the JUnit reports that the command has written.
func (c *commandRun) testReports() string {
	if own := c.root.Read(TestsFile); own != "" || c.Runner != "" {
		return own
	}
	return testlog.Reports(c.machine.Written(), c.Dir, c.root.ReadFile)
}

// maxOverdueWork is how much CPU time an overdue command may take at full speed.
const maxOverdueWork = time.Second

// waitFor waits for some time, and reports whether a process has exited. If slowly is set, that
// runs for only a small share of the time. Its deadlines still pass, but its polling costs less.
func (c *commandRun) waitFor(ctx context.Context, p *kernel.Process, d time.Duration, slowly bool) bool {
	const period, running = 50 * time.Millisecond, 500 * time.Microsecond
	if !slowly {
		return sched.WaitFor(ctx, p.Done(), d)
	}
	for ; d > 0 && !sched.WaitFor(ctx, p.Done(), running); d -= period {
		c.machine.Pause(true)
		sched.Sleep(ctx, period-running)
		c.machine.Pause(false)
	}
	return sched.Closed(p.Done())
}

func lastLine(output []byte) string {
	const limit = 200
	output = bytes.TrimRight(output, "\r\n")
	line := output[bytes.LastIndexByte(output, '\n')+1:]
	return strings.ToValidUTF8(string(line[:min(len(line), limit)]), "?")
}

// phases returns those of the run. Only a complete one has a final phase.
func (c *commandRun) phases(complete bool) []history.Phase {
	now := c.supervisor.world.Now()
	if !complete {
		return []history.Phase{{Name: history.MainPhase, End: now, Note: "interrupted"}}
	}
	end := c.executions[0].End
	return []history.Phase{{Name: history.MainPhase, End: end}, {Name: history.FinalPhase, Start: end, End: now}}
}

// save writes the records of the run.
func (c *commandRun) save(complete bool) error {
	var err error
	for _, name := range []string{history.HistoryFile, history.EvidenceFile, history.ViewsFile} { // every run has them
		err = errors.Join(err, os.WriteFile(filepath.Join(runDir, name), nil, 0o644))
	}
	if len(c.executions) > 0 && c.executions[0].Report != "" {
		err = errors.Join(err, os.WriteFile(filepath.Join(runDir, history.NodesDir, history.ThreadsLog), []byte(c.executions[0].Report), 0o644))
	}
	if tests := c.testReports(); tests != "" {
		err = errors.Join(err, os.WriteFile(filepath.Join(runDir, history.TestsFile), []byte(tests), 0o644))
	}
	return errors.Join(err,
		tape.SaveLines(filepath.Join(runDir, history.PhasesFile), c.phases(complete)),
		tape.SaveLines(filepath.Join(runDir, history.EvidenceFile), c.evidence),
		tape.SaveLines(filepath.Join(runDir, history.ExecutionsFile), c.executions))
}

// A limitedWriter drops what follows the first [history.MaxExecOutput] bytes.
type limitedWriter struct {
	to      io.Writer
	written int64
	dropped int64
}

func (w *limitedWriter) Write(p []byte) (int, error) {
	n, err := w.to.Write(p[:min(int64(len(p)), history.MaxExecOutput-w.written)])
	w.written += int64(n)
	w.dropped += int64(len(p) - n)
	return len(p), err
}
