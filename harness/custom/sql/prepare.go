package sql

import (
	"context"
	"fmt"
	"strings"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/internal/base/sched"
)

// Prepare creates the tables on each node that accepts writes, and waits until all nodes have them.
func (d *Driver) Prepare(ctx context.Context, all []harness.Node, _ history.Test) error {
	if err := until(ctx, func() error { return d.makeAnywhere(ctx, all) }); err != nil {
		return fmt.Errorf("create tables: %w", err)
	}
	for _, n := range all {
		if err := until(ctx, func() error { return d.hasTables(ctx, n) }); err != nil {
			return host.Blame(n.Name, fmt.Errorf("wait for the tables to reach %s: %w", n.Name, err))
		}
	}
	return nil
}

// until repeats f until it succeeds, fails for good, or the context ends.
func until(ctx context.Context, f func() error) error {
	for {
		err := f()
		if err == nil || hopeless(err) || !sched.Sleep(ctx, 100*time.Millisecond) {
			return err
		}
	}
}

// makeAnywhere creates the tables on each node that accepts writes. It fails if none does.
func (d *Driver) makeAnywhere(ctx context.Context, all []harness.Node) error {
	var made bool
	var last error
	for _, n := range all {
		if err := d.makeTables(ctx, n); err != nil {
			last = host.Blame(n.Name, fmt.Errorf("%s: %w", n.Name, err)) // it may be a replica
		} else {
			made = true
		}
	}
	if made {
		return nil
	}
	return last
}

func (d *Driver) makeTables(ctx context.Context, n harness.Node) error {
	if d.Protocol == "mysql" {
		a := d.account()
		a.database = ""
		if err := d.run(ctx, a, n, "CREATE DATABASE IF NOT EXISTS `"+d.Database+"`"); err != nil {
			return err
		}
	}
	var statements []string
	for _, table := range rowTables {
		statements = append(statements, strings.Split(fmt.Sprintf(d.statements[makeRows], table), ";")...)
	}
	// These come last, so that a replica which has them has all.
	return d.run(ctx, d.account(), n, append(statements, d.statements[makeValues], d.statements[makeElements])...)
}

func (d *Driver) hasTables(ctx context.Context, n harness.Node) error {
	return d.run(ctx, d.account(), n, "SELECT count(*) FROM rift_values", "SELECT count(*) FROM rift_elements")
}

// run executes statements on a new connection.
func (d *Driver) run(ctx context.Context, a account, n harness.Node, statements ...string) error {
	c, err := d.connect(ctx, a, n)
	if err != nil {
		return err
	}
	defer c.close()
	for _, s := range statements {
		if _, err := c.exec(ctx, s); err != nil {
			return err
		}
	}
	return nil
}
