//go:build linux && amd64

package native

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/harness/sim/internal/kernel"
	"rift/harness/sim/internal/link"
	"rift/harness/sim/internal/rootfs"
	"rift/harness/sim/internal/tracee"
	"rift/harness/sim/internal/x86"
	"rift/internal/base/remote"
	"rift/internal/history/tape"
)

func init() {
	if len(os.Args) == 1 && os.Args[0] == supervisorName {
		runtime.LockOSThread() // to the first thread, which gets the watchdog's signals
		supervise(json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout))
		os.Exit(0)
	}
}

// The addresses of the harness's machine. Clients use the first, and the harness itself the second,
// so that it still sees the nodes while a fault cuts the clients' links.
var (
	clientAddress = netip.AddrFrom4([4]byte{10, 0, 0, 1})
	probeAddress  = clientAddress.Next()
)

// Paths in the supervisor.
const (
	pagesFile  = rootfs.Base + "/pages"
	harnessDir = rootfs.Base + "/harness"
	runDir     = harnessDir + "/root" + RunDir
)

// A supervisor runs one job. It serves the requests of the harness, which are in requests.go.
type supervisor struct {
	attempt
	progress
	examined
	*resident
	world  *kernel.World
	server *remote.Server

	harness     *kernel.Process
	begun       bool          // the run has an origin
	origin      time.Duration // of the run's time, in that of the world
	failed      error         // as the harness has reported
	interrupted time.Time     // zero unless it was
	nodes       []*node
	jobs        []string // the one-shot services that have been started
	tape        tape.Tape
	outcome     Outcome
	records     *commandRecording // that this run fills; may be nil
	closed      bool              // another world may follow its own
	hasFiles    bool              // the run directory is ready for the parent
}

// supervise runs the attempt that it reads, and reports on it. After one in memory, it takes the
// next. It returns when its input ends, unless its parent rewinds it to a snapshot before that.
func supervise(orders *json.Decoder, reports *json.Encoder) {
	r := &resident{orders: orders, reports: reports, signals: make(chan os.Signal, 1)}
	signal.Notify(r.signals, unix.SIGTERM)
	for more := true; more; {
		s := &supervisor{resident: r, server: remote.NewServer()}
		err := orders.Decode(&s.attempt)
		if err == nil && s.InMemory {
			err = s.runInMemory()
		} else if err == nil {
			err = s.runWithJournal()
		}
		_ = reports.Encode(s.lastReport(err)) // nobody else could be told
		more = orders.More() && s.closed
	}
}

// lastReport returns the report on a run that has ended with some error.
func (s *supervisor) lastReport(err error) report {
	last := report{Outcome: &s.outcome, Interrupted: !s.interrupted.IsZero(), Unavailable: s.latest == nil, Resident: s.closed, HasFiles: s.hasFiles}
	if err != nil {
		last.Error, last.Failed = err.Error(), errors.As(err, new(tracee.Error))
		last.NeedsCopy, last.Unsaved = errors.Is(err, rootfs.ErrOverlay), errors.As(err, new(unsavedError))
		errors.As(err, &last.Errno)
	}
	if s.world != nil {
		last.Stuck, last.NeedsPatience = s.world.Stuck(), s.world.NeedsPatience()
	}
	return last
}

func (s *supervisor) runWithJournal() error {
	var calls bytes.Buffer
	packed, _ := gzip.NewWriterLevel(&calls, gzip.BestSpeed) // the level is valid
	if err := s.createWorld(packed); err != nil {
		return err
	}
	err := s.run()
	if errors.Is(err, kernel.ErrAbandoned) {
		return kernel.ErrAbandoned // the simulation has not failed, and nothing needs its files
	}
	if errors.As(err, new(unsavedError)) {
		return err
	}
	s.outcome.Depends, s.outcome.Files, s.outcome.Refused = s.depends(), s.files.Record(), s.world.Refused()
	s.outcome.RefusedWith = s.world.RefusedWith
	if len(s.Harness) > 0 {
		delete(s.outcome.Files, s.Harness[0]) // a replay has its own
	}
	s.outcome.Features, s.outcome.Work = s.world.Processor.Features, s.world.Work()
	if s.outcome.Processors, s.outcome.Gaps = s.world.Processors(), s.world.Gaps(); !s.outcome.KnownState {
		s.outcome.Coverage = s.world.Coverage()
	}
	s.outcome.RareCode = s.world.RareCode()
	for i := range s.outcome.RareCode {
		s.outcome.RareCode[i].Time -= s.origin
	}
	s.hasFiles = true
	return errors.Join(err, packed.Close(), os.MkdirAll(runDir, 0o755), os.WriteFile(filepath.Join(runDir, history.CallsFile), calls.Bytes(), 0o644), s.saveRun())
}

func (s *supervisor) createWorld(journal io.Writer) error {
	if err := s.prepare(s.Job); err != nil {
		return err
	}
	around, date := cmp.Or(s.Test.Exec, new(history.Exec)).Surroundings, s.Test.Date
	if around.Later != 0 {
		date = s.Test.SimulatedStart().Add(time.Duration(around.Later))
	}
	w, err := kernel.New(kernel.Config{
		Seed: s.Test.Seed, Date: date, Surroundings: around, Rand: s.rand, Conditions: s.conditions(),
		Shared: s.shared, Pages: rootfs.PagesFile, Since: s.since, Scans: s.scans, Earlier: s.latest, Journal: journal, Tick: s.tick, Resolve: s.resolve,
		Processor: x86.NewProcessor(s.Features), Holds: s.Test.Holds, Functions: s.Functions, RareTraps: s.RareTraps, Loops: s.Loops,
		Patient: s.Patient, Recovery: time.Duration(s.Test.Recovery), OnFailure: s.noteFailure, Tape: &s.tape,
		Serve: func(ctx context.Context, request []byte) []byte {
			return s.server.Handle(context.WithValue(ctx, supervisorKey{}, s), request)
		},
	})
	if err != nil {
		return err
	}
	s.world, s.latest = w, w
	s.tape.Start(w.Now)
	s.tape.Name(clientAddress, tape.Clients)
	if s.Debug != nil {
		w.Debug(*s.Debug, s.askDebugger)
	}
	return nil
}

// conditions returns the speeds of the world's disks and links. Faults in rare code and storms can
// leave nodes in an endless exchange of messages, which takes minutes to simulate on fast links.
func (s *supervisor) conditions() link.Conditions {
	c := link.RandomConditions(s.Test.Seed, s.Test.Nodes+s.Test.Spares)
	switch {
	case s.Storm:
		c.Latency, c.Spread = max(c.Latency, 3*time.Millisecond), max(c.Spread, 2*time.Millisecond)
	case s.RareTraps:
		c.Latency, c.Spread = max(c.Latency, time.Millisecond), max(c.Spread, time.Millisecond)
	}
	return c
}

// run runs the world until the harness exits, or until the job's stop.
func (s *supervisor) run() error {
	if s.Test.Exec != nil {
		return s.runCommand()
	}
	if err := s.startHarness(); err != nil {
		return err
	}
	exited := false
	s.harness.OnExit = func() { exited = true }
	err := s.runWorld(func() bool {
		return exited || s.stopIfDue() || s.outcome.KnownState
	})
	switch {
	case errors.As(err, new(unsavedError)):
		return err
	case err != nil:
		return fmt.Errorf("the simulation stopped after %s: %w", (s.world.Now() - s.origin).Round(time.Millisecond), err)
	case s.outcome.KnownState:
		return nil
	case s.outcome.Stopped:
		return s.stopErr
	case s.failed != nil:
		return fmt.Errorf("%w%s", s.failed, s.describeLacks())
	case s.harness.Status != 0:
		return fmt.Errorf("the harness failed in the simulation: %w", exitError(s.harness.Status))
	}
	return nil
}

func (s *supervisor) startHarness() error {
	const name = "rift"
	if err := rootfs.MountMemory(harnessDir); err != nil {
		return err
	}
	root, err := s.harnessRoot(s.rootSpec(name, harnessDir))
	if err != nil {
		return err
	}
	m := s.world.AddMachine(kernel.MachineConfig{
		Name: name, Addresses: []netip.Addr{clientAddress, probeAddress}, Harness: true, SDKDir: filepath.Join(RunDir, history.CommandsDir),
	})
	_, err = root.Make(filepath.Join(RunDir, history.NodesDir), true)
	_, noWorkDir := root.Make(s.WorkDir, true)
	if err = errors.Join(err, noWorkDir, root.Write(InputFile, string(s.Input), 0o600), m.SetRoot(root)); err != nil {
		return err
	}
	s.harness, err = m.Start(kernel.Command{Path: s.Harness[0], Args: s.Harness, Env: s.Env, Dir: s.WorkDir, Output: os.Stderr})
	return err
}

// harnessRoot builds the root directory of the harness and its clients.
func (s *supervisor) harnessRoot(spec rootfs.Spec) (*rootfs.Root, error) {
	spec.Image = s.Images[s.HarnessImage].Dir
	root, err := rootfs.Build(spec)
	for _, b := range s.Binds {
		if err == nil && spec.Image != "" && b.To != b.From { // the others would hide the image's files
			err = root.Bind(b.From, b.To, true)
		}
	}
	return root, err
}

// rootSpec describes the root directory of a machine that sees this machine's files.
func (s *supervisor) rootSpec(name, dir string) rootfs.Spec {
	spec := rootfs.Spec{Name: name, Dir: dir, Source: s.files, Copy: s.CopyImages, Pages: pagesFile}
	for _, n := range s.nodes {
		spec.Hosts += fmt.Sprintln(n.IP, strings.Join(n.names(), " "))
	}
	return spec
}

// resolve returns the address of the node that has a host name.
func (s *supervisor) resolve(name string) (netip.Addr, bool) {
	for _, n := range s.nodes {
		if slices.ContainsFunc(n.names(), func(own string) bool { return strings.EqualFold(own, name) }) {
			return n.IP, true
		}
	}
	return netip.Addr{}, false
}

// tick reports the progress, and passes an interruption on to the harness.
func (s *supervisor) tick() {
	_ = s.reports.Encode(report{Time: s.world.Now() - s.origin, Work: s.world.Steps(), SetUpWork: s.outcome.SetUpWork}) // it is killed if the reader exits
	select {
	case <-s.signals:
		if s.interrupted = time.Now(); s.harness != nil { // a command has none
			s.harness.Signal(unix.SIGTERM)
		}
	default:
	}
	if s.harness != nil && !s.interrupted.IsZero() && time.Since(s.interrupted) > healTime {
		s.harness.Kill() // what it has recorded is still saved
	}
}

// healTime is how long an interrupted harness has to end the run, in real time.
const healTime = 3 * time.Second

func exitError(status unix.WaitStatus) error {
	if status.Signaled() {
		return fmt.Errorf("killed by %s", unix.SignalName(status.Signal()))
	}
	return fmt.Errorf("exit code %d", status.ExitStatus())
}
