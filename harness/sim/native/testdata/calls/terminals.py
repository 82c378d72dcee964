"""Named pipes, pseudoterminals, and children that stop."""
import os, select, signal, stat, termios, time, tty
from common import *


def events(fd):
    p = select.poll()
    p.register(fd)
    return sum(e for _, e in p.poll(0))


def child(f):
    if (pid := os.fork()) == 0:
        try:
            f()
        finally:
            os._exit(0)
    return pid


def read_exactly(fd, n):
    """Linux passes a terminal's data on in the background."""
    data = b""
    while len(data) < n:
        data += os.read(fd, n - len(data))
    return data


@group
def named_pipes():
    os.mkfifo("p")
    yield stat.S_ISFIFO(os.stat("p").st_mode), attempt(os.mkfifo, "p"), attempt(os.open, "p", os.O_WRONLY | os.O_NONBLOCK)
    r = os.open("p", os.O_RDONLY | os.O_NONBLOCK)
    yield events(r), os.read(r, 1), stat.S_ISFIFO(os.fstat(r).st_mode)
    w = os.open("p", os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
    yield w - r, fcntl.fcntl(w, fcntl.F_GETFL) & os.O_ACCMODE, attempt(os.read, r, 1), os.write(w, b"abc"), events(r), os.read(r, 2)
    os.close(w)
    yield events(r)
    os.close(r)
    both = os.open("p", os.O_RDWR | os.O_NONBLOCK)
    yield attempt(os.read, both, 9), os.write(both, b"x"), os.read(both, 9)
    os.close(both)
    os.rename("p", "q")
    writer = child(lambda: os.write(os.open("q", os.O_WRONLY), b"first the reader"))
    yield open("q").read(), os.waitpid(writer, 0)[1]
    writer = child(lambda: os.write(os.open("q", os.O_WRONLY), b"first the writer"))
    time.sleep(0.01)
    yield open("q").read(), os.waitpid(writer, 0)[1], os.unlink("q")


@group
def terminals():
    master, slave = os.openpty()
    yield os.isatty(master), os.isatty(slave), os.ttyname(slave).rstrip("0123456789"), termios.tcgetattr(slave)[:4]
    os.write(master, b"abx\x7fc\rrest\x04\x04")
    yield os.read(slave, 99), os.read(slave, 99), os.read(slave, 99), read_exactly(master, 13)
    os.write(slave, b"out\n")
    yield read_exactly(master, 5)
    fcntl.ioctl(master, termios.TIOCSWINSZ, struct.pack("4H", 24, 80, 0, 0))
    yield tuple(os.get_terminal_size(slave)), attempt(os.tcgetpgrp, slave)
    tty.setraw(slave)
    os.write(master, b"\x03\r")
    again = os.open(os.ttyname(slave), os.O_RDWR | os.O_NOCTTY)
    yield read_exactly(again, 2), os.write(again, b"\n"), os.read(master, 9)
    os.close(slave), os.close(again)
    yield events(master) & select.POLLHUP, attempt(os.read, master, 1)


@group
def controlling_terminals():
    for end in (lambda fd: os.write(fd, b"\x03")), os.close:
        pid, master = os.forkpty()
        if pid == 0:
            for sig in signal.SIGINT, signal.SIGHUP:
                signal.signal(sig, signal.SIG_DFL)
            os.write(os.open("/dev/tty", os.O_WRONLY), b"%d" % (os.tcgetpgrp(0) == os.getpid()))
            signal.pause()
        yield os.read(master, 1)
        end(master)
        yield os.waitpid(pid, 0)[1]


@group
def stopped_children():
    pid = child(lambda: (os.kill(os.getpid(), signal.SIGSTOP), signal.pause()))
    yield os.waitid(os.P_PID, pid, os.WSTOPPED | os.WNOWAIT)[2:]
    yield os.waitpid(pid, os.WNOHANG), os.waitpid(pid, os.WUNTRACED)[1], os.waitpid(pid, os.WUNTRACED | os.WNOHANG)
    os.kill(pid, signal.SIGCONT)
    yield os.waitpid(pid, os.WCONTINUED)[1]
    os.kill(pid, signal.SIGKILL)
    yield os.waitpid(pid, os.WUNTRACED)[1]
