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
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"rift/harness/internal/host"
	"rift/harness/sim/internal/kernel"
	"rift/harness/sim/internal/rootfs"
	"rift/internal/base/sched"
	"rift/nemesis/lossyfs"
)

// Where nodes have their data: in an image as in a container, and otherwise where it hides nothing.
const (
	imageData   = "/data"
	programData = "/rift/data"
)

var assertions = host.Assertions{Options: host.Options{Data: rootfs.Base, Dir: runDir}}

// A node is a machine of the system under test, as the supervisor sees it.
type node struct {
	host.Node
	supervisor *supervisor
	machine    *kernel.Machine
	disk       *lossyfs.FS // nil if the run has no lossy disks
	// showPath, if not nil, returns a path on that disk as the user knows it.
	showPath func(string) string
	log      *timedLog
	launch   host.Launch
	wiped    bool
	restored bool            // its disk began as a copy of Job.Disk
	process  *kernel.Process // its first one; nil while it is down
	exits    []exit          // that the harness has not been told of

	// These are set at its first start.
	installation
	volumes []volume

	earlier map[string]installation // of the images that it has run before
}

// An installation is the root directory of a node, and what follows from its image.
type installation struct {
	root  *rootfs.Root
	image Image // zero if it runs a program of this machine
	owner host.Owner
}

// addNode creates the machine of the next node, with an empty disk or the job's.
func (s *supervisor) addNode(name string) (n *node, err error) {
	const firstAddress = 11
	i := len(s.nodes)
	n = &node{supervisor: s, Node: host.Node{Name: name, IP: netip.AddrFrom4([4]byte{10, 0, 0, byte(firstAddress + i)}), From: probeAddress, Data: programData}}
	if len(s.Images) > 0 {
		n.Data = imageData
	}
	n.machine = s.world.AddMachine(kernel.MachineConfig{Name: name, Addresses: []netip.Addr{n.IP}, SyncTime: s.world.Conditions.Syncs[i], SDKDir: host.SDKDir})
	if n.root, s.spare = s.spare, nil; n.root == nil {
		if err := errors.Join(rootfs.MountMemory(n.dir()), os.Mkdir(n.backing(), 0o755), assertions.Make(name)); err != nil {
			return nil, err
		}
	}
	if n.restored = i == 0 && s.Disk != ""; n.restored {
		if err := copyDisk(s.Disk, n.backing()); err != nil {
			return nil, err
		}
	}
	if n.log, err = s.openLog(host.LogPath(runDir, name)); err != nil {
		return nil, err
	}
	if t := s.Test; t.Disk != "" {
		n.disk, err = lossyfs.Intercept(s.world.Context(), lossyfs.Options{
			Backing: n.backing(), Model: lossyfs.Model(t.Disk), DurableAfter: time.Duration(t.DurableAfter), OnChange: n.recordChange,
		})
	}
	if n.disk != nil {
		n.disk.BeforeLoss(n.beforeLoss)
	}
	s.tape.Name(n.IP, name)
	s.nodes = append(s.nodes, n)
	return n, err
}

func (n *node) dir() string { return filepath.Join(rootfs.Base, n.Name) }

// backing is the directory with all files of the node's disk.
func (n *node) backing() string { return filepath.Join(n.dir(), "disk") }

// names returns the node's host names.
func (n *node) names() []string {
	return slices.Concat([]string{n.Name}, n.launch.Names, strings.Fields(n.launch.Container.Hostname))
}

// relaunch sets how the node is started from now on.
func (n *node) relaunch(l host.Launch) error {
	if n.process != nil {
		return fmt.Errorf("%s is still running", n.Name)
	}
	before := n.launch.Image
	if n.launch = l; n.root != nil && l.Image != before {
		return n.switchImage(before)
	}
	return nil
}

// buildRoot builds the node's root directory in another.
func (n *node) buildRoot(dir string) (err error) {
	l, spec := n.launch.Readdressed(), n.supervisor.rootSpec(n.Name, dir)
	if l.Image != "" {
		if n.image = n.supervisor.Images[l.Image]; n.image.Dir == "" {
			return fmt.Errorf("image %s has not been unpacked", l.Image)
		}
	}
	for _, extra := range l.Container.ExtraHosts {
		name, address, _ := strings.Cut(extra, ":")
		spec.Hosts += address + " " + name + "\n"
	}
	if l.Container.Mounts, err = withPrepared(l.Container.Mounts); err != nil {
		return err
	}
	if n.volumes == nil { // another image finds the data where the first has left it
		n.volumes = n.volumesOf(l)
	}
	spec.Image, spec.Needs = n.image.Dir, append(spec.Needs, slices.Collect(maps.Keys(l.Texts))...)
	for _, v := range n.volumes {
		spec.Needs = append(spec.Needs, v.Target)
	}
	if n.root, err = rootfs.Build(spec); err != nil {
		return err
	}
	return errors.Join(n.machine.SetRoot(n.root), n.root.Bind(assertions.Folder(n.Name), host.SDKDir, false), n.addUser(l), n.addMounts(l))
}

// addUser finds the node's user, and adds it to the machine if necessary.
func (n *node) addUser(l host.Launch) error {
	const usersFile, groupsFile = "/etc/passwd", "/etc/group"
	user := cmp.Or(l.User, n.image.User)
	if user == "" || user == "root" {
		return nil
	}
	var users, groups string
	n.owner, users, groups = host.ResolveUser(user, n.root.Read(usersFile), n.root.Read(groupsFile), n.Data)
	return errors.Join(n.root.Write(usersFile, users, 0o644), n.root.Write(groupsFile, groups, 0o644))
}

// start starts the node's program.
func (n *node) start() (err error) {
	if n.process != nil {
		return errors.New("it is already running")
	}
	if n.root == nil {
		if err := n.buildRoot(n.dir()); err != nil {
			return err
		}
	}
	if err := cmp.Or(n.mountVolumes(), assertions.Keep(n.Name)); err != nil {
		return err
	}
	l, _ := n.launch.Now(n.Node, n.backing(), n.wiped)
	l = l.Readdressed()
	for _, path := range slices.Sorted(maps.Keys(l.Texts)) {
		if err := n.root.Write(path, l.Texts[path], host.TextMode(l.Texts[path])); err != nil {
			return err
		}
	}
	args, err := n.commandLine(l)
	if err != nil {
		return err
	}
	if n.process, err = n.run(l, args, nil, n.supervisor.tape.Log(n.IP, n.log)); err == nil {
		n.process.OnExit = func() { // as in a container, the other processes end with the first
			code := host.ExitCode(syscall.WaitStatus(n.process.Status))
			n.exits = append(n.exits, exit{host.NewExit(runDir, n.Name, code), n.supervisor.world.Now()})
			n.process = nil
			n.machine.Kill()
		}
	}
	return err
}

// exit is an exit of a node, with its time on the world's clock.
type exit struct {
	host.Exit
	at time.Duration
}

// takeExits returns the node's exits since the last call.
func (n *node) takeExits() (all []host.Exit) {
	for _, e := range n.exits {
		e.Age = n.supervisor.world.Now() - e.at
		all = append(all, e.Exit)
	}
	n.exits = nil
	return all
}

// commandLine returns the program of a launch with its arguments.
func (n *node) commandLine(l host.Launch) ([]string, error) {
	switch program, inImage := strings.CutPrefix(l.Program, "image:"); {
	case inImage:
		return append([]string{program}, l.Args...), nil
	case program != "" && !filepath.IsAbs(program):
		return append([]string{filepath.Join(n.supervisor.WorkDir, program)}, l.Args...), nil
	case program != "":
		return append([]string{program}, l.Args...), nil
	case len(l.Args) > 0:
		return slices.Concat(n.image.Entrypoint, l.Args), nil
	case len(n.image.Entrypoint)+len(n.image.Command) == 0:
		return nil, errors.New("it has no program")
	}
	return slices.Concat(n.image.Entrypoint, n.image.Command), nil
}

// run starts a process in the environment of a launch.
func (n *node) run(l host.Launch, args, extraEnv []string, output io.Writer) (*kernel.Process, error) {
	env := []string{usualPath, "HOME=/tmp", "HOSTNAME=" + n.Name, "TZ=UTC", assertions.Env(host.SDKDir)}
	if l.Image == "" {
		env = append(env, "PATH="+padPath(variable(n.supervisor.Env, "PATH")))
	}
	if l.Root != "" && l.Image == "" && filepath.IsAbs(l.Program) { // an unpacked package has libraries of its own
		env = append(env, packageEnv(n.supervisor.Binds, l.Program, l.Root)...)
	}
	env = lastOfEach(slices.Concat(env, n.image.Env, l.Env, extraEnv))
	path, err := n.root.LookPath(args[0], variable(env, "PATH"))
	if err != nil {
		return nil, err
	}
	dir := cmp.Or(l.Container.WorkDir, n.image.WorkDir, "/")
	if _, err := n.root.Make(dir, true); err != nil {
		return nil, err
	}
	return n.machine.Start(kernel.Command{
		Path: path, Args: args, Env: env, Dir: dir, UID: uint32(n.owner.UID), GID: uint32(n.owner.GID), Output: output,
		Untested: n.supervisor.Test.IsObjectStore(n.Name),
	})
}

// padPath extends a search path to a round length, with a directory that does not exist. The length
// of a variable moves a program's heap, which changes the code that its allocator runs, and so the
// places at which threads are held. A seed would then give another run in each shell.
func padPath(path string) string {
	const round = 2048
	path += ":/nonexistent"
	return path + strings.Repeat("/", round-len(path)%round)
}

// variable returns the first value of a variable.
func variable(env []string, name string) string {
	for _, v := range env {
		if value, ok := strings.CutPrefix(v, name+"="); ok {
			return value
		}
	}
	return ""
}

// exec runs a command beside the node's program, and returns its output.
func (n *node) exec(ctx context.Context, command, env []string) ([]byte, error) {
	if n.process == nil {
		return nil, fmt.Errorf("%s is not running", n.Name)
	}
	var printed bytes.Buffer
	addresses := n.launch.Addresses
	p, err := n.run(n.launch.Readdressed(), addresses.ReplaceAll(command), addresses.ReplaceAll(env), &printed)
	if err != nil {
		return nil, err
	}
	if !sched.Wait(ctx, p.Done()) {
		p.KillSession()
		err = ctx.Err()
	} else if p.Status != 0 {
		err = exitError(p.Status)
	}
	if err != nil {
		err = host.Output(err, printed.Bytes())
	}
	return printed.Bytes(), err
}
