package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"rift/internal/base/sched"
)

// A testCluster is a cluster of real nodes, with the path of its configuration.
type testCluster struct {
	*config
	path string
}

// newTestCluster writes the configuration of a cluster. Its nodes are killed after the test.
func newTestCluster(t testing.TB, nodes int, bin string) testCluster {
	t.Helper()
	path, c := writeConfig(t, nodes, bin)
	return adopt(t, path, c)
}

// adopt returns the cluster of a configuration, and kills its nodes after the test.
func adopt(t testing.TB, path string, c *config) testCluster {
	cluster := testCluster{c, path}
	t.Cleanup(func() { cluster.killAll(t) })
	return cluster
}

// killAll kills all nodes of the cluster that still run.
func (c testCluster) killAll(t testing.TB) {
	for _, p := range processesOf(t, c.config) {
		t.Logf("process %d still runs", p.pid)
		_ = p.signal(unix.SIGKILL)
		_ = p.wait(context.Background()) // the test's context has ended
		p.close()
	}
}

// processesOf returns all processes that use the cluster's data. It does not rely on the PID files.
func processesOf(t testing.TB, c *config) []*process {
	t.Helper()
	lines, err := filepath.Glob("/proc/[0-9]*/cmdline")
	if err != nil {
		t.Fatal(err)
	}
	var found []*process
	for _, line := range lines {
		pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(line)))
		if !slices.ContainsFunc(c.replicas, func(r replica) bool { return isNode(pid, r) }) {
			continue
		}
		p, err := openProcess(pid)
		if err != nil {
			t.Fatal(err)
		}
		if p != nil {
			found = append(found, p)
		}
	}
	return found
}

// call runs a command on the cluster.
func (c testCluster) call(t *testing.T, args ...string) call {
	t.Helper()
	return ctl(t, append([]string{"-c", c.path}, args...)...)
}

// start runs start in a new process, which the nodes must outlive.
func (c testCluster) start(t *testing.T, args ...string) call {
	t.Helper()
	return ctlProcess(t, append([]string{"start", "-c", c.path}, args...)...)
}

// await runs a command on the cluster until it has the given exit code and prints the text. A
// single try may fail, since leaders can change at any time on a busy machine.
func (c testCluster) await(t *testing.T, code int, text string, args ...string) {
	t.Helper()
	waitUntil(t, fmt.Sprintf("%q: exit code %d and %q", args, code, text), func() bool {
		got := c.call(t, args...)
		return got.code == code && strings.Contains(got.out+got.err, text)
	})
}

// leader waits until there is a leader, and returns its alias.
func (c testCluster) leader(t *testing.T) (leader string) {
	t.Helper()
	waitUntil(t, "a leader", func() bool {
		leader = currentLeader(c.survey(t.Context()))
		return leader != ""
	})
	return leader
}

// post writes keys with the API of the original store.
func post(t *testing.T, r replica, pairs map[string]string) {
	t.Helper()
	body, err := json.Marshal(pairs)
	if err != nil {
		t.Fatal(err)
	}
	roundTrip(t, http.MethodPost, r, "/key", body)
}

// wantValue reads a key with the API of the original store, and checks its value.
func wantValue(t *testing.T, r replica, key, want string) {
	t.Helper()
	answer := roundTrip(t, http.MethodGet, r, "/key/"+key, nil)
	var pairs map[string]string
	if err := json.Unmarshal(answer, &pairs); err != nil || len(pairs) != 1 {
		t.Fatalf("GET /key/%s at %s: %s", key, r.alias, answer)
	}
	if got := pairs[key]; got != want {
		t.Errorf("%s: %s is %q, want %q", r.alias, key, got, want)
	}
}

// roundTrip sends a request to a node, and repeats it after server errors.
func roundTrip(t *testing.T, method string, r replica, path string, body []byte) []byte {
	t.Helper()
	client := http.Client{Timeout: maxWait, Transport: &http.Transport{DisableKeepAlives: true}}
	var answer bytes.Buffer
	waitUntil(t, fmt.Sprintf("%s %s at %s", method, path, r.alias), func() bool {
		request, err := http.NewRequestWithContext(t.Context(), method, "http://"+r.http+path, bytes.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		response, err := client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		answer.Reset()
		if _, err := answer.ReadFrom(response.Body); err != nil {
			t.Fatal(err)
		}
		if response.StatusCode != http.StatusOK && response.StatusCode < 500 {
			t.Fatalf("%s %s at %s: %s: %s", method, path, r.alias, response.Status, &answer)
		}
		return response.StatusCode == http.StatusOK
	})
	return answer.Bytes()
}

// waitUntil waits until a condition is true.
func waitUntil(t *testing.T, what string, condition func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), maxWait)
	defer cancel()
	for !condition() {
		if !sched.Sleep(ctx, 50*time.Millisecond) {
			t.Fatalf("%s: not within %s", what, maxWait)
		}
	}
}

func (c testCluster) node(alias string) replica {
	return c.replicas[slices.Index(c.aliases(), alias)]
}
