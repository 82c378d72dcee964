"""A client for NATS JetStream. It implements the wire protocol, so it needs no packages."""
import json
import os
import socket
import sys

STREAM = "rift"
QUEUES = ["q0", "q1", "q2", "q3"]


class Refused(Exception):
    """The request had no effect."""


class Empty(Exception):
    """A consumer had no message to deliver. It may lag behind its stream, so that proves nothing."""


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
        self.lines = self.socket.makefile("rb")
        self.inbox, self.requests = "_INBOX." + os.urandom(8).hex(), 0
        self.lines.readline()  # INFO
        self.send('CONNECT {"verbose":false,"headers":true,"no_responders":true}', f"SUB {self.inbox}.* 1")

    def send(self, *lines):
        self.socket.sendall("".join(line + "\r\n" for line in lines).encode())

    def publish(self, subject, payload):
        self.requests += 1
        self.send(f"PUB {subject} {self.inbox}.{self.requests} {len(payload)}", payload)

    def receive(self):
        """Returns the next message: its subject, its reply subject, its headers and its payload."""
        while True:
            words = self.lines.readline().decode().split()
            if not words or words[0] == "-ERR":
                raise ConnectionError(" ".join(words) or "the server closed the connection")
            if words[0] == "PING":
                self.send("PONG")
            elif words[0] in ("MSG", "HMSG"):
                data = self.lines.read(int(words[-1]) + 2)[:-2].decode(errors="replace")
                headers = int(words[-2]) if words[0] == "HMSG" else 0
                return words[1], words[3], data[:headers], data[headers:]

    def request(self, subject, payload=""):
        self.publish(subject, payload)
        while True:
            to, _, headers, data = self.receive()
            if to != f"{self.inbox}.{self.requests}":
                continue  # a late response to an earlier request
            if headers.startswith("NATS/1.0 503"):
                raise Refused("no responders")
            response = json.loads(data)
            if "error" in response:
                raise RuntimeError(response["error"]["description"])
            return response

    def read(self, subject):
        """Returns all messages of a subject. It adds an empty one, and reads up to that."""
        last, values = self.request(subject)["seq"], []
        config = {"filter_subject": subject, "ack_policy": "none", "mem_storage": True, "inactive_threshold": 10**10}
        name = self.request(f"$JS.API.CONSUMER.CREATE.{STREAM}", json.dumps({"stream_name": STREAM, "config": config}))["name"]
        self.publish(f"$JS.API.CONSUMER.MSG.NEXT.{STREAM}.{name}", '{"batch":10000000}')
        delivered = 0
        while True:
            to, reply, headers, data = self.receive()
            if headers:
                raise RuntimeError(headers.strip())
            if to != subject or name not in reply:
                continue
            in_stream, in_consumer = map(int, reply.split(".")[-4:-2])
            if in_consumer != (delivered := delivered + 1):  # without acknowledgements, it may skip
                raise RuntimeError("a delivery was lost")
            values += [parse(data)] if data else []
            if in_stream >= last:
                self.publish(f"$JS.API.CONSUMER.DELETE.{STREAM}.{name}", "")
                return values

    def dequeue(self, queue, wait=0.0):
        """Acknowledges the next message of a work queue, and returns its payload, or None."""
        pull = {"batch": 1, "expires": int(wait * 1e9)} if wait else {"batch": 1, "no_wait": True}
        self.publish(f"$JS.API.CONSUMER.MSG.NEXT.{queue}.worker", json.dumps(pull))
        while True:
            self.socket.settimeout(wait + 2)
            try:
                to, reply, headers, data = self.receive()
            except OSError as error:  # without an acknowledgement, the message stays in the queue
                raise Refused(str(error)) from error
            self.socket.settimeout(None)
            if to == f"{self.inbox}.{self.requests}" and headers:
                if headers.split()[1] not in ("404", "408"):
                    raise Refused(headers.strip())
                return None
            if to == "work." + queue:
                self.send(f"PUB {reply} 0", "")
                return data

    def drain(self, queue):
        """Returns all messages of a work queue. It adds an empty one, and takes them up to that."""
        last, values, idle = self.request("work." + queue)["seq"], [], 0
        while True:
            while (data := self.dequeue(queue, wait=0.2)) is not None:
                values, idle = values + ([parse(data)] if data else []), 0
            state = self.request(f"$JS.API.CONSUMER.INFO.{queue}.worker")
            idle = idle + 1 if state["delivered"]["stream_seq"] >= last else 0
            # A pending message is delivered again after a second. After ten, it never will be.
            if idle > 50 or idle > 0 and state["num_ack_pending"] == 0:
                return values


def create_streams(nats):
    common = {"num_replicas": len(os.environ["NODES"].split(",")), "compression": os.environ["COMPRESSION"]}
    nats.request(f"$JS.API.STREAM.CREATE.{STREAM}", json.dumps({"name": STREAM, "subjects": [STREAM + ".>"], **common}))
    for queue in QUEUES:
        stream = {"name": queue, "subjects": ["work." + queue], "retention": "workqueue", **common}
        worker = {"durable_name": "worker", "ack_policy": "explicit", "ack_wait": 10**9}
        nats.request(f"$JS.API.STREAM.CREATE.{queue}", json.dumps(stream))
        nats.request(f"$JS.API.CONSUMER.DURABLE.CREATE.{queue}.worker", json.dumps({"stream_name": queue, "config": worker}))


def invoke(nats, f, key, value):
    if f == "add":
        nats.request(f"{STREAM}.set{key}", json.dumps(value))
    elif f == "list":
        return nats.read(f"{STREAM}.set{key}")
    elif f == "enqueue":
        nats.request("work." + key, json.dumps(value))
    elif f == "dequeue":
        if not (data := nats.dequeue(key)):
            raise Empty("no message is ready")
        return parse(data)
    elif f == "drain":
        return nats.drain(key)
    elif f == "setup":
        create_streams(nats)


nats = None
for line in sys.stdin:
    op = json.loads(line)
    certain = True  # nothing has been sent
    try:
        nats = nats or Connection()
        certain = op["f"] in ("setup", "list")
        answer = {"type": "ok", "value": invoke(nats, op["f"], op.get("key", ""), op.get("value"))}
    except Empty as error:
        answer = {"type": "fail", "error": str(error)}
    except (OSError, Refused, RuntimeError, ValueError) as error:
        if nats:
            nats.socket.close()
        nats, answer = None, {"type": "fail" if certain or isinstance(error, Refused) and op["f"] != "drain" else "info", "error": str(error)}
    print(json.dumps(answer), flush=True)
