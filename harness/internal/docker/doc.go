// Package docker runs nodes in containers. An image built from a program holds only that program
// and its libraries. The containers share one internal bridge network with fixed addresses, and
// keep their data in host directories.
//
// If the engine's processes are not reachable from here, [Beside] runs the whole command in a
// container next to them.
package docker

import "errors"

// AgentCommand is the subcommand that starts an agent. It must call sidecar.Serve on its standard
// input and output.
const AgentCommand = "agent"

// ErrNoAgent means that the engine will not start a container with the privileges that faults need.
var ErrNoAgent = errors.New("cannot start the container that injects faults next to the nodes")

// ErrNamedEngine means that Rift cannot use the engine that DOCKER_HOST or a Docker context names.
var ErrNamedEngine = errors.New("cannot use the Docker engine")
