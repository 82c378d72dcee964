package sql

import (
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"

	mysqldriver "github.com/go-sql-driver/mysql"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/attempt"
)

var mysql = dialect{dial: dialMySQL, statements: mysqlStatements, view: mysqlView}

// mysqlConnection is a connection without Go's pool around it, which would repeat statements.
type mysqlConnection struct {
	driver.Conn
}

func dialMySQL(ctx context.Context, a account, n harness.Node) (connection, error) {
	c := mysqldriver.NewConfig()
	c.User, c.Passwd, c.DBName = a.user, a.password, a.database
	c.Net, c.Addr = "tcp", net.JoinHostPort(n.IP.String(), strconv.Itoa(int(a.port)))
	c.DialFunc, c.TLS = attempt.Dialer(n).DialContext, a.tls
	c.Logger = &mysqldriver.NopLogger{}
	c.InterpolateParams = true // one round trip for each statement
	c.ClientFoundRows = true
	connector, err := mysqldriver.NewConnector(c)
	if err != nil {
		return nil, err
	}
	conn, err := connector.Connect(ctx)
	if err != nil {
		return nil, err
	}
	return mysqlConnection{conn}, nil
}

func (c mysqlConnection) exec(ctx context.Context, statement string, parameters ...string) (result, error) {
	if err := ctx.Err(); err != nil {
		return result{}, fmt.Errorf("%w (%w)", err, harness.ErrDidNotHappen)
	}
	values := make([]driver.NamedValue, len(parameters))
	for i, p := range parameters {
		values[i] = driver.NamedValue{Ordinal: i + 1, Value: p}
	}
	if !onlyCounts(statement) {
		rows, err := c.Conn.(driver.QueryerContext).QueryContext(ctx, statement, values)
		if err != nil {
			return result{}, err
		}
		got, err := readRows(rows.(driver.RowsNextResultSet))
		return got, errors.Join(err, rows.Close())
	}
	done, err := c.Conn.(driver.ExecerContext).ExecContext(ctx, statement, values)
	if err != nil {
		return result{}, err
	}
	matched, err := done.RowsAffected()
	return result{matched: matched}, err
}

// readRows returns the rows of all result sets, of which a procedure may send several.
func readRows(rows driver.RowsNextResultSet) (got result, err error) {
	for err == nil {
		values := make([]driver.Value, len(rows.Columns()))
		if err = rows.Next(values); errors.Is(err, io.EOF) {
			err = rows.NextResultSet()
		} else if err == nil {
			got.add(asText(values))
		}
	}
	if !errors.Is(err, io.EOF) {
		return result{}, err
	}
	return got, nil
}

// asText formats the values of a row. Only NULL becomes nil.
func asText(values []driver.Value) [][]byte {
	row := make([][]byte, len(values))
	for i, value := range values {
		switch v := value.(type) {
		case nil:
		case []byte:
			row[i] = append([]byte{}, v...)
		default:
			row[i] = fmt.Append([]byte{}, v)
		}
	}
	return row
}

func (c mysqlConnection) usable() bool { return c.Conn.(driver.Validator).IsValid() }

func (c mysqlConnection) close() { _ = c.Close() } // the server may be gone

// mysqlView reports whether the node takes writes. Each node of a Galera cluster does, if it
// belongs to the majority and has all data; before that, it is an error.
func mysqlView(ctx context.Context, c connection, _ harness.Node) (history.View, error) {
	got, err := c.exec(ctx, "SHOW GLOBAL STATUS LIKE 'wsrep%'")
	if err != nil {
		return history.View{}, err
	}
	status := make(map[string]string)
	for _, row := range got.rows {
		status[row[0]] = row[1]
	}
	if status["wsrep_connected"] == "" || status["wsrep_provider_name"] == "" {
		return mysqlReplicaView(ctx, c)
	}
	state := strings.ToLower(status["wsrep_local_state_comment"])
	if status["wsrep_ready"] != "ON" || status["wsrep_cluster_status"] != "Primary" || state != "synced" {
		return history.View{}, fmt.Errorf("the node is %s in a %s component of %s nodes",
			state, strings.ToLower(status["wsrep_cluster_status"]), status["wsrep_cluster_size"])
	}
	v := history.View{State: state}
	v.Term, _ = strconv.ParseUint(status["wsrep_cluster_conf_id"], 10, 64) // it grows with each change of members
	v.Applied, _ = strconv.ParseUint(status["wsrep_last_committed"], 10, 64)
	return v, nil
}

func mysqlReplicaView(ctx context.Context, c connection) (history.View, error) {
	got, err := c.exec(ctx, "SELECT @@global.read_only")
	if err != nil {
		return history.View{}, err
	}
	if len(got.rows) == 1 && got.rows[0][0] != "0" && got.rows[0][0] != "OFF" { // in MariaDB 12, it is an enum
		return history.View{State: "follower"}, nil
	}
	return history.View{State: harness.StateLeader}, nil
}
