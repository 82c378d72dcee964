package gitsync

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"rift/harness/built"
	"rift/node"
)

func TestMain(m *testing.M) {
	os.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	os.Setenv("GIT_CONFIG_NOSYSTEM", "1")
	os.Setenv("no_proxy", "*")
	os.Unsetenv("GIT_SSL_CAINFO")
	os.Exit(built.Main(m))
}

// A fixture is a repository and a store. Git owns g/. The recorder r owns r/, and the recorder s
// owns s/, where the store wins.
type fixture struct {
	testing.TB
	config      Config
	store       *clientv3.Client
	beforeWrite func() error // if set, it runs before each guarded transaction, and may fail it
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newFixture(t *testing.T) *fixture { return newFixtureOf(t, "sha1") }

// newFixtureOf is newFixture for a repository with the given object format.
func newFixtureOf(t *testing.T, format string) *fixture {
	t.Parallel()
	f := &fixture{TB: t, config: Config{
		Repository: t.TempDir(), Branch: "main", CacheDir: t.TempDir(), Timeout: time.Minute,
		Areas: []Area{{"g", "g/", Git, Git, nil}, {"r", "r/", "r", Git, []string{"*.key"}}, {"s", "s/", "s", Store, nil}},
	}}
	f.git("", "init", "--bare", "--template=", "--initial-branch=main", "--object-format="+format)
	f.git("commit refs/heads/main\ncommitter t <> now\ndata 0\n", "fast-import", "--date-format=now")
	f.newStore()
	return f
}

// newStore starts an empty store: a reference node, or the program that $RIFT_ETCD names.
func (f *fixture) newStore() {
	if program := os.Getenv("RIFT_ETCD"); program != "" {
		host := ownAddress()
		client, peer := "http://"+host+":8379", "http://"+host+":8380"
		cmd := exec.CommandContext(f.Context(), program, "--data-dir", f.TempDir(), "--listen-client-urls", client, "--advertise-client-urls", client,
			"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer, "--initial-cluster", "default="+peer)
		must(0, cmd.Start())
		f.Cleanup(func() { cmd.Wait() })
		f.config.Endpoints = []string{host + ":8379"}
	} else {
		f.startNode(node.DefaultConfig())
	}
	f.connect()
}

func (f *fixture) startNode(c node.Config) {
	c.ID, c.HTTPAddr, c.RaftAddr, c.DataDir = "n1", "127.0.0.1:0", "127.0.0.1:0", f.TempDir()
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaseTimeout = 2*time.Second, 2*time.Second, 2*time.Second
	n := must(node.Start(c, node.LocalHost(), slog.New(slog.DiscardHandler)))
	f.Cleanup(func() { n.Shutdown() })
	must(n.Init(f.Context()))
	f.config.Endpoints = []string{n.HTTPAddr()}
}

// connect waits until the store takes writes.
func (f *fixture) connect() {
	store := must(Connect(f.Context(), f.config, Login{}, grpc.WithChainUnaryInterceptor(f.intercept)))
	f.Cleanup(func() { store.Close() })
	f.store = store
	await(f, "the store", func() bool { _, err := store.Put(f.Context(), "ready", ""); return err == nil })
}

// ownAddress returns a loopback address that no other test uses.
func ownAddress() string {
	return fmt.Sprintf("127.%d.%d.%d", 1+rand.N(250), rand.N(250), 1+rand.N(250))
}

func (f *fixture) intercept(ctx context.Context, method string, in, out any, c *grpc.ClientConn, next grpc.UnaryInvoker, o ...grpc.CallOption) error {
	if txn, ok := in.(*pb.TxnRequest); ok && len(txn.Compare) > 0 && f.beforeWrite != nil {
		if err := f.beforeWrite(); err != nil {
			return err
		}
	}
	return next(ctx, method, in, out, c, o...)
}

// meanwhile runs a function between the next plan and its first write.
func (f *fixture) meanwhile(do func()) {
	f.beforeWrite = func() error { f.beforeWrite = nil; do(); return nil }
}

func await(t testing.TB, what string, done func() bool) {
	t.Helper()
	for end := time.Now().Add(2 * time.Minute); !done(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("timed out waiting for %s", what)
		}
	}
}

func (f *fixture) git(input string, args ...string) string {
	f.Helper()
	cmd := exec.Command("git", append([]string{"--git-dir", f.config.Repository}, args...)...)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	if err != nil && len(out) > 0 { // grep fails silently if nothing matches
		f.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return strings.TrimSpace(string(out))
}

// hook installs a hook in the repository that runs once.
func (f *fixture) hook(name, script string) {
	dir := filepath.Join(f.config.Repository, "hooks")
	must(0, os.MkdirAll(dir, 0o755))
	must(0, os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\nrm \"$0\"\n"+script), 0o755))
}

// commit makes a commit of changes such as "g/a=1 g/b". A name without a value is deleted.
func (f *fixture) commit(changes string, message ...string) {
	var b strings.Builder
	fmt.Fprintf(&b, "commit refs/heads/main\ncommitter t <> now\ndata <<.\nEdit\n\n%s\n.\nfrom refs/heads/main^0\n", strings.Join(message, ""))
	for change := range strings.SplitSeq(changes, " ") {
		if path, value, ok := strings.Cut(change, "="); ok {
			fmt.Fprintf(&b, "M 100644 inline %s\ndata %d\n%s\n", path, len(value), value)
		} else {
			fmt.Fprintf(&b, "D %s\n", path)
		}
	}
	f.git(b.String(), "fast-import", "--date-format=now")
}

// write is like commit, for the store.
func (f *fixture) write(changes string) {
	for change := range strings.SplitSeq(changes, " ") {
		if key, value, ok := strings.Cut(change, "="); ok {
			must(f.store.Put(f.Context(), key, value))
		} else {
			must(f.store.Delete(f.Context(), key))
		}
	}
}

// numbered returns n changes made of a format with one number.
func numbered(format string, n int) string {
	changes := make([]string, n)
	for i := range changes {
		changes[i] = fmt.Sprintf(format, i)
	}
	return strings.Join(changes, " ")
}

func (f *fixture) open(owners ...string) *Syncer {
	s := must(Open(f.Context(), f.config, f.store, Options{Owners: owners, Cache: f.TempDir()}))
	f.Cleanup(func() { s.Close() })
	return s
}

func (f *fixture) round(s *Syncer) (Result, error) {
	if len(s.options.Owners) == 0 {
		return s.Apply(f.Context())
	}
	return s.Record(f.Context())
}

// sync runs a round of each Syncer.
func (f *fixture) sync(syncers ...*Syncer) {
	f.Helper()
	for _, s := range syncers {
		if _, err := f.round(s); err != nil {
			f.Fatal(err)
		}
	}
}

// fails runs a round that must fail.
func (f *fixture) fails(s *Syncer, want string) {
	f.Helper()
	_, err := f.round(s)
	contains(f, fmt.Sprint(err), want)
}

func (f *fixture) keys() string {
	var all []string
	for _, a := range f.config.Areas {
		for _, kv := range must(f.store.Get(f.Context(), a.Prefix, clientv3.WithPrefix())).Kvs {
			all = append(all, fmt.Sprintf("%s=%s", kv.Key, kv.Value))
		}
	}
	return strings.Join(all, " ")
}

func (f *fixture) files() string {
	return strings.NewReplacer("main:", "", "\x00", "=", "\n", " ").Replace(f.git("", "grep", "-z", "", "main"))
}

// both checks both sides, and the conflict log.
func (f *fixture) both(want, wantLog string) {
	f.Helper()
	var log []string
	for _, c := range must((&Syncer{store: f.store, areas: f.config.Areas}).Conflicts(f.Context())) {
		if log = append(log, c.Loser+":"+c.Key); !c.Deleted {
			log[len(log)-1] += "=" + c.Value
		}
	}
	f.equal("keys", f.keys(), want)
	f.equal("files", f.files(), want)
	f.equal("conflicts", strings.Join(log, " "), wantLog)
}

func (f *fixture) equal(what string, got, want any) {
	f.Helper()
	if got != want {
		f.Fatalf("%s: got %.300s, want %.300s", what, fmt.Sprint(got), fmt.Sprint(want))
	}
}

func contains(t testing.TB, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Errorf("got %q, want it to contain %q", got, want)
	}
}
