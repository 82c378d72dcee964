package system_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"rift/harness"
	"rift/harness/built"
	"rift/harness/custom"
	"rift/harness/history"
	"rift/harness/system"
	"rift/internal/systemfile"
)

func TestMain(m *testing.M) { os.Exit(built.Main(m)) }

// BenchmarkClientProcess has 20 clients write to three nodes of the reference store, in turn
// through Rift's own client and through the example in Go, which is a process for each. It reports
// how many operations a second the processes make for each one of Rift's own.
func BenchmarkClientProcess(b *testing.B) {
	store := system.Reference{Bin: built.Program(b, "node")}
	nodes := start(b, store)
	processes, err := custom.New(systemfile.File{
		Path: "kv.yaml", Client: systemfile.Client{Command: []string{example(b)}},
		Roles: []systemfile.Role{{Ports: systemfile.Ports{Client: 8080}}},
	})
	if err != nil {
		b.Fatal(err)
	}
	end, err := processes.(harness.Assisted).Assist(b.TempDir(), nodes, history.Test{})
	if err != nil {
		b.Fatal(err)
	}
	defer func() {
		if err := end(); err != nil {
			b.Error(err)
		}
	}()
	clients := [][]harness.Client{openAll(b, store, nodes), openAll(b, processes, nodes)}
	var took [2]time.Duration
	for b.Loop() {
		for i := range clients {
			took[i] += writeAll(b, clients[i])
		}
	}
	writes := float64(b.N * benchClients * benchWrites)
	b.ReportMetric(writes/took[0].Seconds(), "own/s")
	b.ReportMetric(writes/took[1].Seconds(), "processes/s")
	b.ReportMetric(took[0].Seconds()/took[1].Seconds(), "of-own")
}

const (
	benchClients = 20
	benchWrites  = 100 // of each client in one round
)

// start starts three nodes on addresses of this machine's own, and waits until they serve.
func start(b *testing.B, store system.Reference) (nodes []harness.Node) {
	b.Helper()
	for i := range 3 {
		n := harness.Node{Name: fmt.Sprintf("n%d", i+1), IP: netip.AddrFrom4([4]byte{127, 83, 0, byte(i + 1)}), Data: b.TempDir()}
		nodes = append(nodes, n)
	}
	for _, n := range nodes {
		l, err := store.Launch(n, nodes, history.Test{})
		if err != nil {
			b.Fatal(err)
		}
		cmd := exec.Command(l.Program, l.Args...)
		cmd.Env = append(os.Environ(), l.Env...)
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		if err := cmd.Start(); err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() {
			_ = cmd.Process.Kill()
			_ = cmd.Wait()
		})
	}
	ctx, cancel := context.WithTimeout(b.Context(), time.Minute)
	defer cancel()
	if err := store.Form(ctx, nodes); err != nil {
		b.Fatal(err)
	}
	return nodes
}

// example builds the example of a client in Go, for the paths of the reference store.
func example(b *testing.B) (program string) {
	b.Helper()
	text, err := os.ReadFile("../../docs/examples/clients/client.go")
	if err != nil {
		b.Fatal(err)
	}
	source := filepath.Join(b.TempDir(), "client.go")
	if err := os.WriteFile(source, []byte(strings.Replace(string(text), "/key/", "/v1/kv/", 2)), 0o644); err != nil {
		b.Fatal(err)
	}
	program = strings.TrimSuffix(source, ".go")
	if out, err := exec.Command("go", "build", "-o", program, source).CombinedOutput(); err != nil {
		b.Fatalf("%v: %s", err, out)
	}
	return program
}

// openAll opens the clients, and connects them.
func openAll(b *testing.B, s harness.System, nodes []harness.Node) []harness.Client {
	b.Helper()
	clients := make([]harness.Client, benchClients)
	for i := range clients {
		var err error
		if clients[i], err = s.Open(b.Context(), nodes[i%len(nodes)], history.Test{}); err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { clients[i].Close() })
	}
	writeAll(b, clients)
	return clients
}

// writeAll has all clients write at once, and returns how long that took.
func writeAll(b *testing.B, clients []harness.Client) time.Duration {
	start := time.Now()
	var writing sync.WaitGroup
	for i, c := range clients {
		writing.Go(func() {
			op := history.Op{F: "write", Key: fmt.Sprintf("r%d", i), Value: json.RawMessage("7")}
			for range benchWrites {
				ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
				_, err := c.Invoke(ctx, op)
				cancel()
				if err != nil {
					b.Error(err)
					return
				}
			}
		})
	}
	writing.Wait()
	return time.Since(start)
}
