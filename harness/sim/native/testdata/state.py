"""Builds up state in the real kernel, and then changes and prints it once a second."""
import ctypes, fcntl, mmap, os, signal, socket, struct, sys, threading, time

sys.path.insert(0, os.path.dirname(__file__) + "/calls")
from common import attempt, c, libc

IPC_CREAT, GETVAL, F_GETPIPE_SZ, F_SETPIPE_SZ, MADV_WIPEONFORK, PR_SET_NAME = 0o1000, 12, 1032, 1031, 18, 15
ROUNDS = 4
parts = []


def part(f):
    parts.append((f.__name__, f()))


def in_child(report):
    r, w = os.pipe()
    if (child := os.fork()) == 0:
        os.write(w, repr(report()).encode()), os._exit(0)
    return os.read(r, 1000), os.waitpid(child, 0)[1]


def files(top):
    os.mkdir(top), os.chdir(top)
    log, gone = open("log", "a+b", buffering=0), open("gone", "w+b", buffering=0)
    os.link("log", "link"), os.unlink("gone"), os.symlink("log", "symbolic")
    with open("sparse", "wb") as sparse:
        os.posix_fallocate(sparse.fileno(), 0, 1 << 16)
    for i in range(ROUNDS):
        os.chdir(top), log.write(b"%d" % i), gone.write(b"%d" % i), os.fsync(log.fileno()), os.mkdir(f"dir{i}")
        with open("new", "w") as new, open("sparse", "r+b") as sparse:
            new.write(str(i)), os.pwrite(sparse.fileno(), b"x", i << 14)
        os.rename("new", "current"), os.chmod("log", 0o600 + i), attempt(os.rmdir, f"dir{i - 1}")
        yield open("link").read(), os.pread(gone.fileno(), 9, 0), gone.tell(), [(e.name, e.inode(), *e.stat(), e.stat().st_blocks) for e in os.scandir()]


part(lambda: files(sys.argv[1] + "/disk"))
part(lambda: files("/tmp/plain"))


@part
def locks():
    path = sys.argv[1] + "/lock"
    whole, ranged = open(path, "w"), open(path + "2", "w")
    fcntl.flock(whole, fcntl.LOCK_EX), fcntl.lockf(ranged, fcntl.LOCK_EX, 5, 5)
    for i in range(ROUNDS):
        yield attempt(fcntl.flock, open(path), fcntl.LOCK_SH | fcntl.LOCK_NB)
        if i == 1:
            fcntl.flock(whole, fcntl.LOCK_UN)
        print(in_child(lambda: [attempt(fcntl.lockf, ranged, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, at) for at in (4, 5)]))


@part
def memory():
    with open(sys.argv[1] + "/mapped", "w+b") as f:
        f.truncate(4096)
        mapped = mmap.mmap(f.fileno(), 0)
    shared, wiped, unforked = mmap.mmap(-1, 1 << 16), mmap.mmap(-1, 4096, mmap.MAP_PRIVATE), mmap.mmap(-1, 4096, mmap.MAP_PRIVATE)
    wiped.madvise(MADV_WIPEONFORK), unforked.madvise(mmap.MADV_DONTFORK)
    for i in range(ROUNDS):
        for m in mapped, wiped, unforked:
            m[0] += 1
        shared[i << 14] += 1
        yield open(sys.argv[1] + "/mapped", "rb").read(1), shared[::1 << 14], wiped[0], unforked[0], in_child(lambda: wiped[0])


@part
def system_v():
    libc.shmat.restype = ctypes.POINTER(ctypes.c_char)
    semaphore, segment = c("semget", 7, 1, IPC_CREAT | 0o600), libc.shmat(c("shmget", 7, 64, IPC_CREAT | 0o600), None, 0)
    for i in range(ROUNDS):
        c("semop", semaphore, struct.pack("Hhh", 0, 1, 0), 1)
        segment[i] = b"x"
        again = libc.shmat(c("shmget", 7, 64, 0), None, 0)
        yield c("semctl", semaphore, 0, GETVAL), again[:ROUNDS], c("semget", 8 + i, 1, IPC_CREAT | 0o2000 | 0o600)


@part
def descriptors():
    s, (r, w) = socket.socket(), os.pipe()
    for i in range(ROUNDS):
        yield s.getsockopt(socket.IPPROTO_IP, socket.IP_TTL), fcntl.fcntl(w, F_GETPIPE_SZ), os.get_blocking(r)
        s.setsockopt(socket.IPPROTO_IP, socket.IP_TTL, 10 + i), fcntl.fcntl(w, F_SETPIPE_SZ, 4096 << i), os.set_blocking(r, False)


@part
def family():
    (ask, asked), (told, tell) = os.pipe(), os.pipe()
    zombies = [os.fork() or os._exit(i) for i in range(ROUNDS)]
    if os.fork() == 0:
        os.close(asked)
        while os.read(ask, 1):
            os.write(tell, repr((os.getppid(), os.getpgrp(), os.getsid(0))).encode())
        os._exit(0)
    for zombie in zombies:
        os.write(asked, b"?")
        yield os.read(told, 99), os.waitpid(zombie, 0)


@part
def proc():
    held = os.open("/proc/self/fd", os.O_RDONLY)
    for _ in range(ROUNDS):
        yield os.readlink(f"/proc/self/fd/{held}"), str(held) in os.listdir(held), os.readlink(f"/proc/{os.getpid()}/exe")


@part
def threads():
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1, signal.SIGUSR2])
    thread = threading.Thread(target=lambda: (c("prctl", PR_SET_NAME, b"named"), time.sleep(ROUNDS - 1.5)))
    thread.start()
    for _ in range(ROUNDS):
        yield signal.sigtimedwait([signal.SIGUSR1], 0), signal.sigtimedwait([signal.SIGUSR2], 0), attempt(lambda: open(f"/proc/self/task/{thread.native_id}/comm").read())
        os.kill(os.getpid(), signal.SIGUSR1), signal.raise_signal(signal.SIGUSR2)


for _ in range(ROUNDS):
    for name, values in parts:
        print(name, next(values), flush=True)
    time.sleep(1)
