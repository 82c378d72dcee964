package sshconn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/yamux"
)

// An ordinary user's harness runs in a network namespace of its own, where it may make devices, but
// reaches no machine. Its parent connects for it. They share a socket with a stream for each agent.
// A stream begins with a line in each direction: the host's name, and its address or an error.

// relayVariable has the file descriptor of that socket.
const relayVariable = "RIFT_SSH_RELAY"

// Relayed reports whether this process connects through its parent.
func Relayed() bool { return os.Getenv(relayVariable) != "" }

// Relay arranges for cmd, a copy of this program that has not started yet, to connect through this
// process. stop closes the connections.
func Relay(cmd *exec.Cmd) (stop func(), err error) {
	pair, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		return nil, err
	}
	syscall.CloseOnExec(pair[1])
	theirs := os.NewFile(uintptr(pair[1]), "relay")
	session, err := multiplex(pair[0], yamux.Server)
	if err != nil {
		return nil, errors.Join(err, theirs.Close())
	}
	cmd.ExtraFiles = append(cmd.ExtraFiles, theirs)
	cmd.Env = append(cmd.Environ(), fmt.Sprintf("%s=%d", relayVariable, syscall.Stderr+len(cmd.ExtraFiles)))

	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() {
		for {
			stream, err := session.Accept()
			if err != nil {
				return
			}
			wg.Go(func() { relay(ctx, stream) })
		}
	})
	return func() {
		cancel()
		theirs.Close()
		session.Close()
		wg.Wait()
	}, nil
}

// multiplex takes a socket over, as one side of a session.
func multiplex(fd int, side func(io.ReadWriteCloser, *yamux.Config) (*yamux.Session, error)) (*yamux.Session, error) {
	f := os.NewFile(uintptr(fd), "relay")
	defer f.Close()
	conn, err := net.FileConn(f)
	if err != nil {
		return nil, err
	}
	config := yamux.DefaultConfig()
	config.EnableKeepAlive, config.LogOutput = false, io.Discard
	return side(conn, config)
}

// relay connects a stream to the agent that it names.
func relay(ctx context.Context, stream net.Conn) {
	defer stream.Close()
	var name string
	if _, err := fmt.Fscanln(stream, &name); err != nil {
		return
	}
	conn, addr, err := dial(ctx, name)
	if err != nil {
		fmt.Fprintf(stream, "- %q\n", err)
		return
	}
	fmt.Fprintf(stream, "%s %q\n", cmp.Or(addr, netip.IPv6Unspecified()), "")
	var wg sync.WaitGroup
	wg.Go(func() {
		_, _ = io.Copy(stream, conn) // both ends notice a broken connection
		stream.Close()
	})
	_, _ = io.Copy(conn, stream)
	conn.Close()
	wg.Wait()
}

var parent = sync.OnceValues(func() (*yamux.Session, error) {
	fd, err := strconv.Atoi(os.Getenv(relayVariable))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", relayVariable, err)
	}
	return multiplex(fd, yamux.Client)
})

func dialRelay(ctx context.Context, name string) (_ io.ReadWriteCloser, addr netip.Addr, err error) {
	session, err := parent()
	if err != nil {
		return nil, addr, err
	}
	stream, err := session.Open()
	if err != nil {
		return nil, addr, err
	}
	conn := relayedConn{stream}
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	fmt.Fprintln(conn, name)
	var address, failure string
	if _, err := fmt.Fscanf(conn, "%s %q\n", &address, &failure); err != nil || failure != "" {
		conn.Close()
		return nil, addr, cmp.Or(ctx.Err(), err, errors.New(failure))
	}
	addr, _ = netip.ParseAddr(address)
	return conn, addr, nil
}

// relayedConn is a stream whose Close also interrupts reads.
type relayedConn struct{ net.Conn }

func (c relayedConn) Close() error { return errors.Join(c.SetDeadline(time.Now()), c.Conn.Close()) }
