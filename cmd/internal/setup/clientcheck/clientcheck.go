// Package clientcheck tests a system's client against a healthy store, one operation at a time, to
// find out which workloads it supports. It also provides the prompt of rift client.
package clientcheck

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/base/secret"
	"rift/internal/history/exchange"
	"rift/internal/history/lastwrite"
	"rift/workloads"
)

// A Subject is the client under test.
type Subject struct {
	Functions []string
	Unordered bool // its queues may return their values in any order
	// Clients has at least one connection to each node.
	Clients []harness.Client
	// Lists, unless it is nil, replaces Clients in the checks of transactions on lists.
	Lists []harness.Client
	// Dead is a connection to a node that is down. It may be nil.
	Dead    harness.Client
	Timeout time.Duration    // of each operation
	Secrets *secret.Redactor // for requests and responses; may be nil
	// Own describes the system file's own operations, which need a Binder.
	Own    []history.OwnOperation
	Binder Binder
	// TryChecks tries the system file's own checks, and calls each with the error of each. It may
	// be nil.
	TryChecks func(each func(name string, err error))
	Exited    func() string // see [Session]
}

// An ExitError reports that a node exited during a check, which ends all checks.
type ExitError struct {
	During Result
	Exit   string // with the end of its log
}

// Error implements error.
func (e *ExitError) Error() string { return e.Exit }

// A Result is the outcome of one check.
type Result struct {
	What  string // what must hold
	Wrong error  // why it does not; nil if it does
	// Harmless means that the client is usable even if the check fails.
	Harmless bool
	// Optional means that a correct client may fail the check. It then supports fewer workloads.
	Optional bool
	Calls    []history.Call // what the client sent and received
}

// Run runs every check that applies to the client's functions, and calls each with the result. It
// returns the workloads that the client supports.
func Run(ctx context.Context, s Subject, each func(Result)) (serves []workloads.Workload, err error) {
	t := &trial{ctx: ctx, Subject: s, prefix: "check-" + strconv.FormatInt(time.Now().UnixMicro(), 36)}
	serves = workloads.Fitting(s.Functions)
	for _, c := range checks {
		if len(lacking(c.functions, s.Functions)) > 0 || c.dead && s.Dead == nil || c.ordered && s.Unordered {
			continue
		}
		t.calls, t.Clients = nil, s.Clients
		if c.lists && s.Lists != nil {
			t.Clients = s.Lists
		}
		wrong := c.try(t)
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		r := Result{What: c.what, Wrong: wrong, Harmless: c.harmless, Optional: c.optional, Calls: t.calls}
		r.Optional = r.Optional || errors.Is(wrong, lastwrite.ErrNoCreate)
		if err := t.exitDuring(r); err != nil {
			return nil, err
		}
		if each(r); wrong != nil && !c.harmless {
			serves = slices.DeleteFunc(serves, c.concerns)
		}
	}
	t.Clients = s.Clients
	for _, r := range append(t.tryOwn(), t.tryChecks()...) {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if r.Wrong != nil {
			if err := t.exitDuring(r); err != nil {
				return nil, err
			}
		}
		if each(r); r.Wrong != nil {
			serves = slices.DeleteFunc(serves, func(w workloads.Workload) bool { return w.Name == history.OwnWorkload })
		}
	}
	return serves, nil
}

// exitDuring returns an [ExitError] if a node has exited. A client may notice that before the
// node's host does, so after an operation with an unknown outcome it waits for a moment.
func (t *trial) exitDuring(r Result) error {
	const patience, pause = time.Second, 20 * time.Millisecond
	for waited := time.Duration(0); t.Exited != nil; waited += pause {
		if exit := t.Exited(); exit != "" {
			return &ExitError{r, t.Secrets.Text(exit)}
		}
		if !Indeterminate(r.Wrong) || waited >= patience {
			break
		}
		time.Sleep(pause)
	}
	return nil
}

// Warnings returns what the clients have noticed during [Run] that no check of a healthy store can
// show, such as a field for refusals that the system file ignores.
func (s Subject) Warnings() (all []string) {
	for _, c := range s.Clients {
		if w, ok := c.(interface{ Warnings() []string }); ok {
			all = lists.AddOnce(all, w.Warnings()...)
		}
	}
	return all
}

// lacking returns the elements of wanted that are not in functions.
func lacking(wanted, functions []string) []string {
	return slices.DeleteFunc(slices.Clone(wanted), func(f string) bool { return slices.Contains(functions, f) })
}

// A trial executes the operations of checks.
type trial struct {
	Subject
	ctx    context.Context
	prefix string // of all keys, to avoid data from earlier checks
	keys   int
	calls  []history.Call // of the current check
}

// key returns a key that was never used.
func (t *trial) key() string {
	t.keys++
	return fmt.Sprintf("%s-%d", t.prefix, t.keys)
}

// A step is an operation and its expected result.
type step struct {
	f, key, value string
	want          string // a value, mismatch or fail; empty: any value
}

func (s step) String() string {
	text := s.f
	for _, word := range []string{s.key, s.value} {
		if word != "" {
			text += " " + word
		}
	}
	return text
}

const (
	mismatch = "mismatch"
	fail     = "fail"
	info     = "info"
)

// play executes steps until one has the wrong result.
func (t *trial) play(steps ...step) error {
	for _, s := range steps {
		got, err := t.call(s)
		outcome := outcomeOf(got, err)
		if s.want == "" && err == nil || s.want != "" && same(outcome, s.want) {
			continue
		}
		want := cmp.Or(s.want, "ok")
		if err != nil {
			return &outcomeError{s.String(), err, want}
		}
		return fmt.Errorf("%s returned %s; expected %s", s, outcome, want)
	}
	return nil
}

// An outcomeError reports that an operation returned an unexpected error.
type outcomeError struct {
	op   string
	err  error
	want string
}

// Error implements error.
func (e *outcomeError) Error() string {
	return fmt.Sprintf("%s returned %s: %v; expected %s", e.op, Outcome(e.err), e.err, e.want)
}

// Unwrap returns the client's error.
func (e *outcomeError) Unwrap() error { return e.err }

// Indeterminate reports whether a check failed because an operation's outcome was unknown (info).
func Indeterminate(wrong error) bool {
	e, ok := errors.AsType[*outcomeError](wrong)
	return ok && Outcome(e.err) == info
}

// call executes one operation. If it definitely failed, call tries the next node, which may be the
// leader.
func (t *trial) call(s step) (got json.RawMessage, err error) {
	for _, c := range t.Clients {
		if got, err = t.ask(c, s); err == nil || !errors.Is(err, harness.ErrDidNotHappen) || errors.Is(err, harness.ErrMismatch) {
			break
		}
	}
	return got, err
}

func (t *trial) ask(c harness.Client, s step) (json.RawMessage, error) {
	op := history.Op{F: s.f, Key: s.key}
	if s.value != "" {
		op.Value = json.RawMessage(s.value)
	}
	ctx, log := exchange.With(t.ctx, t.Secrets)
	defer func() { t.calls = append(t.calls, log.Calls()...) }()
	return invoke(ctx, c, op, t.Timeout)
}

// ErrTimeout is wrapped by the error of an operation that timed out.
var ErrTimeout = errors.New("use a longer --op-timeout for a slow store or a busy machine")

// invoke executes one operation with a timeout.
func invoke(ctx context.Context, c harness.Client, op history.Op, limit time.Duration) (json.RawMessage, error) {
	start := time.Now()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	got, err := c.Invoke(ctx, op)
	if err != nil && time.Since(start) >= limit {
		err = fmt.Errorf("%w (no response within %s; %w)", err, limit, ErrTimeout)
	}
	return got, err
}

// Outcome returns how an operation ended: ok, mismatch, fail or info.
func Outcome(err error) string {
	switch {
	case err == nil:
		return "ok"
	case errors.Is(err, harness.ErrMismatch):
		return mismatch
	case errors.Is(err, harness.ErrDidNotHappen):
		return fail
	}
	return info
}

// outcomeOf returns the value, or how the operation ended without one.
func outcomeOf(got json.RawMessage, err error) string {
	if err != nil {
		return Outcome(err)
	}
	if got == nil {
		return "null"
	}
	return string(got)
}

// same reports whether two strings are equal, or encode the same JSON value.
func same(a, b string) bool {
	return a == b || json.Valid([]byte(a)) && json.Valid([]byte(b)) && string(history.Canonical([]byte(a))) == string(history.Canonical([]byte(b)))
}
