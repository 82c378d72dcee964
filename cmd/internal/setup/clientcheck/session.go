package clientcheck

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"rift/harness"
	"rift/harness/custom"
	"rift/harness/custom/process"
	"rift/harness/history"
	"rift/internal/base/cli/usage"
	"rift/internal/base/lists"
	"rift/internal/systemfile"
)

// A Session is a set of nodes that a client talks to outside of a run.
type Session struct {
	File  systemfile.File
	Image process.Image // in which its client runs, if it does
	Dir   string        // parent of the directory with the clients' standard error
	Test  history.Test
	Nodes []Node
	// Exited describes the exit of a node, or returns "" while all run. It is nil if others have
	// started the nodes.
	Exited func() string

	ends  []func() error
	shown map[string]int // bytes of each log that were already printed
}

// Node is a node, with the system whose clients talk to it.
type Node struct {
	harness.Node
	System harness.System
}

// Open connects a client to a node.
func (s *Session) Open(ctx context.Context, node int) (harness.Client, error) {
	n := s.Nodes[node]
	return n.System.Open(ctx, n.Node, s.Test)
}

// TryChecks tries the system file's own checks on the first node; see [custom.System.TryChecks].
func (s *Session) TryChecks(ctx context.Context, each func(name string, err error)) {
	if system, ok := s.Nodes[0].System.(*custom.System); ok {
		system.TryChecks(ctx, s.Nodes[0].Node, s.Test, each)
	}
}

// Add adds a node that is already running at the given address.
func (s *Session) Add(name string, at netip.AddrPort) error {
	f := s.File
	f.Roles = slices.Clone(f.Roles)
	for i := range f.Roles {
		if f.Roles[i].Name == f.Clients {
			f.Roles[i].Ports.Client = at.Port()
		}
	}
	n := harness.Node{Name: name, IP: at.Addr(), Role: f.Clients}
	system, err := s.assisted(f, []harness.Node{n}, s.Test)
	if err == nil {
		s.Nodes = append(s.Nodes, Node{n, system})
	}
	return err
}

// assisted returns the system of a file, whose clients can talk to running nodes until End.
func (s *Session) assisted(f systemfile.File, nodes []harness.Node, t history.Test) (harness.System, error) {
	system, err := custom.New(f)
	if err != nil {
		return nil, usage.Wrap(err)
	}
	system.(*custom.System).UseClientImage(s.Image)
	end, err := system.(*custom.System).Assist(s.Dir, nodes, t)
	if end != nil {
		s.ends = append(s.ends, end)
	}
	return system, err
}

// OpenLists returns a client for each node that is told that the keys of transactions are lists. It
// returns nil unless the client is a program with transactions, since others do not need that.
func (s *Session) OpenLists(ctx context.Context) (clients []harness.Client, err error) {
	if len(s.File.Client.Command) == 0 || !slices.Contains(s.File.Client.Functions, "txn") {
		return nil, nil
	}
	t := s.Test
	t.Workload = "list-append"
	all := lists.Map(s.Nodes, func(n Node) harness.Node { return n.Node })
	for _, n := range s.Nodes {
		system, err := s.assisted(n.System.(*custom.System).File(), all, t)
		if err != nil {
			return clients, err
		}
		c, err := system.Open(ctx, n.Node, t)
		if err != nil {
			return clients, err
		}
		clients = append(clients, c)
	}
	return clients, nil
}

// OpenDead returns a client for a loopback port that refuses connections. The port stays reserved
// until End.
func (s *Session) OpenDead(ctx context.Context) (harness.Client, error) {
	port, release, err := deadPort()
	if err != nil {
		return nil, err
	}
	s.ends = append(s.ends, release)
	if err := s.Add("dead", port); err != nil {
		return nil, err
	}
	return s.Open(ctx, len(s.Nodes)-1)
}

// End releases what Add, OpenLists and OpenDead acquired.
func (s *Session) End() error {
	var errs []error
	for _, end := range s.ends {
		errs = append(errs, end())
	}
	return errors.Join(errs...)
}

// ShowErrors prints what clients have written to their standard error since it was last called.
func (s *Session) ShowErrors(to io.Writer) {
	if s.shown == nil {
		s.shown = make(map[string]int)
	}
	logs, _ := filepath.Glob(filepath.Join(s.Dir, process.Dir, "*.log")) // the pattern is valid
	for _, log := range logs {
		text, err := os.ReadFile(log)
		if err != nil || len(text) <= s.shown[log] || strings.HasPrefix(filepath.Base(log), "dead") {
			continue
		}
		for line := range strings.Lines(string(text[s.shown[log]:])) {
			fmt.Fprintf(to, "    %s: %s\n", strings.TrimSuffix(filepath.Base(log), ".log"), strings.TrimRight(line, "\n"))
		}
		s.shown[log] = len(text)
	}
}

// deadPort binds a loopback port without listening on it, so that connections are refused.
func deadPort() (at netip.AddrPort, release func() error, err error) {
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err != nil {
		return at, nil, err
	}
	syscall.CloseOnExec(fd)
	release = func() error { return syscall.Close(fd) }
	loopback := [4]byte{127, 0, 0, 1}
	if err := syscall.Bind(fd, &syscall.SockaddrInet4{Addr: loopback}); err != nil {
		return at, nil, errors.Join(err, release())
	}
	name, err := syscall.Getsockname(fd)
	if err != nil {
		return at, nil, errors.Join(err, release())
	}
	return netip.AddrPortFrom(netip.AddrFrom4(loopback), uint16(name.(*syscall.SockaddrInet4).Port)), release, nil
}
