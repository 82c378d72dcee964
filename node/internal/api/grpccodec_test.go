//go:build !wasip1

package api

import (
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"rift/node/internal/api/grpccodec"
	"rift/node/internal/kv"
	"rift/node/rpc"
)

// A leader of a newer version may return a code that this node does not know.
func TestAnUnknownCodeIsStillAnError(t *testing.T) {
	err := grpccodec.StatusError(kv.Definite("from_the_future", "no"))
	if status.Code(err) != codes.Internal || rpc.FailureOf(err).GetCode() != "from_the_future" {
		t.Errorf("got %v, want an internal error with the original code", err)
	}
}
