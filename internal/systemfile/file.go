// Package systemfile reads the YAML files with which people describe the systems that they test.
package systemfile

import "time"

// File is what a system's file says. Where the file leaves something out, it has the default. Paths
// in the file start at its folder; here they can be opened from where Rift runs.
type File struct {
	Path string // of the file
	Name string // of the system; default: the file's name without its ending
	Doc  string // a phrase for `rift list`
	// the kinds of node, in the order in which they are started; a file without roles has one,
	// whose name is empty
	Roles    []Role
	MaxNodes int    // of all roles together; 0: no limit
	Clients  string // the role whose nodes clients talk to
	Client   Client
	// what is installed, if the nodes are pods; their only role then runs nothing by itself
	Kubernetes *Kubernetes `json:",omitempty"`
	Options    []Option    // that --set takes
	// what is done once, on the first node that clients talk to, when the cluster has formed
	Setup  Command
	Faults []Fault // of the system's own
	// another version for the fault upgrade: what the role of Clients has as Program, Image,
	// Dockerfile or Debian, with spaces between packages
	Upgrade string
	// what a Docker Compose file says and Rift leaves out, and what is probably misspelt, a line
	// each
	Warnings []string

	OpTimeout time.Duration // after which an operation is indeterminate; 0: that of --op-timeout
	SetupTime time.Duration // in which the cluster must have formed
	// in which the cluster must serve again after the faults in Survives have been healed; 0: no
	// promise
	Recovery time.Duration
	Survives []string // kinds of fault
	// whether it also survives power failures: "true", or the OPTION=VALUE with which it does
	Durable string
	Fatal   []string // regular expressions of lines that no node may log; nil: the defaults
	// an assertion of the system's own code that has to hold at least once does so in each run
	MustHit  bool
	Promises string // the level of isolation that transactions have; empty: strict serializability
}

// Role is one kind of node. Exactly one of Program, Image, Dockerfile and Debian is set.
type Role struct {
	Name  string // empty if the file has no roles
	Nodes int    // default number
	// the nodes one by one, if they differ, as services of a Docker Compose file do; else nil. See
	// Role.Node.
	Each []Role

	Program    string   // path of an executable file on this machine
	Image      string   // of a container, which the engine has
	Dockerfile string   // from which an image is built: a file, or a folder that has one
	Debian     []string // packages of which an image is made

	// path of the program in the image that takes the place of its entrypoint; empty: none does
	Entrypoint string
	Run        Command           // how a node is started
	First      Command           // how the first node is started as long as it has no data; zero: like the others
	User       string            // as whom the node runs, and who owns its data; empty: root
	Env        map[string]string // may use Variables
	// text files that a node gets: path in the node -> text, in which Variables are replaced. The
	// path may use them, too.
	Files map[string]string
	// folders of the image that belong to the node's data; each is a folder in its data directory
	Volumes []string
	Names   []string // by which other nodes find a node, besides its address
	Ports   Ports
	// how other nodes name a node of this role, such as "$NAME=http://$IP:2380"; see Variables
	Address string
	Stop    string  // the signal that asks a node to stop; default: SIGTERM
	Ready   Command // succeeds in a node that serves; zero: the client is asked
	View    string  // the protocol in which nodes are asked who leads; empty: the client is asked
}

// Node returns the role as its node number i, from 0, has it.
func (r Role) Node(i int) Role {
	if i < len(r.Each) {
		return r.Each[i]
	}
	return r
}

// Ports are the TCP ports of a node. Every node has an address of its own, so all have the same.
type Ports struct {
	Client uint16 // for clients
	Peer   uint16 // for other nodes; default: Client
}

// Command is either the arguments of a program, or a script for sh. Both may use Variables. The
// zero Command is none.
type Command struct {
	// of Role.Program, or of the image's entrypoint; or else the program and its arguments
	Args   []string
	Script string
}

// IsZero reports whether there is no command.
func (c Command) IsZero() bool { return len(c.Args) == 0 && c.Script == "" }

// Option is a setting of the system. Its value is in the variable that has the option's name in
// capitals, with _ for -.
type Option struct {
	Name    string
	Default string
	Allowed []string // empty: any
	Doc     string
}

// Fault is a fault of the system's own, which commands put in and take out.
type Fault struct {
	Name, Doc string
	Inject    Command // on the node that was hit
	Heal      Command // on the same node
	// succeeds on the node while the fault is in, and fails when it has been healed
	Prove Command
}

// Client says how clients talk to the system. Exactly one of Command, HTTP, SQL, Redis and Etcd is
// set.
type Client struct {
	Functions []string // what it can do; nil: what the driver can
	// a program that speaks the protocol of docs/clients.md, started in the file's folder
	Command []string
	HTTP    map[string]Request
	SQL     *SQL
	Redis   *Redis
	Etcd    *Etcd
	// regular expressions of errors after which an operation certainly had no effect
	Fail []string
}

// Request is how an operation is carried out over HTTP. Path, Body and Headers may use options and
// RequestVariables.
type Request struct {
	Method  string
	Path    string
	Body    string
	Headers map[string]string
	OK      []int // statuses of success; default: 200 to 299
	Fail    []int // statuses after which nothing has happened
	Missing []int // statuses of a read whose key does not exist; default: 404
	// of a cas, whose comparison did not hold
	Mismatch []int
	// where the value is in the answer, such as .kvs[0].value; empty: all of the answer. After a
	// write or a cas, true stands there if it took effect.
	Value string
	// how the value is encoded in the answer: empty, or "base64"
	Encoding string
	// where the answer to a read has the value's version, for a cas that uses $VERSION: a place
	// such as .kvs[0].version, or a header such as ETag
	Version string
	Follow  bool // redirects, such as those to the leader
}

// SQL says how clients talk to a relational database.
type SQL struct {
	Protocol  string // postgres or mysql
	User      string
	Password  string
	Database  string
	Isolation string // of transactions: read-committed, repeatable-read, serializable; empty: the server's
	// statements that each connection begins with; may use options, as $NAME
	Session []string
	// where a client of a replica goes: empty: nowhere else, or "leader": to the node that the
	// replica follows
	Route string
}

// Redis says how clients talk to a server with Redis' protocol.
type Redis struct{ Password string }

// Etcd says how clients talk to etcd's version 3 API.
type Etcd struct{ Stale bool }

// Variables are what commands, templates and addresses may use, as $NAME or ${NAME}. Scripts have
// them in their environment.
//
// Besides these, each role has one with its name in capitals, which has the addresses of its nodes
// joined by commas; and each option and each entry of Env has one.
var Variables = []struct{ Name, Doc string }{
	{"NAME", "the node's name: n1, n2, ..."},
	{"INDEX", "its number, from 1"},
	{"IP", "its address, the same after restarts"},
	{"DATA", "its data directory"},
	{"ROLE", "its role"},
	{"NODES", "the number of nodes of its role"},
	{"IPS", "the addresses of all nodes of its role, joined by commas"},
	{"FIRST", "the address of the first node of its role; for `run` of that node itself, if it also has `first`: of the second"},
	{"PEERS", "all nodes of its role as their address: says, joined by commas"},
	{"PROGRAM", "the program's path"},
}
