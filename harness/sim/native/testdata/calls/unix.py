"""Unix sockets, pipes, and the ways to wait for a descriptor."""
import ctypes, fcntl, os, select, socket, struct, threading
from socket import AF_UNIX, SOCK_DGRAM, SOL_SOCKET
from common import attempt, c, group


def events(fd):
    p = select.poll()
    p.register(fd, select.POLLIN | select.POLLOUT | select.POLLRDHUP)
    return sum(events for _, events in p.poll(0))


@group
def descriptors():
    a, b = socket.socketpair()
    r, w = os.pipe()
    socket.send_fds(a, [b"m"], [r, w])
    os.close(r), os.close(w)
    message, (r, w), _, _ = socket.recv_fds(b, 1, 2)
    os.write(w, b"passed")
    os.close(w)
    yield message, os.read(r, 9), os.read(r, 9)


@group
def polls():
    for flags in 0, select.EPOLLET, select.EPOLLONESHOT:
        e, (r, w) = select.epoll(), os.pipe()
        e.register(r, select.EPOLLIN | flags)
        counts = [len(e.poll(0.01))]
        for _ in range(2):
            os.write(w, b"x")
            counts += [len(e.poll(0)), len(e.poll(0))]
        yield counts
    p = select.poll()
    p.register(r, select.POLLIN)
    os.close(w)
    yield p.poll()[0][1]
    counter = os.eventfd(2)
    os.eventfd_write(counter, 3)
    yield os.eventfd_read(counter), select.select([counter], [], [], 0.01)


@group
def passed_files():
    a, b = socket.socketpair()
    f = os.open("passed", os.O_RDWR | os.O_CREAT)
    os.write(f, b"ab")
    socket.send_fds(a, [b"m"], [f])
    [g] = socket.recv_fds(b, 1, 1)[1]
    yield os.write(g, b"c"), os.lseek(f, 0, os.SEEK_CUR), os.pread(f, 9, 0), os.get_inheritable(g), attempt(socket.send_fds, a, [b"m"], [999])
    for room in 0, socket.CMSG_LEN(0), socket.CMSG_LEN(4), socket.CMSG_SPACE(12):
        socket.send_fds(a, [b"m"], [f, f, f])
        _, control, flags, _ = b.recvmsg(1, room, socket.MSG_CMSG_CLOEXEC)
        yield [[os.get_inheritable(fd) for fd in memoryview(data).cast("i")] for _, _, data in control], flags & socket.MSG_CTRUNC
    r, w = os.pipe()
    socket.send_fds(a, [b"m"], [w])
    os.close(w)
    yield events(r), b.close(), os.read(r, 1)


@group
def credentials():
    a, b = socket.socketpair()
    b.setsockopt(SOL_SOCKET, socket.SO_PASSCRED, 1)
    a.send(b"x")
    own = struct.pack("iii", os.getpid(), os.getuid(), os.getgid())
    yield b.recvmsg(1, 99)[1] == [(SOL_SOCKET, socket.SCM_CREDENTIALS, own)], a.getsockopt(SOL_SOCKET, socket.SO_PEERCRED, 12) == own


@group
def names():
    named, unnamed, automatic = (socket.socket(AF_UNIX, SOCK_DGRAM) for _ in range(3))
    named.bind("\0named"), automatic.bind("")
    unnamed.sendto(b"1", "\0named"), automatic.sendto(b"2", "\0named")
    yield named.recvfrom(1), named.recvfrom(1)[1] == automatic.getsockname(), len(automatic.getsockname()), unnamed.getsockname()
    yield attempt(unnamed.bind, "\0named"), attempt(named.bind, "\0other"), attempt(unnamed.send, b"x"), attempt(unnamed.connect, "missing")
    listener, client = socket.socket(AF_UNIX), socket.socket(AF_UNIX)
    yield attempt(listener.listen), attempt(client.recv, 1), attempt(client.send, b"x")
    listener.bind("\0stream")
    yield attempt(client.connect, "\0stream"), listener.listen(0), client.connect("\0stream"), client.getpeername()
    yield attempt(socket.socket(AF_UNIX, socket.SOCK_STREAM | socket.SOCK_NONBLOCK).connect, "\0stream"), listener.accept()[1]


@group
def hanging_up():
    for unread in b"", b"unread":
        a, b = socket.socketpair()
        a.send(unread), b.send(b"last"), b.close()
        yield events(a), attempt(a.send, b"x"), [attempt(a.recv, 9) for _ in range(3)]
    for how in socket.SHUT_RD, socket.SHUT_WR, socket.SHUT_RDWR:
        a, b = socket.socketpair()
        b.shutdown(how)
        yield events(a), events(b), attempt(a.recv, 1, socket.MSG_DONTWAIT), attempt(a.send, b"x"), attempt(b.send, b"x")


@group
def no_datagram_is_lost():
    a, b = socket.socketpair(type=SOCK_DGRAM)
    sender = threading.Thread(target=lambda: [a.send(bytes([n]) * 50_000) for n in range(40)])
    sender.start()
    sender.join(0.02)
    yield sender.is_alive(), [b.recv(1)[0] for _ in range(40)] == list(range(40))
    a, b = socket.socketpair(type=socket.SOCK_SEQPACKET)
    a.send(b"long"), a.send(b""), a.send(b"x")
    yield b.recvmsg(2)[::2], b.recv(9), b.recv(9)


@group
def bad_descriptors():
    e, other, (r, w) = select.epoll(), select.epoll(), os.pipe()
    yield events(999), attempt(select.select, [60], [], [], 0), events(os.open("/dev/null", os.O_RDONLY))
    yield attempt(e.register, 999), attempt(e.register, e), attempt(e.register, os.open(".", os.O_RDONLY)), attempt(e.modify, r, 1)
    yield e.register(other), attempt(other.register, e), c("epoll_wait", 999, ctypes.create_string_buffer(12), 1, 0)
    e.register(r, select.EPOLLRDNORM), os.write(w, b"x")
    yield [events for _, events in e.poll(0)]


@group
def pipe_size():
    r, w = os.pipe2(os.O_NONBLOCK)
    yield os.write(w, bytes(1 << 20)), attempt(os.write, w, b"x"), fcntl.fcntl(w, fcntl.F_SETPIPE_SZ, 1 << 17), os.write(w, bytes(1 << 20))
