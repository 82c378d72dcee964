"""What the other scripts here share. Each of them must print the same on Linux and on a simulated node.

A script runs as root, in an empty directory, on a machine where nothing else uses the network."""
import ctypes, errno, fcntl, os, socket, struct, sys, traceback

libc = ctypes.CDLL(None, use_errno=True)
on_linux = sys.argv[2:] == ["linux"]

os.chdir(sys.argv[1])
if on_linux:  # in a new network namespace, the loopback interface is down
    os.closerange(3, 1024)  # the test may have inherited some, which would change the numbers of new ones
    libc.sigsetmask(0)  # it may also have inherited blocked signals
    SIOCSIFFLAGS, IFF_UP = 0x8914, 1
    fcntl.ioctl(socket.socket(), SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))


def attempt(f, *args):
    """Returns the result of a function, or the name of its error."""
    try:
        return f(*args)
    except OSError as e:
        return errno.errorcode.get(e.errno, type(e).__name__)


def c(name, *args):
    """Returns the result of a function of the C library, or the name of its error."""
    result = getattr(libc, name)(*args)
    return errno.errorcode[ctypes.get_errno()] if result == -1 else result


def group(f):
    """Runs a generator in a process of its own, and prints each value with its line."""
    if (child := os.fork()) == 0:
        try:
            for value in (values := f()):
                print(f"{f.__name__}:{values.gi_frame.f_lineno}", value, flush=True)
        except BaseException:
            traceback.print_exc()
            os._exit(1)
        os._exit(0)
    assert os.waitpid(child, 0)[1] == 0, f.__name__
