//go:build !linux

package docker

import (
	"context"
	"errors"

	dockerclient "github.com/docker/docker/client"

	"rift/harness/internal/host"
	"rift/internal/base/container/dockerfile"
	"rift/internal/base/remote/sidecar"
)

// errLinux is the error for everything in this package. On this platform, engines run containers in
// a virtual machine, which hides their processes and networks from faults.
var errLinux = errors.New("--cluster docker requires rift to run on Linux, next to the containers")

// Hosts is unsupported on this platform.
type Hosts struct{ host.Hosts }

// New fails on this platform.
func New(context.Context, host.Options) (*Hosts, error) { return nil, errLinux }

// Engine fails on this platform.
func Engine(context.Context) (*dockerclient.Client, error) { return nil, errLinux }

// Apart fails on this platform.
func Apart(context.Context, *dockerclient.Client) (string, error) { return "", errLinux }

// Beside fails on this platform.
func Beside(context.Context, *dockerclient.Client, []string, sidecar.Side) (int, error) {
	return 0, errLinux
}

// Sweep fails on this platform.
func Sweep(context.Context, *dockerclient.Client) ([]string, error) { return nil, errLinux }

// Build fails on this platform.
func Build(context.Context, *dockerclient.Client, dockerfile.File, string) (string, error) {
	return "", errLinux
}

// Pull fails on this platform.
func Pull(context.Context, *dockerclient.Client, string, string) error { return errLinux }
