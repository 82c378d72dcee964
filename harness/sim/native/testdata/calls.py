"""Uses what the simulation implements in the kernel's place. It must print the same there as on a real kernel."""
import errno, fcntl, mmap, os, select, signal, socket, subprocess, sys, tempfile, threading, time


def attempt(f, *args):
    try:
        return f(*args)
    except OSError as e:
        return errno.errorcode.get(e.errno, type(e).__name__)


def connected():
    listener = socket.create_server(("127.0.0.1", 0))
    near = socket.create_connection(listener.getsockname())
    far, address = listener.accept()
    assert address == near.getsockname()
    listener.close()
    return near, far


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


def backpressure():
    near, far = connected()
    data = bytes(range(256)) * (1 << 15)
    sender = threading.Thread(target=lambda: (near.sendall(data), near.close()))
    sender.start()
    yield far.makefile("rb").read() == data
    sender.join()


def datagrams():
    a, b = socket.socket(type=socket.SOCK_DGRAM), socket.socket(type=socket.SOCK_DGRAM)
    a.bind(("127.0.0.1", 0))
    b.sendto(b"one", a.getsockname())
    yield a.recv(2), attempt(a.recv, 9, socket.MSG_DONTWAIT), attempt(socket.socket(type=socket.SOCK_DGRAM).bind, a.getsockname())


def descriptors():
    a, b = socket.socketpair()
    r, w = os.pipe()
    socket.send_fds(a, [b"m"], [r, w])
    os.close(r), os.close(w)
    message, (r, w), _, _ = socket.recv_fds(b, 1, 2)
    os.write(w, b"passed")
    os.close(w)
    yield message, os.read(r, 9), os.read(r, 9)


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


def signals():
    def interrupt(*_):
        raise OSError(errno.EINTR, "")

    signal.signal(signal.SIGALRM, interrupt)
    r, w = os.pipe()
    yield attempt(lambda: (signal.setitimer(signal.ITIMER_REAL, 0.02), os.read(r, 1)))
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    os.kill(os.getpid(), signal.SIGUSR1)
    yield signal.sigwait([signal.SIGUSR1]), signal.sigtimedwait([signal.SIGUSR1], 0.01)


def processes():
    done = subprocess.run("cat | tr a-z A-Z; exit 3", shell=True, input=b"text", capture_output=True)
    yield done.stdout, done.returncode
    sleeper = subprocess.Popen(["sleep", "1000"])
    yield sleeper.poll(), sleeper.terminate(), sleeper.wait()
    subprocess.run([sys.executable, "-S", "-c", "import os; os.fork() and os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOWAIT)"])
    signal.signal(signal.SIGUSR2, lambda *_: None)
    yield signal.raise_signal(signal.SIGUSR2)  # while there is a dead orphan
    yield attempt(os.wait), attempt(subprocess.run, "/nonexistent")


def threads():
    lock, total = threading.Lock(), []

    def add(n):
        with lock:
            time.sleep(0.001)
            total.append(n)

    all = [threading.Thread(target=add, args=(n,)) for n in range(5)]
    [t.start() for t in all], [t.join() for t in all]
    began = time.monotonic()
    yield sum(total), threading.Event().wait(0.05), time.monotonic() - began > 0.04


def files():
    with tempfile.NamedTemporaryFile() as f:
        f.truncate(4096)
        shared = mmap.mmap(f.fileno(), 4096)
        fcntl.flock(f, fcntl.LOCK_EX)
        if (child := os.fork()) == 0:
            fcntl.flock(other := open(f.name), fcntl.LOCK_EX)
            shared[1] = shared[0] + 1
            os._exit(0)
        time.sleep(0.01)
        shared[0] = 1
        fcntl.flock(f, fcntl.LOCK_UN)
        yield os.waitpid(child, 0)[1], f.read(2)


for group in streams, backpressure, datagrams, descriptors, polls, signals, processes, threads, files:
    print(group.__name__, *group(), flush=True)
