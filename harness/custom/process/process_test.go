package process

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/history/exchange"
	"rift/internal/systemfile"
)

// node is the node of these tests. Nothing listens at its port.
var node = harness.Node{Name: "n1", IP: netip.MustParseAddr("127.0.0.1")}

// driverOf returns a driver whose client is a script. Afterwards end must be called.
func driverOf(t testing.TB, dir, script string, functions ...string) (d *Driver, end func() error) {
	t.Helper()
	d, err := New(systemfile.File{
		Path: filepath.Join(dir, "kv.yaml"), Roles: []systemfile.Role{{Ports: systemfile.Ports{Client: 1}}},
		Client:  systemfile.Client{Command: []string{"sh", "-c", script}, Functions: functions, Fail: []string{"^refused"}},
		Options: []systemfile.Option{{Name: "read-mode", Default: "quorum"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	end, err = d.Assist(dir, []harness.Node{node}, history.Test{Nodes: 1, Concurrency: 1})
	if err != nil {
		t.Fatal(err)
	}
	d.trouble.served.Store(true) // as after Prepare
	return d, end
}

func invoke(t testing.TB, c harness.Client, f string, limit time.Duration) (string, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	op := history.Op{F: f, Key: "r1"}
	if f != "read" {
		op.Value = json.RawMessage("3")
	}
	value, err := c.Invoke(ctx, op)
	return string(value), err
}

// outcomeOf returns the type of event that an error becomes in a history.
func outcomeOf(err error) history.Type {
	switch {
	case err == nil:
		return history.OK
	case errors.Is(err, harness.ErrDidNotHappen):
		return history.Fail
	}
	return history.Info
}

// TestOutcomes has a client for each thing that can become of an operation.
func TestOutcomes(t *testing.T) {
	const soon, never = 200 * time.Millisecond, 20 * time.Second
	answers := func(line string) string { return "while read -r op; do echo '" + line + "'; done" }
	for _, c := range []struct {
		name, script, f string
		limit           time.Duration
		outcome         history.Type
		text            string // the value, or what the error contains
		trouble         string // what the end tells
	}{
		{"ok", answers(`{"type":"ok"}`), "write", never, history.OK, "3", ""},
		{"null after a write", answers(`{"type":"ok","value":null}`), "write", never, history.OK, "3", ""},
		{"null after a read", answers(`{"type":"ok","value":null}`), "read", never, history.OK, "null", ""},
		{"a value", answers(`{"type": "ok", "value": [1, "ü"]}`), "read", never, history.OK, `[1, "ü"]`, ""},
		{"what it was asked", `read -r op; echo "$op" >&2; [ "$op" = '{"f":"write","key":"r1","value":3}' ] && echo '{"type":"ok"}'; read -r op`, "write", never, history.OK, "3", ""},
		{"its environment", `read -r op; echo "{\"type\":\"ok\",\"value\":\"$NODE $ADDRESS $NODES $READ_MODE\"}"; read -r op`, "read", never, history.OK, `"n1 127.0.0.1:1 n1=127.0.0.1:1 quorum"`, ""},
		{"fail", answers(`{"type":"fail","error":"no leader"}`), "write", never, history.Fail, "no leader", ""},
		{"mismatch", answers(`{"type":"mismatch"}`), "cas", never, history.Fail, "mismatch", ""},
		{"info", answers(`{"type":"info","error":"connection reset"}`), "write", never, history.Info, "connection reset", ""},
		{"an error that the file knows", answers(`{"type":"info","error":"refused by n2"}`), "write", never, history.Fail, "refused by n2", ""},
		{"no value", answers(`{"type":"ok"}`), "read", never, history.Info, `responded with "{\"type\":\"ok\"}", which has no "value"`, "which has no"},
		{"no JSON", answers(`connected`), "write", never, history.Info, `responded with "connected", which is not a JSON object`, "connected"},
		{"no type", answers(`{"typ":"ok"}`), "write", never, history.Info, `whose "type" is "": must be ok, fail`, "whose"},
		{"twice", answers("{\"type\":\"ok\"}\n{\"type\":\"ok\"}"), "write", never, history.Info, "exactly one line per operation", "one line"},
		{"no answer", "sleep 100 & while read -r op; do :; done", "write", soon, history.Info, "no response in time", ""},
		{"reads nothing", "sleep 100", "write", soon, history.Fail, "did not read the operation in time", ""},
		{"dies", "read -r op; echo 'no route' >&2; exit 3", "write", never, history.Info, "exit status 3: no route", "no route"},
		{"dies in a line", `read -r op; printf '{"type"'; exit 3`, "write", never, history.Info, `in the middle of the line "{\"type\""`, "middle"},
		{"floods", "read -r op; yes", "write", never, history.Info, `responded with "y"`, `"y"`},
		{"a line without end", "read -r op; tr '\\0' x </dev/zero", "write", never, history.Info, "longer than 64 MB", "64 MB"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			d, end := driverOf(t, t.TempDir(), c.script)
			client, err := d.Open(t.Context(), node, history.Test{})
			if err != nil {
				t.Fatal(err)
			}
			got, err := invoke(t, client, c.f, c.limit)
			for c.outcome == history.Info && outcomeOf(err) == history.Fail { // the machine is slow to start it
				got, err = invoke(t, client, c.f, c.limit)
			}
			if err != nil {
				got = err.Error()
			}
			if outcomeOf(err) != c.outcome || !strings.Contains(got, c.text) {
				t.Errorf("%v: %s\nwant %v: %s", outcomeOf(err), got, c.outcome, c.text)
			}
			client.Close()
			switch err := end(); {
			case c.trouble == "" && err != nil:
				t.Errorf("trouble: %v", err)
			case c.trouble != "" && (err == nil || !strings.Contains(err.Error(), c.trouble) || !strings.Contains(err.Error(), "client \"sh")):
				t.Errorf("trouble: %v, want %q, and the client's name", err, c.trouble)
			}
		})
	}
}

// TestBanner has a client that greets before it is asked anything.
func TestBanner(t *testing.T) {
	d, end := driverOf(t, t.TempDir(), `echo "$$ connecting" | cut -d' ' -f2; while read -r op; do echo '{"type":"ok"}'; done`)
	client, _ := d.Open(t.Context(), node, history.Test{})
	defer client.Close()
	for p, _ := d.pool(t.Context(), node); ; time.Sleep(time.Millisecond) {
		p.mu.Lock()
		spoken := len(p.ready) > 0 && unread(p.ready[0].raw) > 0
		p.mu.Unlock()
		if spoken {
			break
		}
	}
	_, err := invoke(t, client, "write", 20*time.Second)
	if outcomeOf(err) != history.Fail || !errors.Is(err, ErrNeverWorked) || !strings.Contains(err.Error(), `wrote "connecting" without a request`) {
		t.Errorf("%v", err)
	}
	if err := end(); err == nil {
		t.Error("nobody is told of it")
	}
}

// TestAnotherProcessGoesOn has a client that does not answer the first operation.
func TestAnotherProcessGoesOn(t *testing.T) {
	dir := t.TempDir()
	d, end := driverOf(t, dir, `read -r op; mkdir first 2>/dev/null && sleep 100; echo "{\"type\":\"ok\",\"value\":$$}"; read -r op`)
	client, _ := d.Open(t.Context(), node, history.Test{})
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		for _, err := os.Stat(filepath.Join(dir, "first")); err != nil && t.Context().Err() == nil; time.Sleep(time.Millisecond) {
			_, err = os.Stat(filepath.Join(dir, "first"))
		}
		cancel()
	}()
	if _, err := client.Invoke(ctx, history.Op{F: "read", Key: "r1"}); outcomeOf(err) != history.Info {
		t.Errorf("the first operation: %v", err)
	}
	if _, err := invoke(t, client, "read", 20*time.Second); err != nil {
		t.Errorf("the second operation: %v", err)
	}
	client.Close()
	if err := end(); err != nil {
		t.Error(err)
	}
	if _, err := invoke(t, client, "read", time.Second); outcomeOf(err) != history.Fail {
		t.Errorf("after the end: %v", err)
	}
}

// TestASlowStart has a process that takes longer to start than an operation may take. It is not
// replaced, as the next one would be as slow.
func TestASlowStart(t *testing.T) {
	d, end := driverOf(t, t.TempDir(), `while ! [ -e go ]; do sleep 0.01; done; read -r op; echo "{\"type\":\"ok\",\"value\":$$}"; read -r op`)
	defer end()
	c, _ := d.Open(t.Context(), node, history.Test{})
	defer c.Close()
	if _, err := invoke(t, c, "read", 50*time.Millisecond); outcomeOf(err) != history.Fail {
		t.Errorf("before it has started: %v", err)
	}
	first := c.(*client).child.cmd.Process.Pid
	c.Close()
	if err := os.WriteFile(filepath.Join(filepath.Dir(d.file.Path), "go"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	c, _ = d.Open(t.Context(), node, history.Test{})
	defer c.Close()
	if got, err := invoke(t, c, "read", 20*time.Second); err != nil || got != strconv.Itoa(first) {
		t.Errorf("process %s answered: %v; want %d", got, err, first)
	}
}

// TestNeverWorked has a program that ends at once, though its node accepts connections.
func TestNeverWorked(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	d, end := driverOf(t, t.TempDir(), `echo "no module named kv" >&2; exit 1`)
	d.port, d.patience = uint16(listener.Addr().(*net.TCPAddr).Port), 100*time.Millisecond
	client, _ := d.Open(t.Context(), node, history.Test{})
	for start := time.Now(); !errors.Is(err, ErrNeverWorked); time.Sleep(5 * time.Millisecond) {
		if _, err = invoke(t, client, "write", time.Second); outcomeOf(err) != history.Fail || time.Since(start) > 20*time.Second {
			t.Fatalf("after %s: %v", time.Since(start), err)
		}
	}
	if !strings.Contains(err.Error(), "exit status 1: no module named kv") {
		t.Error(err)
	}
	if err := d.Prepare(t.Context(), []harness.Node{node}, history.Test{}); !errors.Is(err, ErrNeverWorked) {
		t.Errorf("Prepare: %v", err)
	}
	client.Close()
	if err := end(); err != nil {
		t.Error(err)
	}
}

// TestLingers has a client that goes on when its input has ended.
func TestLingers(t *testing.T) {
	d, end := driverOf(t, t.TempDir(), `while :; do read -r op && echo '{"type":"ok"}' || sleep 0.05; done`)
	d.stopTime = 50 * time.Millisecond
	client, _ := d.Open(t.Context(), node, history.Test{})
	if _, err := invoke(t, client, "write", 20*time.Second); err != nil {
		t.Error(err)
	}
	client.Close()
	if err := end(); err == nil || !strings.Contains(err.Error(), "did not exit when its input was closed") {
		t.Errorf("%v", err)
	}
}

// TestView has a client that tells what its node believes, and is prepared.
func TestView(t *testing.T) {
	dir := t.TempDir()
	d, end := driverOf(t, dir, `while read -r op; do case $op in
*setup*) touch prepared; echo '{"type":"ok"}';; *) echo '{"type":"ok","value":{"state":"leader","term":7}}';; esac; done`, "read", "setup", "view")
	if err := d.Prepare(t.Context(), []harness.Node{node}, history.Test{}); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(filepath.Join(dir, "prepared")); err != nil {
		t.Error(err)
	}
	if v, err := d.View(t.Context(), node); err != nil || v.State != "leader" || v.Term != 7 {
		t.Errorf("view %+v: %v", v, err)
	}
	if f := d.Functions(); len(f) != 1 || f[0] != "read" {
		t.Errorf("functions %v, want read alone", f)
	}
	if err := end(); err != nil {
		t.Error(err)
	}
}

const killed = "RIFT_TEST_KILLED"

// TestNothingOutlives kills a program whose client has started a process of its own.
func TestNothingOutlives(t *testing.T) {
	if dir := os.Getenv(killed); dir != "" {
		d, _ := driverOf(t, dir, `read -r op || exit; sleep 1000 & echo $! >child; echo '{"type":"ok"}'; read -r op`)
		client, _ := d.Open(t.Context(), node, history.Test{})
		if _, err := invoke(t, client, "write", 20*time.Second); err != nil {
			t.Fatal(err)
		}
		_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
	}
	dir := t.TempDir()
	cmd := exec.Command(os.Args[0], "-test.run=^TestNothingOutlives$")
	cmd.Env = append(os.Environ(), killed+"="+dir)
	if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(err.Error(), "killed") {
		t.Fatalf("%v: %s", err, out)
	}
	text, err := os.ReadFile(filepath.Join(dir, "child"))
	if err != nil {
		t.Fatal(err)
	}
	child, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		t.Fatal(err)
	}
	for start := time.Now(); !gone(child); time.Sleep(5 * time.Millisecond) {
		if time.Since(start) > 20*time.Second {
			t.Fatalf("process %d runs on", child)
		}
	}
}

// gone reports whether a process has ended; one that nobody has reaped yet has.
func gone(pid int) bool {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	return err != nil || strings.Contains(string(stat), ") Z ")
}

func TestAClientReportsTheNodeThatServed(t *testing.T) {
	const response = `{"type":"ok","node":"10.0.0.9"}`
	d, end := driverOf(t, t.TempDir(), "while read -r op; do echo '"+response+"'; done")
	client, _ := d.Open(t.Context(), node, history.Test{})
	ctx, log := exchange.With(t.Context(), nil)
	_, err := client.Invoke(ctx, history.Op{F: "write", Key: "k"})
	want := []history.Call{{Request: `{"f":"write","key":"k"}`, Response: response}}
	if err != nil || log.Node() != "10.0.0.9" || !slices.Equal(log.Calls(), want) {
		t.Errorf("%v, served by %q, with %q", err, log.Node(), log.Calls())
	}
	if err := errors.Join(client.Close(), end()); err != nil {
		t.Error(err)
	}
}

// TestProbesShareAProcess has a client that responds with its process ID.
func TestProbesShareAProcess(t *testing.T) {
	const script = `while read -r op; do case $op in *write*) type=info;; *cas*) type=fail;; *) type=ok;; esac
		echo "{\"type\":\"$type\",\"value\":$$,\"error\":\"no\"}"; done`
	for _, c := range []struct {
		between string // the function of a probe between two reads
		limit   time.Duration
		shared  bool
	}{{"read", time.Hour, true}, {"cas", time.Hour, true}, {"write", time.Hour, false}, {"read", 0, false}} {
		d, end := driverOf(t, t.TempDir(), script)
		d.probeTime = c.limit
		first, _ := d.Probe(t.Context(), node, history.Op{F: "read"})
		_, _ = d.Probe(t.Context(), node, history.Op{F: c.between})
		last, err := d.Probe(t.Context(), node, history.Op{F: "read"})
		if err = errors.Join(err, end()); err != nil || (string(first) == string(last)) != c.shared {
			t.Errorf("%+v: processes %s and %s responded: %v", c, first, last, err)
		}
	}
}

func TestTheSimulationStartsNoSpareProcesses(t *testing.T) {
	for cluster, want := range map[string]int{"local": 4 + spare, history.Simulated: 1} {
		d, end := driverOf(t, t.TempDir(), "cat")
		d.stock = stockFor(history.Test{Nodes: 1, Concurrency: 4, Cluster: cluster}, 1)
		p, err := d.pool(t.Context(), node)
		if err != nil {
			t.Fatal(err)
		}
		p.fill()
		p.mu.Lock()
		ready := len(p.ready)
		p.mu.Unlock()
		if err := end(); err != nil || ready != want {
			t.Errorf("%s: %d processes are ready, want %d: %v", cluster, ready, want, err)
		}
	}
}
