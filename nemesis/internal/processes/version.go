package processes

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"rift/internal/base/remote"
	"rift/internal/base/sched"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/lifecycle"
)

// version is what a node runs, as it can be seen from outside.
type version struct {
	program string // SHA-256 of the executable or script of its first process
	image   string // of its container
}

// String is for summaries.
func (v version) String() string {
	if v.program == "" {
		return cmp.Or(v.image, "nothing")
	}
	text := fmt.Sprintf("a program with SHA-256 %.12s", v.program)
	if v.image != "" {
		text = fmt.Sprintf("image %s, %s", v.image, text)
	}
	return text
}

// A versionReader is a simulated cluster, which has no processes to look at.
type versionReader interface {
	// Runs returns the SHA-256 of a running node's program, or else the digest of its image.
	Runs(node string) (program, image string)
}

// runningVersion returns what a host of a cluster runs.
func runningVersion(c fault.Cluster, h fault.Host) (v version) {
	if s, ok := c.(versionReader); ok {
		v.program, v.image = s.Runs(h.Node)
		return v
	}
	return versionOf(h)
}

// versionOf returns what a real host runs. The program is empty if it cannot be read.
func versionOf(h fault.Host) version {
	sum, _ := hashProgram.Call(context.Background(), h.Machine, h.PID)
	return version{sum, h.Image}
}

// programOf returns a path of the script that a process interprets, or else of its executable.
func programOf(pid int) string {
	line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)) // then there is no executable either
	args := strings.Split(string(line), "\x00")
	for _, arg := range args[1:min(3, len(args))] { // the line after #! may have one argument
		if path := fmt.Sprintf("/proc/%d/root%s", pid, arg); filepath.IsAbs(arg) && isScript(path) {
			return path
		}
	}
	return fmt.Sprintf("/proc/%d/exe", pid)
}

func isScript(path string) bool {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return false
	}
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	var start [2]byte
	_, err = io.ReadFull(f, start[:])
	return err == nil && string(start[:]) == "#!"
}

var hashProgram = remote.NewFunc("upgrade.hash", func(_ context.Context, pid int) (string, error) {
	f, err := os.Open(programOf(pid))
	if err != nil {
		return "", err
	}
	defer f.Close()
	sum := sha256.New()
	if _, err := io.Copy(sum, f); err != nil {
		return "", err
	}
	return hex.EncodeToString(sum.Sum(nil)), nil
})

// Serving is a Cluster that can tell whether a node serves.
type Serving interface {
	Serves(ctx context.Context, node string) bool
}

// serveTime bounds how long a node may take to serve with another version.
const serveTime = 30 * time.Second

// awaitServing waits until a node serves. If the cluster cannot report that, it waits until the
// node accepts connections from its peers.
func awaitServing(ctx context.Context, c fault.Cluster, node string) error {
	const between = 50 * time.Millisecond
	s, ok := c.(Serving)
	if !ok {
		return awaitPeerPort(ctx, c, node)
	}
	ctx, cancel := sched.WithTimeout(ctx, serveTime)
	defer cancel()
	for !s.Serves(ctx, node) {
		if _, up := c.Host(node); !up {
			return fmt.Errorf("start %s with another version: it exited soon after starting; see its log", node)
		}
		if !sched.Sleep(ctx, between) {
			return fmt.Errorf("start %s with another version: it is not serving after %s", node, serveTime)
		}
	}
	return nil
}

// startCurrent starts and releases the node whose upgrade failed halfway, if there is one.
func (f *upgrade) startCurrent(ctx context.Context, c fault.Cluster) error {
	if f.current == "" {
		return nil
	}
	if _, err := lifecycle.Start(ctx, c, f.current); err != nil {
		return err
	}
	c.Board().Release(f.current, f.planned.ID)
	f.current = ""
	return nil
}
