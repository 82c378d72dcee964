"""A client for beanstalkd: each queue is a tube."""
import json
import os
import socket
import sys


def call(command, *expected):
    server.write(command.encode() + b"\r\n")
    server.flush()
    words = server.readline().decode().split()
    if not words or words[0] not in expected:
        raise ConnectionError(" ".join(words) or "the server closed the connection")
    return words


def dequeue():
    status, *job = call("reserve-with-timeout 0", "RESERVED", "TIMED_OUT")
    if status == "RESERVED":
        body = server.read(int(job[1]) + 2).decode(errors="replace").strip()
        call(f"delete {job[0]}", "DELETED")
        return int(body) if body.isdigit() else body


for line in sys.stdin:
    op, certain = json.loads(line), True
    try:
        with socket.create_connection(os.environ["ADDRESS"].split(":")) as s, s.makefile("rwb") as server:
            call(f"use {op['key']}", "USING")
            call(f"watch {op['key']}", "WATCHING")
            certain, answer, body = False, {"type": "ok"}, json.dumps(op.get("value"))
            if op["f"] == "enqueue":
                call(f"put 0 0 600 {len(body)}\r\n{body}", "INSERTED")
            else:
                answer["value"] = dequeue() if op["f"] == "dequeue" else list(iter(dequeue, None))
    except OSError as error:
        answer = {"type": "fail" if certain else "info", "error": str(error)}
    print(json.dumps(answer), flush=True)
