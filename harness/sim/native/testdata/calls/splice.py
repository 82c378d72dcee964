"""splice, tee and vmsplice."""
import ctypes, os, select, signal, socket, struct, threading
from common import attempt, c, group

NONBLOCK = os.SPLICE_F_NONBLOCK


def pipe(content=b""):
    r, w = os.pipe()
    os.write(w, content)
    return r, w


@group
def files():
    (r, w), fd = pipe(b"abcdef"), os.open("file", os.O_CREAT | os.O_RDWR)
    yield os.splice(r, fd, 2), os.splice(r, fd, 99, offset_dst=4), os.pread(fd, 99, 0), os.lseek(fd, 0, os.SEEK_CUR)
    offset = ctypes.c_long(5)
    yield c("splice", fd, ctypes.byref(offset), w, None, 2, 0), offset.value, os.splice(fd, w, 99), os.splice(fd, w, 99), os.read(r, 99)
    os.write(w, b"x")
    yield attempt(os.splice, r, os.open("file", os.O_WRONLY | os.O_APPEND), 1), attempt(os.splice, r, os.open("file", os.O_RDONLY), 1)
    yield attempt(os.splice, fd, fd, 1), attempt(os.splice, r, fd, 1, 0), attempt(os.splice, r, w, 1), attempt(os.splice, w, fd, 1)
    yield attempt(os.splice, r, 999, 1), attempt(os.splice, r, fd, 1, None, None, 64), os.splice(r, fd, 0), os.read(r, 9)


@group
def pipes():
    (r, w), (r2, w2) = pipe(b"abcdef"), pipe()
    yield c("tee", r, w2, 4, 0), os.splice(r, w2, 2), os.read(r2, 99), os.read(r, 99)
    yield attempt(os.splice, r, w2, 1, None, None, NONBLOCK), c("tee", r, w2, 1, NONBLOCK), c("tee", r, w, 1, 0)
    threading.Timer(0.01, os.write, [w, b"late"]).start()
    yield os.splice(r, w2, 99), os.read(r2, 99)
    os.write(w, b"x"), os.write(w2, bytes(1 << 16))
    yield attempt(os.splice, r, w2, 1, None, None, NONBLOCK)
    signal.signal(signal.SIGPIPE, signal.SIG_IGN), os.close(r2)
    yield attempt(os.splice, r, w2, 1), os.read(r, 9)
    os.close(w)
    yield os.splice(r, pipe()[1], 1)


@group
def memory():
    (r, w), data = pipe(), ctypes.create_string_buffer(b"abc", 3)
    spans = struct.pack("PN", ctypes.addressof(data), 3)
    yield c("vmsplice", r, spans, 1, NONBLOCK), c("vmsplice", w, spans, 1, 0), os.read(r, 9), c("vmsplice", socket.socket().detach(), spans, 1, 0)
    os.write(w, b"xy")
    yield c("vmsplice", r, spans, 1, 0), data.raw


@group
def proxy():
    listener, sent = socket.create_server(("127.0.0.1", 0)), bytes(range(251)) * 4000
    (source, inbound), (outbound, sink) = ((socket.create_connection(listener.getsockname()), listener.accept()[0]) for _ in range(2))
    (r, w), received = pipe(), []
    threading.Thread(target=lambda: (source.sendall(sent), source.close())).start()
    (reader := threading.Thread(target=lambda: received.append(sink.makefile("rb").read()))).start()
    outbound.setblocking(False)
    while left := os.splice(inbound.fileno(), w, 1 << 20):
        while left:
            select.select([], [outbound], [])
            left -= moved if (moved := attempt(os.splice, r, outbound.fileno(), left)) != "EAGAIN" else 0
    outbound.close(), reader.join()
    yield received == [sent]
