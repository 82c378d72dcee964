"""A client for RabbitMQ. It implements a few methods of AMQP 0-9-1, so it needs no packages."""
import json
import os
import socket
import struct
import sys

METHOD, HEADER, BODY = 1, 2, 3  # types of frame
# Methods, as a class and a number.
START_OK, TUNE_OK, OPEN, CLOSE = (10, 11), (10, 31), (10, 40), (10, 50)
OPEN_CHANNEL, CLOSE_CHANNEL, DECLARE, CONFIRM = (20, 10), (20, 40), (50, 10), (85, 10)
PUBLISH, GET, GET_OK, ACK = (60, 40), (60, 70), (60, 71), (60, 80)
# The queues of the workload. They are declared before any fault, since one that hits a declaration leaves a queue without a leader.
QUEUES = ["q0", "q1", "q2", "q3"]


def short(text):
    return bytes([len(text)]) + text.encode()


def long(data):
    return struct.pack(">I", len(data)) + data


def frame(kind, payload, channel=1):
    return struct.pack(">BH", kind, channel) + long(payload) + b"\xce"


def method(name, arguments):
    return frame(METHOD, struct.pack(">HH", *name) + arguments, 0 if name[0] == 10 else 1)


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
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.frames, self.queues = self.socket.makefile("rb"), set()
        self.call(b"AMQP\0\0\x09\x01")
        _, limits = self.call(method(START_OK, long(b"") + short("PLAIN") + long(b"\0guest\0guest") + short("en_US")))
        self.call(method(TUNE_OK, limits[:6] + b"\0\0") + method(OPEN, short("/") + b"\0\0"))  # without heartbeats
        self.call(method(OPEN_CHANNEL, b"\0"))
        self.call(method(CONFIRM, b"\0"))

    def receive(self):
        head = self.frames.read(7)
        if len(head) < 7:
            raise ConnectionError("the server closed the connection")
        return self.frames.read(struct.unpack(">I", head[3:])[0] + 1)[:-1]

    def call(self, frames):
        """Returns the method of the response, and its arguments."""
        self.socket.sendall(frames)
        payload = self.receive()
        name = struct.unpack(">HH", payload[:4])
        if name in (CLOSE, CLOSE_CHANNEL):
            raise ConnectionError(payload[7:-4].decode(errors="replace"))
        return name, payload[4:]

    def declare(self, queue):
        if queue not in self.queues:
            kind = b"quorum" if os.environ["QUEUES"] == "quorum" else b"classic"
            durable = b"\x02"
            self.call(method(DECLARE, b"\0\0" + short(queue) + durable + long(short("x-queue-type") + b"S" + long(kind))))
            self.queues.add(queue)

    def enqueue(self, queue, value):
        body, mandatory, persistent = json.dumps(value).encode(), b"\x01", b"\x10\x00\x02"
        name, _ = self.call(method(PUBLISH, b"\0\0\0" + short(queue) + mandatory) +
                            frame(HEADER, struct.pack(">HHQ", 60, 0, len(body)) + persistent) + frame(BODY, body))
        if name != ACK:
            raise ConnectionError("the message was not confirmed")

    def dequeue(self, queue):
        name, arguments = self.call(method(GET, b"\0\0" + short(queue) + b"\0"))
        if name != GET_OK:
            return None
        size, body = struct.unpack(">Q", self.receive()[4:12])[0], b""
        while len(body) < size:
            body += self.receive()
        value = parse(body.decode(errors="replace"))
        self.socket.sendall(method(ACK, arguments[:8] + b"\0"))
        return value


rabbit = None
for line in sys.stdin:
    op = json.loads(line)
    certain = True  # nothing has been sent
    try:
        rabbit, queue = rabbit or Connection(), op.get("key")
        for name in QUEUES if op["f"] == "setup" else [] if queue in QUEUES else [queue]:
            rabbit.declare(name)
        certain, answer = False, {"type": "ok"}
        if op["f"] == "enqueue":
            rabbit.enqueue(queue, op["value"])
        elif op["f"] == "dequeue":
            answer["value"] = rabbit.dequeue(queue)
        elif op["f"] == "drain":
            answer["value"] = list(iter(lambda: rabbit.dequeue(queue), None))
    except (OSError, ValueError, struct.error) as error:
        if rabbit:
            rabbit.frames.close()
            rabbit.socket.close()
        rabbit, answer = None, {"type": "fail" if certain else "info", "error": str(error)}
    print(json.dumps(answer), flush=True)
