"""A shop with two bugs, for docs/guides/application.md.

The API takes each order once, by its idempotency key, and announces it in an outbox.
The relay reads the outbox, and ships each order.
"""

import os
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg2
from psycopg2.extensions import cursor

SCHEMA = """
    CREATE TABLE idempotency_keys (key text PRIMARY KEY);
    CREATE TABLE orders (id serial PRIMARY KEY, key text);
    CREATE TABLE outbox (position serial PRIMARY KEY, key text);
    CREATE TABLE shipments (position int PRIMARY KEY, key text);
"""
local = threading.local()


@contextmanager
def transaction() -> Iterator[cursor]:
    if not hasattr(local, "db") or local.db.closed:
        local.db = psycopg2.connect(os.environ["DATABASE_URL"], connect_timeout=2)
    with local.db, local.db.cursor() as db:
        yield db


def order(key: str) -> None:
    with transaction() as db:
        db.execute("INSERT INTO idempotency_keys VALUES (%s) ON CONFLICT DO NOTHING", [key])
        if db.rowcount == 0:
            return
    with transaction() as db:
        db.execute("INSERT INTO orders (key) VALUES (%s)", [key])
        db.execute("INSERT INTO outbox (key) VALUES (%s)", [key])


def ship() -> None:
    with transaction() as db:
        db.execute("SELECT * FROM outbox WHERE position > (SELECT coalesce(max(position), 0) FROM shipments)")
        for row in db.fetchall():
            db.execute("INSERT INTO shipments VALUES (%s, %s) ON CONFLICT DO NOTHING", row)


class API(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self) -> None:
        try:
            order(self.headers["Idempotency-Key"])
            self.send_response(200)
        except psycopg2.Error:
            self.send_response(503)
        self.send_header("Content-Length", "0")
        self.end_headers()


if sys.argv[1] == "migrate":
    with transaction() as db:
        db.execute(SCHEMA)
elif sys.argv[1] == "api":
    ThreadingHTTPServer.request_queue_size = 128
    ThreadingHTTPServer(("", 8080), API).serve_forever()
else:
    while True:
        with suppress(psycopg2.Error):
            ship()
        time.sleep(0.1)
