"""Linux AIO and io_uring through their system calls, without a library."""
import ctypes, errno, mmap, os, struct, sys
from common import attempt, libc

libc.syscall.restype = ctypes.c_long
IO_SETUP, IO_DESTROY, IO_GETEVENTS, IO_SUBMIT, IO_CANCEL, IO_PGETEVENTS = 206, 207, 208, 209, 210, 333
RING_SETUP, RING_ENTER, RING_REGISTER = 425, 426, 427
UNAVAILABLE = 77  # the exit code with which a script is skipped
kept = []


def named(result):
    return errno.errorcode[-result] if result < 0 else result


def syscall(*args):
    result = libc.syscall(*map(ctypes.c_long, args))
    return named(-ctypes.get_errno() if result == -1 else result)


class Memory(mmap.mmap):
    """Whole pages that stay mapped, with some first bytes."""

    def __new__(cls, content=b"", size=4096):
        m = super().__new__(cls, -1, size, mmap.MAP_PRIVATE)
        m.write(content), kept.append(m)
        m.at = ctypes.addressof(ctypes.c_char.from_buffer(m))
        return m


def pointer(layout, *values):
    return Memory(struct.pack(layout, *values)).at


def timespec(seconds):
    return pointer("qq", *divmod(int(seconds * 1e9), 10**9))


def vector(*parts):
    """Returns the address of an iovec for each pair of a Memory and a length."""
    return Memory(b"".join(struct.pack("QQ", m.at, n) for m, n in parts)).at


def create(name, flags=0):
    """Opens a new file, without the flags if its file system rejects them."""
    fd = attempt(os.open, name, os.O_CREAT | os.O_RDWR | flags)
    return create(name) if fd == "EINVAL" else fd


def require(works, what):
    if not works:
        print("this kernel lacks or forbids", what)
        sys.exit(UNAVAILABLE)


class Context:
    """A context of Linux AIO."""
    READ, WRITE, FSYNC, FDSYNC, POLL, READV, WRITEV = 0, 1, 2, 3, 5, 7, 8

    def __init__(self, events=64):
        id = Memory()
        require(syscall(IO_SETUP, events, id.at) == 0, "AIO")
        self.id, self.out = struct.unpack_from("Q", id)[0], Memory(size=1 << 16)

    @staticmethod
    def iocb(data, command, fd, buffer=0, size=0, offset=0, flags=0, eventfd=None):
        return pointer("QIIHHiQQqQIi", data, 0, flags, command, 0, fd, buffer, size, offset, 0, eventfd is not None, eventfd or 0)

    def submit(self, *iocbs):
        return syscall(IO_SUBMIT, self.id, len(iocbs), pointer(f"{len(iocbs)}Q", *iocbs))

    def events(self, least, most=1024, timeout=None):
        """Returns the data and the result of some events, in their order."""
        n = syscall(IO_GETEVENTS, self.id, least, most, self.out.at, 0 if timeout is None else timespec(timeout))
        return n if isinstance(n, str) else [(data, named(result)) for data, _, result, _ in struct.iter_unpack("QQqq", self.out[:32 * n])]

    def run(self, *args, **more):
        """Returns the result of one request, or in a list the error of its submission."""
        submitted = self.submit(self.iocb(0, *args, **more))
        return self.events(1)[0][1] if submitted == 1 else [submitted]


class Op:
    (NOP, READV, WRITEV, FSYNC, READ_FIXED, WRITE_FIXED, POLL_ADD, POLL_REMOVE, SYNC_FILE_RANGE, SENDMSG, RECVMSG, TIMEOUT,
     TIMEOUT_REMOVE, ACCEPT, CANCEL, LINK_TIMEOUT, CONNECT, FALLOCATE, OPENAT, CLOSE, FILES_UPDATE, STATX, READ, WRITE, FADVISE,
     MADVISE, SEND, RECV, OPENAT2, EPOLL_CTL, SPLICE, PROVIDE_BUFFERS, REMOVE_BUFFERS, TEE, SHUTDOWN, RENAMEAT, UNLINKAT, MKDIRAT,
     SYMLINKAT, LINKAT) = range(40)
    SOCKET = 45


FIXED_FILE, DRAIN, LINK, HARDLINK, ASYNC, BUFFER_SELECT, SKIP_SUCCESS = (1 << i for i in range(7))
GETEVENTS, EXT_ARG = 1, 8


class Ring:
    """An io_uring. It maps the two rings separately, as old programs do."""

    def __init__(self, entries=32, flags=0):
        params = Memory(struct.pack("III", 0, 0, flags))
        self.fd = syscall(RING_SETUP, entries, params.at)
        require(isinstance(self.fd, int) and tuple(map(int, os.uname().release.split(".")[:2])) >= (6, 1), "the io_uring of Linux 6.1")
        fields = struct.unpack_from("30I", params)
        self.sq_size, self.cq_size = fields[:2]
        self.sq_at = dict(zip("head tail mask entries flags dropped array".split(), fields[10:]))
        self.cq_at = dict(zip("head tail mask entries overflow cqes flags".split(), fields[20:]))
        self.sq = mmap.mmap(self.fd, self.sq_at["array"] + 4 * self.sq_size)
        self.cq = mmap.mmap(self.fd, self.cq_at["cqes"] + 16 * self.cq_size, offset=0x8000000)
        self.sqes = mmap.mmap(self.fd, 64 * self.sq_size, offset=0x10000000)
        self.queued = 0

    def get(self, field, submissions=False):
        return struct.unpack_from("I", *((self.sq, self.sq_at[field]) if submissions else (self.cq, self.cq_at[field])))[0]

    def add(self, data, op, fd=-1, addr=0, size=0, off=0, op_flags=0, flags=0, buffer=0, priority=0, slot=0):
        tail = self.get("tail", True)
        i = tail & self.get("mask", True)
        struct.pack_into("BBHiqQiIQHHI16x", self.sqes, 64 * i, op, flags, priority, fd, off, addr, size, op_flags, data, buffer, 0, slot)
        struct.pack_into("I", self.sq, self.sq_at["array"] + 4 * i, i)
        struct.pack_into("I", self.sq, self.sq_at["tail"], tail + 1)
        self.queued += 1
        return self

    def enter(self, *args):
        return syscall(RING_ENTER, self.fd, *args, *[0] * (5 - len(args)))

    def submit(self):
        n, self.queued = self.queued, 0
        return self.enter(n)

    def reap(self):
        """Returns the data, the result and any flags of the results in the ring, in their order."""
        results = []
        for i in range(self.get("head"), tail := self.get("tail")):
            data, result, flags = struct.unpack_from("QiI", self.cq, self.cq_at["cqes"] + 16 * (i & self.get("mask")))
            results.append((data, named(result)) + (("more",) if flags & 2 else ()))
        self.cq[self.cq_at["head"]:self.cq_at["head"] + 4] = struct.pack("I", tail)
        return results

    def results(self, n):
        """Submits, and waits for n results."""
        self.submit()
        results = []
        while len(results) < n:
            self.enter(0, 1, GETEVENTS)
            results += self.reap()
        return results

    def sorted(self, n):
        return sorted(self.results(n), key=lambda result: result[0])

    def run(self, *args, **more):
        return self.add(0, *args, **more).results(1)[0][1]

    def register(self, op, addr=0, n=0):
        return syscall(RING_REGISTER, self.fd, op, addr, n)

    def close(self):
        self.sq.close(), self.cq.close(), self.sqes.close(), os.close(self.fd)
