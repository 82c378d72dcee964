package syncnet

import (
	"encoding/json"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"time"

	"rift/checker"
	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/internal/gitsync"
	"rift/internal/gitsync/corenode"
	"rift/nemesis"
	"rift/node"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// newSystem serves a repository to the nodes n1 and n2.
func newSystem(t *testing.T) (*System, []harness.Node) {
	t.Parallel()
	s, dir, ip := new(System), t.TempDir(), netip.MustParseAddr("127.0.0.1")
	var nodes []harness.Node
	for _, name := range []string{"n1", "n2"} {
		nodes = append(nodes, harness.Node{Name: name, IP: ip, From: ip, Data: filepath.Join(dir, name)})
		must(0, host.Assertions{Options: host.Options{Data: dir}}.Make(name)) // as the hosts do
	}
	end := must(s.Assist(dir, nodes, history.Test{}))
	t.Cleanup(func() { must(0, end()) })
	return s, nodes
}

// urlOf returns the URL at which a node reaches the repository.
func urlOf(t *testing.T, n harness.Node) string {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { l.Close() })
	go corenode.Forward(l, socketOf(n))
	return "git://" + l.Addr().String() + "/remote.git"
}

// A fault's proof must succeed only while the fault is in, and only on its node.
func TestFaults(t *testing.T) {
	s, nodes := newSystem(t)
	for _, fault := range s.OwnFaults() {
		for i, step := range []struct {
			name string
			node int
			ok   bool
		}{
			{nemesis.StepInject, 0, true},
			{nemesis.StepProve, 0, true},
			{nemesis.StepProve, 1, false},
			{nemesis.StepHeal, 0, true},
			{nemesis.StepProve, 0, false},
		} {
			n := nodes[step.node]
			args, env, err := s.FaultCommand(fault.Name, step.name, n, nodes, history.Test{})
			must(0, err)
			cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
			cmd.Env = append(env, "PATH="+os.Getenv("PATH"), "URL="+urlOf(t, n))
			if out, err := cmd.CombinedOutput(); (err == nil) != step.ok {
				t.Errorf("%s, step %d %+v: %v\n%s", fault.Name, i, step, err, out)
			}
		}
	}
	if branches := must(s.git(t.Context(), "", "branch")); branches != "* main\n" {
		t.Errorf("the proofs left the branches %q", branches)
	}
}

// startStore starts a reference node with the system's users.
func startStore(t *testing.T, s *System, nodes []harness.Node) {
	c := node.DefaultConfig()
	c.ID, c.HTTPAddr, c.RaftAddr, c.DataDir, c.PasswordCost = "n1", "127.0.0.1:0", "127.0.0.1:0", t.TempDir(), 4
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaseTimeout = 2*time.Second, 2*time.Second, 2*time.Second
	n := must(node.Start(c, node.LocalHost(), slog.New(slog.DiscardHandler)))
	t.Cleanup(func() { n.Shutdown() })
	must(n.Init(t.Context()))
	s.port = netip.MustParseAddrPort(n.HTTPAddr()).Port()
	store := must(gitsync.Connect(t.Context(), gitsync.Config{Endpoints: []string{n.HTTPAddr()}}, gitsync.Login{}))
	defer store.Close()
	for range time.Tick(50 * time.Millisecond) {
		if _, err := store.Delete(t.Context(), "ready"); err == nil {
			break
		}
	}
	must(0, s.Prepare(t.Context(), nodes, nil, history.Test{}))
}

// The checker relies on what the client returns: replaced values, and both sides in the end.
func TestClient(t *testing.T) {
	s, nodes := newSystem(t)
	startStore(t, s, nodes)
	c := must(s.Open(t.Context(), nodes[0], history.Test{}))
	defer c.Close()
	for _, op := range []struct{ f, key, value, want string }{
		{"git-write", "routes/a", "1", absent},
		{"git-write", "routes/a", absent, "1"},
		{"git-write", "users/a", "2", absent},
		{"store-write", "users/a", "3", absent},
		{"apply", "", "", ""},
		{"store-write", "users/a", "4", "2"},
		{"store-write", "status/n2/a", "5", absent},
		{"store-write", "status/n2/a", absent, "5"},
		{"secret-write", "users/a.token", "6", absent},
		{"forbidden-write", "routes/a", "7", `"denied"`},
		{"forbidden-write", "users/a", "8", `"denied"`},
		{"forbidden-write", "status/n2/a", "9", `"denied"`},
	} {
		if got, err := c.Invoke(t.Context(), history.Op{F: op.f, Key: op.key, Value: []byte(op.value)}); err != nil || string(got) != op.want {
			t.Fatalf("%+v: got %s, %v", op, got, err)
		}
	}
	if _, err := c.Invoke(t.Context(), history.Op{F: "read"}); !errors.Is(err, harness.ErrDidNotHappen) {
		t.Errorf("unknown function: got %v", err)
	}

	recorder := corenode.Config(urlOf(t, nodes[0]), s.address(nodes[0]), t.TempDir(), []string{"n1"})
	ended := make(chan error)
	go func() {
		ended <- corenode.Record(t.Context(), recorder, gitsync.Options{Owners: []string{"n1", "core"}})
	}()
	t.Cleanup(func() { must(0, <-ended) })
	var got checker.SyncSides
	must(0, json.Unmarshal(must(c.Invoke(t.Context(), history.Op{F: "read-both"})), &got))
	slices.Sort(got.Committed)
	want := checker.SyncSides{
		Git: map[string]string{"users/a": "4"}, Store: map[string]string{"users/a": "4", "users/a.token": "6"},
		Losers: []string{"3"}, Committed: []string{"1", "2", "4"},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestSettling(t *testing.T) {
	differ := func(keys int) gitsync.Status {
		return gitsync.Status{Areas: []gitsync.AreaStatus{{ToGit: make([]*gitsync.Change, keys)}}}
	}
	failed := func(reason string) gitsync.Status {
		return gitsync.Status{Failure: gitsync.Failure{Reason: reason, Error: "failed"}}
	}
	for name, c := range map[string]struct {
		then  gitsync.Status
		after time.Duration
		done  bool
	}{
		"same":        {differ(0), time.Second, true},
		"waiting":     {differ(2), settleTime - 1, false},
		"stuck":       {differ(2), settleTime, true},
		"closer":      {differ(1), settleTime, false},
		"unreachable": {failed("store"), settleTime, false},
		"rewritten":   {failed("rewritten"), settleTime, true},
	} {
		p, start := new(settling), time.Now()
		p.observe(differ(2), start)
		if p.observe(c.then, start.Add(c.after)); p.done != c.done {
			t.Errorf("%s: done is %t", name, p.done)
		}
	}
}
