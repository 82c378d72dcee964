package sql

import (
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"regexp"
	"testing"

	mysqldriver "github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"

	"rift/harness"
	"rift/harness/history"
)

func pg(severity, code string) error {
	return &pgconn.PgError{SeverityUnlocalized: severity, Code: code, Message: "x"}
}

func TestErrorsThatCertainlyDidNothing(t *testing.T) {
	for _, c := range []struct {
		what string
		err  error
		want bool
	}{
		{"serialization failure", pg("ERROR", "40001"), true},
		{"deadlock", pg("ERROR", "40P01"), true},
		{"a write on a replica", pg("ERROR", "25006"), true},
		{"a key that exists", pg("ERROR", "23505"), true},
		{"no space left", pg("ERROR", "53100"), true},
		{"statement completion unknown", pg("ERROR", "40003"), false},
		{"the server was stopped", pg("FATAL", "57P01"), false},
		{"the server crashed", pg("WARNING", "57P02"), false},
		{"transaction resolution unknown", pg("ERROR", "08007"), false},
		{"internal error", pg("ERROR", "XX000"), false},
		{"no code", pg("ERROR", ""), false},
		{"MySQL's deadlock", &mysqldriver.MySQLError{Number: 1213}, true},
		{"no majority", &mysqldriver.MySQLError{Number: 1047}, true},
		{"MySQL's error during the commit", &mysqldriver.MySQLError{Number: 1180}, false},
		{"MySQL was stopped", &mysqldriver.MySQLError{Number: 1053}, false},
		{"nothing was sent", fmt.Errorf("write: %w", driver.ErrBadConn), true},
		{"the connection broke", io.ErrUnexpectedEOF, false},
		{"the connection broke, says MySQL's driver", mysqldriver.ErrInvalidConn, false},
		{"the time was over", context.DeadlineExceeded, false},
	} {
		if got := certain(fmt.Errorf("x: %w", c.err)); got != c.want {
			t.Errorf("%s: certainly nothing happened: %t, want %t", c.what, got, c.want)
		}
	}
}

// failing is a connection on which one statement fails.
type failing struct {
	statement string
	err       error
	done      []string
}

func (f *failing) exec(_ context.Context, statement string, _ ...string) (result, error) {
	f.done = append(f.done, statement)
	if statement == f.statement {
		return result{}, f.err
	}
	return result{}, nil
}

func (*failing) usable() bool { return true }
func (*failing) close()       {}

func TestOnlyACommitLeavesTheOutcomeOpen(t *testing.T) {
	read, write := fmt.Sprintf(postgresStatements[getByPrimaryKey], rowTables[0]), fmt.Sprintf(postgresStatements[putRow], rowTables[0])
	for _, c := range []struct {
		value, statement string
		err              error
		definite         bool
	}{
		{`[["w","x",1]]`, begin, io.EOF, true},
		{`[["w","x",1]]`, write, io.EOF, true},
		{`[["r","x",null],["w","x",1]]`, read, io.EOF, true},
		{`[["w","x",1]]`, commit, io.EOF, false},
		{`[["w","x",1]]`, commit, pg("ERROR", "40001"), true},
		{`[["r","x",null]]`, commit, io.EOF, true},
		{`[["w","x",1]]`, commit, errors.New("refused by the proxy"), true},
	} {
		conn := &failing{statement: c.statement, err: c.err}
		d := &Driver{dialect: postgres, refuses: []*regexp.Regexp{regexp.MustCompile("by the proxy")}}
		cl := &client{driver: d, connection: conn}
		_, err := cl.Invoke(t.Context(), history.Op{F: "txn", Value: []byte(c.value)})
		if err == nil || errors.Is(err, harness.ErrDidNotHappen) != c.definite {
			t.Errorf("%s with %v at %s: error %v, want a definite one: %t", c.value, c.err, c.statement, err, c.definite)
		}
		if conn.done[len(conn.done)-1] != rollback {
			t.Errorf("after the error came %q, want a rollback", conn.done)
		}
	}
}

func TestHopelessErrors(t *testing.T) {
	for _, c := range []struct {
		err  error
		want bool
	}{
		{pg("FATAL", "28P01"), true},                  // wrong password
		{pg("FATAL", "3D000"), true},                  // no such database
		{pg("FATAL", "57P03"), false},                 // starting up
		{pg("ERROR", "25006"), false},                 // a replica
		{&mysqldriver.MySQLError{Number: 1045}, true}, // wrong password
		{&mysqldriver.MySQLError{Number: 1047}, false},
		{io.EOF, false},
	} {
		if got := hopeless(c.err); got != c.want {
			t.Errorf("%v: hopeless %t, want %t", c.err, got, c.want)
		}
	}
}

func TestAClientWaitsForALeaderOnOneConnection(t *testing.T) {
	dials, noLeader := 0, errors.New("the replica has no leader")
	d := &Driver{dialect: postgres}
	d.Route = routeLeader
	d.dial = func(context.Context, account, harness.Node) (connection, error) { dials++; return new(failing), nil }
	d.leader = func(context.Context, connection) (string, error) { return "", noLeader }
	c := &client{driver: d}
	for range 3 {
		if err := c.connect(t.Context()); !errors.Is(err, noLeader) {
			t.Fatalf("without a leader: %v", err)
		}
	}
	noLeader = nil // the replica has been promoted
	if err := c.connect(t.Context()); err != nil || dials != 1 || c.connection == nil || c.waiting != nil {
		t.Errorf("after %d connections: %v, %+v", dials, err, c)
	}
}
