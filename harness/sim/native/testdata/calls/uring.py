"""io_uring. Results whose order Linux does not guarantee are sorted."""
import os, select, signal, socket, struct, subprocess, threading, time
from common import attempt, group
from lib.queues import *

Ring()  # or the script is skipped
CWD, LONG, SHORT = -100, 60, 0.01
BUFFERS, NO_BUFFERS, FILES, NO_FILES, EVENTFD, NO_EVENTFD, FILES_UPDATE, PROBE = 0, 1, 2, 3, 4, 5, 6, 8


def text(b):
    return Memory(b).at


def sockaddr(s):
    return Memory(struct.pack("H", socket.AF_INET) + struct.pack(">H4B", s.getsockname()[1], 127, 0, 0, 1))


@group
def setup():
    def sizes(entries, flags=0, results=0):
        params = Memory(struct.pack("III", 0, results, flags))
        return fd if isinstance(fd := syscall(RING_SETUP, entries, params.at), str) else struct.unpack_from("II", params)
    yield sizes(1), sizes(5), sizes(0), sizes(32769), sizes(4, 8, 17), sizes(4, 8, 2), sizes(4, 8), sizes(4, 1 << 31), syscall(RING_SETUP, 1, 0)
    r = Ring(4)
    yield os.get_inheritable(r.fd), attempt(os.read, r.fd, 1), attempt(os.write, r.fd, b"x"), r.get("entries"), r.get("entries", True)
    yield r.enter(0, 0, 1 << 30), syscall(RING_ENTER, 99, 0, 0, 0, 0, 0), syscall(RING_ENTER, 1, 0, 0, 0, 0, 0), r.enter(3), r.register(9999)
    probe = Memory()
    yield r.register(PROBE, probe.at, 28), probe[1], [struct.unpack_from("BxH", probe, 16 + 8 * op) for op in (Op.NOP, Op.FSYNC, Op.RECV)]
    r.add(1, Op.NOP).add(2, 200).add(3, Op.NOP)
    yield r.submit(), r.reap(), r.enter(1), r.reap(), r.run(Op.NOP, flags=128)
    r.add(4, Op.NOP).sq[r.sq_at["array"]] = 9
    yield r.submit(), r.get("dropped", True), r.get("head", True)
    yield Ring(4, 1 << 7).add(1, 200).add(2, Op.NOP).sorted(2)


@group
def files():
    r = Ring()
    for name, flags in ("buffered", 0), ("direct", os.O_DIRECT), (f"/tmp/uring{os.getpid()}", 0):
        fd, into, rest = create(name, flags), Memory(), Memory()
        for i in range(4):
            r.add(i, Op.WRITE, fd, text(b"%d" % i), 4096, 4096 * i)
        yield r.sorted(4), r.run(Op.FSYNC, fd), r.run(Op.FSYNC, fd, op_flags=1), r.run(Op.SYNC_FILE_RANGE, fd, op_flags=2)
        yield r.run(Op.WRITEV, fd, vector((Memory(b"v"), 4096)), 1, op_flags=os.RWF_DSYNC), r.run(Op.READ, fd, into.at, 4096, 1 << 20)
        yield r.run(Op.READV, fd, vector((into, 4096), (rest, 4096)), 2), into[:2], rest[:2], os.lseek(fd, 8192, os.SEEK_SET)
        yield r.run(Op.READ, fd, into.at, 4096, -1), into[:2], flags or os.lseek(fd, 0, os.SEEK_CUR)  # Linux may not move it with O_DIRECT
        yield r.run(Op.FALLOCATE, fd, 4096, 0, 1 << 16), os.fstat(fd).st_size, r.run(Op.FADVISE, fd, op_flags=os.POSIX_FADV_DONTNEED)
        yield r.add(0, Op.READ, fd, into.at, 4096, 4096).submit(), os.close(fd), os.unlink(name), r.results(1), into[:2]
    fd = create("errors")
    yield r.run(Op.READ, 99, into.at, 1), r.run(Op.WRITE, os.open("errors", os.O_RDONLY), into.at, 1), r.run(Op.WRITE, fd, 8, 1)
    yield r.run(Op.READ, fd, into.at, 1, -2), r.run(Op.FSYNC, fd, op_flags=2), r.run(Op.FSYNC, os.pipe()[1]), r.run(Op.RECV, fd, into.at, 1)
    yield r.run(Op.READ, os.open(".", os.O_RDONLY), into.at, 1), r.run(Op.READ, os.open("/dev/zero", os.O_RDONLY), into.at, 3), into[:2]
    yield r.run(Op.MADVISE, addr=rest.at, size=4096, op_flags=4), rest[:2]


@group
def names():
    r, path = Ring(), Memory(b"dir/new")
    r.add(1, Op.TIMEOUT, addr=timespec(SHORT), size=1, flags=HARDLINK).add(2, Op.MKDIRAT, CWD, text(b"dir"), 0o700, flags=LINK)
    r.add(3, Op.OPENAT, CWD, path.at, 0o600, op_flags=os.O_CREAT | os.O_WRONLY).submit()
    path[:3] = b"bad"
    yield (results := r.sorted(3))
    fd = results[2][1]
    r.add(1, Op.WRITE, fd, text(b"abc"), 3, flags=LINK).add(2, Op.FSYNC, fd, flags=LINK).add(3, Op.CLOSE, fd, flags=LINK)
    yield r.add(4, Op.RENAMEAT, CWD, text(b"dir/new"), CWD, text(b"dir/file")).results(4), attempt(os.fstat, fd)
    yield r.run(Op.LINKAT, CWD, text(b"dir/file"), CWD, text(b"dir/hard")), r.run(Op.SYMLINKAT, CWD, text(b"hard"), off=text(b"dir/soft"))
    yield r.run(Op.UNLINKAT, CWD, text(b"dir/file")), sorted(os.listdir("dir")), open("dir/soft").read()
    status, st = Memory(), os.stat("dir/hard")
    yield r.run(Op.STATX, CWD, text(b"dir/soft"), 0x7FF, status.at), struct.unpack_from("H", status, 28)[0] == st.st_mode
    yield struct.unpack_from("QQ", status, 32) == (st.st_ino, 3), r.run(Op.STATX, CWD, text(b"missing"), 0x7FF, status.at)
    yield r.run(Op.OPENAT, CWD, text(b"missing")), r.run(Op.UNLINKAT, CWD, text(b"dir"), op_flags=0x200), r.run(Op.CLOSE, 99), r.run(Op.CLOSE, r.fd)


@group
def sparse():
    FILES2, FILES_UPDATE2, BUFFERS2, BUFFERS_UPDATE = range(13, 17)
    r, fd, buffer = Ring(), create("sparse"), Memory(b"abc")
    empty = lambda op, n, flags=1: r.register(op, pointer("IIQQQ", n, flags, 0, 0, 0), 32)
    update = lambda op, slot, data: r.register(op, pointer("IIQQII", slot, 0, data, 0, 1, 0), 32)
    yield empty(BUFFERS2, 0), empty(BUFFERS2, 2, 2), empty(BUFFERS2, 2), empty(BUFFERS2, 2), empty(FILES2, 2), empty(FILES2, 2)
    yield [(update(BUFFERS_UPDATE, slot, vector((buffer, 3))), update(FILES_UPDATE2, slot, pointer("i", fd))) for slot in (1, 2)]
    yield r.register(NO_BUFFERS), r.register(NO_FILES)


@group
def registered():
    r, fd, buffer, (out, into) = Ring(), create("registered"), Memory(b"abc"), os.pipe()
    yield r.register(NO_BUFFERS), r.register(NO_FILES), r.register(FILES, pointer("i", 99), 1), r.register(FILES, pointer("i", r.fd), 1)
    yield [r.register(BUFFERS, vector((buffer, 100)), 1) for _ in range(2)], [r.register(FILES, pointer("3i", fd, -1, into), 3) for _ in range(2)]
    os.close(fd), os.close(into)
    yield r.run(Op.WRITE_FIXED, 0, buffer.at, 3, flags=FIXED_FILE), r.run(Op.READ_FIXED, 0, buffer.at + 3, 9, flags=FIXED_FILE), buffer[:7]
    yield r.run(Op.READ_FIXED, 0, buffer.at + 99, 2, flags=FIXED_FILE), r.run(Op.READ_FIXED, 0, buffer.at, 1, flags=FIXED_FILE, buffer=1)
    yield [r.run(Op.FSYNC, slot, flags=FIXED_FILE) for slot in range(4)], r.run(Op.WRITE, 2, buffer.at, 2, flags=FIXED_FILE)
    yield r.register(FILES_UPDATE, pointer("IIQ", 1, 0, pointer("2i", out, -1)), 2), os.read(out, 9), os.read(out, 9)
    yield r.run(Op.FILES_UPDATE, addr=pointer("2i", -1, -2), size=2), [r.run(Op.READ, slot, buffer.at, 1, flags=FIXED_FILE) for slot in range(2)]
    yield r.register(FILES_UPDATE, pointer("IIQ", 3, 0, pointer("i", out)), 1), r.register(NO_FILES), r.register(NO_BUFFERS)


@group
def notifications():
    r, counter, e = Ring(2), os.eventfd(0, os.EFD_NONBLOCK), select.epoll()
    yield r.register(EVENTFD, pointer("i", 1), 1), [r.register(EVENTFD, pointer("i", counter), 1) for _ in range(2)]
    yield r.run(Op.NOP), os.eventfd_read(counter)
    r.cq[r.cq_at["flags"]] = 1
    yield r.run(Op.NOP), attempt(os.eventfd_read, counter), r.register(NO_EVENTFD), r.register(NO_EVENTFD)
    yield r.run(Op.EPOLL_CTL, e.fileno(), pointer("=IQ", select.EPOLLIN, counter), 1, counter), os.eventfd_write(counter, 1), e.poll(0)
    e.unregister(counter), e.register(r.fd, select.EPOLLIN)
    yield e.poll(0), r.add(1, Op.FSYNC, create("notified")).submit()
    while not e.poll():
        pass
    yield r.reap(), e.poll(0), select.select([r.fd], [r.fd], [], 0)[1] == [r.fd]
    for i in range(6):
        r.add(i, Op.NOP).submit()
    yield r.get("flags", True), r.reap(), r.enter(0, 0, GETEVENTS), r.reap(), r.get("flags", True), r.get("overflow")


@group
def links():
    r, fd, at, (out, into) = Ring(), create("links"), Memory().at, os.pipe()
    yield r.add(1, Op.READ, fd, at, 9, flags=LINK).add(2, Op.NOP, flags=LINK).add(3, Op.NOP).add(4, Op.NOP).sorted(4)
    yield r.add(1, Op.READ, 99, at, 9, flags=HARDLINK).add(2, Op.NOP).sorted(2)
    yield r.add(1, Op.NOP, flags=LINK).add(2, 200, flags=LINK).add(3, Op.NOP).sorted(3)
    yield r.add(1, Op.FSYNC, 99, flags=LINK).add(2, Op.NOP).sorted(2)
    yield r.run(Op.FSYNC, into), r.run(Op.UNLINKAT, CWD, text(b"missing"))  # async_test.go has their effect on a chain
    yield r.add(1, Op.WRITE, fd, at, 9, flags=LINK | SKIP_SUCCESS).add(2, Op.NOP, flags=LINK).results(1)
    yield r.add(1, Op.READ, 99, at, 9, flags=LINK | SKIP_SUCCESS).add(2, Op.NOP).results(1), r.add(3, Op.NOP).results(1)
    r = Ring()
    yield r.add(1, Op.READ, out, at, 9).add(2, Op.NOP, flags=DRAIN).add(3, Op.NOP).submit(), r.reap(), os.write(into, b"x"), r.results(3)


@group
def timeouts():
    r, (out, into), at = Ring(), os.pipe(), Memory().at
    began = time.monotonic()
    yield r.run(Op.TIMEOUT, addr=timespec(SHORT), size=1), time.monotonic() - began >= SHORT, r.run(Op.TIMEOUT, addr=timespec(1))
    for flags, clock in (1, time.monotonic), (9, time.time):
        yield r.run(Op.TIMEOUT, addr=timespec(end := clock() + SHORT), size=1, op_flags=flags), clock() >= end - 1e-6
    yield r.add(1, Op.TIMEOUT, addr=timespec(LONG), size=1, off=2).add(2, Op.NOP).results(1), r.add(3, Op.NOP).sorted(2)
    yield r.add(1, Op.TIMEOUT, addr=timespec(LONG), size=1).add(2, Op.TIMEOUT_REMOVE, addr=1).sorted(2), r.run(Op.TIMEOUT_REMOVE, addr=1)
    yield r.add(1, Op.TIMEOUT, addr=timespec(LONG), size=1).add(2, Op.TIMEOUT_REMOVE, addr=1, off=timespec(SHORT), op_flags=2).sorted(2)
    yield [r.add(1, Op.TIMEOUT, addr=timespec(0), size=1, op_flags=flags, flags=LINK).add(2, Op.NOP).sorted(2) for flags in (0, 32)]
    for seconds in SHORT, LONG:
        yield r.add(1, Op.READ, out, at, 1, flags=LINK).add(2, Op.LINK_TIMEOUT, addr=timespec(seconds), size=1, flags=LINK).add(3, Op.NOP).sorted(3)
        os.write(into, b"x")
    yield r.run(Op.LINK_TIMEOUT, addr=timespec(0), size=1), r.enter(0, 1, GETEVENTS | EXT_ARG, pointer("QIIQ", 0, 0, 0, timespec(SHORT)), 24)


@group
def polls():
    r, (out, into), at = Ring(), os.pipe(), Memory().at
    yield r.add(1, Op.POLL_ADD, out, op_flags=select.POLLIN).submit(), r.reap(), os.write(into, b"x"), r.results(1)[0][1] & select.POLLIN
    yield r.run(Op.POLL_ADD, out, op_flags=select.POLLIN), r.run(Op.POLL_ADD, 99), os.read(out, 1)
    r.add(1, Op.POLL_ADD, out, size=1, op_flags=select.POLLIN).submit()
    yield [(os.write(into, b"x"), r.results(1)[0][2], os.read(out, 1)) for _ in range(2)]
    yield r.add(2, Op.POLL_REMOVE, addr=1).sorted(2), r.run(Op.POLL_REMOVE, addr=1)
    yield r.add(1, Op.READ, out, at, 1, flags=LINK).add(2, Op.NOP).add(3, Op.CANCEL, addr=1).sorted(3), r.run(Op.CANCEL, addr=1)
    for flags in 1, 3, 4:  # all with some data, all of a descriptor, any
        r.add(1, Op.READ, out, at, 1).add(1, Op.POLL_ADD, out, op_flags=select.POLLIN).submit()
        yield r.add(2, Op.CANCEL, out, addr=1, op_flags=flags).sorted(3)
    a, b = socket.socketpair()
    yield r.add(1, Op.RECV, a.fileno(), at, 1).submit(), a.close(), attempt(b.recv, 1, socket.MSG_DONTWAIT), r.close(), b.recv(1)


@group
def sockets():
    r, listener, into, peer, length = Ring(), socket.create_server(("127.0.0.1", 0)), Memory(), Memory(), Memory(b"\x40")
    listener.setblocking(False)
    yield (client := r.run(Op.SOCKET, socket.AF_INET, off=socket.SOCK_STREAM | socket.SOCK_NONBLOCK))
    yield r.add(1, Op.ACCEPT, listener.fileno(), peer.at, off=length.at, op_flags=socket.SOCK_CLOEXEC).submit(), r.reap()
    (_, server), (_, connected) = r.add(2, Op.CONNECT, client, sockaddr(listener).at, off=16).sorted(2)
    yield connected, os.get_inheritable(server), length[0], peer[4:8]
    yield r.add(1, Op.RECV, server, into.at, 4, op_flags=socket.MSG_WAITALL).add(2, Op.SEND, client, text(b"ab"), 2).results(1)
    yield r.add(2, Op.WRITE, client, text(b"cd"), 2).sorted(2), into[:5], r.run(Op.RECV, client, into.at, 1, op_flags=socket.MSG_DONTWAIT)
    yield r.add(1, Op.READ, client, into.at, 9).add(2, Op.SHUTDOWN, server, size=socket.SHUT_WR).sorted(2), r.run(Op.SEND, server, into.at, 1)
    yield 0 < r.run(Op.SEND, client, Memory(size=1 << 25).at, 1 << 25) < 1 << 25
    address, s = sockaddr(listener), socket.socket()
    yield listener.close(), r.run(Op.CONNECT, s.fileno(), address.at, off=16), r.run(Op.ACCEPT, client)


@group
def messages():
    r, udp, into, control = Ring(), socket.socket(type=socket.SOCK_DGRAM), Memory(), Memory()
    udp.bind(("127.0.0.1", 0))
    header = Memory(struct.pack("7Q", (sender := Memory()).at, 64, vector((into, 2)), 1, 0, 0, 0))
    r.add(1, Op.RECVMSG, udp.fileno(), header.at).add(2, Op.SENDMSG, udp.fileno(), pointer("7Q", sockaddr(udp).at, 16, vector((Memory(b"abc"), 3)), 1, 0, 0, 0))
    yield r.sorted(2), into[:3], sender[:8] == sockaddr(udp)[:8], struct.unpack_from("I", header, 48)
    (a, b), (out, w) = socket.socketpair(), os.pipe()
    r.add(1, Op.RECVMSG, b.fileno(), pointer("7Q", 0, 0, vector((into, 9)), 1, control.at, 64, 0)).submit()
    yield socket.send_fds(a, [b"m"], [w]), r.results(1), os.write(struct.unpack_from("i", control, 16)[0], b"passed"), os.read(out, 9)


@group
def processes():
    r, (out, into), handled = Ring(), os.pipe(), []
    if (child := os.fork()) == 0:
        os._exit(r.add(1, Op.NOP).submit())
    yield os.waitpid(child, 0)[1], r.reap()
    r.add(1, Op.READ, out, Memory().at, 1).submit()
    threading.Timer(SHORT, subprocess.run, ["echo"], {"stdout": into}).start()
    yield r.results(1)
    signal.signal(signal.SIGUSR1, lambda *_: handled.append(1))
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1]), signal.raise_signal(signal.SIGUSR1)
    yield r.enter(0, 1, GETEVENTS, Memory().at, 8), signal.pthread_sigmask(signal.SIG_BLOCK, []), handled
    if (child := os.fork()) == 0:
        os._exit(Ring().add(1, Op.READ, out, Memory().at, 1).submit())
    yield os.waitpid(child, 0)[1], os.write(into, b"x"), os.read(out, 1)
