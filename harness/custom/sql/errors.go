package sql

import (
	"database/sql/driver"
	"errors"
	"slices"
	"strings"

	mysqldriver "github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"

	"rift/harness"
)

// certain reports whether a COMMIT or autocommit statement that failed with err definitely had no
// effect.
func certain(err error) bool {
	var postgres *pgconn.PgError
	var mysql *mysqldriver.MySQLError
	switch {
	case errors.As(err, &postgres):
		return certainPostgres(postgres)
	case errors.As(err, &mysql):
		return slices.Contains(certainMySQL, mysql.Number)
	}
	// Both drivers report when they have sent nothing.
	return errors.Is(err, harness.ErrDidNotHappen) || errors.Is(err, driver.ErrBadConn) || pgconn.SafeToRetry(err)
}

// refused reports whether the system file lists err as a definite failure.
func (d *Driver) refused(err error) bool { return d.refuses.Match(err.Error()) }

// certainClasses are the classes of PostgreSQL's errors after which a transaction has been rolled
// back. Others, such as connection exceptions (08), operator intervention (57) and internal errors
// (XX), may come after the commit, at least from databases that only speak its protocol.
var certainClasses = []string{
	"0A", // feature not supported
	"22", // data exception
	"23", // constraint violation, such as a key that exists
	"25", // invalid transaction state, such as a write on a replica
	"40", // rolled back: serialization failures and deadlocks
	"42", // syntax error or missing privilege
	"53", // insufficient resources
	"54", // limit exceeded
	"55", // not in the right state, such as a lock that is held
}

// unknownCompletion is the one code in class 40 that does not imply a rollback.
const unknownCompletion = "40003"

func certainPostgres(err *pgconn.PgError) bool {
	if err.SeverityUnlocalized != "ERROR" || len(err.Code) != len(unknownCompletion) || err.Code == unknownCompletion {
		return false // the server closed the connection at an unknown point
	}
	return slices.Contains(certainClasses, err.Code[:2])
}

// certainMySQL lists the numbers of MySQL's and MariaDB's errors after which a transaction has been
// rolled back, or was refused. Any other may come after the commit, such as 1180, an error during
// it, or 3101: a member that leaves its replication group rolls back transactions that the others
// may have committed.
var certainMySQL = []uint16{
	1020, // a row has changed since the snapshot (innodb_snapshot_isolation)
	1040, // too many connections
	1047, // a node of Galera that does not belong to the majority
	1062, // a key that exists
	1064, // syntax error
	1142, // missing privilege
	1146, // no such table
	1205, // a lock that is held
	1213, // a deadlock, or another node's transaction that came first
	1290, // read-only server
	1792, // read-only transaction
	1836, // read-only mode
}

// hopeless reports whether a server rejects clients for a permanent reason, such as a wrong
// password.
func hopeless(err error) bool {
	var postgres *pgconn.PgError
	var mysql *mysqldriver.MySQLError
	switch {
	case errors.As(err, &postgres):
		return slices.ContainsFunc([]string{"28", "3D", "42501"}, func(class string) bool { return strings.HasPrefix(postgres.Code, class) })
	case errors.As(err, &mysql):
		return slices.Contains([]uint16{1044, 1045, 1130, 1142}, mysql.Number)
	}
	return false
}

// notYet reports whether PostgreSQL has refused a connection because it is starting, recovering or
// shutting down.
func notYet(err error) bool {
	const cannotConnectNow = "57P03"
	refused, ok := errors.AsType[*pgconn.PgError](err)
	return ok && refused.Code == cannotConnectNow
}
