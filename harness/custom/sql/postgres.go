package sql

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/attempt"
	"rift/internal/base/lists"
)

var postgres = dialect{dial: dialPostgres, statements: postgresStatements, view: postgresView, leader: postgresLeader}

type postgresConnection struct{ *pgconn.PgConn }

// dialPostgres connects to a node. Nothing but the account decides how: the variables of the
// environment that PostgreSQL's programs use are ignored.
func dialPostgres(ctx context.Context, a account, n harness.Node) (connection, error) {
	c, err := pgconn.ParseConfig("host=x port=1 user=x dbname=x sslmode=disable target_session_attrs=any passfile=/dev/null")
	if err != nil {
		return nil, fmt.Errorf("PostgreSQL settings in the environment: %w", err)
	}
	c.Host, c.Port, c.User, c.Password, c.Database = n.IP.String(), a.port, a.user, a.password, a.database
	c.RuntimeParams = map[string]string{"application_name": "rift"}
	c.TLSConfig = a.tls
	// When a call times out, the library connects again to cancel it. That would end a wait for a
	// synchronous replica, and make the commit visible early, so only one connection is allowed.
	var dialed atomic.Bool
	c.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		if dialed.Swap(true) {
			return nil, errors.ErrUnsupported
		}
		return attempt.Dialer(n).DialContext(ctx, network, address)
	}
	c.LookupFunc = func(_ context.Context, host string) ([]string, error) { return []string{host}, nil }
	conn, err := pgconn.ConnectConfig(ctx, c)
	if err != nil {
		return nil, err
	}
	return postgresConnection{conn}, nil
}

// errRolledBack reports a COMMIT to which the server responded with ROLLBACK.
var errRolledBack = fmt.Errorf("the server rolled back the transaction (%w)", harness.ErrDidNotHappen)

func (c postgresConnection) exec(ctx context.Context, statement string, parameters ...string) (result, error) {
	values := lists.Map(parameters, func(p string) []byte { return []byte(p) })
	got := c.ExecParams(ctx, statement, values, nil, nil, nil).Read()
	if got.Err != nil {
		return result{}, got.Err
	}
	if statement == commit && got.CommandTag.String() == "ROLLBACK" {
		return result{}, errRolledBack
	}
	r := result{matched: got.CommandTag.RowsAffected()}
	for _, row := range got.Rows {
		r.add(row)
	}
	return r, nil
}

func (c postgresConnection) usable() bool { return !c.IsClosed() }

func (c postgresConnection) close() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = c.Close(ctx) // the server may be gone
}

// postgresView reports whether the node takes writes, and the timeline, which grows with each
// promotion. A database that only speaks the protocol has neither, and is just up.
func postgresView(ctx context.Context, c connection, n harness.Node) (history.View, error) {
	got, err := c.exec(ctx, `SELECT pg_is_in_recovery(), CASE WHEN pg_is_in_recovery()
		THEN (SELECT received_tli FROM pg_stat_wal_receiver)
		ELSE ('x' || substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8))::bit(32)::int END`)
	if refused, ok := errors.AsType[*pgconn.PgError](err); ok && lacksFeature(refused) {
		return history.View{State: history.Up}, nil
	}
	if err != nil {
		return history.View{}, err
	}
	if len(got.rows) != 1 {
		return history.View{}, errors.New("the server did not report whether it is a replica")
	}
	v := history.View{State: harness.StateLeader, Leader: n.Name}
	if got.rows[0][0] == "t" {
		v = history.View{State: "follower"}
	}
	v.Term, _ = strconv.ParseUint(got.rows[0][1], 10, 64) // a replica without a leader has none
	return v, nil
}

// lacksFeature reports whether an error is that of a function, a table or a cast that the server
// does not have, or that the user may not use.
func lacksFeature(err *pgconn.PgError) bool {
	return strings.HasPrefix(err.Code, "0A") || strings.HasPrefix(err.Code, "42") || err.Code == "XX000"
}

// postgresLeader returns the host from which a replica gets its changes.
func postgresLeader(ctx context.Context, c connection) (string, error) {
	got, err := c.exec(ctx, "SELECT pg_is_in_recovery(), (SELECT sender_host FROM pg_stat_wal_receiver)")
	switch {
	case err != nil:
		return "", err
	case len(got.rows) != 1 || got.rows[0][0] != "t":
		return "", nil
	case got.rows[0][1] == "":
		return "", errors.New("the replica has no leader")
	}
	return got.rows[0][1], nil
}
