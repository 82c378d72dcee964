package gateway_test

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"rift/harness/built"
	"rift/node"
	"rift/node/client"
)

// The benchmarks run three nodes with disks, and gateways, as processes. Each iteration has one
// phase of each kind, so that all kinds see the same machine.

const (
	phase   = time.Second
	callers = 32
)

func freeAddress() string {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	defer l.Close()
	return l.Addr().String()
}

// startProcess starts a command that ends with the context of b.
func startProcess(b *testing.B, cmd *exec.Cmd) {
	if err := cmd.Start(); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = cmd.Wait() })
}

// spawn starts the program node, with an address in place of the argument ADDRESS.
func spawn(b *testing.B, args ...string) server {
	s := server{t: b, address: freeAddress()}
	args[slices.Index(args, "ADDRESS")] = s.address
	startProcess(b, exec.CommandContext(b.Context(), built.Program(b, "node"), args...))
	if args[0] != "gateway" && !slices.Contains(args, "-join") {
		must(node.Init(b.Context(), node.Config{HTTPAddr: s.address}, node.LocalHost()))
	}
	s.await("/readyz", `"ready"`)
	return s
}

// spawnCluster returns three nodes, the leader first.
func spawnCluster(b *testing.B) (nodes []server) {
	for i := range 3 {
		args := []string{"-id", fmt.Sprint("n", i), "-haddr", "ADDRESS", "-raddr", freeAddress()}
		if i > 0 {
			args = append(args, "-join", nodes[0].address)
		}
		nodes = append(nodes, spawn(b, append(args, b.TempDir())...))
	}
	for i := range callers {
		nodes[0].expect(fmt.Sprintf("PUT /v1/kv/%d %s", i, value))
	}
	return nodes
}

func spawnGateway(leader server, flags ...string) server {
	return spawn(leader.t.(*testing.B), append([]string{"gateway", "-haddr", "ADDRESS", "-cluster", leader.address}, flags...)...)
}

var value = strings.Repeat("v", 100)

// An operation makes one request about a key.
type operation func(key string)

func (op operation) latency(key string) time.Duration {
	began := time.Now()
	op(key)
	return time.Since(began)
}

func overHTTP(method, body string) func(server) operation {
	return func(s server) operation {
		transport := &http.Transport{MaxIdleConnsPerHost: callers}
		s.t.Cleanup(transport.CloseIdleConnections)
		return func(key string) {
			if err := request(transport, s, method, key, body); err != nil {
				s.t.Error(err)
			}
		}
	}
}

// request makes an HTTP request about a key.
func request(transport *http.Transport, s server, method, key, body string) error {
	r := must(http.NewRequest(method, "http://"+s.address+"/v1/kv/"+key, strings.NewReader(body)))
	if s.token != "" {
		r.Header.Set("Authorization", "Bearer "+s.token)
	}
	response, err := transport.RoundTrip(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", response.Status, answer)
	}
	return err
}

func overGRPC(put bool) func(server) operation {
	return func(s server) operation {
		c := s.grpc()
		return func(key string) {
			var err error
			if put {
				_, err = c.Put(s.t.Context(), key, []byte(value))
			} else {
				_, err = c.Get(s.t.Context(), key)
			}
			if err != nil {
				s.t.Error(err)
			}
		}
	}
}

// drive runs an operation on a number of keys for a phase, and returns the latencies. Requests come
// at random times at a mean rate, or with 0 as fast as they are answered.
func drive(op operation, keys int, rate float64) []time.Duration {
	var calling sync.WaitGroup
	latencies, start := make([][]time.Duration, callers), time.Now()
	for i := range callers {
		calling.Go(func() {
			random, key := rand.New(rand.NewPCG(1, uint64(i))), fmt.Sprint(i%keys)
			for due := time.Duration(0); time.Since(start) < phase; {
				if rate > 0 {
					if due += time.Duration(random.ExpFloat64() * callers / rate * float64(time.Second)); due > phase {
						return
					}
					time.Sleep(due - time.Since(start))
				}
				latencies[i] = append(latencies[i], op.latency(key))
			}
		})
	}
	calling.Wait()
	return slices.Concat(latencies...)
}

// percentile returns a percentile in milliseconds.
func percentile(latencies []time.Duration, p int) float64 {
	slices.Sort(latencies)
	return 1000 * latencies[len(latencies)*p/100].Seconds()
}

// cpu returns the processor time that servers have used, in microseconds.
func cpu(servers ...server) (sum float64) {
	for _, s := range servers {
		sum += 1e6 * s.metric("process_cpu_seconds_total")
	}
	return sum
}

// addedAlone returns the milliseconds that a gateway adds at p50 for a single caller, who never
// waits for a processor.
func addedAlone(toLeader, toGateway operation) float64 {
	var direct, proxied []time.Duration
	for range 1000 {
		direct = append(direct, toLeader.latency("0"))
		proxied = append(proxied, toGateway.latency("0"))
	}
	return percentile(proxied, 50) - percentile(direct, 50)
}

// BenchmarkCost compares a gateway and a relay with direct access, at half of the highest direct
// rate. Each caller has its own key, so nothing is cached or joined.
func BenchmarkCost(b *testing.B) {
	nodes := spawnCluster(b)
	measureCost(b, nodes, spawnGateway(nodes[0], "-client-rate", "0"), spawnRelay(b, nodes[0]))
}

// measureCost measures each kind of request directly, through a gateway and through a relay.
func measureCost(b *testing.B, nodes []server, g, r server) {
	run := func(name string, connect func(server) operation) {
		b.Run(name, func(b *testing.B) {
			defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
			runtime.SetDefaultGOMAXPROCS() // the process may be pinned to fewer cores
			toLeader, toGateway, toRelay := connect(nodes[0]), connect(g), connect(r)
			highest := float64(len(drive(toLeader, callers, 0))) / phase.Seconds()
			var direct, proxied, relayed []time.Duration
			nodesBefore, gatewayBefore := cpu(nodes...), cpu(g)
			for b.Loop() {
				direct = append(direct, drive(toLeader, callers, highest/2)...)
				proxied = append(proxied, drive(toGateway, callers, highest/2)...)
				relayed = append(relayed, drive(toRelay, callers, highest/2)...)
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(highest, "max-direct/s")
			b.ReportMetric(float64(len(proxied))/float64(b.N)/phase.Seconds(), "gateway/s")
			b.ReportMetric(percentile(direct, 50), "direct-p50-ms")
			b.ReportMetric(percentile(proxied, 50)-percentile(direct, 50), "added-p50-ms")
			b.ReportMetric(percentile(relayed, 50)-percentile(direct, 50), "relay-added-p50-ms")
			b.ReportMetric((cpu(g)-gatewayBefore)/float64(len(proxied)), "gateway-cpu-µs")
			b.ReportMetric((cpu(nodes...)-nodesBefore)/float64(len(direct)+len(proxied)+len(relayed)), "nodes-cpu-µs")
			b.ReportMetric(addedAlone(toLeader, toGateway), "alone-added-p50-ms")
		})
	}
	run("http-get", overHTTP("GET", ""))
	run("http-put", overHTTP("PUT", value))
	run("grpc-get", overGRPC(false))
	run("grpc-put", overGRPC(true))
}

// BenchmarkWatches has 1,000 clients watch one key, each on its own connection. It measures the
// time from a write until all have its event.
func BenchmarkWatches(b *testing.B) {
	leader := spawnCluster(b)[0]
	run := func(name string, s server) {
		b.Run(name, func(b *testing.B) {
			s.t = b
			var clients []*client.Client
			for range 1000 {
				clients = append(clients, s.grpc())
			}
			type watches struct {
				Members []struct{ Watches []struct{ Watchers int } }
			}
			most := 0
			for b.Loop() {
				b.StopTimer()
				wait := watchOnce(s, name, clients...)
				for _, w := range decode[watches](leader, "GET /v1/watches?local=true").Members[0].Watches {
					most = max(most, w.Watchers)
				}
				b.StartTimer()
				leader.expect("PUT /v1/kv/" + name)
				wait()
			}
			b.ReportMetric(float64(most), "cluster-watches")
		})
	}
	run("direct", leader)
	run("gateway", spawnGateway(leader, "-client-rate", "0"))
}
