#!/usr/bin/python3
"""A store of registers and queues. It is correct, except for the habit that its first argument names."""
import json
import os
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Lock

habit, node, directory = sys.argv[1:4]
path = os.path.join(directory, "journal")
restarted = os.path.exists(path)
if restarted and habit == "breaks":
    sys.exit(f"{time.time()} error: the journal is unreadable")
if restarted and habit == "starts-slowly":
    time.sleep(7)
journal = open(path, "a+")
journal.seek(0)
registers = dict(line.split() for line in journal if line.endswith("\n"))
queues, lock = {}, Lock()


def execute(function, key, value):
    queue = queues.setdefault(key, [])
    if habit == "leader-only" and node != "n1":
        return {"error": "not the leader"}
    if habit == "stuck-queue" and key == "q0" and function != "enqueue":
        return {"error": "the queue is stuck"}
    if function == "write":
        try:
            print(key, value, file=journal, flush=True)
            os.fsync(journal.fileno())
        except OSError as error:
            print("FATAL", error, flush=True)
            os._exit(1)
        registers[key] = value
    elif function == "enqueue":
        queue.append(value)
    elif function == "dequeue" and queue:
        return {"value": queue[0] if habit == "redelivers" else queue.pop(0)}
    elif function == "abandon" and queue:
        value = queue.pop(0)
        if habit != "forgets-deliveries":
            queue.append(value)
        return {"value": value}
    elif function == "drain":
        return {"value": queues.pop(key)}
    return {"value": registers.get(key)}


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        with lock:
            body = json.dumps(execute(*self.path.split("/")[1:4]))
        self.send_response(200)
        self.end_headers()
        self.wfile.write(body.encode())

    def log_message(self, *_):
        pass


ThreadingHTTPServer(("", 8080), Handler).serve_forever()
