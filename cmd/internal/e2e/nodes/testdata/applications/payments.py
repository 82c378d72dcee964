"""Charges each order once. If the database connection breaks, it runs the transaction again."""

import os
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg2

FIXED = os.environ["FIXED"] == "yes"
local = threading.local()


def execute(*statements: tuple[str, list[int]]) -> None:
    """Runs a transaction, which ends early at a statement that changes no row."""
    for attempts_left in (2, 1, 0):
        try:
            if getattr(local, "db", None) is None or local.db.closed:
                local.db = psycopg2.connect(host=os.environ["DB"], user="postgres", connect_timeout=2)
            with local.db, local.db.cursor() as cursor:
                for text, values in statements:
                    cursor.execute(text, values)
                    if cursor.rowcount == 0:
                        break
            return
        except psycopg2.Error:
            local.db = None
            if not attempts_left:
                raise


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self) -> None:
        order = int(self.path.split("/")[2])
        claim = ("INSERT INTO paid VALUES (%s) ON CONFLICT DO NOTHING", [order])
        charge = ("INSERT INTO charges VALUES (%s)", [order])
        try:
            if FIXED:
                execute(claim, charge)
            else:
                execute(charge)
            self.send_response(200)
        except psycopg2.Error:
            self.send_response(503)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


execute(("CREATE TABLE IF NOT EXISTS charges (order_id int); CREATE TABLE IF NOT EXISTS paid (order_id int PRIMARY KEY)", []))
ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", 8080), Handler).serve_forever()
