package gitsync

import (
	"context"
	"log/slog"
	"net"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"rift/internal/base/secret"
)

func TestRecordAndRecover(t *testing.T) {
	f := newFixture(t)
	r := f.open("r")
	f.write(`r/a=1 r/b=1 r/c.json={ r/"é"=1 r/x.key=secret`)
	f.sync(r)
	f.write("r/a=2 r/b r/b/c=1")
	f.sync(r)
	await(t, "a round that watches", func() bool { // a slow watch gives way to a list
		f.write("other=1")
		f.sync(r)
		return r.mirrors["r/"].events != nil
	})
	message := regexp.MustCompile(`revision \d+`).ReplaceAllString(f.git("", "log", "-1", "--format=%B"), "revision N")
	f.equal("message", message, "Record 3 changes at revision N\n\nupdate r/a (revision N)\ndelete r/b\nadd r/b/c (revision N)")

	f.newStore()
	f.sync(f.open("r")) // an empty store is no deletion
	f.both(`r/"é"=1 r/a=2 r/b/c=1 r/c.json={`, "")
}

func TestSHA256Repository(t *testing.T) {
	f := newFixtureOf(t, "sha256")
	r := f.open("r")
	f.commit("r/a=1 r/same=1")
	f.sync(r)
	f.commit("r/a=2 r/same=2")
	f.write("r/b=1 r/same=2")
	f.sync(r, f.open("r"))
	f.both("r/a=2 r/b=1 r/same=2", "")
}

func TestConflicts(t *testing.T) {
	f := newFixture(t)
	r := f.open("r", "s")
	f.commit("r/a=0 r/b=0 r/c=0 s/a=0 s/b=0 s/c=0")
	f.sync(r)
	f.commit("r/a=1 r/b r/c=1 r/same=3 s/a=1 s/b s/c=1")
	f.write("r/a=2 r/b=2 r/c r/same=3 s/a=2 s/b=2 s/c")
	f.sync(r)
	f.both("r/a=1 r/c=1 r/same=3 s/a=2 s/b=2", "store:r/a=2 store:r/b=2 store:r/c git:s/a=1 git:s/b git:s/c=1")
}

func TestRecordersRace(t *testing.T) {
	f := newFixture(t)
	r, twin, s := f.open("r"), f.open("r"), f.open("s")
	f.write("r/a=1 s/a=1")
	f.meanwhile(func() { f.sync(s) })
	f.sync(r)
	f.both("r/a=1 s/a=1", "")
	f.write("r/a=2")
	f.meanwhile(func() { f.write("r/a=3"); f.sync(twin); f.write("r/a=4") })
	f.sync(r)
	f.both("r/a=4 s/a=1", "")
}

func TestFailedPushes(t *testing.T) {
	f := newFixture(t)
	r := f.open("r")
	f.write("r/a=1")
	f.hook("pre-receive", "echo closed today; exit 1")
	f.fails(r, "closed today")

	f.write("r/b=1")
	f.hook("post-receive", "kill -9 $PPID") // the push arrives, and seems to fail
	f.fails(r, "git push")
	f.both("r/a=1 r/b=1", "")
	f.write("r/a=2 r/b")
	f.sync(r)
	f.both("r/a=2", "")

	f.write("r/a=3") // the watch would have to start before this
	must(f.store.Compact(t.Context(), must(f.store.Put(t.Context(), "other", "")).Header.Revision))
	f.sync(r)
	f.both("r/a=3", "")
}

// A store from a backup must not record its old values over newer ones.
func TestOlderStoreCatchesUp(t *testing.T) {
	f := newFixture(t)
	r := f.open("r")
	f.write("r/a=1")
	f.sync(r)
	backup := "r/a=1 .sync/r/cursor=" + string(must(f.store.Get(t.Context(), ".sync/r/cursor")).Kvs[0].Value)
	f.write("r/a=2")
	f.sync(r)
	f.write(backup)
	f.sync(r)
	f.both("r/a=2", "")
}

func TestKeysThatAreNoFiles(t *testing.T) {
	f := newFixture(t)
	f.write("r/../g/a=1 r/.git/config=1 r/a=1 r/a/b=1 r/c/=1 r/d=1")
	f.fails(f.open("r"), `the key "r/../g/a" cannot be recorded`)
	f.equal("files", f.files(), "r/a=1 r/d=1")
}

func TestMetrics(t *testing.T) {
	f := newFixture(t)
	handler := f.open().Metrics(t.Context())
	scrape := func() string {
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
		return w.Body.String()
	}
	f.write("r/a=1 r/b=1 r/c=1 r/.env=1")
	f.commit("g/a=1 r/a=2")
	f.hook("pre-receive", "exit 1")
	f.fails(f.open("r"), "declined")
	metrics := scrape()
	for _, want := range []string{
		`compared{reason=""} 1`, `differing_keys{area="g",to="store"} 1`, `differing_keys{area="r",to="git"} 2`,
		`conflicts{area="r"} 1`, `failing{area="r",reason="repository"} 1`, `lag_seconds{area="s"} 0`, `withheld_keys{area="r"} 1`,
	} {
		contains(t, metrics, "rift_sync_"+want+"\n")
	}
	f.equal("g lags", regexp.MustCompile(`lag_seconds{area="g"} \d+\.`).MatchString(metrics), true)
	for _, name := range regexp.MustCompile(`rift_sync_\w+`).FindAll(must(os.ReadFile(example+"alerts.yaml")), -1) {
		contains(t, metrics, string(name)+"{")
	}
	must(0, os.RemoveAll(f.config.Repository))
	contains(t, scrape(), `compared{reason="repository"} 0`)
}

func TestComparisonOutlastsScrape(t *testing.T) {
	f := newFixture(t)
	scrape, cancel := context.WithCancel(t.Context())
	defer cancel()
	giveUp := func(ctx context.Context, method string, in, out any, c *grpc.ClientConn, next grpc.UnaryInvoker, o ...grpc.CallOption) error {
		if method == "/etcdserverpb.KV/Range" {
			cancel()
		}
		return next(ctx, method, in, out, c, o...)
	}
	f.store = must(Connect(t.Context(), f.config, Login{}, grpc.WithChainUnaryInterceptor(giveUp)))
	defer f.store.Close()
	s := f.open()
	s.Metrics(t.Context()).ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(scrape, "GET", "/metrics", nil))
	f.equal("scrape", scrape.Err(), context.Canceled)
	f.equal("mirror is kept", s.mirrors["s/"].revision > 0, true)
}

func TestSecretsMatchPrefix(t *testing.T) {
	if a := (Area{Prefix: "app/tokens/", Secrets: []string{"tokens"}}); !a.secret("ann") {
		t.Error("app/tokens/ann does not match tokens")
	}
}

func TestSecretsAreWithheld(t *testing.T) {
	f := newFixture(t)
	r := f.open("r", "s")
	const secrets = `r/.env=A=1 r/db.json={"password":"hunter2x"} r/db.token=1 r/passwords/ann=1 r/x.key=1`
	f.write("r/a=1 " + secrets)
	const withheld = "r/.env r/db.json r/db.token r/passwords/ann r/x.key"
	f.equal("withheld", strings.Join(must(r.Record(t.Context())).Withheld, " "), withheld)
	f.commit("r/a=2")
	f.sync(f.open(), r)
	f.equal("files", f.files(), "r/a=2")
	f.equal("keys", f.keys(), strings.Replace(secrets, " ", " r/a=2 ", 1))
	status := f.open().Status(t.Context())
	f.equal("same", status.Same(), true)
	f.equal("withheld in the status", strings.Join(status.Areas[1].Withheld, " "), withheld)
}

// Git has secrets that a user has committed, or that an older version has recorded.
func TestSecretsThatGitHas(t *testing.T) {
	f := newFixture(t)
	r := f.open("r", "s")
	f.commit("g/a.token=0 r/a.token=0 r/b.token=0 r/c.token=0 r/d.token=0 r/e.token=0 s/a.token=0")
	f.sync(f.open())
	f.commit("g/a.token r/a.token r/b.token r/c.token=git s/a.token=git")
	f.write("r/b.token=new r/d.token=new r/e.token s/a.token=new")
	f.sync(f.open(), r, r)
	f.equal("files", f.files(), "r/c.token=git r/d.token=0 s/a.token=git")
	f.equal("keys", f.keys(), "r/a.token=0 r/b.token=new r/c.token=git r/d.token=new s/a.token=new")
}

func TestKeyThatIsDeclaredPublic(t *testing.T) {
	t.Setenv(secret.PublicVariable, "tokens/*.json")
	if looksSecret("ui/tokens/colors.json", "{}") || !looksSecret("ui/tokens/ann", "1") {
		t.Errorf("%s must exempt exactly the keys that it matches", secret.PublicVariable)
	}
}

func TestBusyKeyWinsConflict(t *testing.T) {
	f := newFixture(t)
	f.commit("s/a=1")
	f.write("s/a=2")
	f.beforeWrite = func() error { f.write("s/a=2"); return nil }
	f.sync(f.open("s"))
	f.both("s/a=2", "git:s/a=1")
}

func TestAwaitStore(t *testing.T) {
	t.Parallel()
	silent := must(net.Listen("tcp", "127.0.0.1:0"))
	defer silent.Close()
	calls := 0
	_, err := AwaitStore(t.Context(), slog.New(slog.DiscardHandler), func() (*clientv3.Client, error) {
		switch calls++; calls {
		case 1:
			return Connect(t.Context(), Config{Endpoints: []string{silent.Addr().String()}}, Login{"ann", "secret"})
		case 2:
			return nil, storeError(nil, rpctypes.ErrNoLeader)
		}
		return nil, rpctypes.ErrAuthFailed
	})
	if err != rpctypes.ErrAuthFailed {
		t.Errorf("got %v, want to wait until the login is refused", err)
	}
}

func TestSecretsThatLoseAConflict(t *testing.T) {
	f := newFixture(t)
	r := f.open("r", "s")
	f.write("g/a=1 g/db.token=hunter2 r/db.token=hunter2 g/" + strings.Repeat("x", maxKey) + ".token=hunter2")
	f.commit("r/db.token=git")
	f.sync(f.open(), r, r)
	if history := f.git("", "log", "--all", "-p"); strings.Contains(history, "hunter2") {
		t.Errorf("Git has the secret: %s", history)
	}
	log := must(f.open().Conflicts(t.Context()))
	f.equal("entries", len(log), 4)
	for _, c := range log {
		f.equal(c.Key+" is secret", c.Secret, c.Value == "hunter2")
	}
}
