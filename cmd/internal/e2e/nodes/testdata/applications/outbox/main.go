// Command outbox stores orders, and relays an event for each to a table of shipments.
package main

import (
	"context"
	"log"
	"net/http"
	"os"
	"time"

	"github.com/jackc/pgx/v5"
)

const schema = `
CREATE TABLE IF NOT EXISTS orders (id int PRIMARY KEY);
CREATE TABLE IF NOT EXISTS outbox (position serial PRIMARY KEY, order_id int);
CREATE TABLE IF NOT EXISTS shipments (order_id int);
CREATE TABLE IF NOT EXISTS relayed AS SELECT 0 AS position`

// The two ways to relay. Positions are not committed in order, so the first skips rows.
const (
	afterPosition = `
WITH new AS (SELECT * FROM outbox WHERE position > (SELECT position FROM relayed FOR UPDATE)),
moved AS (UPDATE relayed SET position = coalesce((SELECT max(position) FROM new), position))
INSERT INTO shipments SELECT order_id FROM new`
	byDeleting = `WITH new AS (DELETE FROM outbox RETURNING order_id) INSERT INTO shipments SELECT order_id FROM new`
)

// idle holds the connections that are not in use; nil stands for one that is not open.
var idle = make(chan *pgx.Conn, 4)

// transact runs statements in a transaction.
func transact(ctx context.Context, values []any, statements ...string) (err error) {
	db := <-idle
	defer func() { idle <- db }()
	if db == nil || db.IsClosed() {
		if db, err = pgx.Connect(ctx, "postgres://postgres@"+os.Getenv("DB")+"?connect_timeout=2"); err != nil {
			return err
		}
	}
	return pgx.BeginFunc(ctx, db, func(tx pgx.Tx) (err error) {
		for i := 0; i < len(statements) && err == nil; i++ {
			_, err = tx.Exec(ctx, statements[i], values...)
		}
		return err
	})
}

func main() {
	for range cap(idle) {
		idle <- nil
	}
	if os.Getenv("ROLE") == "relay" {
		relay()
	}
	log.Fatal(http.ListenAndServe(":8080", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		err := transact(r.Context(), []any{r.FormValue("id")}, "INSERT INTO orders VALUES ($1)", "INSERT INTO outbox (order_id) VALUES ($1)")
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	})))
}

func relay() {
	execute := func(statement string) error {
		time.Sleep(200 * time.Millisecond)
		ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
		defer cancel()
		return transact(ctx, nil, statement)
	}
	for execute(schema) != nil {
	}
	go func() { log.Fatal(http.ListenAndServe(":8080", nil)) }()
	statement := afterPosition
	if os.Getenv("FIXED") == "yes" {
		statement = byDeleting
	}
	for {
		if err := execute(statement); err != nil {
			log.Print(err)
		}
	}
}
