package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"rift/internal/base/sched"
	"rift/node"
)

// awaitWithInput is like await, for a command that reads its standard input.
func (c testCluster) awaitWithInput(t *testing.T, in string, code int, text string, args ...string) {
	t.Helper()
	waitUntil(t, fmt.Sprintf("%q: exit code %d and %q", args, code, text), func() bool {
		out := &output{}
		got := (&app{in: strings.NewReader(in), out: out, err: out}).run(t.Context(), append([]string{"-c", c.path}, args...))
		t.Logf("clusterctl %s: exit %d\n%s", strings.Join(args, " "), got, out)
		return got == code && strings.Contains(out.String(), text)
	})
}

// testEveryOperation uses each command for data, first without and then with authentication.
func testEveryOperation(t *testing.T, c testCluster) {
	c.addJoinToken(t)
	c.start(t).want(t, exitDone)
	c.await(t, exitDone, "revision ", "put", "a/1", "one")
	c.await(t, exitDone, "revision ", "put", "b", "two")
	c.await(t, exitDone, "  one\n", "list", "a/")
	c.await(t, exitDone, "KEY  REVISION  VALUE\nb    ", "list", "--from", "b", "--to", "c")
	c.await(t, exitDone, `"value": "one"`, "list", "--revision", "1", "--json")
	c.awaitWithInput(t, `{"compare":[{"key":"b","value":"two"}],"then":[{"op":"put","key":"l","value":"1"}]}`, exitDone, "all comparisons are true; revision ", "txn", "-")
	c.awaitWithInput(t, `{"compare":[{"key":"b","value":"one"}],"else":[{"op":"get","key":"l"}]}`, exitDone, "a comparison is false; revision ", "txn", "-")
	c.await(t, exitFailed, "the body is not a transaction", "txn", "{")
	c.await(t, exitDone, "the oldest readable revision is 2; ", "compact", "2")
	c.await(t, exitFailed, "revision 1 has been compacted", "list", "--revision", "1")
	c.await(t, exitUsage, `invalid REVISION "x"`, "compact", "x")

	var lease string
	waitUntil(t, "a lease", func() bool {
		granted := c.call(t, "lease", "grant", "1h")
		lease = strings.TrimSpace(granted.out)
		return granted.code == exitDone
	})
	c.await(t, exitDone, "revision ", "put", "w", "busy", "--lease", lease)
	c.await(t, exitDone, lease+" renewed", "lease", "keep-alive", lease)
	c.await(t, exitDone, " of 1h0m0s left\nw\n", "lease", "show", lease)
	c.await(t, exitDone, lease+" revoked", "lease", "revoke", lease)
	c.await(t, exitFailed, `there is no key "w"`, "get", "w")

	c.await(t, exitDone, " is the leader in term ", "leader", "transfer")
	c.await(t, exitDone, "node2 is the leader in term ", "leader", "transfer", "node2")
	c.await(t, exitDone, "node2 is the leader in term ", "leader")
	c.await(t, exitDone, "node2  voter", "members", "promote", "node2")
	c.await(t, exitDone, "node2  leader", "top", "--count", "1", "--interval", "100ms")

	c.testWatch(t)
	backup := c.testAuthentication(t)
	c.call(t, "stop").want(t, exitDone)
	c.call(t, "restore", backup).want(t, exitFailed, "node1: ", "node3: ", "is not empty; move it away")
	removeData(t, c.replicas...)
	c.call(t, "restore", backup).want(t, exitDone, "in the new cluster ")
	c.start(t).want(t, exitDone, "node3: ready")
	c.awaitWithInput(t, "secret2", exitDone, "logged in as ann", "login", "ann")
	c.await(t, exitDone, "one\n", "get", "a/1", "--node", "node3")
	c.call(t, "stop").want(t, exitDone)
}

// addJoinToken adds a join token to the configuration. With authentication on, nodes need it to
// join.
func (c testCluster) addJoinToken(t *testing.T) {
	t.Helper()
	token := filepath.Join(filepath.Dir(c.path), "join")
	write(t, token, "secret")
	c.configure(t, "flags: [-join-token-file, %s]\n", token)
}

// testWatch checks that watch refuses compacted revisions, and prints old and new changes until it
// is interrupted.
func (c testCluster) testWatch(t *testing.T) {
	t.Helper()
	c.await(t, exitFailed, "list the keys, then watch from", "watch", "--revision", "1")
	out, interrupt := c.background(t, "watch", "--revision", "3")
	defer interrupt()
	waitUntil(t, "old changes", func() bool {
		return regexp.MustCompile(`(?s)^3 .*\d put w busy\n\d+ delete w\n`).MatchString(out.String())
	})
	c.await(t, exitDone, "revision ", "put", "new", "there")
	waitUntil(t, "the new change", func() bool { return strings.Contains(out.String(), " put new there\n") })
}

// testAuthentication turns authentication on, and makes a backup with the role root.
func (c testCluster) testAuthentication(t *testing.T) (file string) {
	t.Helper()
	file = filepath.Join(t.TempDir(), "kv.backup")
	c.awaitWithInput(t, "secret\n", exitDone, "users and roles are at revision ", "user", "add", "root", "--role", "root")
	c.await(t, exitDone, "users and roles are at revision ", "role", "add", "reader", "--read", "a/", "--read-write", "own/{user}/")
	c.awaitWithInput(t, "secret2\n", exitDone, "", "user", "add", "ann", "--role", "reader")
	c.await(t, exitDone, "users and roles are at", "auth", "enable")
	c.await(t, exitFailed, `run "clusterctl login USER" to get a token`, "get", "a/1")
	c.awaitWithInput(t, "wrong\n", exitFailed, "password", "login", "ann")
	c.awaitWithInput(t, "", exitUsage, "missing password", "login", "ann")
	c.awaitWithInput(t, "secret2\n", exitDone, "logged in as ann for 1h0m0s", "login", "ann")
	c.await(t, exitDone, "one\n", "get", "a/1")
	c.await(t, exitFailed, `"ann" may not`, "get", "b")
	c.await(t, exitFailed, `"ann" lacks the role root`, "backup", file)
	if left, err := filepath.Glob(file + "*"); len(left) > 0 || err != nil {
		t.Errorf("%v still exist (%v)", left, err)
	}
	c.awaitWithInput(t, "secret", exitDone, "", "login", "root")
	if info, err := os.Stat(c.tokenFile()); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the token: %v, %v", info, err)
	}
	c.await(t, exitDone, "keys at revision ", "backup", file)
	c.call(t, "backup", filepath.Join(file, "below")).want(t, exitFailed, "backup: open ", "not a directory")
	if about, err := node.VerifyBackup(file); err != nil || about.Keys < 4 {
		t.Errorf("%+v, %v", about, err)
	}
	c.await(t, exitDone, "ann   reader\nroot  root\n", "user", "list")
	c.await(t, exitDone, "reader  read        a/*\nreader  read-write  own/{user}/*\n", "role", "list")
	c.await(t, exitDone, "logged out", "logout")
	c.await(t, exitDone, "not logged in", "logout")
	c.await(t, exitDone, "authentication is on", "auth", "status")
	return file
}

// output has what a command has printed so far. It is safe for concurrent use.
type output struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (o *output) Write(b []byte) (int, error) { o.mu.Lock(); defer o.mu.Unlock(); return o.b.Write(b) }

func (o *output) String() string { o.mu.Lock(); defer o.mu.Unlock(); return o.b.String() }

// background starts a command that runs until it is interrupted. It must then succeed.
func (c testCluster) background(t *testing.T, args ...string) (out *output, interrupt func()) {
	out = &output{}
	return out, sched.Start(t.Context(), func(ctx context.Context) {
		if code := run(ctx, append([]string{"-c", c.path}, args...), out, out); code != exitDone {
			t.Errorf("%q: exit code %d: %s", args, code, out)
		}
	})
}

// testSupervise kills two nodes of a supervised cluster, and stops one. Only the killed ones are
// restarted.
func testSupervise(t *testing.T, c testCluster) {
	out, interrupt := c.background(t, "start", "--supervise")
	defer interrupt()
	waitUntil(t, "supervision", func() bool { return strings.Contains(out.String(), "supervising 3 nodes") })
	for _, alias := range []string{"node1", "node3"} {
		kill(t, c.node(alias))
		c.await(t, exitDone, "", "status")
	}
	c.call(t, "stop", "node2").want(t, exitDone, "node2: stopped")
	waitUntil(t, "the stopped node is noticed", func() bool { return strings.Contains(out.String(), "node2: stopped") })
	interrupt()
	if text := out.String(); strings.Count(text, "restarting in 500ms") != 2 || strings.Count(text, "started as process") != 5 {
		t.Errorf("output:\n%s", text)
	}
	c.await(t, exitDone, "revision ", "put", "k", "after the interrupt")
	c.call(t, "stop").want(t, exitDone, "node1: stopped", "node2: was not running")
	c.checkStopped(t)
}

// testTLS runs two clusters from one configuration. One of them uses TLS.
func testTLS(t *testing.T, c testCluster) {
	ip, _, _ := strings.Cut(c.replicas[0].http, ":")
	files := issue(t, "nodes", ip)
	var text strings.Builder
	fmt.Fprintf(&text, "data_dir: %s\nbin_path: %s\nclusters:\n", c.dataDir, c.binPath)
	for i, r := range c.replicas {
		fmt.Fprintf(&text, "  c%d:\n    leader: %s\n    cluster: [{alias: %s, http_address: %q, rpc_address: %q}]\n", i, r.alias, r.alias, r.http, r.rpc)
	}
	fmt.Fprintf(&text, "    flags: [-quota-bytes, 1MiB]\n    ca_file: %s\n    cert_file: %s\n    key_file: %s\n", files.CA, files.Cert, files.Key)
	for _, one := range saveConfig(t, c.path, text.String()).clusters {
		adopt(t, c.path, one)
	}
	for _, name := range []string{"c0", "c1"} {
		c.start(t, "--cluster", name).want(t, exitDone, "ready at http")
		c.await(t, exitDone, "revision ", "put", "name", name, "--cluster", name)
	}
	c.await(t, exitDone, "  c1\n", "list", "--cluster", "c1")
	c.await(t, exitDone, "leader", "status", "--cluster", "c1")
	c.call(t, "get", "name").want(t, exitUsage, "--cluster is required", "has several clusters: c0, c1")
	c.call(t, "get", "name", "--cluster", "c3").want(t, exitUsage, `invalid --cluster "c3" (did you mean`)
	for _, name := range []string{"c0", "c1"} {
		c.call(t, "stop", "--cluster", name).want(t, exitDone, ": stopped")
	}
}
