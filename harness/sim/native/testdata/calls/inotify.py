"""inotify."""
import fcntl, os, select, shutil, struct, subprocess, tempfile, termios, threading
from common import attempt, c, group

MODIFY, ATTRIB, CLOSE_WRITE, CREATE, CHANGES = 0x2, 0x4, 0x8, 0x100, 0xFCE
ONLYDIR, DONT_FOLLOW, MASK_CREATE, MASK_ADD, ONESHOT = 1 << 24, 1 << 25, 1 << 28, 1 << 29, -1 << 31


def watch(fd, path, mask=CHANGES):
    return c("inotify_add_watch", fd, path.encode(), mask)


def watching(*paths):
    fd = c("inotify_init1", os.O_NONBLOCK)
    for path in paths:
        watch(fd, path)
    return fd


def events(fd):
    """Returns the watch, mask, numbered cookie and name of each queued event."""
    data, all, cookies = attempt(os.read, fd, 1 << 16), [], {0: 0}
    while data and data != "EAGAIN":
        number, mask, cookie, size = struct.unpack("iIII", data[:16])
        all.append((number, hex(mask), cookies.setdefault(cookie, len(cookies)), data[16:16 + size].rstrip(b"\0").decode(), size))
        data = data[16 + size:]
    return all


def create(name):
    return os.open(name, os.O_CREAT | os.O_WRONLY)


@group
def directories():
    for top in tempfile.mkdtemp(dir=os.getcwd()), tempfile.mkdtemp():
        os.chdir(top), os.mkdir("other")
        early = create("early")
        fd = watching(".", "other")
        for step in (
            lambda: (os.write(f := create("a"), b"x"), os.write(f, b"y"), os.close(os.dup(f)), os.fchmod(f, 0o600), os.close(f)),
            lambda: (os.rename("early", "a name of 16 b.."), os.close(early)),
            lambda: (os.truncate("a", 1), os.utime("a"), os.close(os.open("a", os.O_RDONLY)), os.close(os.open("a", os.O_WRONLY | os.O_TRUNC))),
            lambda: (os.link("a", "b"), os.symlink("a", "c"), os.rename("b", "other/b"), os.rename("c", "a"), os.unlink("a")),
            lambda: (os.mkdir("d"), os.chmod("d", 0o700), os.rename("d", "e"), os.rmdir("e"), attempt(os.rmdir, "e"), attempt(os.mkdir, "other")),
            lambda: subprocess.run("echo x >shell; exec cat shell >>exit", shell=True),
        ):
            step()
            yield events(fd)
        shutil.rmtree(top)


@group
def files():
    os.close(create("file")), os.close(create("next")), os.mkdir("dir")
    fd = watching("file", "dir")
    os.write(f := create("file"), b"x"), os.close(f), os.link("file", "link"), os.rename("file", "moved"), os.unlink("link")
    yield events(fd)
    os.rename("next", "moved"), os.rmdir("dir")
    yield events(fd), c("inotify_rm_watch", fd, 1)


@group
def watches():
    fd = watching()
    os.close(create("plain")), os.symlink("missing", "dangling")
    yield watch(fd, "missing"), watch(fd, "plain", 0), watch(fd, "plain", ONLYDIR | MODIFY), watch(0, "."), watch(999, "."), c("inotify_init1", 1)
    yield watch(fd, "plain", MODIFY), watch(fd, "./plain", ATTRIB | MASK_ADD), watch(fd, "plain", MODIFY | MASK_CREATE)
    yield watch(fd, "dangling"), watch(fd, "dangling", ATTRIB | DONT_FOLLOW), watch(fd, ".", CREATE | ONESHOT)
    os.truncate("plain", 1), os.chmod("plain", 0o600), os.close(create("plain")), os.mkdir("first"), os.mkdir("second")
    yield c("inotify_rm_watch", fd, 1), fcntl.ioctl(fd, termios.FIONREAD, bytes(4)), attempt(os.read, fd, 8), events(fd)


@group
def waiting():
    fd, poller = c("inotify_init"), select.epoll()
    watch(fd, "."), poller.register(fd, select.EPOLLIN)
    threading.Timer(0.01, os.mkdir, ["read"]).start()
    yield events(fd), poller.poll(0)
    threading.Timer(0.01, os.mkdir, ["polled"]).start()
    yield [event for _, event in poller.poll()], events(fd)
