package scenario

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/grpc"

	"rift/harness/internal/attempt"
	"rift/internal/base/lists"
)

// A Client runs scenarios on one node, one at a time.
type Client struct {
	Address string
	Dialer  *net.Dialer
	TLS     *tls.Config // nil for none

	requests *attempt.Connection
	conn     *grpc.ClientConn
}

// Close closes the client's connections.
func (c *Client) Close() {
	if c.requests != nil {
		c.requests.Close()
	}
	if c.conn != nil {
		c.conn.Close()
	}
	c.requests, c.conn = nil, nil
}

// connect returns a new HTTP connection. Its first request opens it.
func (c *Client) connect() *attempt.Connection {
	return &attempt.Connection{Base: "http://" + c.Address, HTTP: &http.Client{Transport: attempt.Transport(c.Dialer, c.TLS)}}
}

// A session is the state of one run of a scenario.
type session struct {
	*Client
	token   string
	header  http.Header // of the next request
	streams map[string]stream
}

// A stream is an open stream of messages.
type stream struct {
	send func(message string) error
	recv func() (response, error)
}

// do performs a step.
func (s *session) do(ctx context.Context, verb, rest string) (got response, err error) {
	first, more, _ := strings.Cut(rest, " ")
	switch verb {
	case "as":
		s.token = rest
	case "header":
		if s.header == nil {
			s.header = http.Header{}
		}
		s.header.Set(first, more)
	case "call":
		call, err := s.openGRPC(ctx, first, more)
		if err != nil {
			return got, err
		}
		return call.recv()
	case "open":
		if target, argument, _ := strings.Cut(more, " "); target == http.MethodGet {
			s.streams[first], err = s.openEvents(ctx, argument)
		} else {
			s.streams[first], err = s.openGRPC(ctx, target, argument)
		}
	case "send", "recv", "answers":
		return s.useStream(verb, first, more)
	default:
		if s.requests == nil {
			s.requests = s.connect()
		}
		status, body, err := s.requests.Send(ctx, s.request(verb, first, more))
		return responseOf(status, body), err
	}
	return got, err
}

func (s *session) useStream(verb, name, argument string) (response, error) {
	open := s.streams[name]
	switch {
	case open.recv == nil || verb == "send" && open.send == nil:
		return response{}, fmt.Errorf("no stream %s to %s on", name, verb)
	case verb == "send":
		return response{}, open.send(argument)
	case verb == "answers":
		return open.answers(argument)
	}
	for {
		got, err := open.recv()
		if !isZero(field(got.body, "compact_revision")) { // how etcd's watches fail
			return response{failure: "revision_compacted"}, nil
		}
		if err != nil || got.failure != "" || argument == "" || !isZero(field(got.body, argument)) {
			return got, err
		}
	}
}

// errNeedsLeader ends a scenario whose further steps work only on the leader.
var errNeedsLeader = errors.New("the node is not the leader")

// answers receives a number of answers, which may come in any order and any number of messages.
func (s stream) answers(number string) (response, error) {
	n, _ := strconv.Atoi(number)
	byID := make(map[int64]any)
	for len(byID) < n {
		got, err := s.recv()
		if err != nil || got.failure != "" {
			return got, err
		}
		list, _ := field(got.body, "answers").([]any)
		for _, answer := range list {
			switch code, _ := field(field(answer, "failure"), "code").(string); {
			case code == "not_leader":
				return response{}, errNeedsLeader
			case code != "" && !slices.Contains(decidedCodes, code):
				return response{failure: code}, nil
			}
			text, _ := field(answer, "id").(json.Number)
			id, _ := text.Int64()
			byID[id] = answer
		}
	}
	all := lists.Map(slices.Sorted(maps.Keys(byID)), func(id int64) any { return byID[id] })
	return response{body: all}, nil
}

// field returns a field of a JSON object, or nil.
func field(object any, name string) any {
	fields, _ := object.(map[string]any)
	return fields[name]
}

func (s *session) request(method, path, body string) attempt.Request {
	r := attempt.Request{Method: method, Path: path, Header: s.header, Body: []byte(body)}
	if s.header = nil; r.Header == nil {
		r.Header = http.Header{}
	}
	if s.token != "" {
		r.Header.Set("Authorization", "Bearer "+s.token)
	}
	return r
}

// decidedCodes lists the reference node's errors that no fault causes.
var decidedCodes = []string{
	"bad_request", "too_large", "not_found", "method_not_allowed", "permission_denied", "unknown_user", "unknown_role",
	"key_not_found", "lease_not_found", "lease_exists", "compare_failed", "operation_refused", "sequence_used", "session_expired",
}

// responseOf decodes an HTTP response. A body that is not JSON becomes a string.
func responseOf(status int, body []byte) response {
	value, err := decode(body)
	if err != nil {
		value = string(body)
	}
	if status < 300 {
		return response{body: value}
	}
	failure := field(value, "error")
	code, _ := field(failure, "code").(string)
	if code == "" {
		return response{failure: fmt.Sprint("HTTP ", status), body: value}
	}
	return response{failure: code, decided: slices.Contains(decidedCodes, code), body: failure}
}

// openEvents opens a stream of server-sent events, on a connection of its own.
func (s *session) openEvents(ctx context.Context, path string) (stream, error) {
	got, err := s.connect().Stream(ctx, s.request(http.MethodGet, path, ""))
	if err != nil {
		return stream{}, err
	}
	context.AfterFunc(ctx, func() { got.Body.Close() })
	lines := bufio.NewScanner(got.Body)
	return stream{recv: func() (response, error) {
		for status := got.StatusCode; lines.Scan(); {
			if lines.Text() == "event: error" {
				status = http.StatusGone
			}
			if data, ok := strings.CutPrefix(lines.Text(), "data: "); ok || got.StatusCode >= 300 {
				return responseOf(status, []byte(data)), nil
			}
		}
		return response{}, cmp.Or(lines.Err(), io.ErrUnexpectedEOF)
	}}, nil
}
