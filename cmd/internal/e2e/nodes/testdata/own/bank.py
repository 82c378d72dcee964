#!/usr/bin/python3 -IS
"""A bank for the tests of own operations and checks. $MISTAKE selects a bug.

With $LEDGER, it is a gateway that passes each payment on to that address.
"""

import json
import os
import threading
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

MISTAKE = os.environ.get("MISTAKE", "")
LEDGER = os.environ.get("LEDGER", "") if os.environ.get("ROLE") == "gateway" else ""
lock = threading.Lock()
charges: list[int] = []
balances = {"1": 50, "2": 50}
cards: dict[str, str] = {}


def pay(order: int) -> int:
    unlucky = order % 5 == 0
    if order % 7 == 0 and MISTAKE != "retry":
        charges.extend([order] * (MISTAKE == "refused"))
        return 402
    if order not in charges or MISTAKE in ("forgetful", "retry"):
        charges.extend([order] * (0 if unlucky and MISTAKE == "lost" else 2 if unlucky and MISTAKE == "twice" else 1))
    return 200


def forward(path: str) -> int:
    for _ in range(3):
        try:
            urllib.request.urlopen(f"http://{LEDGER}:8080{path}", b"", timeout=30).close()
            return 200
        except OSError:
            pass
    return 502


def serve(action: str, *args: str) -> tuple[int, object]:
    if action == "pay":
        return pay(int(args[0])), None
    if action == "transfer":
        balances[args[0]] -= 1
        balances[args[1]] += 0 if MISTAKE == "leak" and args[0] == args[1] else 1
    if action == "issue":
        cards[f"card-{len(cards)}"] = args[0]
        return 200, {"id": f"card-{len(cards) - 1}"}
    if action == "owner":
        return (200, int(cards[args[0]])) if args[0] in cards else (500, None)
    if action == "balance":
        return 200, 50 if MISTAKE == "stale" else balances[args[0]]
    overdrawn = ["1"] if MISTAKE == "overdrawn" and charges else []
    return 200, {"charges": charges, "balances": balances, "overdrawn": overdrawn}.get(action)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = 4096

    def do_POST(self) -> None:
        if LEDGER and self.path.startswith("/pay/"):
            status, body = forward(self.path), b""
        else:
            with lock:
                status, value = serve(*self.path.split("/")[1:])
                body = b"" if value is None else json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST


ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", 8080), Handler).serve_forever()
