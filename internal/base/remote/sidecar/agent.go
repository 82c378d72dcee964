// Package sidecar runs a command of this program on another kernel, next to the nodes, as if it ran
// here.
//
// The whole command runs there. It sees the files and the container engine of the user's machine,
// with the same paths and the user's permissions, but the processes, networks, cgroups and devices
// of the machine where it runs. The rest of the program therefore need not know about this package.
//
// The two sides share one connection, such as the standard input and output of a container or of a
// remote shell. Run is the side where the user typed the command, Serve the other one. The
// connection has several streams (yamux). Each begins with a byte that names it:
//
//	command  one Command in JSON, then signals; back comes one outcome
//	output   what the command writes to its standard output
//	errors   what it writes to its standard error
//	files    requests of the kernel's file system protocol (FUSE), and their responses
//	engine   one connection to the container engine
//
// Run opens the first stream, and Serve all others. If the connection breaks, the command gets a
// signal to stop, and is killed if it does not stop in time.
package sidecar

import (
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/hashicorp/yamux"
)

// Command is the command to run.
type Command struct {
	// path of this program on the machine where the user typed the command
	Program string   `json:"program"`
	Args    []string `json:"args"` // without the program's name
	Env     []string `json:"env"`
	Dir     string   `json:"dir"` // the working directory
	// paths that belong to the machine where the command runs, besides /proc, /sys and /dev
	There []string `json:"there"`
}

// order is a signal for the command. Orders follow the Command on its stream.
type order struct {
	Signal int `json:"signal"`
}

// outcome reports how a command exited, or why it could not start.
type outcome struct {
	Exit  int    `json:"exit"`
	Error string `json:"error,omitempty"`
}

// The names of streams.
const (
	outputStream = 'o'
	errorsStream = 'e'
	filesStream  = 'f'
	engineStream = 'd'
)

// ServeArgument follows the name of the command that calls Serve.
const ServeArgument = "command"

// EngineSocket is the command's socket for the container engine.
const EngineSocket = "/run/rift-engine.sock"

// settings returns the settings of a connection. It may be slow, since tests make machines busy.
func settings() *yamux.Config {
	c := yamux.DefaultConfig()
	c.EnableKeepAlive = false
	c.ConnectionWriteTimeout = time.Minute
	c.MaxStreamWindowSize = 16 * maxData
	c.LogOutput = io.Discard // problems are returned as errors
	return c
}

// Limits of a message of the file system protocol: its data, and its headers.
const (
	maxData    = 256 << 10
	maxHeaders = 8 << 10
)

// readMessage reads one message of the file system protocol, which begins with its length.
func readMessage(r io.Reader) ([]byte, error) {
	var begin [4]byte
	if _, err := io.ReadFull(r, begin[:]); err != nil {
		return nil, err
	}
	length := binary.NativeEndian.Uint32(begin[:])
	if length < uint32(len(begin)) || length > maxData+maxHeaders {
		return nil, fmt.Errorf("a message has %d bytes; the limit is %d", length, maxData+maxHeaders)
	}
	message := make([]byte, length)
	copy(message, begin[:])
	_, err := io.ReadFull(r, message[len(begin):])
	return message, err
}

// insideVariable is set in the environment of a command that an agent runs.
const insideVariable = "RIFT_AGENT"

// Inside reports whether this process is a command that an agent runs.
func Inside() bool { return os.Getenv(insideVariable) != "" }
