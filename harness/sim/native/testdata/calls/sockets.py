"""IP sockets."""
import ctypes, fcntl, os, select, socket, struct, termios, threading
from socket import AF_INET, AF_INET6, IPPROTO_IPV6, IPPROTO_TCP, SO_REUSEADDR, SO_REUSEPORT, SOCK_DGRAM, SOCK_STREAM, SOL_SOCKET
from common import attempt, c, group


def bound(address=("127.0.0.1", 0), *options, kind=SOCK_STREAM):
    s = socket.socket(AF_INET6 if ":" in address[0] else AF_INET, kind)
    for option in options:
        s.setsockopt(IPPROTO_IPV6 if option == socket.IPV6_V6ONLY else SOL_SOCKET, option, 1)
    s.bind(address)
    return s


def binds(address, *options, kind=SOCK_STREAM):
    return attempt(lambda: bound(address, *options, kind=kind).close())


def connected(listener=None):
    listener = listener or bound()
    listener.listen()
    near = socket.create_connection(listener.getsockname()[:2])
    far, address = listener.accept()
    assert address == near.getsockname()
    listener.close()
    return near, far


@group
def streams():
    near, far = connected()
    near.sendmsg([b"ab", b"cd"])
    yield far.recv(3, socket.MSG_PEEK | socket.MSG_WAITALL), far.recv(4, socket.MSG_WAITALL)
    yield attempt(far.recv, 1, socket.MSG_DONTWAIT)
    near.shutdown(socket.SHUT_WR)
    yield far.recv(1), attempt(near.send, b"x"), far.send(b"x"), near.recv(1)
    yield attempt(socket.create_connection, ("127.0.0.1", 1))
    with socket.create_server(("127.0.0.1", 0)) as listener, socket.socket(type=socket.SOCK_STREAM | socket.SOCK_NONBLOCK) as s:
        yield attempt(s.connect, listener.getsockname())
    near, far = connected()
    near.send(b"unread")
    select.select([far], [], [])
    far.close()
    yield attempt(near.recv, 1)


@group
def reset_after_close():
    near, far = connected()
    far.close()
    select.select([near], [], [])
    near.send(b"x")
    (hangup := select.poll()).register(near, 0)
    hangup.poll()
    yield near.recv(1), attempt(near.send, b"x"), near.recv(1)


@group
def reset_during_a_call():
    """A call that has moved some data returns that, and leaves the error to the next one."""
    near, far = connected()
    threading.Thread(target=lambda: (far.recv(1), far.close())).start()
    yield 0 < near.send(bytes(32 << 20)) < 32 << 20, attempt(near.send, b"x"), attempt(near.send, b"x")
    near, far = connected()
    far.send(b"part"), near.send(b"unread")
    select.select([near], [], []), select.select([far], [], [])
    far.close()
    yield near.recv(9, socket.MSG_WAITALL), attempt(near.recv, 1), near.recv(1)


@group
def backpressure():
    near, far = connected()
    data = bytes(range(256)) * (1 << 15)
    sender = threading.Thread(target=lambda: (near.sendall(data), near.close()))
    sender.start()
    yield far.makefile("rb").read() == data
    sender.join()


@group
def datagrams():
    a, b = socket.socket(type=socket.SOCK_DGRAM), socket.socket(type=socket.SOCK_DGRAM)
    a.bind(("127.0.0.1", 0))
    b.sendto(b"one", a.getsockname())
    yield a.recv(2), attempt(a.recv, 9, socket.MSG_DONTWAIT), attempt(socket.socket(type=socket.SOCK_DGRAM).bind, a.getsockname())


@group
def short_writes():
    listener = bound()
    listener.setsockopt(SOL_SOCKET, socket.SO_RCVBUF, 4096)
    near, far = connected(listener)
    near.setsockopt(SOL_SOCKET, socket.SO_SNDBUF, 4096)
    yield near.getsockopt(SOL_SOCKET, socket.SO_SNDBUF), far.getsockopt(SOL_SOCKET, socket.SO_RCVBUF)
    yield 0 < near.send(bytes(100_000), socket.MSG_DONTWAIT) < 100_000


@group
def time_wait():
    for options in (), (SO_REUSEADDR,):
        for server_first in True, False:
            near, far = connected(bound(("127.0.0.1", 0), *options))
            address = far.getsockname()
            yield "open", binds(address), binds(address, SO_REUSEADDR)
            first, second = (far, near) if server_first else (near, far)
            first.close(), second.recv(1), second.shutdown(socket.SHUT_WR)
            while second.getsockopt(IPPROTO_TCP, socket.TCP_INFO, 1) != b"\7":  # until it is closed
                select.select([], [], [], 0.001)
            second.close()
            yield options, server_first, binds(address), binds(address, SO_REUSEADDR)
    near, far = connected()
    address = far.getsockname()
    far.setsockopt(SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    far.close()
    yield attempt(near.recv, 1), binds(address)


@group
def conflicts():
    addresses = "127.0.0.1", "127.0.0.2", "0.0.0.0", "::1", "::", "::ffff:127.0.0.1"
    for kind in SOCK_STREAM, SOCK_DGRAM:
        for first in addresses:
            with bound((first, 0), kind=kind) as s:
                yield first, [binds((second, s.getsockname()[1]), kind=kind) for second in addresses]
        for option in SO_REUSEADDR, SO_REUSEPORT:
            with bound(("127.0.0.1", 0), option, kind=kind) as s:
                yield binds(s.getsockname(), kind=kind), binds(s.getsockname(), option, kind=kind)
    with bound(("::", 0), socket.IPV6_V6ONLY) as s:
        yield binds(("0.0.0.0", s.getsockname()[1])), attempt(s.bind, ("::", 0)), attempt(s.setsockopt, IPPROTO_IPV6, socket.IPV6_V6ONLY, 0)
    a = bound(("127.0.0.1", 0), SO_REUSEADDR)
    b = bound(a.getsockname(), SO_REUSEADDR)
    yield a.listen(), attempt(b.listen), binds(a.getsockname(), SO_REUSEADDR), binds(("192.0.2.1", 0)), binds(("2001:db8::1", 0))


@group
def shared_port():
    a = bound(("127.0.0.1", 0), SO_REUSEPORT)
    b = bound(address := a.getsockname(), SO_REUSEPORT)
    a.listen(), b.listen()
    clients = [socket.create_connection(address) for _ in range(60)]
    yield [len(select.select([s], [], [])[0]) for s in (a, b)]
    a.close()
    yield socket.create_connection(address).getpeername() == address


@group
def ipv6():
    listener = bound(("::", 0))
    listener.listen()
    for host in "::1", "127.0.0.1":
        near = socket.create_connection((host, listener.getsockname()[1]))
        far, address = listener.accept()
        yield near.getsockname()[0], address[0], far.getsockname()[0], far.family, near.send(b"x"), far.recv(1)
    only = bound(("::", 0), socket.IPV6_V6ONLY)
    only.listen()
    yield attempt(socket.create_connection, ("127.0.0.1", only.getsockname()[1])), attempt(socket.create_connection, ("2001:db8::1", 1))
    both = bound(("::", 0), kind=SOCK_DGRAM)
    both.setsockopt(IPPROTO_IPV6, socket.IPV6_RECVPKTINFO, 1)
    for family, host in (AF_INET, "127.0.0.1"), (AF_INET6, "::1"):
        s = socket.socket(family, SOCK_DGRAM)
        s.sendto(b"ping", (host, both.getsockname()[1]))
        data, control, _, address = both.recvmsg(9, 99)
        yield data, control, address[0], both.sendto(b"pong", address), s.recvfrom(9)[1][0]


@group
def header_fields():
    IP_PKTINFO, IP_RECVTTL = 8, 12
    a, b = bound(kind=SOCK_DGRAM), bound(kind=SOCK_DGRAM)
    for option in IP_PKTINFO, IP_RECVTTL, socket.IP_RECVTOS:
        a.setsockopt(socket.IPPROTO_IP, option, 1)
    b.setsockopt(socket.IPPROTO_IP, socket.IP_TOS, 2)
    for control in [], [(socket.IPPROTO_IP, socket.IP_TTL, struct.pack("i", 9))]:
        yield b.sendmsg([b"x"], control, 0, a.getsockname()), a.recvmsg(1, 99)[1]


@group
def options():
    listener = bound()
    listener.setsockopt(SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 0, 20_000))
    listener.setsockopt(SOL_SOCKET, socket.SO_KEEPALIVE, 7)
    listener.setsockopt(IPPROTO_TCP, socket.TCP_KEEPIDLE, 33)
    listener.listen()
    near = socket.create_connection(listener.getsockname())
    select.select([listener], [], [])
    far = listener.accept()[0]
    yield attempt(far.recv, 1), far.getsockopt(SOL_SOCKET, socket.SO_KEEPALIVE), far.getsockopt(IPPROTO_TCP, socket.TCP_KEEPIDLE)
    yield [s.getsockopt(IPPROTO_TCP, socket.TCP_INFO, 1) for s in (listener, far, socket.socket())]
    yield [[s.getsockopt(SOL_SOCKET, o) for o in (socket.SO_TYPE, socket.SO_DOMAIN, socket.SO_PROTOCOL, socket.SO_ACCEPTCONN)] for s in (listener, far)]
    yield attempt(near.setsockopt, SOL_SOCKET, 9999, 1), attempt(near.getsockopt, IPPROTO_TCP, 9999), attempt(near.setsockopt, IPPROTO_TCP, socket.TCP_KEEPCNT, 0)
    for name in socket.TCP_NODELAY, socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL, socket.TCP_KEEPCNT:
        yield [(attempt(near.setsockopt, IPPROTO_TCP, name, n), near.getsockopt(IPPROTO_TCP, name)) for n in (1, 0, 127, 128, 32767, 32768, -1)]
        yield near.setsockopt(IPPROTO_TCP, name, 1), attempt(near.setsockopt, IPPROTO_TCP, name, 0), near.getsockopt(IPPROTO_TCP, name)
        yield [attempt(s.setsockopt, IPPROTO_TCP, name, value) for s, value in ((near, b"1"), (socket.socket(type=socket.SOCK_DGRAM), 1))]


@group
def misuse():
    listener, udp, (near, far) = bound(), bound(kind=SOCK_DGRAM), connected()
    yield attempt(listener.accept), attempt(listener.recv, 1), attempt(listener.send, b"x"), attempt(listener.shutdown, 2), attempt(listener.getpeername)
    yield attempt(udp.listen), attempt(udp.accept), attempt(udp.send, b"x"), attempt(udp.sendto, bytes(70_000), udp.getsockname())
    yield attempt(near.listen), attempt(near.connect, far.getsockname()), attempt(near.shutdown, 9), attempt(os.pread, near.fileno(), 1, 0)
    yield os.read(near.fileno(), 0), c("recv", os.pipe()[0], None, 1, 0)
    listener.listen()
    s = socket.socket(type=SOCK_STREAM | socket.SOCK_NONBLOCK)
    yield attempt(s.connect, listener.getsockname()), select.select([], [s], [])[1] == [s], [attempt(s.connect, listener.getsockname()) for _ in "12"]
    closed = udp.getsockname()
    udp.close()
    s = socket.socket(type=SOCK_DGRAM)
    yield s.connect(closed), s.send(b"x"), attempt(s.recv, 1)


@group
def full_backlog():
    listener = bound()
    listener.listen(1)
    first = [socket.create_connection(listener.getsockname()) for _ in range(2)]
    while struct.unpack("24xI", listener.getsockopt(IPPROTO_TCP, socket.TCP_INFO, 28))[0] < 2:  # the length of its queue
        select.select([], [], [], 0.001)
    late = socket.socket(type=SOCK_STREAM | socket.SOCK_NONBLOCK)
    yield attempt(late.connect, listener.getsockname()), select.select([], [late], [], 0.05)[1]
    listener.accept()
    yield select.select([], [late], [])[1] == [late], late.getsockopt(SOL_SOCKET, socket.SO_ERROR)


@group
def sendfile():
    near, far = connected()
    data = bytes(range(251)) * 1000
    with open("source", "w+b", buffering=0) as f, open("copy", "w+b") as copy:
        f.write(data), f.seek(5)
        yield os.sendfile(near.fileno(), f.fileno(), None, 3), f.tell(), os.sendfile(near.fileno(), f.fileno(), 1, 2), f.tell()
        yield far.recv(5, socket.MSG_WAITALL), os.sendfile(near.fileno(), f.fileno(), len(data), 9), attempt(os.sendfile, near.fileno(), 999, 0, 1)
        yield os.sendfile(copy.fileno(), f.fileno(), 0, 1 << 30), copy.seek(0), copy.read() == data
        sender = threading.Thread(target=lambda: (near.sendfile(f, 7), near.close()))
        sender.start()
        yield far.makefile("rb").read() == data[7:]


@group
def several_messages():
    a, b = bound(kind=SOCK_DGRAM), bound(kind=SOCK_DGRAM)
    b.connect(a.getsockname())
    texts = [ctypes.create_string_buffer(text, len(text)) for text in (b"one", b"three", b"never")]
    spans = [(ctypes.c_uint64 * 2)(ctypes.addressof(text), len(text)) for text in texts]
    headers = (ctypes.c_uint64 * 24)(*[n for span in spans for n in (0, 0, ctypes.addressof(span), 1, 0, 0, 0, 0)])
    yield c("sendmmsg", b.fileno(), headers, 2, 0), headers[7::8]
    select.select([a], [], [])
    yield fcntl.ioctl(a, termios.FIONREAD, bytes(4))
    texts[0].raw, texts[1].raw = b"...", b"....."
    yield c("recvmmsg", a.fileno(), headers, 2, 0, None), [text.raw for text in texts], c("recvmmsg", a.fileno(), headers, 3, socket.MSG_DONTWAIT, None)


@group
def interfaces():
    SIOCGIFADDR, SIOCGIFNETMASK, SIOCGIFMTU = 0x8915, 0x891B, 0x8921
    yield socket.if_nameindex()[0], socket.if_nametoindex("lo"), socket.if_indextoname(1), attempt(socket.if_indextoname, 99)
    yield [fcntl.ioctl(socket.socket(), request, struct.pack("40s", b"lo"))[16:24] for request in (SIOCGIFADDR, SIOCGIFNETMASK, SIOCGIFMTU)]


@group
def listed_in_proc():
    for host, table in ("127.0.0.1", "tcp"), ("::1", "tcp6"):
        s = bound((host, 0))
        s.listen()
        inode = os.fstat(s.fileno()).st_ino
        [row] = [row for row in map(str.split, open("/proc/net/" + table)) if row[9] == str(inode)]
        yield row[1].replace("%04X" % s.getsockname()[1], "PORT"), row[2], row[3]
        yield [os.readlink(f"/proc/{who}/fd/{s.fileno()}") == f"socket:[{inode}]" for who in ("self", os.getpid())]
