package web

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"

	"rift/harness"
	"rift/harness/internal/directory"
	"rift/harness/internal/ops"
	"rift/internal/systemfile"
)

// The functions of the requests in a system file's own operations, and in its checks.
const (
	ownOperation = "operation"
	ownCheck     = "check"
)

// Own sends the requests of a system file's own operations and checks to one node.
type Own struct {
	client   *client
	options  map[string]string
	requests map[string]*request // by the name that Send was given
}

// NewOwn returns a client for a node of a role. Its first request opens the connection. nodes are
// those to which redirects may lead, and options has the variables of the file's options.
func NewOwn(f systemfile.File, role string, n harness.Node, nodes directory.Directory, options map[string]string) (*Own, error) {
	f.Clients, f.Client.HTTP = role, nil
	d, err := New(f)
	if err != nil {
		return nil, err
	}
	d.nodes = nodes
	return &Own{d.client(n, nil), options, make(map[string]*request)}, nil
}

// Close closes the connection.
func (o *Own) Close() error { return o.client.Close() }

// Send sends the request of an operation, with its arguments as variables, and returns the value in
// the response. The name must identify the request.
func (o *Own) Send(ctx context.Context, name string, q systemfile.Request, arguments map[string]string) (json.RawMessage, error) {
	return o.send(ctx, ownOperation, name, q, arguments)
}

// Read is like Send for a check. A missing value is an error, since it would look like lost data.
func (o *Own) Read(ctx context.Context, name string, q systemfile.Request) (json.RawMessage, error) {
	return o.send(ctx, ownCheck, name, q, nil)
}

func (o *Own) send(ctx context.Context, function, name string, q systemfile.Request, arguments map[string]string) (json.RawMessage, error) {
	r, err := o.request(function, name, q, arguments)
	if err != nil {
		return nil, ops.ChangedNothing(err)
	}
	var value json.RawMessage
	a, err := o.client.do(ctx, r, arguments)
	if err == nil && !a.negative {
		value, err = r.value.find(stored(a.body), arguments)
		switch {
		case errors.Is(err, errNowhere) && function == ownOperation:
			value, err = nil, nil
		case err != nil:
			err = ops.Misconfigured{Err: fmt.Errorf("no value at %s in the response %s", r.Value, quote(a.body)), Fix: "correct `value:`"}
		}
	}
	if err != nil && q.Method == http.MethodGet {
		err = ops.ChangedNothing(err)
	}
	if err == nil && value == nil {
		value = json.RawMessage("null")
	}
	return value, err
}

func (o *Own) request(function, name string, q systemfile.Request, arguments map[string]string) (r *request, err error) {
	if r = o.requests[name]; r != nil {
		return r, nil
	}
	variables := make(map[string]string)
	maps.Copy(variables, o.options)
	for variable := range arguments {
		variables[variable] = mark + variable + mark
	}
	if q.Missing == nil && (function == ownCheck || q.Method != http.MethodGet) {
		q.Missing = []int{} // 404 is an error
	}
	if r, err = newRequest(function, q, variables, o.client.driver.file.Client.Fail...); err == nil {
		o.requests[name] = r
	}
	return r, err
}

// classifyOwn is classify for the request of an own operation or a check. What a GET returns is the
// application's data, in which a word such as "failed" means no error.
func (r *request) classifyOwn(a *response, values map[string]string) error {
	var inBody []string
	refused := r.refuses(*a, values)
	if refused || r.Error != nil || r.Method != http.MethodGet && r.function == ownOperation {
		inBody, _ = r.errorsIn(*a, values)
	}
	err := errors.New(a.String())
	switch {
	case r.ok(*a) && len(inBody) == 0:
		return nil
	case r.isMissing(*a, nil, values):
		a.negative = true
		return nil
	case r.failed(*a, inBody) && (!r.ok(*a) || r.Error != nil || refused):
		return ops.ChangedNothing(err)
	case r.function == ownCheck && a.status >= http.StatusBadRequest && a.status <= http.StatusMethodNotAllowed:
		return ops.Misconfigured{Err: err, Fix: "correct the request", Doubtful: a.status == http.StatusNotFound}
	}
	return err
}
