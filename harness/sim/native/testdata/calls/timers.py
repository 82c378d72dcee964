"""POSIX timers."""
import ctypes, os, signal, struct, sys, threading, time
from common import c, group

CREATE, SETTIME, GETTIME, GETOVERRUN, DELETE = range(222, 227)
SIGNAL, NONE, THREAD, THREAD_ID, ABSOLUTE = 0, 1, 2, 4, 1


def create(clock=time.CLOCK_MONOTONIC, notify=SIGNAL, sig=signal.SIGRTMIN, thread=0):
    timer = ctypes.c_int()
    return c("syscall", CREATE, clock, struct.pack("qiii44x", 77, sig, notify, thread), ctypes.byref(timer)) or timer.value


def setting(first, interval=0):
    return struct.pack("4q", *divmod(int(interval * 1e9), 10**9), *divmod(int(first * 1e9), 10**9))


def start(timer, first, interval=0, flags=0):
    return c("syscall", SETTIME, timer, flags, setting(first, interval), None)


def left(timer):
    """Returns the interval and the time until the expiry, in hours."""
    value = ctypes.create_string_buffer(32)
    return c("syscall", GETTIME, timer, value) or [round(seconds / 3600) for seconds in struct.unpack("q8xq8x", value)]


def take(sig=signal.SIGRTMIN):
    """Returns the code, the timer, the overruns and the value of a signal."""
    info = signal.sigwaitinfo([sig])
    return info.si_code, info.si_pid, info.si_uid, info.si_status


signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGRTMIN, signal.SIGALRM])


@group
def settings():
    yield create(), create(notify=NONE), create(clock=99), create(sig=99), create(notify=9), create(notify=THREAD_ID, thread=os.getppid())
    yield left(0), start(0, 7200, 3600), left(0), start(0, 0), left(0), start(1, 3600), left(1)
    yield c("syscall", SETTIME, 0, 0, struct.pack("4q", 0, 0, 0, 10**9), None), c("syscall", SETTIME, 0, 0, None, None)
    yield c("syscall", DELETE, 0), c("syscall", DELETE, 0), start(0, 1), left(0), c("syscall", GETOVERRUN, 0)
    yield start(busy := create(time.CLOCK_THREAD_CPUTIME_ID), 3600), left(busy)


@group
def signals():
    for clock in time.CLOCK_MONOTONIC, time.CLOCK_REALTIME:
        start(create(clock), until := time.clock_gettime(clock) + 0.01, flags=ABSOLUTE)
        yield take(), time.clock_gettime(clock) >= until - 1e-6
    timer = ctypes.c_int()
    c("syscall", CREATE, time.CLOCK_MONOTONIC, None, ctypes.byref(timer)), start(timer, 0.001)
    yield take(signal.SIGALRM)
    start(create(notify=THREAD_ID, thread=threading.get_native_id()), 0.001)
    yield take()


@group
def overruns():
    start(timer := create(), 0.001, 0.001), time.sleep(0.02)
    yield take()[2] >= 10, c("syscall", GETOVERRUN, timer) >= 10


@group
def interruptions():
    signal.signal(signal.SIGUSR1, lambda *_: None)
    start(create(sig=signal.SIGUSR1), 0.005, 0.005)
    yield c("pause"), c("read", os.pipe()[0], ctypes.create_string_buffer(1), 1)


@group
def threads():
    (r, w), timer = os.pipe(), ctypes.c_void_p()
    call = ctypes.CFUNCTYPE(None, ctypes.c_long)(lambda value: os.write(w, b"%d" % value))
    event = struct.pack("qiiP40x", 5, 0, THREAD, ctypes.cast(call, ctypes.c_void_p).value)
    yield c("timer_create", time.CLOCK_MONOTONIC, event, ctypes.byref(timer)), c("timer_settime", timer, 0, setting(0.001), None), os.read(r, 1)


@group
def inheritance():
    start(timer := create(), 3600)
    if os.fork() == 0:
        print(left(timer), flush=True)
        os.execv(sys.executable, [sys.executable, "-S", "-c", f"import ctypes; print(ctypes.CDLL(None).syscall({DELETE}, {create()}))"])
    yield os.wait()[1], left(timer)
