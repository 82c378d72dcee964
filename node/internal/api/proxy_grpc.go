//go:build !wasip1

package api

import (
	"context"
	"log/slog"
	"net"

	"google.golang.org/grpc"

	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/state"
	"rift/node/rpc"
)

// SharePort divides the connections of a listener by their protocol. Closing either result closes
// both.
func SharePort(l net.Listener, logger *slog.Logger) (http1, http2 net.Listener) {
	port := sharePort(l, func(conn net.Conn, err error) { refuseConn(conn, err, logger) })
	return port.one, port.two
}

// DialGRPC returns a connection to a node over what dial opens.
func DialGRPC(address string, dial func(context.Context, string) (net.Conn, error)) (*grpc.ClientConn, error) {
	return dialGRPC(address, dial)
}

// QueryFrom returns the query that a request asks for.
func QueryFrom(r *rpc.RangeRequest) (state.Query, error) { return queryFrom(r) }

// TransactionFrom returns the transaction that a request asks for.
func TransactionFrom(r *rpc.TxnRequest) (*command.Transaction, error) {
	return txnRequestOf(r).transaction()
}

// RangeResponse returns the response to a query.
func RangeResponse(found *state.Answer) *rpc.RangeResponse { return rangeAnswer(found) }

// StatusError returns an error as gRPC has it.
func StatusError(e *kv.Error) error { return statusError(e) }

// Failures answers requests of KV.Many with an error.
func Failures(requests []*rpc.Request, e *kv.Error) []*rpc.Answer { return failures(requests, e) }
