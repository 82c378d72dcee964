package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"time"

	"rift/harness"
	"rift/harness/history"
	hostkit "rift/harness/internal/host"
	"rift/internal/base/sched"
	"rift/internal/diskmodel"
	"rift/nemesis"
)

// hosts implements [harness.Hosts] with simulated machines.
type hosts struct {
	hostkit.Exits

	world    *world
	spec     Spec
	machines map[string]*machine
	names    []string // of the machines, in order
	logs     []*os.File
	stopLook func() // stops the early checks of the history
}

func newHosts(w *world, s Spec) *hosts {
	return &hosts{world: w, spec: s, machines: make(map[string]*machine), stopLook: func() {}}
}

// Kind returns the name that --cluster takes.
func (h *hosts) Kind() string { return history.Simulated }

// Bridge returns "", since there is no bridge.
func (h *hosts) Bridge() string { return "" }

// Gateway returns the address of the clients.
func (h *hosts) Gateway() netip.Addr { return clientAddr }

// Describe returns the model of the disks, if the test names one.
func (h *hosts) Describe() map[string]string {
	t := h.spec.Test
	about := make(map[string]string)
	hostkit.NewDisks(hostkit.Options{Disk: hostkit.DiskOptions{Model: t.Disk, DurableAfter: time.Duration(t.DurableAfter)}}).Describe(about)
	return about
}

// Create creates machines with addresses and empty disks.
func (h *hosts) Create(_ context.Context, names []string) (nodes []harness.Node, err error) {
	w, t := h.world, h.spec.Test
	model := cmp.Or(t.Disk, string(diskmodel.Ext4))
	if !slices.Contains(harness.DiskModels, model) {
		return nil, nemesis.UnknownError{Field: "disk", Given: model, Allowed: harness.DiskModels}
	}
	for i, name := range names {
		log, err := os.Create(hostkit.LogPath(h.spec.Dir, name))
		if err != nil {
			return nil, err
		}
		h.logs, h.names = append(h.logs, log), append(h.names, name)
		ip := netip.AddrFrom4([4]byte{10, 0, 0, byte(i + 1)})
		w.tape.Name(ip, name)
		h.machines[name] = &machine{
			world: w, program: h.spec.Program, name: name, ip: ip, output: h.spec.Early.watch(w, log),
			disk:   newDisk(w, diskmodel.Model(model), time.Duration(t.DurableAfter), w.net.Syncs[i]),
			host:   w.net.join(ip.String()),
			exited: func(code int) { h.Exited(hostkit.NewExit(h.spec.Dir, name, code)) },
		}
		nodes = append(nodes, harness.Node{Name: name, IP: ip, Data: dataDir})
	}
	return nodes, nil
}

// Prepare sets how each node is started.
func (h *hosts) Prepare(ctx context.Context, launches map[string]harness.Launch) (err error) {
	for node, l := range launches {
		err = errors.Join(err, h.Relaunch(ctx, node, l))
	}
	return err
}

// Relaunch sets how a node that is down is started from now on.
func (h *hosts) Relaunch(_ context.Context, node string, l harness.Launch) error {
	m, err := h.stopped(node)
	if err != nil {
		return err
	}
	m.args, m.env = l.Args, slices.Concat([]string{"GOGC=400", "GOMEMLIMIT=1GiB"}, scheduleEnv(h.spec.Test, node), l.Env)
	return nil
}

// Start starts a node that is down.
func (h *hosts) Start(_ context.Context, node string) error {
	m, err := h.stopped(node)
	if err == nil {
		m.start()
	}
	return err
}

// Wipe removes all data of a node that is down.
func (h *hosts) Wipe(_ context.Context, node string) error {
	m, err := h.stopped(node)
	if err == nil {
		m.disk.wipe()
	}
	return err
}

func (h *hosts) machine(node string) (*machine, error) {
	if m := h.machines[node]; m != nil {
		return m, nil
	}
	return nil, nemesis.UnknownError{Field: "node", Given: node, Allowed: h.names}
}

// stopped returns the machine of a node, which must be down.
func (h *hosts) stopped(node string) (*machine, error) {
	m, err := h.machine(node)
	if err == nil && m.process != nil {
		return nil, fmt.Errorf("%s is still running", node)
	}
	return m, err
}

// Half of all kills hit the process during one of its next maxCalls disk calls, if it makes them
// within callTime. The others hit it while it waits.
const (
	maxCalls = 12
	callTime = 200 * time.Millisecond
)

// Kill kills a node's process. Kills that begin at the same instant are of the same sort, so that
// half of all faults hit their nodes at exactly the same time.
func (h *hosts) Kill(ctx context.Context, node string) error {
	m, err := h.machine(node)
	if err != nil || m.process == nil {
		return err
	}
	p, instant := m.process, fmt.Sprintf("sim/kill/%d", h.world.now)
	if h.world.rand(instant).IntN(2) == 0 {
		r := h.world.rand(instant + "/" + node)
		m.killInCall(1+r.IntN(maxCalls), r)
		waiting, cancel := sched.WithTimeout(context.WithoutCancel(ctx), callTime)
		defer cancel()
		h.world.Await(func() bool { return p.ended || waiting.Err() != nil })
	}
	if m.process == p || m.process == nil {
		m.kill()
	}
	return nil
}

// Host reports whether a node is running. Its PID is 0, since the node is simulated.
func (h *hosts) Host(node string) (nemesis.Host, bool) {
	m := h.machines[node]
	if m == nil || m.process == nil {
		return nemesis.Host{}, false
	}
	return nemesis.Host{Node: node, IP: m.ip}, true
}

// Close kills all nodes, and closes their logs.
func (h *hosts) Close(context.Context) (err error) {
	h.stopLook()
	for _, name := range h.names {
		h.machines[name].kill()
	}
	for _, log := range h.logs {
		err = errors.Join(err, log.Close())
	}
	return err
}

// Connect returns the system with clients that use the simulated network.
func (h *hosts) Connect() harness.Simulated {
	return h.spec.System.Over(newClients(h.world, h.spec.System.ClientPort()).transport)
}

// Attach makes the runner's faults act on the simulated machines, and starts the early checks.
func (h *hosts) Attach(c *harness.Cluster, faults *nemesis.Runner, record *harness.Recorder) {
	simulated := &cluster{c, h}
	faults.Cluster, faults.New = simulated, simulated.NewFault
	h.world.tape.SetOrigin(h.world.now - record.Now())
	h.stopLook = h.spec.Early.look(h.world, record)
}

// SyncDisks makes everything durable that the nodes have written.
func (h *hosts) SyncDisks() {
	for _, m := range h.machines {
		m.disk.syncAll()
	}
}

// Terminate asks a node to shut down, as SIGTERM does.
func (h *hosts) Terminate(node string) { h.machines[node].terminate() }

// EndedEarly reports whether the run was stopped because of a violation.
func (h *hosts) EndedEarly() bool { return errors.Is(h.world.stopped, errViolation) }
