"""Runs generated sequences of calls on sockets and pipes, and prints a line for each.

    sequences.py DIRECTORY PLACE SEED...

PLACE is linux, simulated, or the name of another simulated node. On that node, "sequences.py
DIRECTORY serve" holds the far end of each TCP connection. A line has the result of each step,
and the events that the step has changed. It leaves out what the manual lists as different: how
much a socket's buffers hold, and edges that report nothing new."""
import errno, fcntl, os, pickle, random, select, signal, socket, struct, sys, termios, time
from select import POLLERR, POLLHUP, POLLIN, POLLOUT, POLLPRI, POLLRDHUP
from socket import AF_INET, AF_UNIX, IPPROTO_TCP, SOCK_DGRAM, SOCK_SEQPACKET, SOCK_STREAM, SOL_SOCKET

sys.path.insert(0, os.path.dirname(sys.path[0]))
place, sys.argv[3:], arguments = sys.argv[2], [], sys.argv[3:]
from common import attempt, c

EVENTS = {"IN": POLLIN, "PRI": POLLPRI, "OUT": POLLOUT, "ERR": POLLERR, "HUP": POLLHUP, "RDHUP": POLLRDHUP}
ALL = sum(EVENTS.values())
PERIOD, CHUNK, CONTROL_PORT = 251, 40_000, 9999
DATA = bytes(range(PERIOD)) * 1000  # a stream repeats this, so a reader can check what it gets
SLOWEST_PACKET, LATEST_ACKNOWLEDGMENT = 2, 10  # in seconds
signals = []
signal.signal(signal.SIGPIPE, lambda *_: signals.append("SIGPIPE"))


def names(events):
    return "|".join(name for name, bit in EVENTS.items() if events & bit) or "0"


def flags(text):
    return sum(getattr(socket, "MSG_" + name) for name in text.split("|") if name)


def other(name):
    return "a" if name == "b" else "b"


class End:
    """A descriptor that does not block. Each method is a call."""

    def __init__(self, fd):
        self.fd, self.sent, self.received, self.is_stream = fd, 0, 0, True
        os.set_blocking(fd, False)
        self.levels, self.edges = select.poll(), select.epoll()
        self.levels.register(fd, ALL), self.edges.register(fd, ALL | select.EPOLLET)

    def do(self, call, *args):
        result = attempt(getattr(self, call), *args)
        return f"{result}+{signals.pop()}" if signals else result

    def put(self, write, size):
        at = self.sent % PERIOD if self.is_stream else 0
        n = write(DATA[at:at + size])
        self.sent += n
        return n

    def got(self, data, peek=False):
        at = self.received % PERIOD if self.is_stream else 0
        self.received += 0 if peek else len(data)
        return len(data) if data == DATA[at:at + len(data)] else "wrong data"

    def write(self, size):
        return self.put(lambda data: os.write(self.fd, data), size)

    def read(self, size):
        return self.got(os.read(self.fd, size))

    def waiting(self, call, *args):
        """Makes a call that may block."""
        os.set_blocking(self.fd, True)
        try:
            return getattr(self, call)(*args)
        finally:
            os.set_blocking(self.fd, False)

    def events(self):
        return sum(e for _, e in self.levels.poll(0)), sum(e for _, e in self.edges.poll(0, 1))

    def select(self):
        return "".join(map(str, map(len, select.select([self.fd], [self.fd], [self.fd], 0))))

    def ioctl(self, request):
        return struct.unpack("i", fcntl.ioctl(self.fd, getattr(termios, request), bytes(4)))[0]

    def resize(self, size):
        return fcntl.fcntl(self.fd, fcntl.F_SETPIPE_SZ, size)

    def counts(self):
        return self.sent, self.received

    def close(self):
        self.edges.close(), os.close(self.fd)


class Socket(End):
    def __init__(self, s):
        super().__init__(s.fileno())
        self.s, self.is_stream = s, s.type == SOCK_STREAM
        s.setsockopt(SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 0, 1))

    def send(self, size, how=""):
        return self.put(lambda data: self.s.send(data, flags(how)), size)

    def sendto(self, size, address):
        return self.put(lambda data: self.s.sendto(data, address), size)

    def recv(self, size, how):
        data, _, reported, sender = self.s.recvmsg(size, 0, flags(how))
        return self.got(data, "PEEK" in how), reported, bool(sender)

    def discard(self, size):
        n = c("recv", self.fd, bytes(size + 1), size, socket.MSG_TRUNC)
        self.received += n if isinstance(n, int) else 0
        return n

    def shutdown(self, how):
        self.s.shutdown(getattr(socket, "SHUT_" + how))

    def linger(self, seconds):
        self.s.setsockopt(SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, seconds))

    def error(self):
        return errno.errorcode.get(self.s.getsockopt(SOL_SOCKET, socket.SO_ERROR), 0)

    def state(self):
        FIN_WAIT1, FIN_WAIT2 = 4, 5  # Linux delays the acknowledgment between them
        state = self.s.getsockopt(IPPROTO_TCP, socket.TCP_INFO, 1)[0]
        return FIN_WAIT2 if state == FIN_WAIT1 else state

    def getpeername(self):
        self.s.getpeername()

    def getsockname(self):
        host, port = self.s.getsockname()
        return host, port != 0

    def connect(self, address):
        self.s.connect(address)

    def disconnect(self):
        return c("connect", self.fd, bytes(16), 16)

    def listen(self):
        self.s.listen(8)

    def acknowledge(self):
        self.s.setsockopt(IPPROTO_TCP, socket.TCP_QUICKACK, 1)

    def close(self):
        self.edges.close(), self.s.close()


def tcp(address=None):
    """Returns a TCP socket that delays no data, and whose buffers do not grow."""
    s = socket.socket()
    s.setsockopt(IPPROTO_TCP, socket.TCP_NODELAY, 1)
    if loopback:
        s.setsockopt(IPPROTO_TCP, socket.TCP_CONGESTION, b"reno")  # others pace packets with timers
    for option, value in (socket.SO_REUSEADDR, 1), (socket.SO_SNDBUF, 32768), (socket.SO_RCVBUF, 16384):
        s.setsockopt(SOL_SOCKET, option, value)
    if address:
        s.bind(address)
    return s


class Server:
    """Accepts a connection, and makes the calls on it."""

    def do(self, call, *args):
        if call == "expect":
            self.listener = tcp(("", *args))
            return self.listener.listen()
        if call == "accept":
            self.end = Socket(self.listener.accept()[0])
            return self.listener.close()
        return self.end.do(call, *args)


class Channel:
    """A connection to the Server on another node."""

    def __init__(self, s):
        self.file = s.makefile("rwb")

    def put(self, value):
        pickle.dump(value, self.file), self.file.flush()

    def do(self, *call):
        self.put(call)
        return pickle.load(self.file)

    def serve(self, server):
        while self.file.peek(1):
            self.put(server.do(*pickle.load(self.file)))


class Sequence:
    """Random steps on the ends a and b. A subclass opens them, and lists the steps."""

    acknowledges = False  # its ends may delay acknowledgments
    sizes = 0, 1, 7, 100  # of small writes

    def __init__(self, seed):
        self.random, self.port = random.Random(seed), 10_000 + seed % 20_000
        self.ends, self.seen, self.log = {}, {}, []
        self.full = {}  # for each end that has filled the buffers, how much its peer had read
        self.final = {}  # the counts of the ends that are closed

    def pick(self, *choices):
        # Only random() is the same in every version of Python.
        return choices[int(self.random.random() * len(choices))]

    def run(self):
        self.open(), self.settle(), self.observe()
        for _ in range(self.pick(*range(4, 25))):
            if self.ends:
                name = self.pick(*self.ends)
                call, *args = self.pick(*self.steps(name))
                step = getattr(self, call, None)
                result = step(name, *args) if step else self.ends[name].do(call, *args)
                self.log.append(f"{name}.{call}({', '.join(map(repr, args))}) = {result}")
                self.settle(), self.observe()
        for end in self.ends.values():
            if not isinstance(self, Pipe):
                end.do("linger", 0)  # so that no port stays in use
            end.do("close")
        return "; ".join(self.log)

    def settle(self):
        """Waits until no packet is on its way."""
        if loopback:
            loopback.flush(self.ends.values() if self.acknowledges else ())
        elif remote:
            time.sleep(SLOWEST_PACKET)

    def observe(self):
        """Logs the events that have changed, and the new ones that had no edge."""
        for name, end in self.ends.items():
            levels, edges = end.do("events")
            before, self.seen[name] = self.seen.get(name), levels
            if levels != before:
                missed = levels & ~(before or 0) & ~edges
                self.log.append(f"{name} has {names(levels)}" + (f" without an edge for {names(missed)}" if missed else ""))

    def counts(self, name):
        return self.ends[name].do("counts") if name in self.ends else self.final.get(name, (0, 0))

    def close(self, name):
        self.final[name] = self.counts(name)
        return self.ends.pop(name).do("close")

    def repeat(self, name, call, size):
        """Makes a call until it moves nothing."""
        while isinstance(result := self.ends[name].do(call, size), int) and result > 0:
            self.settle()
        return result

    def fill(self, name):
        if (result := self.repeat(name, "write", CHUNK)) == "EAGAIN":
            self.full[name] = self.counts(other(name))[1]
        return result

    def drain(self, name):
        result = self.repeat(name, "read", 5 * CHUNK)
        if complete := self.counts(name)[1] == self.counts(other(name))[0]:
            self.full.pop(other(name), None)
        return result, "complete" if complete else "incomplete"

    def unread(self, name):
        n = self.ends[name].do("ioctl", "FIONREAD")
        return n if isinstance(n, str) or not self.full.keys() - {name} else n > 0

    def socket_steps(self, name):
        size, limit = self.pick(*self.sizes), self.pick(0, 1, 5, 200)
        writes = [("write", size), ("write", 3), ("send", size, self.pick("", "NOSIGNAL"))]
        if name in self.full and self.full[name] != self.counts(other(name))[1]:
            writes = []  # whether a small read makes room depends on the sizes of buffers
        recv = "recv", limit, self.pick("", "", "PEEK", "WAITALL", "DONTWAIT")
        return writes + [
            ("read", limit), recv, recv, ("waiting", *recv),
            ("shutdown", self.pick("RD", "WR", "WR", "RDWR")), self.pick(("close",), ("shutdown", "WR")), ("error",),
            self.pick(("getpeername",), ("unread",), ("select",)),
        ]


class Pipe(Sequence):
    def open(self):
        self.ends = dict(zip("ba", map(End, os.pipe())))

    def steps(self, name):
        size = self.pick(0, 1, 100, 4000, 4095, 4096, 4097, 10_000, 60_000, 65_536, 70_000)
        own, wrong = ("write", "read") if name == "a" else ("read", "write")
        return 4 * [(own, size)] + [
            ("ioctl", "FIONREAD"), ("select",), self.pick(("close",), (wrong, size), ("resize", self.pick(4096, 8192, 65_536))),
        ]


class Unix(Sequence):
    kind = SOCK_STREAM

    def open(self):
        self.ends = dict(zip("ab", map(Socket, socket.socketpair(AF_UNIX, self.kind))))

    def steps(self, name):
        return self.socket_steps(name) + [self.pick(("fill",), ("drain",), ("linger", 0))]


class UnixPackets(Unix):
    # Kernels differ on whether an empty message counts as unread.
    kind, sizes = SOCK_SEQPACKET, (1, 7, 100)

    def steps(self, name):
        return self.socket_steps(name) + [self.pick(("discard", 5), ("write", 250_000))]


class UnixDatagrams(UnixPackets):
    kind, sizes = SOCK_DGRAM, Sequence.sizes


class UDP(Sequence):
    def open(self):
        self.addresses = {name: (f"127.0.0.{i + 1}", self.port) for i, name in enumerate("abc")}
        for name in self.pick("ab", "abc"):
            self.ends[name] = Socket(socket.socket(AF_INET, SOCK_DGRAM))
            if address := self.pick(*3 * [self.addresses[name]], None, (self.addresses[name][0], 0)):
                self.ends[name].s.bind(address)
        for name, peer in self.pick((), ("ab",), ("ab", "ba")):
            self.ends[name].connect(self.addresses[peer])

    def steps(self, name):
        to = self.pick(*self.addresses.values())
        return self.socket_steps(name) + 2 * [("sendto", self.pick(0, 9), to)] + [
            ("connect", to), ("getsockname",), self.pick(("disconnect",), ("discard", 5), ("write", 70_000), ("ioctl", "TIOCOUTQ")),
        ]


class TCP(Sequence):
    acknowledges = True

    def open(self):
        server.do("expect", self.port)
        self.ends = {"a": Socket(tcp()), "b": server}
        self.ends["a"].waiting("connect", (host, self.port))
        server.do("accept")
        self.deaf = set()  # the ends that have shut down reading

    def shutdown(self, name, how):
        self.deaf |= {name} if "RD" in how else set()
        return self.ends[name].do("shutdown", how)

    def linger_and_close(self, name):
        self.ends[name].do("linger", LATEST_ACKNOWLEDGMENT)
        return self.close(name)

    def unsent(self, name):
        """Reports whether data stays in the send buffer for another reason than a delay."""
        if self.seen[name] & POLLHUP:
            return None
        deadline = time.monotonic() + (0 if name in self.full else LATEST_ACKNOWLEDGMENT)
        # A FIN counts as 1.
        while (queued := self.ends[name].do("ioctl", "TIOCOUTQ") > 1) and time.monotonic() < deadline:
            time.sleep(0.01)
        return queued

    def steps(self, name):
        steps = self.socket_steps(name) + [
            self.pick(("state",), ("unsent",), ("discard", 5)), self.pick(("linger", 0), ("linger", 0), ("linger_and_close",)),
            self.pick(("fill",), ("drain",)),
        ]
        return [step for step in steps if not self.full or not self.depends_on_timer(name, *step)]

    def depends_on_timer(self, name, call, how=None, *_):
        """Reports whether a timer of Linux could decide what follows a step on full buffers."""
        if call in ("write", "send"):
            return name in self.full and not self.seen[name] & POLLOUT
        if call == "shutdown":
            return other(name) in self.full and (name in self.deaf or "RD" in how)
        return call == "linger_and_close" or call == "drain" and name in self.deaf or call == "unsent" and name not in self.full


class Handshake(TCP):
    """The socket a connects to l, which may listen. Its first connection becomes b."""

    def open(self):
        self.address, self.deaf, self.may_connect = ("127.0.0.1", self.port), set(), True
        self.ends = {"a": Socket(tcp()), "l": Socket(tcp(self.address))}
        if self.pick(True, True, False):
            self.ends["l"].listen()

    def accept(self, name):
        accepted = attempt(self.ends[name].s.accept)
        if isinstance(accepted, str):
            return accepted
        self.ends["b"] = Socket(accepted[0])

    def shutdown(self, name, how):
        result = super().shutdown(name, how)
        self.may_connect &= result is None  # Linux would apply it to the next connection
        return result

    def steps(self, name):
        if name == "l":
            accept = [] if "b" in self.seen else 4 * [("accept",)]
            stop = [("shutdown", self.pick("RD", "WR"))] if self.seen["l"] & POLLHUP == 0 else []
            return accept + stop + [("listen",), ("close",), self.pick(("read", 1), ("write", 1), ("unread",), ("state",), ("error",))]
        connect = "connect", self.address
        return self.socket_steps(name) + [("linger", 0), ("state",)] + 3 * self.may_connect * (name == "a") * [connect, ("waiting", *connect)]


class UnixHandshake(Handshake):
    acknowledges = False

    def open(self):
        self.address, self.deaf, self.may_connect = f"\0{self.port}", set(), True
        self.ends = {name: Socket(socket.socket(AF_UNIX)) for name in "al"}
        self.ends["l"].s.bind(self.address)
        if self.pick(True, True, False):
            self.ends["l"].listen()

    def steps(self, name):
        return [s for s in super().steps(name) if s != ("state",)]


class Loopback:
    """The loopback interface of Linux, which may deliver a packet after the call that has sent it."""

    def __init__(self):
        SIOCSIFMTU, MTU = 0x8922, 1500  # as between machines
        # A processor delivers in order.
        os.sched_setaffinity(0, [random.choice(list(os.sched_getaffinity(0)))])
        self.marker, self.statistics = socket.socket(AF_INET, SOCK_DGRAM), os.open("/proc/self/net/dev", os.O_RDONLY)
        self.marker.bind(("127.0.0.1", CONTROL_PORT)), self.marker.connect(self.marker.getsockname())
        fcntl.ioctl(self.marker, SIOCSIFMTU, struct.pack("16si20x", b"lo", MTU))

    def packets(self):
        return int(os.pread(self.statistics, 4096, 0).split(b"lo:")[1].split()[1])

    def flush(self, ends):
        """Waits until a datagram, which queues behind all other packets, is the only new one."""
        while True:
            before = self.packets()
            for end in ends:
                end.do("acknowledge")
            self.marker.send(b"."), self.marker.recv(1)
            if self.packets() == before + 1:
                return


loopback = Loopback() if place == "linux" else None
if place == "serve":
    Channel(socket.create_server(("", CONTROL_PORT)).accept()[0]).serve(Server())
    sys.exit()
host, server = "127.0.0.1", Server()
if remote := place not in ("linux", "simulated"):
    time.sleep(SLOWEST_PACKET)
    host, server = socket.gethostbyname(place), Channel(socket.create_connection((place, CONTROL_PORT)))
kinds = [TCP, TCP, TCP, Handshake, UDP, Pipe, Unix, UnixHandshake, UnixPackets, UnixDatagrams]
for seed in map(int, arguments):
    kind = kinds[seed % len(kinds)]
    print(seed, kind.__name__ + ":", kind(seed).run())
