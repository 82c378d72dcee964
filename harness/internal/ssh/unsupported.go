//go:build !linux

package ssh

import (
	"context"
	"errors"

	"rift/harness/internal/host"
	"rift/internal/base/remote/sshconn"
)

// New fails on this platform, and closes the agents.
func New(_ context.Context, _ host.Options, agents []sshconn.Agent) (host.Hosts, error) {
	for _, a := range agents {
		a.Close()
	}
	return nil, errors.New("--cluster ssh requires rift to run on Linux")
}
