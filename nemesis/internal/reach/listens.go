package reach

import (
	"context"
	"errors"

	"golang.org/x/sys/unix"

	"rift/internal/remote"
	"rift/nemesis/internal/fault"
)

// Able says why Connect cannot reach the nodes; nil if it can. It tries. A node that refuses has
// been reached: it may have just been started, and not listen yet.
var Able = fault.NewHostCheck("reach.able", func(h fault.Host) error {
	if err := connectOnce(h); !errors.Is(err, unix.ECONNREFUSED) {
		return err
	}
	return nil
})

var listens = remote.NewFunc("reach.listens", func(_ context.Context, h fault.Host) (bool, error) {
	return connectOnce(h) == nil, nil
})

// Listens reports whether a node's peer port accepts a connection.
func Listens(ctx context.Context, h fault.Host) bool {
	ok, err := listens.Call(ctx, h.Machine, h)
	return ok && err == nil && ctx.Err() == nil
}

func connectOnce(h fault.Host) error {
	k, err := Connect(h, 1)
	if err == nil {
		k.Close()
	}
	return err
}
