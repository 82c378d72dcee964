package client

import (
	"context"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"rift/node/rpc"
)

// An Error describes a failed operation.
type Error struct {
	// Code is one of those in docs/node/errors.md, such as compare_failed; "unreachable" if no
	// node responded; or "closed" after [Client.Close].
	Code    string
	Message string
	// Definite is true if the operation certainly did not happen, and never will. Otherwise it may
	// have happened.
	Definite bool
	Leader   string // address of the leader, if the node knew it

	cause error
}

// Error returns the code and the message.
func (e *Error) Error() string { return e.Code + ": " + e.Message }

// Unwrap returns the error from gRPC, for status.Code.
func (e *Error) Unwrap() error { return e.cause }

// errorOf converts an error from gRPC. sent reports whether the request may have reached a node.
func errorOf(err error, sent bool) *Error {
	if e, ok := err.(*Error); ok {
		return e
	}
	s := status.Convert(err)
	e := &Error{Code: "unreachable", Message: s.Message(), Definite: !sent, cause: err}
	if failure := rpc.FailureOf(err); failure != nil {
		e.Code, e.Definite, e.Leader = failure.Code, failure.Definite, failure.GetLeader().GetAddress()
	} else if s.Code() == codes.DeadlineExceeded || s.Code() == codes.Canceled {
		e.Code = "timeout"
	}
	return e
}

// Is reports whether the operation failed because its context ended, for errors.Is with
// context.DeadlineExceeded and context.Canceled.
func (e *Error) Is(target error) bool {
	switch code := status.Code(e.cause); target {
	case context.DeadlineExceeded:
		return code == codes.DeadlineExceeded
	case context.Canceled:
		return code == codes.Canceled
	}
	return false
}

// Passing reports whether the error is transient, so that the operation may succeed later. A retry
// is safe if Definite is true, or if the operation is idempotent.
func (e *Error) Passing() bool {
	switch e.Code {
	case "timeout", "too_stale", "storage_failed":
		return true
	}
	return e.retryable(repeatable)
}

// contextError returns the error for an operation whose context has ended. sent reports whether the
// request may have reached a node.
func contextError(ctx context.Context, sent bool) *Error {
	return errorOf(status.FromContextError(ctx.Err()).Err(), sent)
}

// retryable reports whether another try is safe and may succeed at once.
func (e *Error) retryable(kind repeat) bool {
	switch e.Code {
	case "not_leader", "no_leader", "shutting_down", "overloaded", "unreachable", "leadership_lost":
		return e.Definite || kind == repeatable
	default:
		return false
	}
}
