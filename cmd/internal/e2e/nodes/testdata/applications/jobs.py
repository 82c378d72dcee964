"""Queues emails in Redis, and sends them from a worker."""

import os
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import redis

db = redis.Redis(os.environ["REDIS"], socket_timeout=3)


def work() -> None:
    """Sends one email, which here means adding it to a list."""
    # Taking a job off the queue acknowledges it.
    job = db.lindex("queue", 0) if os.environ["FIXED"] == "yes" else db.lpop("queue")
    if job is None:
        time.sleep(0.1)
        return
    db.rpush("sent", job)
    if os.environ["FIXED"] == "yes":
        db.lrem("queue", 1, job)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self) -> None:
        try:
            db.rpush("queue", self.path.split("/")[2])
            self.send_response(202)
        except redis.RedisError:
            self.send_response(503)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


while os.environ["ROLE"] == "worker":
    try:
        work()
    except redis.RedisError:
        time.sleep(0.1)
ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", 8080), Handler).serve_forever()
