"""A client for ZooKeeper: each key is a znode. It implements the wire protocol, so it needs no packages."""
import json
import os
import socket
import struct
import sys

NO_NODE, BAD_VERSION, NODE_EXISTS = -101, -103, -110
CREATE, GET, SET = 1, 4, 5  # requests


def text(data):
    return struct.pack(">i", len(data)) + data


def parse(text):
    """Returns a stored value. A damaged one becomes a string, so that Rift reports it."""
    try:
        value = json.loads(text)
        json.dumps(value, allow_nan=False)  # Python accepts NaN, but JSON does not
        return value
    except ValueError:
        return "not JSON: " + text


class Connection:
    def __init__(self):
        host, port = os.environ["ADDRESS"].rsplit(":", 1)
        self.socket = socket.create_connection((host, int(port)))
        self.answers = self.socket.makefile("rb")
        self.socket.sendall(text(struct.pack(">iqiq", 0, 0, 20000, 0) + text(bytes(16))))
        self.receive()

    def receive(self):
        size = self.answers.read(4)
        if len(size) < 4:
            raise ConnectionError("the server closed the connection")
        return self.answers.read(struct.unpack(">i", size)[0])

    def call(self, request, path, rest=b""):
        """Returns ZooKeeper's error code, or 0, and the response."""
        self.socket.sendall(text(struct.pack(">ii", 1, request) + text(path) + rest))
        answer = self.receive()
        return struct.unpack(">i", answer[12:16])[0], answer[16:]

    def get(self, path):
        """Returns a znode's value, None if it does not exist, and its version."""
        # ZooKeeper's own sync needs no quorum, so a deposed leader may still serve a stale read after it. A write does.
        if os.environ.get("SYNC") == "on" and (code := self.put(b"/", None, -1)):
            raise ConnectionError(f"ZooKeeper's error {code}")
        code, answer = self.call(GET, path, b"\0")
        if code == NO_NODE:
            return None, -1
        if code:
            raise ConnectionError(f"ZooKeeper's error {code}")
        size = max(0, struct.unpack(">i", answer[:4])[0])  # -1 if the znode has no data
        return parse(answer[4:4 + size].decode(errors="replace")), struct.unpack(">i", answer[36 + size:40 + size])[0]

    def put(self, path, value, version):
        """Writes a znode if it has the given version (-1 matches any). Returns an error code."""
        data = text(json.dumps(value).encode())
        code, _ = self.call(SET, path, data + struct.pack(">i", version))
        return code

    def create(self, path, value):
        anyone = struct.pack(">ii", 1, 31) + text(b"world") + text(b"anyone")
        code, _ = self.call(CREATE, path, text(json.dumps(value).encode()) + anyone + struct.pack(">i", 0))
        return code


def invoke(zk, f, path, value):
    if f == "read":
        return {"type": "ok", "value": zk.get(path)[0]}
    if f == "write":
        code = zk.put(path, value, -1)
        if code == NO_NODE:
            code = zk.create(path, value)
    else:
        old, new = value
        found, version = zk.get(path)
        if found != old:
            return {"type": "mismatch"}
        code = zk.create(path, new) if old is None else zk.put(path, new, version)
    if code in (BAD_VERSION, NODE_EXISTS):
        return {"type": "fail", "error": "another client was faster"}
    return {"type": "info", "error": f"ZooKeeper's error {code}"} if code else {"type": "ok"}


zk = None
for line in sys.stdin:
    op = json.loads(line)
    certain = True  # nothing has been sent
    try:
        zk = zk or Connection()
        certain = op["f"] == "read"
        answer = invoke(zk, op["f"], b"/" + op["key"].encode(), op.get("value"))
    except OSError as error:
        zk = None
        answer = {"type": "fail" if certain else "info", "error": str(error)}
    print(json.dumps(answer), flush=True)
