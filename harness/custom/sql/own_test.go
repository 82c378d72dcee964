package sql

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"rift/harness"
	"rift/harness/need"
	"rift/internal/base/sched"
)

func TestAFailureAfterAPossibleCommitIsIndeterminate(t *testing.T) {
	const update, call = "/* pay */ update t set n = 1", "-- SELECT\n call pay()"
	for _, c := range []struct {
		statements []string
		failing    string
		definite   bool
	}{
		{[]string{update}, update, true},
		{[]string{call}, call, false},
		{[]string{"DO $$ $$"}, "DO $$ $$", false},
		{[]string{update, call}, update, true},
		{[]string{update, call}, call, false},
		{[]string{call, update}, update, false},
		{[]string{call, update}, commit, false},
		{[]string{update, update}, commit, true},
	} {
		own := Own{&client{driver: &Driver{dialect: postgres}, connection: &failing{statement: c.failing, err: pg("ERROR", "23505")}}}
		if _, err := own.Execute(t.Context(), c.statements); err == nil || errors.Is(err, harness.ErrDidNotHappen) != c.definite {
			t.Errorf("%q fails at %q: error %v, want a definite one: %t", c.statements, c.failing, err, c.definite)
		}
	}
}

// startMariaDB starts a server, and returns a connection to it.
func startMariaDB(t *testing.T) connection {
	t.Helper()
	dir, port := t.TempDir(), freePort(t)
	server := exec.CommandContext(t.Context(), need.Program(t, "/usr/sbin/mariadbd"), "--no-defaults", "--user=root", "--datadir="+dir,
		"--socket=s", "--bind-address=127.0.0.1", fmt.Sprint("--port=", port), "--skip-grant-tables", "--innodb-log-file-size=4M")
	if err := errors.Join(os.Mkdir(filepath.Join(dir, "rift"), 0o700), server.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() }) // the context kills it
	ctx, cancel := sched.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	for {
		conn, err := dialMySQL(ctx, account{user: "root", database: "rift", port: port}, harness.Node{IP: netip.MustParseAddr("127.0.0.1")})
		if err == nil {
			t.Cleanup(conn.close)
			return conn
		}
		if !sched.Sleep(ctx, 50*time.Millisecond) {
			t.Fatal(err)
		}
	}
}

func TestMySQLReturnsWhateverRowsTheServerSends(t *testing.T) {
	own := Own{&client{driver: &Driver{dialect: mysql}, connection: startMariaDB(t)}}
	for _, c := range []struct{ statement, want string }{
		{"create table t (n int primary key)", `[]`},
		{"insert into t values (1) returning n", `[1]`},
		{"update t set n = 2", `[]`},
		{"\n select n from t", `[2]`},
		{"/* UPDATE */ (SELECT n FROM t)", `[2]`},
		{"WITH a AS (SELECT n FROM t) SELECT NULL, '', n FROM a", `[[null,"",2]]`},
		{"BEGIN NOT ATOMIC SELECT 0 FROM t WHERE n < 0; SELECT 1; SELECT 2, 3; END", `[1,[2,3]]`},
		{"BEGIN NOT ATOMIC SELECT 1; INSERT INTO t VALUES (3); INSERT INTO t VALUES (3); END", ``},
		{"select n from t", `[2,3]`},
	} {
		got, err := own.Execute(t.Context(), []string{c.statement})
		if string(got) != c.want || errors.Is(err, harness.ErrDidNotHappen) {
			t.Errorf("%s: got %s, %v; want %s", c.statement, got, err, c.want)
		}
	}
}
