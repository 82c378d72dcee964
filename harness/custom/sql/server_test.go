package sql

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/base/sched"
	"rift/internal/systemfile"
)

// nobody is who runs the server: it refuses root.
const nobody = 65534

// freePort returns a port that nobody listens on.
func freePort(t *testing.T) uint16 {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return uint16(l.Addr().(*net.TCPAddr).Port)
}

// startPostgres starts a server of its own, and returns its driver.
func startPostgres(t *testing.T) *Driver {
	t.Helper()
	need.Root(t, "running a server as another user")
	var err error
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/postgres")
	if len(found) == 0 {
		err = errors.New("there is no PostgreSQL (apt-get install postgresql)")
	}
	need.Machine(t, err)
	dir, err := os.MkdirTemp("", "rift-postgres-") // t.TempDir is closed to others
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	if err := os.Chown(dir, nobody, nobody); err != nil {
		t.Fatal(err)
	}
	command := func(name string, args ...string) *exec.Cmd {
		c := exec.Command(filepath.Join(filepath.Dir(found[0]), name), append(args, "-D", dir+"/data")...)
		c.Dir = dir
		c.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
		return c
	}
	if out, err := command("initdb", "-U", "postgres", "--auth=trust", "--no-sync", "--no-locale").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	port := freePort(t)
	server := command("postgres", "-h", "127.0.0.1", "-k", "", "-F", "-p", strconv.Itoa(int(port)))
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = server.Process.Signal(syscall.SIGQUIT)
		_ = server.Wait()
	})
	d, err := New(systemfile.File{
		Roles:  []systemfile.Role{{Ports: systemfile.Ports{Client: port}}},
		Client: systemfile.Client{SQL: &systemfile.SQL{Protocol: "postgres", Isolation: "serializable"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestPostgres(t *testing.T) {
	d := startPostgres(t)
	n := harness.Node{Name: "n1", IP: netip.MustParseAddr("127.0.0.1")}
	for {
		v, err := d.View(t.Context(), n)
		if err == nil {
			if v.State != harness.StateLeader || v.Leader != "n1" || v.Term != 1 {
				t.Errorf("the only node says %+v", v)
			}
			break
		}
		if !sched.Sleep(t.Context(), 50e6) {
			t.Fatal(err)
		}
	}
	for range 2 { // preparing twice does no harm
		if err := d.Prepare(t.Context(), []harness.Node{n}, history.Test{}); err != nil {
			t.Fatal(err)
		}
	}
	testFunctions(t, d, n)
	testLayouts(t, d, n)
	testSkew(t, d, n)
}

// testFunctions carries out each function.
func testFunctions(t *testing.T, d *Driver, n harness.Node) {
	t.Helper()
	c := open(t, d, n)
	for _, step := range []struct{ f, key, value, want string }{
		{"read", "x", `null`, `null`},
		{"cas", "x", `[1,2]`, `mismatch`},
		{"cas", "x", `[null,1]`, `[null,1]`},
		{"cas", "x", `[null,1]`, `mismatch`},
		{"cas", "x", `[1,2]`, `[1,2]`},
		{"read", "x", `null`, `2`},
		{"write", "x", `3`, `3`},
		{"write", "x", `3`, `3`},
		{"cas", "x", `[3,3]`, `[3,3]`},
		{"increment", "x", `-5`, `-5`},
		{"read", "x", `null`, `-2`},
		{"delete", "x", `null`, `null`},
		{"read", "x", `null`, `null`},
		{"list", "", `null`, `[]`},
		{"add", "", `7`, `7`},
		{"list", "", `null`, `[7]`},
		{
			"txn", "g", `[["append","l",1],["r","l",null],["append","l",2],["w","r",5],["r","r",null],["r","none",null]]`,
			`[["append","l",1],["r","l",[1]],["append","l",2],["w","r",5],["r","r",5],["r","none",null]]`,
		},
		{"txn", "g", `[["r","l",null]]`, `[["r","l",[1,2]]]`},
		{"transfer", "", `{"from":"a","to":"b","amount":3}`, `{"from":"a","to":"b","amount":3}`},
		{"balances", "", `["a","b","c"]`, `{"a":-3,"b":3}`},
		{"txn", "g", `[["x","l",1]]`, `must be "r", "w" or "append"`},
		{"enqueue", "", `1`, `unsupported function "enqueue"`},
	} {
		got, err := c.Invoke(t.Context(), history.Op{F: step.f, Key: step.key, Value: json.RawMessage(step.value)})
		if err != nil {
			if !strings.Contains(err.Error(), step.want) || !errors.Is(err, harness.ErrDidNotHappen) {
				t.Errorf("%s %s: %v, want %s", step.f, step.value, err, step.want)
			}
			continue
		}
		if string(got) != step.want {
			t.Errorf("%s %s answered %s, want %s", step.f, step.value, got, step.want)
		}
	}
}

// testLayouts inserts, updates and finds rows in every way, in all tables.
func testLayouts(t *testing.T, d *Driver, n harness.Node) {
	t.Helper()
	for i, by := range []access{byPrimaryKey, bySecondaryKey, byScan, mixed} {
		c := open(t, d, n).(*client)
		c.layout = layout{moreTables: len(rowTables) - 1, access: by}
		own := strings.NewReplacer("#", strconv.Itoa(i+1)).Replace
		for _, step := range []struct{ f, value, want string }{
			{"txn", `[["append","l#",1],["append","l#",2],["w","r#",1],["w","r#",2]]`, ""},
			{replicaTxn, `[["r","l#",null],["r","r#",null],["r","none",null]]`, `[["r","l#",[1,2]],["r","r#",2],["r","none",null]]`},
			{"predicate-txn", `[["w","a#",#10],["w","b#",#20],["w","a#",#30],["w","c#",#40]]`, ""},
			{
				"predicate-txn", `[["select",[#10,#19],null],["select",[#20,#20],null],["select",[#21,#39],null],["select",[#31,#99],null]]`,
				`[["select",[#10,#19],[]],["select",[#20,#20],[["b#",#20]]],["select",[#21,#39],[["a#",#30]]],["select",[#31,#99],[["c#",#40]]]]`,
			},
		} {
			got, err := c.Invoke(t.Context(), history.Op{F: step.f, Value: json.RawMessage(own(step.value))})
			if want := own(cmp.Or(step.want, step.value)); err != nil || string(got) != want {
				t.Errorf("by %s: got %s, %v; want %s", by, got, err, want)
			}
		}
	}
}

func TestSeedsVaryTheLayout(t *testing.T) {
	seen := make(map[layout]bool)
	for seed := range int64(200) {
		l := layoutOf(history.Test{Seed: seed})
		seen[layout{moreTables: l.moreTables, access: l.access}] = true
		if l = layoutOf(history.Test{Seed: seed, Options: map[string]string{optionAccess: "scan"}}); l.access != byScan {
			t.Fatalf("seed %d overrides the option with %s", seed, l.access)
		}
	}
	if want := 4 * len(rowTables); len(seen) != want {
		t.Errorf("got %d layouts, want %d: %v", len(seen), want, seen)
	}
}

// testSkew has two transactions read what the other one writes: under serializable isolation, one
// must fail, and certainly so.
func testSkew(t *testing.T, d *Driver, n harness.Node) {
	t.Helper()
	a, b := open(t, d, n).(*client), open(t, d, n).(*client)
	if _, err := a.Invoke(t.Context(), history.Op{F: "txn", Value: []byte(`[["w","p",0]]`)}); err != nil {
		t.Fatal(err)
	}
	var inner error
	rows := a.rows(history.Op{})
	outer := a.transact(t.Context(), true, func() error {
		if _, err := rows.get(t.Context(), "p"); err != nil {
			return err
		}
		_, inner = b.Invoke(t.Context(), history.Op{F: "txn", Value: []byte(`[["r","q",null],["w","p",1]]`)})
		return rows.put(t.Context(), "q", "1")
	})
	if err := errors.Join(inner, outer); err == nil || !errors.Is(err, harness.ErrDidNotHappen) && !certain(err) {
		t.Errorf("two transactions of which neither can be the first ended with %v", err)
	}
}

func open(t *testing.T, d *Driver, n harness.Node) harness.Client {
	t.Helper()
	c, err := d.Open(context.Background(), n, history.Test{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

func TestSession(t *testing.T) {
	d, err := New(systemfile.File{
		Options: []systemfile.Option{{Name: "sync-wait", Default: "0"}},
		Client:  systemfile.Client{SQL: &systemfile.SQL{Protocol: "mysql", Isolation: "serializable", Session: []string{"SET x = $SYNC_WAIT"}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		options map[string]string
		want    string
	}{
		{nil, "[SET SESSION TRANSACTION ISOLATION LEVEL SERIALIZABLE SET x = 0]"},
		{map[string]string{"isolation": "read-committed", "sync-wait": "15"}, "[SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED SET x = 15]"},
	} {
		got, err := d.session(history.Test{Options: c.options})
		if err != nil || fmt.Sprint(got) != c.want {
			t.Errorf("with %v: %s, %v; want %s", c.options, got, err, c.want)
		}
	}
}
