// Package faulttest provides clusters for testing faults. Their nodes are processes of the test
// binary, with cgroups or lossy disks if a fault needs them. Start with NewProcessCluster. A
// package that uses them must call Main from its TestMain.
package faulttest

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"rift/internal/base/remote"
	"rift/nemesis/internal/board"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/lifecycle"
	"rift/nemesis/internal/proc"
	"rift/nemesis/vdso"
)

// idleProgram makes this test binary idle, with a child that idles too, until its standard input
// ends. It accepts connections and keeps them.
const idleProgram = "RIFT_TEST_IDLE"

// Main runs the tests, or is a node of a cluster if the test binary was started as one.
func Main(m *testing.M) {
	switch {
	case os.Getenv(WritingProgram) != "":
		fmt.Println(store(os.Getenv(WritingProgram))) // it ends only with an error
		os.Exit(1)
	case os.Getenv(idleProgram) != "":
		idle()
		return
	}
	os.Exit(m.Run())
}

func idle() {
	if os.Getenv(idleProgram) == "clock" {
		tellTime()
		return
	}
	child := exec.Command("/proc/self/exe")
	child.Env = []string{idleProgram + "=child"}
	if os.Getenv(idleProgram) == "parent" {
		child.Stdin = os.Stdin
		up, err := child.StdoutPipe()
		if err == nil {
			err = child.Start()
		}
		if err == nil {
			// as long as it starts it takes memory, and would be killed below a limit
			_, err = up.Read(make([]byte, 1))
		}
		if err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
		l, err := net.Listen("tcp4", "127.0.0.1:0")
		if err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
		go keepConnections(l, os.Getenv(HandsOff) != "")
		fmt.Println("ready", l.Addr().(*net.TCPAddr).Port)
	} else {
		fmt.Println("up")
	}
	_, _ = io.Copy(io.Discard, os.Stdin)
}

// tellTime answers "now" with the time as this program sees it, "child" with the number of a child
// that it starts, and replaces itself on "exec".
func tellTime() {
	fmt.Println("ready")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		switch lines.Text() {
		case "now":
			fmt.Println(time.Now().UnixNano())
		case "exec":
			err := syscall.Exec("/proc/self/exe", os.Args, os.Environ())
			fmt.Println("it could not replace itself:", err)
		case "child":
			child := exec.Command("/proc/self/exe")
			child.Env = append(os.Environ(), idleProgram+"=child")
			stdin, err := child.StdinPipe()
			if err == nil {
				err = child.Start()
			}
			if err != nil {
				fmt.Println("it could not start a child:", err)
				return
			}
			defer stdin.Close()
			fmt.Println(child.Process.Pid)
		}
	}
}

// HandsOff is the environment variable that has idle nodes close what they accept, as the first
// process of a server that forks does.
const HandsOff = "RIFT_TEST_HANDS_OFF"

// keepConnections accepts until the program ends, also when it has no descriptor for a while. What
// it accepts stays open as long as the other side keeps it, unless the program hands it off.
func keepConnections(l net.Listener, handsOff bool) {
	for {
		c, err := l.Accept()
		if err != nil {
			time.Sleep(5 * time.Millisecond)
			continue
		}
		if handsOff {
			c.Close()
			continue
		}
		go func() {
			_, _ = io.Copy(io.Discard, c)
			c.Close()
		}()
	}
}

// ProcessCluster is a cluster of idle child processes of the test.
type ProcessCluster struct {
	t     testing.TB
	Leads string
	board board.Board
	// which of the test's programs the nodes are: "parent" or "clock"
	program string
	Env     func(node string) string // that makes this test binary be a node; nil: the program
	Groups  string                   // above the nodes' control groups; empty if they have none

	mu       sync.Mutex
	Programs map[string]*IdleNode
	paths    map[string]string // of the programs of nodes that run another copy of the test binary
}

// IdleNode is the process of a node.
type IdleNode struct {
	cmd    *exec.Cmd
	stdin  io.WriteCloser
	stdout *bufio.Reader
	port   uint16
}

// NewProcessCluster starts a cluster of n nodes. They end with the test.
func NewProcessCluster(t *testing.T, n int) *ProcessCluster {
	return NewProgramCluster(t, n, "parent")
}

// NewProgramCluster is NewProcessCluster with one of the test's programs.
func NewProgramCluster(t testing.TB, n int, program string) *ProcessCluster {
	c := &ProcessCluster{t: t, Leads: "n2", program: program, Programs: make(map[string]*IdleNode)}
	for i := range n {
		name := fmt.Sprintf("n%d", i+1)
		c.Programs[name] = nil
		if err := c.Start(t.Context(), name); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() {
		for _, node := range c.Nodes() {
			if _, up := c.Host(node); up {
				_ = c.Kill(context.Background(), node)
			}
		}
	})
	return c
}

// Nodes lists the nodes: n1, n2 and so on.
func (c *ProcessCluster) Nodes() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	var names []string
	for range c.Programs {
		names = append(names, fmt.Sprintf("n%d", len(names)+1))
	}
	return names
}

// Host returns a node's process, or false if it has exited.
func (c *ProcessCluster) Host(node string) (fault.Host, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := c.Programs[node]
	if n == nil {
		return fault.Host{}, false
	}
	h := fault.Host{
		Node: node, PID: n.cmd.Process.Pid, NetNS: fmt.Sprintf("/proc/%d/ns/net", n.cmd.Process.Pid),
		IP: netip.AddrFrom4([4]byte{127, 0, 0, 1}), Port: n.port,
	}
	if c.Groups != "" {
		h.Cgroup = c.Groups + "/" + node
	}
	p, err := proc.Open(h.PID)
	if err != nil {
		return fault.Host{}, false
	}
	defer p.Close()
	return h, !p.Ended(context.Background(), 0)
}

// Start starts a node, and returns when its program says that it is ready.
func (c *ProcessCluster) Start(_ context.Context, node string) error {
	cmd := exec.Command(cmp.Or(c.pathOf(node), os.Args[0]))
	cmd.Env = append(os.Environ(), idleProgram+"="+c.program)
	if c.Env != nil {
		cmd.Env = append(os.Environ(), c.Env(node))
	}
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	n := &IdleNode{cmd: cmd, stdin: stdin, stdout: bufio.NewReader(stdout)}
	line, err := n.stdout.ReadString('\n')
	if err != nil || !strings.HasPrefix(line, "ready") {
		stdin.Close()
		_ = cmd.Wait()
		return fmt.Errorf("%w: it said %q", lifecycle.ErrEndedAtOnce, line)
	}
	_, _ = fmt.Sscanf(line, "ready %d", &n.port) // not every program listens
	c.mu.Lock()
	if old := c.Programs[node]; old != nil { // it ended by itself
		old.stdin.Close()
		_ = old.cmd.Wait()
	}
	c.Programs[node] = n
	c.mu.Unlock()
	if c.Groups == "" {
		return nil
	}
	return c.join(node)
}

// Run makes a node run another copy of the test binary from its next start. The empty path restores
// the original.
func (c *ProcessCluster) Run(node, path string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.paths == nil {
		c.paths = make(map[string]string)
	}
	c.paths[node] = path
}

func (c *ProcessCluster) pathOf(node string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.paths[node]
}

// Ask sends a line to a node's program, and returns its answer.
func (c *ProcessCluster) Ask(node, line string) string {
	c.t.Helper()
	c.mu.Lock()
	n := c.Programs[node]
	c.mu.Unlock()
	if _, err := fmt.Fprintln(n.stdin, line); err != nil {
		c.t.Fatal(err)
	}
	answer, err := n.stdout.ReadString('\n')
	if err != nil {
		c.t.Fatalf("%s does not answer %q: %v", node, line, err)
	}
	return strings.TrimSpace(answer)
}

// Kill ends the process; its child follows, as its standard input ends.
func (c *ProcessCluster) Kill(_ context.Context, node string) error {
	c.mu.Lock()
	n := c.Programs[node]
	c.Programs[node] = nil
	c.mu.Unlock()
	if n == nil {
		return errors.New("it is down")
	}
	err := n.cmd.Process.Kill()
	n.stdin.Close()
	_ = vdso.AwaitEnd(n.cmd.Process.Pid) // a fault that is in may be about to skew its clocks
	_ = n.cmd.Wait()
	return err
}

// Leader returns Leads, or an error if that is empty.
func (c *ProcessCluster) Leader(context.Context) (string, error) {
	if c.Leads == "" {
		return "", errors.New("no leader")
	}
	return c.Leads, nil
}

// Peer returns the zero address, since the nodes have no network.
func (c *ProcessCluster) Peer(string) netip.AddrPort { return netip.AddrPort{} }

// Bridge returns "", since the nodes have no network.
func (c *ProcessCluster) Bridge() string { return "" }

// Tag is the same for all tests.
func (c *ProcessCluster) Tag() string { return "rifttest" }

// Board is the cluster's own.
func (c *ProcessCluster) Board() *board.Board { return &c.board }

// Unstartable is a process cluster whose nodes, once down, stay down.
type Unstartable struct {
	*ProcessCluster
	Err error // of each start
}

// Start fails.
func (c Unstartable) Start(context.Context, string) error { return c.Err }

// AgentCluster is a cluster whose nodes faults reach through an agent, which did not start them.
type AgentCluster struct {
	fault.Cluster
	machine *remote.Machine
	// Abandon breaks the connection, as the death of a harness does, and waits for the agent's end.
	Abandon func()
}

// ThroughAgent puts an agent, in this process, between faults and the nodes of a cluster.
func ThroughAgent(t *testing.T, c fault.Cluster) AgentCluster {
	t.Helper()
	ours, theirs := net.Pipe()
	served := make(chan error, 1)
	go func() { served <- remote.Serve(t.Context(), theirs) }()
	m, err := remote.Connect(t.Context(), "m1", ours)
	Check(t, err)
	abandon := sync.OnceFunc(func() {
		ours.Close()
		Check(t, <-served)
	})
	t.Cleanup(abandon)
	return AgentCluster{c, m, abandon}
}

// Host is the node's process on the agent's machine.
func (c AgentCluster) Host(node string) (fault.Host, bool) {
	h, up := c.Cluster.Host(node)
	h.Machine = c.machine
	return h, up
}
