//go:build linux

package sidecar

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/hashicorp/yamux"
	"golang.org/x/sys/unix"
)

// grace is how long a command may take to heal its faults after its connection has broken.
const grace = 15 * time.Second

// Serve runs the command that it receives over conn. It changes mounts, so it must be root in its
// own mount namespace. place is an empty directory in which it builds the command's file system.
// enter returns a command that starts this program and calls Enter.
func Serve(conn io.ReadWriteCloser, place string, enter func() *exec.Cmd) error {
	session, err := yamux.Server(conn, settings())
	if err != nil {
		return err
	}
	defer session.Close()
	control, err := session.Accept()
	if err != nil {
		return fmt.Errorf("wait for the command: %w", err)
	}
	orders := json.NewDecoder(control)
	var c Command
	if err := orders.Decode(&c); err != nil {
		return fmt.Errorf("read the command: %w", err)
	}
	var o outcome
	if o.Exit, err = serve(session, orders, entry{Command: c, Place: place}, enter()); err != nil {
		o.Error = err.Error()
	}
	if err := json.NewEncoder(control).Encode(o); err != nil && !session.IsClosed() { // if it is closed, no one needs the outcome
		return fmt.Errorf("report the command's exit: %w", err)
	}
	// The other side closes the session after reading everything.
	select {
	case <-session.CloseChan():
	case <-time.After(grace):
	}
	return nil
}

func serve(session *yamux.Session, orders *json.Decoder, e entry, cmd *exec.Cmd) (exit int, err error) {
	if err := unix.Mount("rift", e.Place, "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, "mode=755"); err != nil {
		return 0, fmt.Errorf("create the directory for the command's files: %w", err)
	}
	engine, err := listen(filepath.Join(e.Place, EngineSocket))
	if err != nil {
		return 0, err
	}
	defer engine.Close()
	go relay(engine, session)
	unmount, err := mountFiles(session, filepath.Join(e.Place, filesFolder))
	if err != nil {
		return 0, err
	}
	defer unmount()
	output, err := open(session, outputStream)
	if err != nil {
		return 0, err
	}
	defer output.Close()
	errs, err := open(session, errorsStream)
	if err != nil {
		return 0, err
	}
	defer errs.Close()
	cmd.Stdout, cmd.Stderr = output, errs
	return e.run(cmd, orders)
}

// listen creates a socket that only this user can use.
func listen(socket string) (net.Listener, error) {
	err := os.MkdirAll(filepath.Dir(socket), 0o755)
	if err != nil {
		return nil, err
	}
	l, err := net.Listen("unix", socket)
	if err == nil {
		err = os.Chmod(socket, 0o600)
	}
	if err != nil {
		return nil, fmt.Errorf("listen for requests to the container engine: %w", err)
	}
	return l, nil
}

// relay forwards each connection of the command to the engine over a new stream, until the listener
// is closed.
func relay(engine net.Listener, session *yamux.Session) {
	for {
		asked, err := engine.Accept()
		if err != nil {
			return
		}
		stream, err := open(session, engineStream)
		if err != nil {
			asked.Close()
			continue
		}
		go join(asked, stream)
	}
}

func open(session *yamux.Session, name byte) (net.Conn, error) {
	stream, err := session.Open()
	if err == nil {
		_, err = stream.Write([]byte{name})
	}
	if err != nil {
		return nil, fmt.Errorf("connect to the user's machine: %w", err)
	}
	return stream, nil
}
