package web

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"

	"rift/harness"
	"rift/harness/internal/attempt"
	"rift/harness/internal/directory"
	"rift/harness/internal/ops"
	"rift/harness/internal/unary"
	"rift/internal/systemfile"
)

// admin is the function of the requests in admin operations.
const admin = "admin"

// Admin sends the requests of a system file's admin operations to the nodes' client port, whichever
// protocol the clients use.
type Admin struct {
	File  systemfile.File
	Nodes directory.Directory // to which redirects may lead
}

// Send sends a request, and returns the body of a successful response.
func (a Admin) Send(ctx context.Context, n harness.Node, q systemfile.Request, variables map[string]string) ([]byte, error) {
	d, err := New(a.File)
	if err != nil {
		return nil, ops.ChangedNothing(err)
	}
	d.nodes = a.Nodes
	r, err := newRequest(admin, q, variables)
	if err != nil {
		return nil, ops.ChangedNothing(err)
	}
	c := d.client(n, nil)
	defer c.Close()
	got, err := c.do(ctx, r, variables)
	return got.body, err
}

func (d *Driver) client(n harness.Node, requests map[string]*request) *client {
	return &client{
		driver: d, base: d.base(n), requests: requests, samples: make(map[string][][]byte),
		grpc: unary.Conn{Address: netip.AddrPortFrom(n.IP, d.port).String(), Dialer: attempt.Dialer(n), TLS: d.tls},
		http: &http.Client{
			Transport:     attempt.Transport(attempt.Dialer(n), d.tls),
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}
}

// adminError returns an error unless the response to an admin request is a success.
func (r *request) adminError(a response, values map[string]string) error {
	inBody, stated := r.errorsIn(a, values)
	switch {
	case r.ok(a) && (len(inBody) == 0 || !stated):
		return nil
	case r.failed(a, inBody):
		return ops.ChangedNothing(errors.New(a.String()))
	}
	return errors.New(a.String())
}

// CheckPath returns an error if path is not a valid path in a JSON response.
func CheckPath(path string) error {
	_, err := parsePlace(path, nil)
	return err
}

// Find returns the JSON value at a path such as .kvs[0].value, or nil if there is none.
func Find(body []byte, path string) (json.RawMessage, error) {
	p, err := parsePlace(path, nil)
	if err != nil {
		return nil, err
	}
	found, err := p.find(stored(body), nil)
	switch {
	case errors.Is(err, errNowhere) || string(found) == "null":
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("no value at %s in %s", path, quote(body))
	}
	return found, nil
}

// Text returns the value at a path as plain text. It is an error if there is none.
func Text(body []byte, path string) (string, error) {
	found, err := Find(body, path)
	if err != nil || found == nil {
		return "", fmt.Errorf("no value at %s in %s", path, quote(body))
	}
	var text string
	if json.Unmarshal(found, &text) != nil {
		return string(found), nil
	}
	return text, nil
}

// JoinChunks returns the bytes in a stream of JSON values, each of which has a piece in base64 at a
// path.
func JoinChunks(stream []byte, path string) (joined []byte, err error) {
	for values := json.NewDecoder(bytes.NewReader(stream)); values.More(); {
		var value json.RawMessage
		if err := values.Decode(&value); err != nil {
			return nil, fmt.Errorf("invalid JSON in the response: %w", err)
		}
		var piece []byte
		if found, _ := Find(value, path); json.Unmarshal(found, &piece) != nil {
			return nil, fmt.Errorf("no base64 string at %s in %s", path, quote(value))
		}
		joined = append(joined, piece...)
	}
	return joined, nil
}
