"""Calls that are repeated so often that the simulation serves them without a stop."""
import ctypes, os, select, socket, threading
from common import attempt, c, group

ROUNDS = 20


def connection(listener):
    client = socket.create_connection(listener.getsockname())
    return client, listener.accept()[0]


def arrived(s):
    select.select([s], [], [])
    return s


@group
def streams():
    a, b = connection(socket.create_server(("127.0.0.1", 0)))
    b.setblocking(False)
    duplicate = b.dup()
    for i in range(ROUNDS):
        sent = a.send(b"abcdef%d" % i), a.send(b"")
        yield sent, arrived(b).recv(2), b.recv(1, socket.MSG_PEEK), duplicate.recv(2), b.recv(99), attempt(b.recv, 1)
    a.close()
    yield arrived(b).recv(1)


@group
def bad_addresses():
    a, b = connection(socket.create_server(("127.0.0.1", 0)))
    nowhere, size = ctypes.c_void_p(8), ctypes.c_size_t(3)
    for _ in range(ROUNDS):
        a.send(b"abc")
        yield c("send", a.fileno(), nowhere, size, 0), b.recv(9)


@group
def setting_up():
    listener, poller = socket.create_server(("127.0.0.1", 0)), select.epoll()
    for i in range(ROUNDS):
        a, b = connection(listener)
        poller.register(b, select.EPOLLOUT)
        yield attempt(poller.register, b), [events for _, events in poller.poll(0)]
        yield attempt(b.setsockopt, socket.IPPROTO_TCP, socket.TCP_KEEPCNT, 10 * i), i and b.getsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPCNT)
        yield b.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR), b.getpeername() == a.getsockname(), b.getsockname() == a.getpeername()
        poller.unregister(b)
        yield attempt(poller.unregister, b), poller.poll(0)


@group
def waking():
    (r, w), counter, turns = os.pipe(), os.eventfd(0), [threading.Semaphore(0), threading.Semaphore(0)]

    def respond():
        for _ in range(ROUNDS):
            turns[0].acquire()
            os.write(w, b"x"), os.eventfd_write(counter, 1), os.eventfd_write(counter, 2)
            turns[1].release()

    threading.Thread(target=respond).start()
    for _ in range(ROUNDS):
        turns[0].release(), turns[1].acquire()
        yield os.read(r, 9), os.eventfd_read(counter)
