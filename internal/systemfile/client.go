package systemfile

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"rift/internal/base/lists"
	"rift/internal/base/yamlconf"
)

// Client describes how clients talk to the system. Exactly one of Command, HTTP, SQL, Redis and
// Etcd is set.
type Client struct {
	Functions []string // the supported functions; nil: all that the driver supports
	// a program that speaks the protocol of docs/guides/clients.md, started in the file's directory
	Command []string
	// InImage means that the program runs in the image of the nodes that clients connect to.
	InImage bool               `json:",omitempty"`
	HTTP    map[string]Request // by function, from the field http or, if GRPC is set, from grpc
	GRPC    bool               `json:",omitempty"`
	// Proto describes the gRPC services; see [CompileProto]. If it is nil, the nodes do.
	Proto []byte `json:",omitempty"`
	SQL   *SQL
	Redis *Redis
	Etcd  *Etcd
	// regular expressions of errors that mean an operation definitely had no effect
	Fail []string
	TLS  *TLS `json:",omitempty"` // nil: connections are not encrypted
	// Saved means that a simulated run has saved the program, so this machine need not have it.
	Saved bool `json:"-"`
}

// TLS describes how clients encrypt connections. CA, Cert and Key are in PEM format.
type TLS struct {
	CA string // must have signed the nodes' certificates; empty: any certificate is accepted
	// the name that clients request; if CA is set, the certificates must have it
	ServerName string
	Cert, Key  string // the client certificate; empty: none
}

// Request describes the HTTP request or the gRPC call for an operation. Path, Body and Headers may
// use options and [RequestVariables].
type Request struct {
	Method  string
	Path    string
	Body    string
	Headers map[string]string
	OK      []int // statuses that mean success; default: 200 to 299
	Fail    []int // statuses that mean the operation had no effect
	Missing []int // statuses of a read whose key does not exist; default: 404
	// statuses of a cas whose comparison failed
	Mismatch []int
	// regular expressions of error responses that mean the same as those statuses
	FailText, MissingText, MismatchText []string `json:",omitempty"`
	// where a successful response may have an error, such as .error; nil: in the usual places
	Error []string `json:",omitempty"`
	// what the path Value holds if a write or a cas took effect; empty: true, or a positive number
	Success string `json:",omitempty"`
	// what some paths hold in each response that is no error, such as "true" at .success
	Requires map[string]string `json:",omitempty"`
	// where the value is in the response, such as .kvs[0].value; empty: all of the response
	Value string
	// how the value is encoded in the response: empty, or "base64"
	Encoding string
	// where a read's response has the value's version, for a cas that uses $VERSION: a JSON path
	// such as .kvs[0].version, or a header such as ETag
	Version string
	Follow  bool // whether to follow redirects, such as those to the leader
	// where the response to a view has the node's term, its position in the sequence of changes,
	// and the hash of its data at that position
	Term, Revision, Hash string `json:",omitempty"`
	// where that response has the node's own ID, if it names the leader by one
	ID string `json:",omitempty"`
}

// SQL describes how clients talk to a relational database.
type SQL struct {
	Protocol  string // postgres or mysql
	User      string
	Password  string
	Database  string
	Isolation string // of transactions: read-committed, repeatable-read, serializable; empty: the server's
	// statements to run at the start of each connection; may use options, as $NAME
	Session []string
	// "leader": clients of a replica reconnect to the node that it follows; empty: they stay
	Route string
}

// Redis describes how clients talk to a server that speaks the Redis protocol.
type Redis struct {
	Password string
	User     string `json:",omitempty"` // empty: the default user
	// the name under which sentinels know the primary; empty: the only one that they monitor
	Master string `json:",omitempty"`
	Stale  bool   `json:",omitempty"` // whether replicas serve the reads of their clients
	// how many replicas must confirm each write: a number, or an option's variable; empty: none
	Wait string `json:",omitempty"`
}

// RedisWait returns how many replicas must confirm each write of the Redis client, with the given
// options.
func (f File) RedisWait(options map[string]string) (int, error) {
	text, err := Expand(cmp.Or(f.Client.Redis.Wait, "0"), f.OptionVariables(options))
	if err != nil {
		return 0, err
	}
	n, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return 0, fmt.Errorf("invalid wait %q: must be a number of replicas", text)
	}
	return int(n), nil
}

// Etcd describes how clients talk to etcd's v3 API.
type Etcd struct {
	Stale bool
	Users bool `json:",omitempty"` // the client may turn on authentication
}

// Config returns the TLS configuration for clients, or nil if t is nil.
//
// Node addresses change from run to run, so no certificate can name them. Certificates are
// therefore verified only against CA and ServerName, if those are set.
func (t *TLS) Config() (*tls.Config, error) {
	if t == nil {
		return nil, nil
	}
	c := &tls.Config{ServerName: t.ServerName, InsecureSkipVerify: true}
	if t.Cert != "" {
		pair, err := tls.X509KeyPair([]byte(t.Cert), []byte(t.Key))
		if err != nil {
			return nil, fmt.Errorf("invalid tls.cert or tls.key: %w", err)
		}
		c.Certificates = []tls.Certificate{pair}
	}
	if t.CA == "" {
		return c, nil
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(t.CA)) {
		return nil, errors.New("invalid tls.ca: it contains no certificate")
	}
	c.VerifyConnection = func(s tls.ConnectionState) error {
		o := x509.VerifyOptions{Roots: roots, DNSName: t.ServerName, Intermediates: x509.NewCertPool()}
		for _, cert := range s.PeerCertificates[1:] {
			o.Intermediates.AddCert(cert)
		}
		_, err := s.PeerCertificates[0].Verify(o)
		return err
	}
	return c, nil
}

// ClientPorts returns the ports of the nodes that clients talk to.
func (f File) ClientPorts() Ports {
	return lists.First(f.Roles, func(r Role) bool { return r.Name == f.Clients }).Ports
}

// TellsLeader reports whether the client can ask a node for the leader. A view request with a
// revision and no value only asks for the node's position.
func (c Client) TellsLeader() bool {
	if q, ok := c.HTTP["view"]; ok {
		return q.Value != "" || q.Revision == ""
	}
	return c.Protocol().Name != "" || slices.Contains(c.Functions, "view")
}

// client fills in the defaults of the client.
func (r *reader) client(f *File) {
	given := r.only("", drivers)
	c, limited := &f.Client, fieldsWhere(func(p Protocol) bool { return p.Functions })
	switch {
	case len(given) == 0 && (r.Has("operations") || r.Has("templates")):
	case len(given) == 0:
		r.ErrorAt(1, "", "no client: set one of %s to say how clients talk to the nodes", strings.Join(drivers, ", "))
	case given[0] == "client":
		if len(c.Functions) == 0 && len(f.Operations) == 0 {
			c.Functions = []string{"read", "write"}
		}
		r.clientProgram(f)
	case f.Client.InImage:
		r.Errorf("client-in-image", "only allowed with client: %s is built into Rift", given[0])
	case r.Has("functions") && !slices.Contains(limited, given[0]):
		r.Errorf("functions", "only allowed with %s: the functions of %s are already known", strings.Join(limited, ", "), given[0])
	}
	for function, q := range c.HTTP {
		at := yamlconf.Join(c.Protocol().Field, function)
		switch r.call(at, q); {
		case r.FailedWithin(at):
		case q.Path == "" && c.GRPC:
			r.Errorf(at, "no method: set call, as in {call: Shelf/Load}")
		case q.IsCall() && function == "read" && q.Value == "":
			r.Errorf(at, "no value: set it to a field of the response, as in value: .content")
		case q.Path == "":
			r.Errorf(at, "no path: set one of %s", strings.Join(methods, ", "))
		case function != "view" && q.ID+q.Term+q.Revision+q.Hash != "":
			r.Errorf(at, "id, term, revision and hash are only allowed in %s.view", c.Protocol().Field)
		case q.Hash != "" && q.Revision == "":
			r.Errorf(yamlconf.Join(at, "hash"), "needs revision: only hashes at the same position can be compared")
		}
	}
	r.encryption(c)
	if c.SQL != nil && c.SQL.Protocol == "" && !r.FailedWithin("sql") {
		r.ErrorAt(r.Line("sql"), "sql.protocol", "missing: must be one of %s", strings.Join(protocols, ", "))
	}
	if c.SQL != nil && !slices.ContainsFunc(f.Options, func(o Option) bool { return o.Name == "isolation" }) {
		f.Options = append(f.Options, Option{
			Name: "isolation", Default: c.SQL.Isolation, Allowed: isolations, Doc: "the isolation level of transactions",
		})
	}
	if c.SQL != nil && !slices.ContainsFunc(f.Options, func(o Option) bool { return o.Name == "access" }) {
		f.Options = append(f.Options, Option{
			Name: "access", Allowed: accesses, Doc: "how transactions find their rows; by default the seed picks",
		})
	}
}

// encryption checks that the clients can use TLS as the file says.
func (r *reader) encryption(c *Client) {
	switch {
	case c.TLS == nil || r.FailedWithin("tls"):
	case c.Protocol().Field != "" && !c.Protocol().TLS:
		r.Errorf("tls", "only supported with %s", strings.Join(fieldsWhere(func(p Protocol) bool { return p.TLS }), ", "))
	case (c.TLS.Cert == "") != (c.TLS.Key == ""):
		r.Errorf("tls", "cert and key must be set together")
	}
}

// script matches the script argument of an interpreter.
var script = regexp.MustCompile(`^[^-]\S*\.[a-z]+$`)

// clientProgram checks that the client's program exists. It runs in the file's directory.
func (r *reader) clientProgram(f *File) {
	if len(f.Client.Command) == 0 || r.Failed("client") {
		return
	}
	name := f.Client.Command[0]
	switch hasImage := f.ClientImage() != ""; {
	case f.Client.InImage && !hasImage:
		r.Errorf("client-in-image", "the nodes that clients connect to have no image")
	case f.Client.InImage && (filepath.IsAbs(name) || !strings.Contains(name, "/")):
	case !strings.Contains(name, "/"):
		if _, err := exec.LookPath(name); err != nil && hasImage {
			r.Errorf("client", "cannot find %q in $PATH; for a program of the nodes' image, add client-in-image: true, and for one next to this file, write ./%s", name, name)
		} else if err != nil {
			r.Errorf("client", "cannot find %q in $PATH; for a program next to this file, write ./%s", name, name)
		}
	default:
		f.Client.Command[0] = r.findProgram("client", name)
	}
	if len(f.Client.Command) == 2 && script.MatchString(f.Client.Command[1]) {
		r.FindFile("client", f.Client.Command[1])
	}
}

// Patterns are regular expressions, of which any may match.
type Patterns []*regexp.Regexp

// Compile compiles a list of regular expressions, such as a client's Fail.
func Compile(texts []string) (all Patterns, err error) {
	for _, text := range texts {
		p, err := regexp.Compile(text)
		if err != nil {
			return nil, err
		}
		all = append(all, p)
	}
	return all, nil
}

// Match reports whether a pattern matches one of the texts.
func (all Patterns) Match(texts ...string) bool {
	return slices.ContainsFunc(all, func(p *regexp.Regexp) bool { return slices.ContainsFunc(texts, p.MatchString) })
}
