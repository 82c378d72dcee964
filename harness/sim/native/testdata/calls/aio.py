"""Linux AIO."""
import ctypes, os, select, signal, socket, struct, threading
from common import group
from lib.queues import *

Context()  # or the script is skipped
C = Context


@group
def contexts():
    yield syscall(IO_SETUP, 0, Memory().at), syscall(IO_SETUP, 1, pointer("Q", 1)), syscall(IO_SETUP, 1, 0), syscall(IO_SETUP, -1, Memory().at)
    c = C()
    yield struct.unpack("4I", ctypes.string_at(c.id + 16, 16))
    yield c.events(0), c.events(1, timeout=0), c.events(1, timeout=0.01), c.events(2, 1), c.events(-1), c.submit()
    if (child := os.fork()) == 0:
        os._exit(c.submit() == "EINVAL")
    yield os.waitpid(child, 0)[1]
    yield syscall(IO_DESTROY, c.id), syscall(IO_DESTROY, c.id), c.submit(), c.events(0)


@group
def files():
    c = C()
    for name, flags in ("buffered", 0), ("direct", os.O_DIRECT), (f"/tmp/aio{os.getpid()}", 0):
        fd, into, rest = create(name, flags), Memory(), Memory()
        yield c.submit(*(c.iocb(i, C.WRITE, fd, Memory(b"%d" % i).at, 4096, 4096 * i) for i in range(4))), sorted(c.events(4))
        yield c.run(C.FSYNC, fd), c.run(C.FDSYNC, fd), c.run(C.WRITEV, fd, vector((Memory(b"v"), 4096)), 1, 0, flags=os.RWF_DSYNC)
        yield c.run(C.READ, fd, into.at, 4096, 8192), into[:2], c.run(C.READ, fd, into.at, 4096, 1 << 20)
        yield c.run(C.READV, fd, vector((into, 4096), (rest, 4096)), 2), into[:2], rest[:2], os.lseek(fd, 0, os.SEEK_CUR)
        yield c.run(C.WRITE, fd, into.at, 4096, flags=os.RWF_APPEND), os.fstat(fd).st_size
        yield c.submit(c.iocb(7, C.READ, fd, into.at, 4096, 4096)), os.close(fd), os.unlink(name), c.events(1), into[:2]


@group
def buffered_requests_end_at_once():
    c, fd = C(), create("at once")
    yield c.submit(c.iocb(1, C.WRITE, fd, Memory(b"abc").at, 3)), os.pread(fd, 9, 0), c.events(0)


@group
def errors():
    c, fd, (r, w), at = C(), create("errors"), os.pipe(), Memory().at
    yield c.run(4, fd), c.run(99, fd), c.run(C.READ, 99, at, 1), c.run(C.READ, fd, at, 1, -1), c.run(C.READ, fd, at, 1, flags=1 << 30)
    yield c.run(C.WRITE, os.open("errors", os.O_RDONLY), at, 1), c.run(C.READ, os.open("errors", os.O_WRONLY), at, 1), c.run(C.WRITE, r, at, 1)
    yield c.run(C.FSYNC, w), c.run(C.FSYNC, fd, size=1), c.run(C.POLL, r, 1 << 16), c.run(C.READV, fd, at, 1025), c.submit(0)
    yield c.run(C.FSYNC, fd, eventfd=99), c.run(C.FSYNC, fd, eventfd=r), c.run(C.WRITE, fd, 8, 1)
    yield c.submit(c.iocb(1, C.FSYNC, fd), c.iocb(2, C.FSYNC, 99), c.iocb(3, C.FSYNC, fd)), c.events(1), c.events(1, timeout=0.01)


@group
def ring():
    c, fd, counter = C(1), create("ring"), os.eventfd(0)
    header = (ctypes.c_uint32 * 4).from_address(c.id)  # ID, size, head, tail
    request, seen = c.iocb(5, C.FSYNC, fd, eventfd=counter), set()
    for _ in range(3):
        c.submit(request), os.eventfd_read(counter)
        data, at, result = struct.unpack("QQq", ctypes.string_at(c.id + 32 + 32 * header[2], 24))
        seen.add((data, at == request, result, header[3] - header[2]))
        header[2] = header[3]
    yield seen, c.events(0)
    request, taken = c.iocb(6, C.READ, fd), 0
    for _ in range(2):  # the second round wraps around
        while (result := c.submit(request)) == 1:
            taken += 1
        yield result, 0 < taken < header[1]
        while taken:
            taken -= len(c.events(1))


@group
def polls():
    c, (r, w), (a, b), into = C(), os.pipe(), socket.socketpair(), Memory()
    yield c.submit(c.iocb(1, C.POLL, r, select.POLLIN)), c.events(0), os.write(w, b"x"), c.events(1)[0][1] & select.POLLIN
    yield c.run(C.POLL, r, select.POLLIN), c.run(C.POLL, create("polled"), select.POLLOUT), c.run(C.READ, r, into.at, 9), into[:2]
    yield c.run(C.WRITE, a.fileno(), into.at, 1), c.run(C.WRITE, a.fileno(), into.at, 1, 5), c.run(C.READ, b.fileno(), into.at, 9)
    yield c.run(C.READ, b.fileno(), into.at, 9, flags=os.RWF_NOWAIT)
    request = c.iocb(2, C.POLL, r, select.POLLIN)
    yield c.submit(request), syscall(IO_CANCEL, c.id, request, into.at), c.events(1), syscall(IO_CANCEL, c.id, request, into.at)
    yield c.submit(request), os.close(w), c.events(1)
    yield c.submit(c.iocb(3, C.POLL, a.fileno(), select.POLLIN)), a.close(), syscall(IO_DESTROY, c.id), b.recv(1)


@group
def waits():
    c, (r, w), handled = C(), os.pipe(), []
    c.submit(c.iocb(1, C.POLL, r, select.POLLIN))
    threading.Timer(0.01, os.write, (w, b"x")).start()
    yield len(c.events(1))
    signal.signal(signal.SIGUSR1, lambda *_: handled.append(1))
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1]), signal.raise_signal(signal.SIGUSR1)
    yield syscall(IO_PGETEVENTS, c.id, 1, 1, c.out.at, timespec(0.01), 0), handled
    yield syscall(IO_PGETEVENTS, c.id, 1, 1, c.out.at, 0, pointer("QQ", Memory().at, 8)), signal.pthread_sigmask(signal.SIG_BLOCK, []), handled
