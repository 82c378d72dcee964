// Package sql is the client for databases that speak the PostgreSQL or MySQL protocol.
//
// Each client has one connection to its node, and each call makes one attempt. An error wraps
// [harness.ErrDidNotHappen] only if the call definitely had no effect.
package sql

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/directory"
	"rift/harness/internal/ops"
	"rift/internal/systemfile"
)

// OptionIsolation is the option that sets the transactions' isolation level.
const OptionIsolation = "isolation"

// routeLeader is the route on which clients of a replica go to the node that it follows.
const routeLeader = "leader"

// Driver opens clients for the nodes of one system.
type Driver struct {
	systemfile.SQL
	port     uint16
	options  []systemfile.Option
	refuses  systemfile.Patterns // definite failures listed in the system file
	tls      *tls.Config
	nodes    directory.Directory // that replicas may follow
	refusals refusals
	dialect
}

// dialect holds what differs between PostgreSQL and MySQL.
type dialect struct {
	// dial connects to a database; an empty one is none.
	dial       func(ctx context.Context, a account, n harness.Node) (connection, error)
	statements map[string]string // by their names in statements.go
	view       func(ctx context.Context, c connection, n harness.Node) (history.View, error)
	// leader returns the name or address of the node that a replica follows, or "" for a node that
	// accepts writes. It is nil if the dialect cannot find out.
	leader func(ctx context.Context, c connection) (string, error)
}

// account is how clients log in.
type account struct {
	user, password, database string
	port                     uint16
	tls                      *tls.Config // nil: connections are not encrypted
}

// New returns the driver for a system file with an sql field.
func New(f systemfile.File) (*Driver, error) {
	if f.Client.SQL == nil {
		return nil, fmt.Errorf("%s: sql is required", f.Path)
	}
	d := &Driver{SQL: *f.Client.SQL, options: f.Options}
	switch d.Protocol {
	case "postgres":
		d.dialect, d.port = postgres, 5432
		d.User, d.Database = cmp.Or(d.User, "postgres"), cmp.Or(d.Database, "postgres")
	case "mysql":
		d.dialect, d.port = mysql, 3306
		d.User, d.Database = cmp.Or(d.User, "root"), cmp.Or(d.Database, "rift")
	default:
		return nil, fmt.Errorf("%s: invalid sql.protocol %q: must be postgres or mysql", f.Path, d.Protocol)
	}
	var err error
	if d.refuses, err = systemfile.Compile(f.Client.Fail); err != nil {
		return nil, fmt.Errorf("%s: fail: %w", f.Path, err)
	}
	if d.Route == routeLeader && d.leader == nil {
		return nil, fmt.Errorf("%s: invalid sql.route %q: requires protocol postgres", f.Path, d.Route)
	}
	d.port = cmp.Or(f.ClientPorts().Client, d.port)
	d.tls, err = f.Client.TLS.Config()
	return d, err
}

// Locate gives the driver the nodes that replicas may follow.
func (d *Driver) Locate(nodes directory.Directory) { d.nodes = nodes }

// Functions returns the operations that the client supports. Reads on replicas differ from others
// only if those go to the leader.
func (d *Driver) Functions() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(functions)), func(f string) bool { return f == replicaTxn && d.Route != routeLeader })
}

// Open returns a client. Its first call opens the connection.
func (d *Driver) Open(_ context.Context, n harness.Node, t history.Test) (harness.Client, error) {
	session, err := d.session(t)
	if err != nil {
		return nil, err
	}
	c := &client{driver: d, node: n, session: session, layout: layoutOf(t)}
	if d.Route == routeLeader {
		// A PostgreSQL replica refuses serializable transactions, but has snapshots.
		snapshots := append(slices.Clone(session), d.statements[setIsolation]+"REPEATABLE READ")
		c.replica = &client{driver: d, node: n, session: snapshots, layout: c.layout, stays: true}
	}
	return c, nil
}

// session returns the statements with which a connection begins.
func (d *Driver) session(t history.Test) ([]string, error) {
	variables := systemfile.File{Options: d.options}.OptionVariables(t.Options)
	var all []string
	if level := cmp.Or(t.Options[OptionIsolation], variables["ISOLATION"], d.Isolation); level != "" {
		all = append(all, d.statements[setIsolation]+strings.ToUpper(strings.ReplaceAll(level, "-", " ")))
	}
	for _, s := range d.Session {
		statement, err := systemfile.Expand(s, variables)
		if err != nil {
			return nil, fmt.Errorf("sql.session: %w", err)
		}
		all = append(all, statement)
	}
	return all, nil
}

// account returns how clients log in.
func (d *Driver) account() account { return account{d.User, d.Password, d.Database, d.port, d.tls} }

// View returns the state that a node reports.
func (d *Driver) View(ctx context.Context, n harness.Node) (history.View, error) {
	a := d.account()
	if d.Protocol == "mysql" {
		a.database = "" // it may not be there yet
	}
	c, err := d.connect(ctx, a, n)
	if hopeless(err) {
		err = ops.Misconfigured{Err: err, Fix: "set `user:`, `password:` and `database:` in sql, or let the server accept clients from other hosts"}
	}
	if err != nil {
		return history.View{}, err
	}
	defer c.close()
	return d.view(ctx, c, n)
}

// Describe returns the server's version, if it reports one.
func (d *Driver) Describe(ctx context.Context, n harness.Node) (map[string]string, error) {
	var rows [][]string
	if text, err := d.Query(ctx, n, "SELECT version()"); err != nil || json.Unmarshal(text, &rows) != nil || len(rows) == 0 || len(rows[0]) == 0 {
		return nil, nil // the test does not depend on it
	}
	version, _, _ := strings.Cut(rows[0][0], " on ") // PostgreSQL adds its platform and compiler
	return map[string]string{"database": version}, nil
}

// Query runs a statement on the node itself, and returns its rows as a JSON array of arrays.
func (d *Driver) Query(ctx context.Context, n harness.Node, statement string) ([]byte, error) {
	c, err := d.connect(ctx, d.account(), n)
	if err != nil {
		return nil, ops.ChangedNothing(err)
	}
	defer c.close()
	got, err := c.exec(ctx, statement)
	if err != nil {
		return nil, err
	}
	return json.Marshal(got.cells(func(text string) any { return text }))
}

// connection is one connection to a server.
type connection interface {
	// exec executes one statement with string parameters.
	exec(ctx context.Context, statement string, parameters ...string) (result, error)
	// usable reports whether the connection can take another statement.
	usable() bool
	close()
}
