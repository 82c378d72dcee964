// Package exchange records what a client sent for one operation, and what it received.
//
// The caller of a client puts a Log into the operation's context. The client finds it there:
//
//	log := exchange.From(ctx)
//	log.Sent("GET " + key)
//	log.Received(response)
//
// A context without a log gives nil, whose methods do nothing.
package exchange

import (
	"context"
	"slices"
	"strings"
	"sync"

	"rift/harness/history"
	"rift/internal/base/secret"
)

// Limits on what is kept of one operation.
const (
	MaxText  = 1000 // bytes of a request or a response
	MaxCalls = 12   // the last one is always among them
	// MaxHead is how much of a message a log needs. It has room for the rest of a secret that
	// begins in the part that is kept.
	MaxHead = 8 * MaxText
)

// A Log holds the requests and responses of one operation. It is safe for concurrent use.
type Log struct {
	secrets *secret.Redactor // may be nil

	mu    sync.Mutex
	calls []history.Call
	node  string
}

type logKey struct{}

// With returns a context with a new log, which redacts the secrets, if there are any.
func With(ctx context.Context, secrets *secret.Redactor) (context.Context, *Log) {
	l := &Log{secrets: secrets}
	return context.WithValue(ctx, logKey{}, l), l
}

// From returns the log of a context, or nil.
func From(ctx context.Context) *Log {
	l, _ := ctx.Value(logKey{}).(*Log)
	return l
}

// Without returns a context whose requests are not recorded, such as those that log in.
func Without(ctx context.Context) context.Context {
	return context.WithValue(ctx, logKey{}, (*Log)(nil))
}

// Sent records a request.
func (l *Log) Sent(request string) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.calls = append(l.calls[:min(len(l.calls), MaxCalls-1)], history.Call{Request: l.clean(request)})
}

// Received records the response to the last request.
func (l *Log) Received(response string) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if n := len(l.calls); n > 0 {
		l.calls[n-1].Response = l.clean(response)
	}
}

// ServedBy records which node served the operation, which need not be the one that the client was
// opened for. The node is given by a name or an address, with or without a port.
func (l *Log) ServedBy(node string) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.node = node
}

// Calls returns the requests with their responses.
func (l *Log) Calls() []history.Call {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.calls)
}

// Node returns what ServedBy has recorded, or "".
func (l *Log) Node() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.node
}

// Head returns as much of a long message as a log needs, so that callers need not copy all of it.
func Head(message []byte) string { return string(message[:min(len(message), MaxHead)]) }

// clean redacts a message, and then cuts it.
func (l *Log) clean(message string) string {
	message = l.secrets.Text(message)
	if len(message) > MaxText {
		message = message[:MaxText] + "..."
	}
	return strings.ToValidUTF8(message, "\uFFFD")
}

// A Secretive system has secrets that must not be recorded.
type Secretive interface {
	Secrets(t history.Test) []string
}

// SecretsOf returns the secrets of a system.
func SecretsOf(system any, t history.Test) secret.Set {
	if s, ok := system.(Secretive); ok {
		return secret.Of(s.Secrets(t)...)
	}
	return nil
}

// RedactorFor returns the redactor of a system's secrets, or nil if it has none.
func RedactorFor(system any, t history.Test) *secret.Redactor {
	if all := SecretsOf(system, t); len(all) > 0 {
		return all.Redactor()
	}
	return nil
}
