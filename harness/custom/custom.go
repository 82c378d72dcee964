// Package custom runs a system that a system file defines, so that testing a store needs no Go.
//
// A system file says how to start the nodes, when they are ready, and how clients talk to them:
//
//   - through a program in any language ([rift/harness/custom/process]),
//   - over HTTP or gRPC ([rift/harness/custom/web]),
//   - with SQL ([rift/harness/custom/sql]), or
//   - with the built-in clients for Redis and etcd.
//
// [New] turns a parsed file into a [harness.System], and picks the [Driver] that the file asks for.
// The parser is internal to Rift: to run a system file, pass its path to --system. See
// docs/reference/system-file.md for the format.
package custom

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/directory"
	"rift/internal/base/lists"
	"rift/internal/systemfile"
)

// Driver talks to the nodes of a system. It may also implement [Viewer], [Preparer],
// [harness.Assisted] and [harness.Describer].
type Driver interface {
	Functions() []string
	Open(ctx context.Context, n harness.Node, t history.Test) (harness.Client, error)
}

// Viewer is a driver that can ask a node for its view of the cluster, including the leader.
type Viewer interface {
	View(ctx context.Context, n harness.Node) (history.View, error)
}

// Preparer is a driver that needs a setup step before clients can use the system.
type Preparer interface {
	Prepare(ctx context.Context, all []harness.Node, t history.Test) error
}

// System is a [harness.System] defined by a system file.
type System struct {
	file   systemfile.File
	driver Driver
	fail   systemfile.Patterns // for the drivers that do not read the system file themselves

	retryTime time.Duration // the constant, except in tests
	versions  []string      // see UseVersions

	mu       sync.Mutex
	images   map[string]string // digests, by image name in the file
	recorded bool              // whether images comes from an earlier run
	run      run
	nodes    directory.Directory // of the run
	progress progress
	// of the nodes that were admitted as new members, by name
	identities map[string]string

	earlier   earlierOperations
	newcomers sync.Map // a newcomer, by its node's name

	marks atomic.Int64 // values that mark has written
}

// run describes the current run.
type run struct {
	hosts harness.Executor // nil outside a run
	all   []harness.Node
	test  history.Test
}

// progress is the state of the current run's cluster.
type progress struct {
	initialized bool   // the file's init and join have succeeded
	prepared    bool   // clients can use the system
	running     bool   // the set-up is over
	manyLeaders bool   // several nodes accept writes while the cluster is healthy
	refusals    bool   // some nodes refuse reads while the cluster is healthy
	waiting     string // why the cluster is not ready
}

func (s *System) state() progress {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.progress
}

func (s *System) update(change func(*progress)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(&s.progress)
}

// New returns the system that f describes. The result is a [*System].
func New(f systemfile.File) (harness.System, error) {
	d, err := driverOf(f)
	if err != nil {
		return nil, err
	}
	var fail systemfile.Patterns
	if f.Client.Protocol().IgnoresFail {
		if fail, err = systemfile.Compile(f.Client.Fail); err != nil {
			return nil, fmt.Errorf("%s: fail: %w", f.Path, err)
		}
	}
	if err := checkPaths(f); err != nil {
		return nil, err
	}
	return &System{file: f, driver: d, fail: fail, retryTime: retryTime}, nil
}

// File returns the parsed system file.
func (s *System) File() systemfile.File { return s.file }

// Name returns the name in the system file.
func (s *System) Name() string { return s.file.Name }

// Doc returns a description for `rift list`.
func (s *System) Doc() string { return s.file.Doc }

// Functions returns the operations that the clients support. The file's own operations count as
// one function, and so do its test templates.
func (s *System) Functions() []string {
	all := slices.Clip(s.driver.Functions())
	if len(s.file.Operations) > 0 {
		all = append(all, history.OwnWorkload)
	}
	if s.file.Templates != "" {
		all = append(all, history.TemplatesWorkload)
	}
	return all
}

// Bugs returns nil: system files have no planted bugs.
func (s *System) Bugs() []harness.Bug { return nil }

// Options returns the options that the system file declares.
func (s *System) Options() []history.Option {
	var options []history.Option
	for _, o := range s.file.Options {
		if o.IsSecret(o.Default) || slices.Contains(s.file.Given.Values(), strings.TrimSpace(o.Default)) {
			o.Default = "" // lists of options are printed
		}
		options = append(options, history.Option{Name: o.Name, Usual: o.Default, Allowed: o.Allowed, Doc: o.Doc})
	}
	return options
}

// MustHit reports whether a run is invalid if a required assertion was never hit.
func (s *System) MustHit() bool { return s.file.MustHit }

// Nodes returns the total number of nodes in the system file, over all roles.
func (s *System) Nodes() (n int) {
	for _, r := range s.file.Roles {
		n += r.Nodes
	}
	return n
}

// LeastNodes returns the minimum number of nodes: one of the client role, plus all other roles. It
// includes each witness that the system file names, and a node that holds data.
func (s *System) LeastNodes() int {
	least, names := s.Nodes()-s.roleNamed(s.file.Clients).Nodes+1, harness.NodeNames(s.Nodes())
	named := lists.Filter(s.file.Design.Witnesses, func(witness string) bool { return slices.Contains(names, witness) })
	for _, witness := range named {
		least = max(least, slices.Index(names, witness)+1, len(named)+1)
	}
	return least
}

// MostNodes returns the maximum number of nodes, and the reason for the limit. A system file that
// lists each node separately allows no more than it lists.
func (s *System) MostNodes() (limit int, why string) {
	if s.roleNamed(s.file.Clients).Each != nil {
		return s.Nodes(), "its system file lists each node separately"
	}
	if s.file.MaxNodes > 0 {
		why = fmt.Sprintf("its system file sets max-nodes: %d", s.file.MaxNodes)
		if s.file.ObjectStore() != "" {
			why += ", and --nodes also counts the S3 service"
		}
		return s.file.NodeLimit(), why
	}
	return math.MaxInt, ""
}

// Roles returns the role of each node, or nil if the system file has no roles. If the test has a
// different number of nodes than the file, the client role grows or shrinks.
func (s *System) Roles(t history.Test) []string {
	if len(s.file.Roles) == 1 && s.file.Roles[0].Name == "" {
		return nil
	}
	var roles []string
	for _, r := range s.file.Roles {
		if r.Name == s.file.Clients {
			r.Nodes += t.Nodes - s.Nodes()
		}
		roles = append(roles, slices.Repeat([]string{r.Name}, max(r.Nodes, 0))...)
	}
	return roles
}

// ClientRole returns the role whose nodes clients connect to.
func (s *System) ClientRole() string { return s.file.Clients }

// role returns the role of a node. n1, n2 and so on have the roles that Roles returns; spare nodes
// are of the kind that clients talk to.
func (s *System) role(n harness.Node, t history.Test) systemfile.Role {
	number, err := strconv.Atoi(strings.TrimPrefix(n.Name, "n"))
	if err != nil {
		return s.roleNamed(s.file.Clients)
	}
	roles := s.Roles(t)
	if number > len(roles) {
		return s.roleNamed(s.file.Clients).Node(number - 1)
	}
	name := roles[number-1]
	return s.roleNamed(name).Node(number - 1 - slices.Index(roles, name))
}

func (s *System) roleNamed(name string) systemfile.Role {
	for _, r := range s.file.Roles {
		if r.Name == name {
			return r
		}
	}
	return s.file.Roles[len(s.file.Roles)-1]
}

// Open connects a client to a node.
func (s *System) Open(ctx context.Context, n harness.Node, t history.Test) (harness.Client, error) {
	if len(s.file.Operations) > 0 {
		return client{ownClient{&actor{System: s, test: t, home: n}}, s.fail, s.directory()}, nil
	}
	c, err := s.driver.Open(ctx, n, t)
	if err != nil {
		return nil, err
	}
	return client{c, s.fail, s.directory()}, nil
}

// Attend stores the hosts on which the system runs its readiness commands.
func (s *System) Attend(hosts harness.Executor, all []harness.Node, t history.Test) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.earlier.reset()
	s.newcomers.Clear()
	s.run, s.progress, s.identities = run{hosts, all, t}, progress{}, make(map[string]string)
}

// now returns the current run.
func (s *System) now() run {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.run
}

// Assist starts whatever the driver needs on this machine.
func (s *System) Assist(dir string, all []harness.Node, t history.Test) (end func() error, err error) {
	s.locate(all, t)
	if d, ok := s.driver.(harness.Assisted); ok {
		return d.Assist(dir, s.serving(all), t)
	}
	return nil, nil
}

// locate notes the names and addresses of the nodes, also for a driver that follows redirects.
func (s *System) locate(all []harness.Node, t history.Test) {
	var nodes directory.Directory
	for _, n := range all {
		nodes = append(nodes, directory.Entry{Node: n, Aliases: s.role(n, t).Names})
	}
	if d, ok := s.driver.(interface{ Locate(directory.Directory) }); ok {
		d.Locate(nodes)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.nodes = nodes
}

func (s *System) directory() directory.Directory {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.nodes
}

// Describe returns the nodes' images, and what node n reports about itself.
func (s *System) Describe(ctx context.Context, n harness.Node) (map[string]string, error) {
	about := make(map[string]string)
	for name, digest := range s.Images() {
		about["image "+name] = digest
	}
	if d, ok := s.driver.(harness.Describer); ok {
		told, err := d.Describe(ctx, n)
		maps.Copy(about, told)
		return about, err
	}
	return about, nil
}

// Warnings lists the parts of the system file that Rift ignores.
func (s *System) Warnings() []string { return s.file.Warnings }

// serving returns the nodes that clients talk to.
func (s *System) serving(all []harness.Node) []harness.Node {
	return slices.DeleteFunc(slices.Clone(s.ofClientRole(all)), s.isWitness)
}

// isWitness reports whether a node votes, but holds no data.
func (s *System) isWitness(n harness.Node) bool {
	return slices.Contains(s.file.Design.Witnesses, n.Name) || slices.Contains(s.file.Design.Witnesses, n.Role)
}

// ofClientRole returns the nodes that clients talk to, and the witnesses of their role.
func (s *System) ofClientRole(all []harness.Node) []harness.Node {
	if len(s.file.Roles) == 1 {
		return all
	}
	return slices.DeleteFunc(slices.Clone(all), func(n harness.Node) bool { return n.Role != s.file.Clients })
}
