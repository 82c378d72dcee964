package sql

import (
	"context"
	"encoding/json"
	"fmt"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/ops"
	"rift/internal/base/cli/plural"
	"rift/internal/history/exchange"
)

// function executes one kind of operation.
type function func(c *client, ctx context.Context, op history.Op) (json.RawMessage, error)

// functions are the operations that clients can do.
var functions = map[string]function{
	"read":      (*client).read,
	"write":     storing(upsert),
	"delete":    (*client).delete,
	"cas":       (*client).cas,
	"add":       storing(addElement),
	"list":      (*client).list,
	"increment": storing(addNumber),
	"txn":       transaction(ops.ParseTxn, rows.put),
	"transfer":  (*client).transfer,
	"balances":  (*client).balances,

	"predicate-txn": transaction(ops.ParsePredicateTxn, rows.putIndexed),
	replicaTxn:      transaction(ops.ParseReplicaTxn, rows.put),
}

// replicaTxn is the function of read-only transactions on the client's own node.
const replicaTxn = "replica-txn"

// client is a client with one connection, or none yet.
type client struct {
	driver  *Driver
	node    harness.Node
	session []string // statements with which a connection begins
	serving string   // the node at the other end of the connection, if it is not node
	layout  layout
	replica *client // for replicaTxn, if this client goes to the leader
	stays   bool    // it does not go to the leader, whatever the route
	// waiting is a connection to node, which is a replica without a reachable leader. A new one for
	// each operation would cost the server a process each time.
	waiting connection
	connection
}

// Invoke executes one operation.
func (c *client) Invoke(ctx context.Context, op history.Op) (json.RawMessage, error) {
	f, ok := functions[op.F]
	if !ok {
		return nil, fmt.Errorf("unsupported function %q (%w)", op.F, harness.ErrDidNotHappen)
	}
	if op.F == replicaTxn && c.replica != nil {
		return c.replica.Invoke(ctx, op)
	}
	if c.connection == nil || !c.usable() {
		if err := c.connect(ctx); err != nil {
			return nil, ops.ChangedNothing(err)
		}
	}
	exchange.From(ctx).ServedBy(c.serving)
	answer, err := f(c, ctx, op)
	if err != nil && (certain(err) || c.driver.refused(err)) {
		err = ops.ChangedNothing(err)
	}
	return answer, err
}

// Close closes the connections.
func (c *client) Close() error {
	c.disconnect()
	if c.waiting != nil {
		c.waiting.close()
		c.waiting = nil
	}
	if c.replica != nil {
		c.replica.disconnect()
	}
	return nil
}

func (c *client) disconnect() {
	if c.connection != nil {
		c.close()
		c.connection = nil
	}
}

// connect opens the connection and prepares it.
func (c *client) connect(ctx context.Context) error {
	c.disconnect()
	c.serving = ""
	conn, err := c.dial(ctx)
	if err != nil {
		return err
	}
	for _, statement := range c.session {
		if _, err := conn.exec(ctx, statement); err != nil {
			conn.close()
			return fmt.Errorf("%s: %w", statement, err)
		}
	}
	c.connection = conn
	return nil
}

// dial returns a connection to the client's node, or to its leader if that is the route.
func (c *client) dial(ctx context.Context) (own connection, err error) {
	if own, c.waiting = c.waiting, nil; own == nil {
		own, err = c.driver.connect(ctx, c.driver.account(), c.node)
	}
	if err != nil || c.driver.Route != routeLeader || c.stays {
		return own, err
	}
	conn, err := c.toLeader(ctx, own)
	switch {
	case err != nil && own.usable():
		c.waiting = own
	case conn != own:
		own.close()
	}
	return conn, err
}

// toLeader returns the connection if its node takes writes. If the node is a replica, it connects
// to the node that the replica follows.
func (c *client) toLeader(ctx context.Context, conn connection) (connection, error) {
	address, err := c.driver.leader(ctx, conn)
	if err != nil {
		return nil, err
	}
	if address == "" {
		return conn, nil
	}
	leader, known := c.driver.nodes.Find(address)
	if !known {
		return nil, fmt.Errorf("the replica follows %s, which is not a node of this cluster", address)
	}
	leader.From, c.serving = c.node.From, leader.Name
	return c.driver.connect(ctx, c.driver.account(), leader)
}

// exec executes one statement, and records it in the operation's log.
func (c *client) exec(ctx context.Context, statement string, parameters ...string) (result, error) {
	log := exchange.From(ctx)
	if log == nil {
		return c.connection.exec(ctx, statement, parameters...)
	}
	if len(parameters) > 0 {
		log.Sent(fmt.Sprintf("%s %q", statement, parameters))
	} else {
		log.Sent(statement)
	}
	got, err := c.connection.exec(ctx, statement, parameters...)
	switch {
	case err != nil:
		log.Received(err.Error())
	case len(got.rows) > 0:
		log.Received(fmt.Sprintf("%q", got.rows[:min(len(got.rows), exchange.MaxText)]))
	default:
		log.Received("OK, " + plural.Count(int(got.matched), "row"))
	}
	return got, err
}

// do executes one of the driver's statements.
func (c *client) do(ctx context.Context, name string, parameters ...string) (result, error) {
	return c.exec(ctx, c.driver.statements[name], parameters...)
}

func (c *client) read(ctx context.Context, op history.Op) (json.RawMessage, error) {
	got, err := c.do(ctx, selectValue, op.Key)
	if err != nil {
		return nil, ops.ChangedNothing(err)
	}
	value, err := valueIn(got, op.Key)
	return value, ops.ChangedNothing(err)
}

// valueIn returns the value that a read of a key has found; null if there is none.
func valueIn(got result, key string) (json.RawMessage, error) {
	switch {
	case len(got.rows) == 0:
		return json.RawMessage("null"), nil
	case len(got.rows) > 1: // a failure would hide it, so let the checker see a value that nobody wrote
		return json.Marshal(fmt.Sprintf("%d rows with the key %s", len(got.rows), key))
	case !json.Valid([]byte(got.rows[0][0])):
		return nil, fmt.Errorf("the value of %s is %.60q, which no client wrote", key, got.rows[0][0])
	}
	return json.RawMessage(got.rows[0][0]), nil
}

// storing returns a function that executes a statement with the operation's key and value.
func storing(statement string) function {
	return func(c *client, ctx context.Context, op history.Op) (json.RawMessage, error) {
		_, err := c.do(ctx, statement, op.Key, string(op.Value))
		return op.Value, err
	}
}

func (c *client) delete(ctx context.Context, op history.Op) (json.RawMessage, error) {
	_, err := c.do(ctx, remove, op.Key)
	return op.Value, err
}

func (c *client) cas(ctx context.Context, op history.Op) (json.RawMessage, error) {
	var pair [2]json.RawMessage
	if err := json.Unmarshal(op.Value, &pair); err != nil {
		return nil, unusable(op, "[old, new]")
	}
	var got result
	var err error
	if string(pair[0]) == "null" {
		got, err = c.do(ctx, insertNew, op.Key, string(pair[1]))
	} else {
		got, err = c.do(ctx, update, string(pair[1]), op.Key, string(pair[0]))
	}
	if err == nil && got.matched == 0 {
		err = harness.ErrMismatch
	}
	return op.Value, err
}

func (c *client) list(ctx context.Context, op history.Op) (json.RawMessage, error) {
	got, err := c.do(ctx, listElements, op.Key)
	if err != nil {
		return nil, ops.ChangedNothing(err)
	}
	elements := make([]json.RawMessage, len(got.rows))
	for i, row := range got.rows {
		elements[i] = json.RawMessage(row[0])
	}
	return json.Marshal(elements)
}

// unusable returns the error for an operation whose value has the wrong format.
func unusable(op history.Op, want string) error {
	return fmt.Errorf("%s: invalid value %.60q: must be %s (%w)", op.F, op.Value, want, harness.ErrDidNotHappen)
}
