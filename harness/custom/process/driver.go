// Package process drives a client program written in any language. It starts one process per
// connection. The process reads operations from standard input and writes their results to standard
// output, one line of JSON each. See docs/guides/clients.md for the protocol.
package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/harness/internal/ops"
	"rift/harness/internal/shims"
	"rift/internal/base/lists"
	"rift/internal/base/secret"
	"rift/internal/systemfile"
)

// Functions of the protocol that no workload calls.
const (
	setup = "setup" // called once, when the cluster has formed
	view  = "view"  // returns a node's view of the cluster
)

// Dir is the subdirectory of a run directory that holds the clients' standard error.
const Dir = "clients"

const (
	// patience is how long processes that exit on startup are replaced while their node accepts
	// connections. A database may reject clients at first.
	patience = 10 * time.Second
	// stopTime is how long a process may keep running after its input is closed.
	stopTime = 5 * time.Second
)

// Driver runs the processes of a client program.
type Driver struct {
	// Image must be set before Assist if the client runs in an image.
	Image Image

	file    systemfile.File
	program string              // the path of the first word of the command
	port    uint16              // of the nodes, for clients
	refuses systemfile.Patterns // errors after which an operation definitely had no effect
	// the constants of the same names, except in tests
	patience, stopTime, probeTime time.Duration

	mu    sync.Mutex
	pools map[string]*pool // by node; nil while nothing may be started
	env   []string         // of all processes
	dir   string           // for their standard error
	path  string           // of the program that they run, which may be behind a shim
	stock stock            // of each pool
	guard *guard           // nil in a simulation, which ends all processes itself
	views map[string]*viewer

	trouble trouble
	silence silence
}

// New returns the driver for a system file with a client program. It fails if the program does not
// exist.
func New(f systemfile.File) (*Driver, error) {
	if len(f.Client.Command) == 0 {
		return nil, errors.New("client: the command is empty")
	}
	program, err := find(f.Client.Command[0], filepath.Dir(f.Path))
	if err != nil && !f.Client.Saved && !f.Client.InImage {
		return nil, fmt.Errorf("client: %w", err)
	}
	refuses, err := systemfile.Compile(f.Client.Fail)
	if err != nil {
		return nil, fmt.Errorf("fail: %w", err)
	}
	d := &Driver{file: f, program: cmp.Or(program, f.Client.Command[0]), refuses: refuses, patience: patience, stopTime: stopTime, probeTime: probeTime}
	d.trouble.client = strings.Join(f.Client.Command, " ")
	d.port = f.ClientPorts().Client
	return d, nil
}

// find returns the path of a program. A name with a slash is a file; relative ones start at dir.
func find(name, dir string) (string, error) {
	if strings.Contains(name, "/") && !filepath.IsAbs(name) {
		var err error
		if name, err = filepath.Abs(filepath.Join(dir, name)); err != nil {
			return "", err
		}
	}
	return exec.LookPath(name)
}

// Functions returns the operations that the client supports.
func (d *Driver) Functions() []string {
	if len(d.file.Client.Functions) == 0 && len(d.file.Operations) == 0 {
		return []string{"read", "write"}
	}
	return slices.DeleteFunc(slices.Clone(d.file.Client.Functions), func(f string) bool { return f == setup || f == view })
}

// An Image is an unpacked container image.
type Image struct {
	Dir string
	Env []string // with PATH
}

// has reports whether the client has one of the protocol's own functions.
func (d *Driver) has(f string) bool { return slices.Contains(d.file.Client.Functions, f) }

// Assist allows processes to be started. Calling end stops them all.
func (d *Driver) Assist(dir string, all []harness.Node, t history.Test) (end func() error, err error) {
	logs := filepath.Join(dir, Dir)
	if err := os.MkdirAll(logs, 0o755); err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.file.Client.InImage && d.Image.Dir == "" {
		return nil, errors.New("the client runs in the nodes' image, which has not been provided")
	}
	var g *guard
	if t.Cluster != history.Simulated {
		if g, err = newGuard(); err != nil {
			return nil, err
		}
	}
	d.guard, d.dir, d.env = g, logs, append(os.Environ(), d.environment(all, t)...)
	if d.path = d.program; d.file.Client.InImage {
		d.env = slices.Concat(d.Image.Env, d.environment(all, t))
	} else {
		d.path = shims.Resolve(d.program, filepath.Dir(d.file.Path))
	}
	d.stock = stockFor(t, len(all))
	d.pools, d.views = make(map[string]*pool), make(map[string]*viewer)
	d.trouble.reset()
	d.silence.reset(filepath.Join(dir, history.SilenceFile))
	return d.end, nil
}

// end stops all processes, and returns any protocol violations.
func (d *Driver) end() error {
	d.mu.Lock()
	pools, views := d.pools, d.views
	d.pools, d.views = nil, nil
	d.mu.Unlock()
	for _, v := range views {
		v.close()
	}
	var ending sync.WaitGroup
	for _, p := range pools {
		ending.Go(p.close)
	}
	ending.Wait()
	return errors.Join(d.guard.close(), d.trouble.err(), d.silence.failure())
}

// environment returns the variables that all processes have.
func (d *Driver) environment(all []harness.Node, t history.Test) []string {
	nodes := lists.Map(all, func(n harness.Node) string { return n.Name + "=" + d.address(n) })
	env := []string{"NODES=" + strings.Join(nodes, ",")}
	if d.has("txn") && ops.HasLists(t) {
		env = append(env, "TXN_KEYS=lists")
	} else if d.has("txn") {
		env = append(env, "TXN_KEYS=registers")
	}
	for name, value := range d.file.OptionVariables(t.Options) {
		env = append(env, name+"="+value)
	}
	return env
}

func (d *Driver) address(n harness.Node) string { return fmt.Sprintf("%s:%d", n.IP, d.port) }

// pool returns the processes for a node.
func (d *Driver) pool(ctx context.Context, n harness.Node) (*pool, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.pools == nil {
		return nil, errors.New("cannot start a client after the run has finished")
	}
	p := d.pools[n.Name]
	if p == nil {
		args := slices.Clone(d.file.Client.Command)
		if d.path != d.program {
			args[0] = d.path // an interpreter finds its libraries by this name
		}
		p = &pool{driver: d, node: n, stock: d.stock, used: make(map[*child]bool), launch: launch{
			path: d.path, args: args, dir: filepath.Dir(d.file.Path),
			env:   append(slices.Clip(d.env), "NODE="+n.Name, "ADDRESS="+d.address(n)),
			log:   filepath.Join(d.dir, n.Name+".log"),
			guard: d.guard, image: d.Image.Dir, secrets: secret.FromContext(ctx),
		}}
		d.pools[n.Name] = p
		go p.fill()
	}
	return p, nil
}

// Open returns a client, which gets its process on first use.
func (d *Driver) Open(ctx context.Context, n harness.Node, _ history.Test) (harness.Client, error) {
	p, err := d.pool(ctx, n)
	if err != nil {
		return nil, err
	}
	return &client{pool: p}, nil
}

// Prepare calls the client's setup function, if it has one, and starts the first processes. It
// fails if the program does not follow the protocol.
func (d *Driver) Prepare(ctx context.Context, all []harness.Node, t history.Test) error {
	for _, n := range all {
		p, err := d.pool(ctx, n)
		if err != nil {
			return err
		}
		if err := p.awaitFirst(ctx); err != nil {
			return host.Blame(n.Name, fmt.Errorf("client for %s: %w", n.Name, err))
		}
	}
	if d.has(setup) {
		c, err := d.Open(ctx, all[0], t)
		if err != nil {
			return err
		}
		defer c.Close()
		if _, err := c.Invoke(ctx, history.Op{F: setup}); err != nil {
			return host.Blame(all[0].Name, fmt.Errorf("setup on %s: %w", all[0].Name, err))
		}
	}
	d.trouble.served.Store(true)
	return nil
}
