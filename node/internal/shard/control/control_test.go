package control_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"rift/node"
	"rift/node/internal/kv"
	"rift/node/internal/nodetest"
	"rift/node/internal/shard/control"
)

func TestOthersFinishTheMoveOfACrashedController(t *testing.T) {
	t.Parallel()
	d := deploy(t, nil)
	source, target := "g1", "g2"
	for _, last := range []string{"listed", "copied", "frozen", "switched"} {
		ctx, crash := context.WithCancel(t.Context())
		c := d.run(ctx, func(step string) {
			if step == last {
				crash()
			}
		})
		written := d.route("PUT /v1/kv/k", last)
		d.change(c.Move, control.Request{Key: "k", To: target})
		<-ctx.Done()
		if err := c.CheckGroups(t.Context()); err != nil {
			t.Errorf("after a crash at %s: %v", last, err)
		}

		ctx, stop := context.WithCancel(t.Context())
		d.run(ctx, nil)
		m := d.settle(d.run(ctx, nil))
		stop()
		got, refused := d.ask(target, "GET /v1/kv/k", ""), d.ask(source, "GET /v1/kv/k", "").Error
		if m.Locate("k").Group != target || got.Value != last || got.Revision != written.Revision || refused.Code != kv.CodeWrongShard {
			t.Fatalf("after a crash at %s: map %+v, target %+v, source %+v", last, m, got, refused)
		}
		source, target = target, source
	}
}

// A crashingConn calls crash in place of sending the write that has a text.
type crashingConn struct {
	net.Conn
	text  string
	crash func()
}

func (c crashingConn) Write(b []byte) (int, error) {
	if strings.Contains(string(b), c.text) {
		c.crash()
		return 0, net.ErrClosed
	}
	return c.Conn.Write(b)
}

func TestOthersFinishTheSetupOfACrashedController(t *testing.T) {
	t.Parallel()
	d := deploy(t, nil)
	for _, next := range []string{"PUT /v1/kv/_rift/setup", `"group":"g1"`, `"group":"g2"`, "PUT /v1/kv/_rift/shards"} {
		ctx, crash := context.WithCancel(t.Context())
		o := d.options
		o.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			conn, err := d.options.Dial(ctx, address)
			return crashingConn{conn, next, crash}, err
		}
		if err := control.New(o).Bootstrap(ctx); !errors.Is(err, context.Canceled) {
			t.Fatalf("before %s: %v", next, err)
		}
	}
	if err := d.run(t.Context(), nil).CheckGroups(t.Context()); err != nil {
		t.Error(err)
	}
}

// TestPlantedBugs runs the same split and merge with each bug. Each must do its own damage.
func TestPlantedBugs(t *testing.T) {
	t.Parallel()
	for bug, want := range map[string]string{
		"":                "boundary=old late=new deleted= stale=wrong_shard",
		"split-boundary":  "boundary= late=new deleted= stale=wrong_shard",
		"move-early-copy": "boundary=old late=old deleted= stale=wrong_shard",
		"merge-resurrect": "boundary=old late=new deleted=old stale=wrong_shard",
		"stale-map":       "boundary=old late=new deleted= stale=",
	} {
		d := deploy(t, func(c *node.Config) { c.Bugs = strings.Fields(bug) })
		var once sync.Once
		c := d.run(t.Context(), func(step string) {
			if step == "copied" {
				once.Do(func() { d.route("PUT /v1/kv/late", "new") })
			}
		})
		got, keys := "", []string{"boundary", "late", "deleted"}
		for _, key := range keys {
			d.route("PUT /v1/kv/"+key, "old")
		}
		d.change(c.Split, control.Request{Key: "boundary", To: "g2"})
		d.settle(c)
		d.ask("g2", "DELETE /v1/kv/deleted", "")
		d.change(c.Merge, control.Request{Key: "boundary"})
		m := d.settle(c)
		for _, key := range keys {
			got += key + "=" + d.route("GET /v1/kv/"+key, "").Value + " "
		}
		if got += "stale=" + string(d.ask("g2", "PUT /v1/kv/late", "").Error.Code); got != want || len(m.Shards) != 1 {
			t.Errorf("bug %q: %d shards, %s, want %s", bug, len(m.Shards), got, want)
		}
	}
}

func TestCancelWorksUntilTheFreeze(t *testing.T) {
	t.Parallel()
	for at, owner := range map[string]string{"copied": "g1", "frozen": "g2"} {
		d := deploy(t, nil)
		reached, proceed := make(chan bool, 10), make(chan bool)
		c := d.run(t.Context(), func(step string) {
			if step == at {
				reached <- true
				<-proceed
			}
		})
		d.route("PUT /v1/kv/k", "v")
		d.change(c.Move, control.Request{Shard: 1, To: "g2"})
		<-reached
		_, err := c.Cancel(t.Context(), control.Request{Shard: 1})
		close(proceed)
		if m := d.settle(c); m.Shards[0].Group != owner || owner == "g2" && err == nil || d.ask(owner, "GET /v1/kv/k", "").Value != "v" {
			t.Errorf("cancelled when %s: %v, %+v", at, err, m)
		}
	}
}

func TestMoveToAFullGroupIsGivenUp(t *testing.T) {
	t.Parallel()
	d := deploy(t, func(c *node.Config) { c.QuotaBytes = map[string]uint64{"g2": 1}[c.ID] })
	c := d.run(t.Context(), nil)
	nodetest.Await(t, "the quota", func() bool { return d.ask("g2", "POST /v1/sessions", "").Error.Code == kv.CodeNoSpace })
	d.change(c.Move, control.Request{Shard: 1, To: "g2"})
	if m := d.settle(c); m.Shards[0].Group != "g1" || d.ask("g1", "PUT /v1/kv/k", "").Version != 1 {
		t.Errorf("map: %+v", m)
	}
}

func TestBalancerSpreadsKeys(t *testing.T) {
	t.Parallel()
	d := deploy(t, nil)
	d.options.Limits.Balance, d.options.Limits.ShardBytes = 50*time.Millisecond, 1500
	c := d.run(t.Context(), nil)
	d.run(t.Context(), nil)
	d.route("PUT /v1/kv/a", strings.Repeat("x", 1000))
	d.route("PUT /v1/kv/b", strings.Repeat("x", 1000))
	nodetest.Await(t, "a key in each group", func() bool {
		l, err := c.List(t.Context())
		return err == nil && l.Locate("a").Group != l.Locate("b").Group && l.Usage[1].Bytes == 1001 && l.Usage[2].Keys == 1
	})
}

func TestRightsHoldInAllGroups(t *testing.T) {
	t.Parallel()
	d := deploy(t, nil)
	c := d.run(t.Context(), nil)
	d.ask("meta", "PUT /v1/auth/roles/app", `{"permissions":[{"prefix":"app/","access":"read-write"}]}`)
	d.ask("meta", "PUT /v1/auth/users/root", `{"password":"root's password","roles":["root"]}`)
	d.ask("meta", "PUT /v1/auth/users/ann", `{"password":"ann's password","roles":["app"]}`)
	d.ask("meta", "POST /v1/auth/enable", "")
	if err := c.SyncAuth(t.Context()); err != nil {
		t.Fatal(err)
	}
	root := d.ask("meta", "POST /v1/auth/token", `{"user":"root","password":"root's password"}`).Token
	d.token = d.ask("meta", "POST /v1/auth/token", `{"user":"ann","password":"ann's password"}`).Token
	d.route("PUT /v1/kv/app/k", strings.Repeat("x", kv.MaxValue))
	for _, test := range []struct{ token, body, want string }{
		{"", `{"shard":1,"to":"g2"}`, "unauthenticated"},
		{d.token, `{"shard":1,"to":"g2"}`, "permission_denied"},
		{root, `{"shrad":1,"to":"g2"}`, `did you mean "shard"`},
		{root, `{"shard":1,"to":"g2"}`, "<nil>"},
	} {
		r := httptest.NewRequest("POST", "/", strings.NewReader(test.body))
		r.Header.Set("Authorization", "Bearer "+test.token)
		if _, err := c.Routes()["POST /v1/shards/move"](r); !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%s: %v, want %s", test.body, err, test.want)
		}
	}
	d.settle(c)
	if got := d.ask("g2", "GET /v1/kv/app/k", ""); len(got.Value) != kv.MaxValue {
		t.Errorf("the moved key: %+v", got.Error)
	}
	for _, request := range []string{"PUT /v1/kv/other", "GET /v1/group/policy", "POST /v1/group/export", "POST /v1/group/step"} {
		if got := d.ask("g2", request, "{}").Error; got.Code != kv.CodePermissionDenied {
			t.Errorf("%s: %+v", request, got)
		}
	}
}

func TestBootstrapLeavesAClusterWithKeysAlone(t *testing.T) {
	t.Parallel()
	d := deploy(t, nil)
	nodetest.Await(t, "a write", func() bool { return d.ask("g2", "PUT /v1/kv/k", "v").Revision > 0 })
	err := control.New(d.options).Bootstrap(t.Context())
	if !strings.Contains(fmt.Sprint(err), "group g2: this cluster has had keys") || d.ask("g2", "GET /v1/kv/k", "").Value != "v" {
		t.Errorf("got %v", err)
	}
}

func TestOptions(t *testing.T) {
	for flags, want := range map[string]string{
		"-group g1=127.0.0.1:2 -split m -balance 1s":  "<nil>",
		"-group g1=127.0.0.1:1":                       "127.0.0.1:1 is given twice",
		"-group g1=127.0.0.1:2 -group g1=127.0.0.1:3": `"g1" is given twice`,
		"-group g1=127.0.0.1:2 -hash -split m":        "-split cannot be combined with -hash",
		"-move-rate 1KiB":                             "invalid -move-rate 1024",
	} {
		var o control.Options
		f := flag.NewFlagSet("", flag.PanicOnError)
		o.AddFlags(f)
		f.Parse(strings.Fields("-meta 127.0.0.1:1 " + flags))
		if err := o.Validate(); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %s", flags, err, want)
		}
	}
}
