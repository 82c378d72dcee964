// Package web is the client for systems that speak HTTP or gRPC. The system file defines one
// request for each function.
package web

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/directory"
	"rift/harness/internal/host"
	"rift/internal/systemfile"
)

// Functions of a file that no workload calls.
const (
	create = "create" // a cas for a key that does not exist
	setup  = "setup"  // sent once, after the cluster has formed
	view   = "view"   // asks a node who leads
)

// version is the variable that holds the version returned by a read.
const version = "VERSION"

// Driver sends the requests that a system file defines.
type Driver struct {
	file  systemfile.File
	port  uint16
	tls   *tls.Config         // nil: plain HTTP
	nodes directory.Directory // to which redirects may lead

	parsed sync.Map // the results of requests, by their options
	ids    sync.Map // the names of nodes, by the IDs in their views

	responses   sync.Map    // a *knownResponses for each function
	flagsLeader atomic.Bool // the value of a view has been true or false
}

// New returns the driver for a system file with an http or grpc field.
func New(f systemfile.File) (*Driver, error) {
	d := &Driver{file: f, port: f.ClientPorts().Client}
	var err error
	if d.tls, err = f.Client.TLS.Config(); err != nil {
		return nil, err
	}
	_, err = d.requests(history.Test{})
	return d, err
}

// Functions returns the operations for which the system file has requests.
func (d *Driver) Functions() []string {
	all := slices.Sorted(maps.Keys(d.file.Client.HTTP))
	return slices.DeleteFunc(all, func(f string) bool { return f == create || f == setup || f == view })
}

// Locate gives the driver the nodes to which redirects may lead.
func (d *Driver) Locate(nodes directory.Directory) { d.nodes = nodes }

// Assist gives the driver the nodes to which redirects may lead, unless Locate already has.
func (d *Driver) Assist(_ string, all []harness.Node, _ history.Test) (end func() error, err error) {
	d.responses.Clear()
	if d.nodes == nil {
		for _, n := range all {
			d.nodes = append(d.nodes, directory.Entry{Node: n})
		}
	}
	return nil, nil
}

// requests reads all requests, with the options of a test in them.
func (d *Driver) requests(t history.Test) (map[string]*request, error) {
	options := d.file.OptionVariables(t.Options)
	key := fmt.Sprintf("%q", options)
	if all, ok := d.parsed.Load(key); ok {
		return all.(map[string]*request), nil
	}
	all := make(map[string]*request)
	var wrong []error
	for _, f := range slices.Sorted(maps.Keys(d.file.Client.HTTP)) {
		from := d.file.Client.HTTP[f]
		r, err := newRequest(f, from, options, d.file.Client.Fail...)
		if err = cmp.Or(err, CheckCall(d.file, from)); err != nil {
			wrong = append(wrong, fmt.Errorf("%s: %w", r.field(), err))
		}
		all[f] = r
	}
	if len(wrong) > 0 {
		return nil, errors.Join(wrong...)
	}
	if cas := all["cas"]; cas != nil && cas.uses(version) && (all["read"] == nil || !all["read"].tellsVersion()) {
		return nil, fmt.Errorf("%s uses $%s, but %s.read has no `version:`", cas.field(), version, d.file.Client.Protocol().Field)
	}
	d.parsed.Store(key, all)
	return all, nil
}

// Open returns a client. Its first call opens the connection.
func (d *Driver) Open(_ context.Context, n harness.Node, t history.Test) (harness.Client, error) {
	all, err := d.requests(t)
	if err != nil {
		return nil, err
	}
	return d.client(n, all), nil
}

// base returns the URL of a node, without a path.
func (d *Driver) base(n harness.Node) string {
	scheme := "http"
	if d.tls != nil {
		scheme = "https"
	}
	return fmt.Sprintf("%s://%s:%d", scheme, n.IP, d.port)
}

// Prepare sends the setup request, if there is one, to the first node.
func (d *Driver) Prepare(ctx context.Context, all []harness.Node, t history.Test) error {
	if _, ok := d.file.Client.HTTP[setup]; !ok {
		return nil
	}
	c, err := d.Open(ctx, all[0], t)
	if err != nil {
		return err
	}
	defer c.Close()
	if _, err := c.Invoke(ctx, history.Op{F: setup}); err != nil {
		return host.Blame(all[0].Name, fmt.Errorf("setup on %s: %w", all[0].Name, err))
	}
	return nil
}
