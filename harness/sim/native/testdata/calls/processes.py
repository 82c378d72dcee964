"""Processes, threads, signals and time."""
import ctypes, errno, mmap, os, select, signal, struct, subprocess, sys, threading, time
from common import attempt, c, group, libc


@group
def signals():
    def interrupt(*_):
        raise OSError(errno.EINTR, "")

    signal.signal(signal.SIGALRM, interrupt)
    r, w = os.pipe()
    yield attempt(lambda: (signal.setitimer(signal.ITIMER_REAL, 0.02), os.read(r, 1)))
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    os.kill(os.getpid(), signal.SIGUSR1)
    yield signal.sigwait([signal.SIGUSR1]), signal.sigtimedwait([signal.SIGUSR1], 0.01)


@group
def processes():
    done = subprocess.run("cat | tr a-z A-Z; exit 3", shell=True, input=b"text", capture_output=True)
    yield done.stdout, done.returncode
    sleeper = subprocess.Popen(["sleep", "1000"])
    yield sleeper.poll(), sleeper.terminate(), sleeper.wait()
    subprocess.run([sys.executable, "-S", "-c", "import os; os.fork() and os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOWAIT)"])
    signal.signal(signal.SIGUSR2, lambda *_: None)
    yield signal.raise_signal(signal.SIGUSR2)  # while there is a dead orphan
    yield attempt(os.wait), attempt(subprocess.run, "/nonexistent")


@group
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


@group
def zombies_and_orphans():
    child = os.fork() or os._exit(0)
    os.waitid(os.P_PID, child, os.WEXITED | os.WNOWAIT)
    yield attempt(os.kill, child, 0), os.wait()[1], attempt(os.kill, child, 0)
    PR_SET_CHILD_SUBREAPER = 36
    c("prctl", PR_SET_CHILD_SUBREAPER, 1)
    subprocess.run("(sleep 0.01; exit 5) &", shell=True)
    yield os.waitstatus_to_exitcode(os.wait()[1])


def running(**options):
    """Returns a child that has finished its exec. Popen alone may return a moment before that."""
    child = subprocess.Popen(["cat"], bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.PIPE, **options)
    child.stdin.write(b"x"), child.stdout.read(1)
    return child


@group
def groups_and_sessions():
    def in_child(report):
        r, w = os.pipe()
        if os.fork() == 0:
            os.write(w, repr(report()).encode()), os._exit(0)
        return os.read(r, 1000), os.wait()[1]

    me = os.getpid()
    yield in_child(lambda: (os.getppid() == me, os.getpgrp() == os.getpgid(me), os.getsid(0) == os.getsid(me)))
    yield in_child(lambda: (os.setsid(), os.getsid(0) == os.getpgrp() == os.getpid(), attempt(os.setsid), attempt(os.setpgid, 0, 0)))
    yield in_child(lambda: (attempt(os.setpgid, me, 0), attempt(os.setpgid, 0, 4000000), os.setpgid(0, 0), attempt(os.setsid)))
    first = running(process_group=0)
    second = running(process_group=first.pid)
    yield os.getpgid(second.pid) == first.pid, attempt(os.setpgid, second.pid, 0), attempt(os.getpgid, 4000000), attempt(os.waitpid, 0, os.WNOHANG)
    yield os.waitpid(-first.pid, os.WNOHANG), attempt(os.killpg, first.pid, 99), os.killpg(first.pid, signal.SIGTERM)
    yield os.waitpid(-first.pid, 0)[1], os.waitid(os.P_PGID, first.pid, os.WEXITED)[2:], attempt(os.killpg, first.pid, 0)


@group
def exits_of_children():
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGCHLD])
    child = os.fork() or os._exit(3)
    info = signal.sigwaitinfo([signal.SIGCHLD])
    yield info.si_pid == child, info.si_code, info.si_status, os.wait()[1]
    signals = c("signalfd", -1, struct.pack("Q", 1 << signal.SIGCHLD - 1) + bytes(120), 0)
    child = os.fork() or os.kill(os.getpid(), signal.SIGKILL)
    _, code, sender, status = struct.unpack_from("I4xiI24xi", os.read(signals, 128))
    yield sender == child, code, status, os.wait()[1]
    yield attempt(os.waitpid, -1, 1 << 20), attempt(os.waitid, os.P_ALL, 0, 0)
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    os.fork() or os._exit(0)
    yield attempt(os.wait)
    SA_NOCLDWAIT = 2
    c("sigaction", signal.SIGCHLD, bytes(136) + struct.pack("q", SA_NOCLDWAIT) + bytes(8), None)
    os.fork() or os._exit(0)
    yield attempt(os.wait)
    signal.signal(signal.SIGCHLD, signal.SIG_DFL), signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGCHLD])


def shared_mutex(robust, inherits):
    memory, attributes = mmap.mmap(-1, 4096), ctypes.create_string_buffer(8)
    mutex = ctypes.byref(ctypes.c_char.from_buffer(memory))
    libc.pthread_mutexattr_setpshared(attributes, 1)
    libc.pthread_mutexattr_setrobust(attributes, robust)
    libc.pthread_mutexattr_setprotocol(attributes, inherits)
    assert libc.pthread_mutex_init(mutex, attributes) == 0
    return mutex


def in_wall_time(seconds):
    return (ctypes.c_long * 2)(*divmod(time.time_ns() + int(seconds * 1e9), 10**9))


@group
def mutexes():
    for robust, inherits, end in (1, 0, "exit"), (1, 0, "kill"), (1, 1, "exit"), (0, 1, "unlock"), (0, 0, "unlock"):
        mutex, (locked, tell), (go, let) = shared_mutex(robust, inherits), os.pipe(), os.pipe()
        if os.fork() == 0:
            libc.pthread_mutex_lock(mutex), os.write(tell, b"x"), os.read(go, 1), time.sleep(0.02)
            if end == "unlock":
                libc.pthread_mutex_unlock(mutex)
            os.kill(os.getpid(), signal.SIGKILL) if end == "kill" else os._exit(0)
        os.read(locked, 1)
        results = [libc.pthread_mutex_trylock(mutex), libc.pthread_mutex_timedlock(mutex, in_wall_time(0.01))]
        os.write(let, b"x")
        results.append(libc.pthread_mutex_lock(mutex))
        yield robust, inherits, end, [errno.errorcode.get(r, r) for r in results]
        libc.pthread_mutex_unlock(mutex), os.wait()


@group
def semaphores():
    IPC_CREAT, IPC_NOWAIT, IPC_RMID = 0o1000, 0o4000, 0
    s = c("semget", 0, 1, IPC_CREAT | 0o600)
    yield c("semop", s, struct.pack("Hhh", 0, -1, IPC_NOWAIT), 1), c("semtimedop", s, struct.pack("Hhh", 0, -1, 0), 1, struct.pack("ll", 0, 10**7))
    threading.Timer(0.01, c, ("semop", s, struct.pack("Hhh", 0, 1, 0), 1)).start()
    yield c("semop", s, struct.pack("Hhh", 0, -1, 0), 1), c("semctl", s, 0, IPC_RMID)


@group
def timers():
    ABSOLUTE, left = 1, (ctypes.c_long * 4)()
    yield attempt(time.clock_gettime, 99), c("nanosleep", struct.pack("ll", 0, 10**9), None), c("timerfd_create", 99, 0)
    until = in_wall_time(0.01)
    yield c("clock_nanosleep", time.CLOCK_REALTIME, ABSOLUTE, until, None), time.time_ns() >= until[0] * 10**9 + until[1]
    timer = c("timerfd_create", time.CLOCK_REALTIME, 0)
    yield c("timerfd_settime", timer, ABSOLUTE, bytes(16) + bytes(in_wall_time(5000.5)), None), c("timerfd_gettime", timer, left), left[2] // 1000 in (4, 5)
    yield c("timerfd_settime", timer, ABSOLUTE, bytes(16) + bytes(in_wall_time(0.01)), None), os.read(timer, 8), select.select([timer], [], [], 0)[0]


@group
def threads_in_proc():
    done = threading.Event()
    thread = threading.Thread(target=done.wait)
    thread.start()
    own, ids = f"/proc/{os.getpid()}", [os.getpid(), thread.native_id]
    task, tasks = f"/proc/self/task/{thread.native_id}", os.open("/proc/self/task", os.O_RDONLY)
    yield sorted(map(int, os.listdir(tasks))) == sorted(ids), os.readlink(f"/proc/self/fd/{tasks}") == own + "/task"
    yield os.path.isdir(task), os.path.islink(task), open(task + "/comm").read() == open(own + "/comm").read()
    yield os.path.islink(own), attempt(os.readlink, own), os.path.realpath("/proc/self") == own
    yield os.readlink("/proc/thread-self") == f"{os.getpid()}/task/{os.getpid()}", os.path.realpath("/proc/self/exe") == os.path.realpath(sys.executable)
    done.set(), thread.join()


@group
def listed_in_proc():
    child = running(start_new_session=True)
    stat = open(f"/proc/{child.pid}/stat").read().split()
    yield str(child.pid) in os.listdir("/proc"), stat[1], int(stat[3]) == os.getpid(), int(stat[4]) == int(stat[5]) == child.pid, len(stat)
    status = dict(line.split(":", 1) for line in open("/proc/self/status"))
    yield int(status["Pid"]) == int(os.readlink("/proc/self")) == os.getpid(), status["Threads"], status["Uid"]
    child.kill(), child.wait()
    yield os.path.exists(f"/proc/{child.pid}"), float(open("/proc/uptime").read().split()[0]) > 0
