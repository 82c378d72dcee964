package config

import (
	"context"
	"net"

	"rift/node/internal/storage"
)

// A Host is all that a node needs of the machine it runs on, besides Go's own time, randomness and
// files. LocalHost is the real one; a simulation brings its own.
type Host struct {
	// Listen opens a TCP listener at an address of the form host:port.
	Listen func(address string) (net.Listener, error)
	// Dial connects to an address of the form host:port.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// OpenStorage opens, or creates, what a node keeps in its data directory.
	OpenStorage func(storage.Options) (*storage.Storage, error)
	// FreeSpace is how many bytes the disk under a folder has left. Nil: nobody knows, and nothing
	// is done about it.
	FreeSpace func(dir string) (uint64, error)
}
