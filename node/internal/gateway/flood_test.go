package gateway_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"testing"
	"time"
)

const (
	hotKeys = 4
	// floodVariable makes the test binary a client that floods the address in it. In a process of
	// its own, its garbage collection does not count as the latency of other clients.
	floodVariable = "GATEWAY_TEST_FLOOD"
)

// flood reads the hot keys as fast as it can, for one phase after each byte of its input. It prints
// the number of requests of each phase.
func flood(address string) {
	transport := &http.Transport{MaxIdleConnsPerHost: callers}
	get := func(key string) {
		// The token makes it another client.
		if err := request(transport, server{address: address, token: "flood"}, "GET", key, ""); err != nil {
			panic(err)
		}
	}
	for {
		if _, err := io.CopyN(io.Discard, os.Stdin, 1); err != nil {
			return
		}
		fmt.Println(len(drive(get, hotKeys, 0)))
	}
}

// BenchmarkFlood reads the hot keys 500 times a second, alone and while another client floods.
func BenchmarkFlood(b *testing.B) {
	leader := spawnCluster(b)[0]
	run := func(name string, s server) {
		b.Run(name, func(b *testing.B) {
			cmd := exec.CommandContext(b.Context(), os.Args[0])
			cmd.Env, cmd.Stderr = []string{floodVariable + "=" + s.address}, os.Stderr
			begin, counts := must(cmd.StdinPipe()), must(cmd.StdoutPipe())
			startProcess(b, cmd)

			others := overHTTP("GET", "")(s)
			var alone, flooded []time.Duration
			served := 0
			for b.Loop() {
				alone = append(alone, drive(others, hotKeys, 500)...)
				must(fmt.Fprintln(begin))
				flooded = append(flooded, drive(others, hotKeys, 500)...)
				var n int
				must(fmt.Fscanln(counts, &n))
				served += n
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(percentile(alone, 99), "alone-p99-ms")
			b.ReportMetric(percentile(flooded, 99)/percentile(alone, 99), "p99-ratio")
			b.ReportMetric(float64(served)/float64(b.N)/phase.Seconds(), "flood/s")
		})
	}
	run("direct", leader)
	run("gateway", spawnGateway(leader))
}
