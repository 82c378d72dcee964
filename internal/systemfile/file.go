// Package systemfile reads system files, the YAML files that describe a system under test: what its
// nodes run, how to start them, and how clients talk to them. A Docker Compose file can stand in
// for a system file, or supply its nodes.
//
// [Read] validates a file and returns a [File] with all defaults filled in. Package harness/custom
// runs it. The format is defined by the tables in fields.go, from which [Schema] and [Fields] are
// generated, and is documented in docs/reference/system-file.md.
package systemfile

import (
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/container/containerspec"
	"rift/internal/base/secret"
	"rift/internal/history/faultclass"
)

// A File is a validated system file with its defaults filled in. Paths are written relative to the
// file's directory; here they are resolved, and can be opened from the working directory.
type File struct {
	Path string // of the file
	Name string // of the system; default: the file name without its extension
	Doc  string // a short description for `rift list`
	// the command under test, and its check; if Command is not nil, the fields below are zero
	Command []string `json:",omitempty"`
	Check   string   `json:",omitempty"`
	// the kinds of node, in start order; a file without roles has one, with an empty name
	Roles    []Role
	MaxNodes int    // of all roles together, apart from the S3 service; 0: no limit
	Clients  string // the role that clients connect to
	Client   Client
	// what to install, if the nodes are pods; the only role then has nothing to run
	Kubernetes *Kubernetes `json:",omitempty"`
	Options    []Option    // for --set
	// runs once, on the first node that clients connect to, after the cluster has formed
	Setup Command
	// forms the cluster; runs once, on the same node, before the nodes have to serve
	Init Command `json:",omitzero"`
	// joins a node to the cluster; runs on each other such node after Init, and on a new member
	Join   []Step  `json:",omitempty"`
	Faults []Fault // custom faults

	Operations []OwnOperation `json:",omitempty"`
	Checks     []Check        `json:",omitempty"`
	// the directory of the test templates, relative to the file's, or InImages; may be empty
	Templates string   `json:",omitempty"`
	Exempt    []string `json:",omitempty"` // the roles that no fault hits
	// the roles whose links alone get faults
	Dependencies []string `json:",omitempty"`

	Admin   []Operation `json:",omitempty"`
	Members *Members    `json:",omitempty"` // nil: the members and the leader cannot be changed
	Backup  *Backup     `json:",omitempty"` // nil: there are no backups
	Recover *Recover    `json:",omitempty"` // nil: the cluster must recover by itself
	Vary    Vary        `json:",omitzero"`

	Design history.Design `json:",omitzero"` // of its replication

	// the version that the upgrade fault installs; it replaces the Program, Image, Dockerfile or
	// Debian (space-separated) of the role named by Clients
	Upgrade string
	// one line for each part of a Compose file that is ignored, and for each likely misspelling
	Warnings []string
	// the addresses and subnets that a Docker Compose file gives its services
	FixedIPs []FixedIP `json:",omitempty"`
	// values from the environment and from other files that may be secrets; see File.Secrets
	Given secret.Set `json:"-"`

	OpTimeout time.Duration // after which an operation is indeterminate; 0: use --op-timeout
	SetupTime time.Duration // how long the cluster may take to form
	// when a simulation begins; zero: Rift chooses
	Date time.Time `json:",omitzero"`
	// how soon the cluster must serve after the faults in Survives are healed; 0: no guarantee
	Recovery time.Duration
	Survives []string // fault kinds
	// the classes of faults for which survives says that the system promises nothing
	Unpromised faultclass.Set `json:",omitempty"`
	// whether it also survives power failures: "true", or the OPTION=VALUE with which it does
	Durable string
	// whether the cluster needs an operator once it has lost its majority
	KeepQuorum bool `json:",omitempty"`
	// whether a node detects damage to its files, and never serves damaged data
	Checksums bool     `json:",omitempty"`
	Fatal     []string // regular expressions of lines that no node may log; nil: the defaults
	// whether every run must hit each of the system's sometimes and reachable assertions
	MustHit bool
	// regular expressions of additional lines with which a node deliberately stops
	Stops []string `json:",omitempty"`
	// a regular expression for the log line with the store's version
	VersionLine string `json:",omitempty"`
	// where the nodes log their elections and states
	Invariants history.Invariants `json:",omitzero"`
	// arguments for the checkers, as with --model-arg
	Model    map[string]string `json:",omitempty"`
	Pace     string            `json:",omitempty"` // as with --pace; empty: its default
	Promises string            // the guaranteed isolation level; empty: strict serializability
}

// A FixedIP is an address from a Compose file. Wherever it appears, it stands for a node's address.
type FixedIP struct {
	IP     string
	Subnet string `json:",omitempty"` // stands for the run's subnet
	Role   string
	Index  int // of the node in its role, from 0
}

// HasFormingSteps reports whether the nodes form a cluster only through Init or Join.
func (f File) HasFormingSteps() bool { return !f.Init.IsZero() || f.Join != nil }

// ClientImage returns the name of the image of the nodes that clients connect to, or "" if they
// have none.
func (f File) ClientImage() string {
	for _, r := range f.Roles {
		if r.Name == f.Clients {
			return r.ImageName()
		}
	}
	return ""
}

// Containers returns all roles, their individual nodes, and their jobs.
func (f File) Containers() (all []Role) {
	f.EachContainer(func(r *Role) { all = append(all, *r) })
	return all
}

// EachContainer calls visit for all roles, their individual nodes, and their jobs. Changes that
// visit makes do not affect copies of the file.
func (f *File) EachContainer(visit func(*Role)) { f.Roles = visitRoles(f.Roles, visit) }

func visitRoles(roles []Role, visit func(*Role)) []Role {
	roles = slices.Clone(roles)
	for i := range roles {
		r := &roles[i]
		visit(r)
		r.Each, r.Before, r.After = visitRoles(r.Each, visit), visitRoles(r.Before, visit), visitRoles(r.After, visit)
	}
	return roles
}

// Role is one kind of node. Exactly one of Program, Image, Dockerfile, Debian and Service is set.
type Role struct {
	Name  string // empty if the file has no roles
	Nodes int    // default number
	// the individual nodes if they differ, as Compose services do; otherwise nil. See [Role.Node].
	Each []Role

	Program    string   // path of an executable file on this machine
	Image      string   // a container image
	Dockerfile string   // a Dockerfile, or its directory
	Debian     []string // packages to build an image from
	Service    string   `json:",omitempty"` // a server that is part of Rift
	Buckets    []string `json:",omitempty"` // of that service

	Build    *containerspec.Build `json:",omitempty"` // of Dockerfile; nil: the defaults
	Platform string               `json:",omitempty"` // of the image, such as linux/amd64; empty: the engine's
	// identifies the content that Image had in its registry when a run used it; may be empty
	Pin       string                `json:",omitempty"`
	Container containerspec.Options `json:",omitzero"`
	// jobs that run once: before a node's first start, and after that of the role's last node
	Before, After []Role `json:",omitempty"`

	// path of a program in the image that replaces its entrypoint; may be empty
	Entrypoint string
	Run        Command // how a node is started
	First      Command // how the first node is started while it has no data; zero: like the others
	// the script that First runs before Run; empty if the file has none
	Create string            `json:",omitempty"`
	User   string            // runs the node and owns its data; empty: root
	Env    map[string]string // may use Variables
	// text files that a node gets: path in the node -> text, in which Variables are replaced. The
	// path may use them, too.
	Files map[string]string
	// directories that belong to the node's data besides the image's own volumes
	Volumes []string
	Names   []string // host names under which other nodes can reach a node
	Ports   Ports
	// how other nodes name a node of this role, such as "$NAME=http://$IP:2380"; see Variables
	Address string
	Stop    string  // the signal that asks a node to stop; default: SIGTERM
	Ready   Command // succeeds on a node that is serving; zero: try the client
	View    string  // the protocol for asking who the leader is; empty: ask the client

	// how the queries of operations and checks reach the role; at most one is set
	SQL   *SQL   `json:",omitempty"`
	Redis *Redis `json:",omitempty"`
}

// Node returns the settings of the role's node i, counting from 0.
func (r Role) Node(i int) Role {
	if i < len(r.Each) {
		return r.Each[i]
	}
	return r
}

// ImageName describes the image that the role's nodes run. It is empty if they run a program.
func (r Role) ImageName() (name string) {
	switch {
	case r.Image != "":
		name = r.Image
	case r.Dockerfile != "" && r.Build != nil:
		name = "dockerfile " + r.Dockerfile + " of " + r.Build.Name
	case r.Dockerfile != "":
		name = "dockerfile " + r.Dockerfile
	case len(r.Debian) > 0:
		name = "debian " + strings.Join(r.Debian, " ")
	}
	if r.Platform != "" {
		name += " for " + r.Platform
	}
	return name
}

// Ports are the TCP ports of a node. Each node has its own address, so all use the same ports. They
// are 0 if a Compose file lists none.
type Ports struct {
	Client uint16 // for clients
	Peer   uint16 // for other nodes; default: Client
}

// A Command is either a list of arguments or a script for sh. Both may use [Variables]. The zero
// Command means that there is none.
type Command struct {
	// of Role.Program, or of the image's entrypoint; or else the program and its arguments
	Args   []string
	Script string
}

// IsZero reports whether there is no command.
func (c Command) IsZero() bool { return len(c.Args) == 0 && c.Script == "" }

// An Option is a setting of the system. Its value is in a variable with the same name in uppercase,
// with _ for -.
type Option struct {
	Name    string
	Default string
	Allowed []string // empty: any
	Doc     string
	Vary    Values `json:",omitempty"` // what swarms pick from; nil: they keep the default
}

// A Fault is a custom fault, injected and healed by commands.
type Fault struct {
	Name, Doc string
	Inject    Command // runs on the target node
	Heal      Command // runs on the same node
	// succeeds on the node while the fault is active, and fails once it is healed
	Prove Command
}

// Variables lists the built-in variables that commands, templates and addresses may use, as $NAME
// or ${NAME}. Scripts get them as environment variables.
//
// In addition, each role has a variable, named like the role in uppercase, with the comma-separated
// addresses of its nodes. Each option and each entry of Env is also a variable.
var Variables = []struct{ Name, Doc string }{
	{"NAME", "the node's name: n1, n2, ..."},
	{"INDEX", "its number, starting at 1"},
	{"IP", "its address, which survives restarts"},
	{"DATA", "its data directory"},
	{"ROLE", "its role"},
	{"NODES", "the number of nodes in its role"},
	{"IPS", "the addresses of all nodes in its role, separated by commas"},
	{"FIRST", "the address of the first node in its role; if the role has `first`, the first node's own `run` gets the second node's address"},
	{"PEERS", "all nodes in its role, each formatted by the field `address`, separated by commas"},
	{"OTHERS", "the same as $PEERS, without the node itself"},
	{"PROGRAM", "the program's path"},
}
