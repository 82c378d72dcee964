"""Runs the tests of another project's suite, each in a process of its own.

    driver.py JOB.json

The job has a Suite such as "go/net" or "fio/libaio", the directory of the suites (Root), one for temporary files
(Temp), and the Tests to run, or null for all. Before and after each test, the driver prints a line of JSON."""
import contextlib, ctypes, fcntl, glob, importlib, json, os, signal, socket, struct, subprocess, sys, unittest
from typing import Callable, Iterator

TIMEOUT = 30  # seconds for each test
SKIPPED = 77  # the exit code of a test, except in Go
KEPT = 3000  # bytes of a test's output, at each end

job = json.load(open(sys.argv[1]))
language, suite = job["Suite"].split("/", 1)
Tests = dict[str, Callable[[], None]]  # no function returns


def leave_setup() -> None:
    """On Linux, turns on the loopback interface, and then gives up the capability to do so."""
    SIOCSIFFLAGS, IFF_UP, VERSION_3 = 0x8914, 1, 0x20080522
    with socket.socket() as s, contextlib.suppress(OSError):
        fcntl.ioctl(s, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))
    ctypes.CDLL(None).capset(struct.pack("II", VERSION_3, 0), bytes(24))


def go_tests() -> Tests:
    program = f"{job['Root']}/{suite.replace('/', '-')}.test"
    os.chdir(f"{job['GoRoot']}/src/{suite}")
    names = job["Tests"] or subprocess.check_output([program, "-test.list=^Test"], text=True).split()
    return {name: lambda name=name: os.execv(program, [program, "-test.short", "-test.v", f"-test.run=^{name}$"]) for name in names}


def python_tests() -> Tests:
    def leaves(tests: unittest.TestSuite) -> Iterator[unittest.TestCase]:
        for test in tests:
            yield from leaves(test) if isinstance(test, unittest.TestSuite) else [test]

    def run(test: unittest.TestCase) -> None:
        result = unittest.TextTestRunner(sys.stdout).run(unittest.TestSuite([test]))
        sys.stdout.flush()
        os._exit(1 if not result.wasSuccessful() else SKIPPED if result.skipped else 0)

    os.environ["PYTHONPATH"] = job["Root"] + "/python"
    sys.path.insert(0, os.environ["PYTHONPATH"])
    support = importlib.import_module("test.support")
    support.use_resources, support.verbose = [], 0  # no test may use the network, or much time or memory
    found = unittest.defaultTestLoader.loadTestsFromModule(importlib.import_module("test." + suite))
    return {test.id().removeprefix(f"test.{suite}."): lambda test=test: run(test) for test in leaves(found)}


def tool(*command: str) -> Callable[[], None]:
    tools = job["Root"] + "/tools"
    libraries = glob.glob(f"{tools}/**/x86_64-linux-gnu", recursive=True) + glob.glob(f"{tools}/usr/lib/x86_64-linux-gnu/*/")
    return lambda: os.execve(f"{tools}/usr/bin/{command[0]}", command, os.environ | {"LD_LIBRARY_PATH": ":".join(sorted(libraries))})


def fio_tests() -> Tests:
    """Each job writes blocks with checksums, and fails unless it reads them back."""
    jobs = {
        "sequential": "rw=write direct=1", "random": "direct=1", "buffered": "", "mixed": "rw=randrw direct=1 verify_backlog=64",
        "sizes": "bsrange=4k-128k direct=1", "unaligned": "bsrange=1k-9k bs_unaligned", "fsync": "fsync=8 direct=1",
        "fdatasync": "fdatasync=8", "dsync": "sync=dsync direct=1", "files": "nrfiles=8 direct=1", "processes": "numjobs=3 direct=1",
        "threads": "numjobs=3 thread verify_async=2", "batches": "iodepth_batch=8 iodepth_batch_complete_min=4 direct=1",
        "polled": "iodepth_batch_complete_min=0 direct=1",
    } | {
        "libaio": {"userspace_reap": "userspace_reap iodepth_batch_complete_min=0 direct=1 size=32k"},  # it spins, which is slow
        "io_uring": {name: name + "=1 direct=1" for name in ("fixedbufs", "registerfiles", "nonvectored", "force_async", "sqthread_poll")},
    }[suite]
    common = f"name=job ioengine={suite} rw=randwrite size=2m iodepth=16 verify=crc32c verify_fatal=1 "
    return {name: tool("fio", *("--" + option for option in (common + options).split())) for name, options in jobs.items()}


def stress_tests() -> Tests:
    rounds = dict.fromkeys("aio aiol io-uring inotify timer timerfd hrtimers splice tee vm-splice".split(), 200) | {"xattr": 1}
    return {name: tool("stress-ng", f"--{name}=1", f"--{name}-ops={n}", "--verify", "--timeout=20") for name, n in rounds.items()}


def c_tests() -> Tests:
    def run(program: str) -> None:
        if suite == "libaio":  # its tests expect these files
            os.mkdir("testdir")
            for name, mode in ("rofile", 0o400), ("wofile", 0o200), ("rwfile", 0o600):
                os.write(os.open("testdir/" + name, os.O_CREAT | os.O_WRONLY, mode), b"test\n")
        os.execv(program, [program])

    # These make millions of calls, run for a long time on Linux too, or use up its AIO contexts.
    slow = """6 11 14 18 20 23 file-verify io_uring_register multicqes_drain poll-cancel-ton poll-many poll-mshot-update
              read-before-exit submit-reuse""".split()
    # These let the kernel write to a stack frame that is gone, and so crash at random on Linux too.
    broken = ["recv-msgall", "recv-msgall-stream", "send_recvmsg"]
    directory = f"{job['Root']}/{suite}/tests/"
    return {name: lambda name=name: run(directory + name) for name in sorted(os.listdir(directory)) if name not in slow + broken}


def outcome(number: int, name: str, test: Callable[[], None]) -> tuple[str, str]:
    """Runs a test in a new directory, and returns its result and its output."""
    os.mkdir(directory := f"{job['Temp']}/{number}")
    output = os.memfd_create("output")
    if (child := os.fork()) == 0:
        os.setsid(), os.dup2(output, 1), os.dup2(output, 2), os.close(output)
        signal.signal(signal.SIGALRM, signal.SIG_DFL)
        os.environ["TMPDIR"] = os.environ["HOME"] = directory
        if language != "go":
            os.chdir(directory)
        test()
    signal.signal(signal.SIGALRM, lambda *_: os.killpg(child, signal.SIGKILL))
    signal.alarm(TIMEOUT)
    code = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    hung = signal.alarm(0) == 0
    with contextlib.suppress(OSError):
        os.killpg(child, signal.SIGKILL)
    text = os.pread(output, 1 << 24, 0).decode(errors="replace")
    os.close(output)
    if code == SKIPPED or code == 0 and f"--- SKIP: {name} " in text:
        return "skipped", text[-KEPT:]
    if code == 0:
        return "passed", ""
    return "hung" if hung else "failed", text if len(text) < 2 * KEPT else text[:KEPT] + text[-KEPT:]


leave_setup()
os.chdir(job["Temp"])
tests = {"go": go_tests, "python": python_tests, "fio": fio_tests, "stress-ng": stress_tests, "c": c_tests}[language]()
for number, name in enumerate(job["Tests"] or tests):
    print(json.dumps({"Test": name}), flush=True)
    result, text = outcome(number, name, tests[name]) if name in tests else ("skipped", "the suite does not define it here")
    print(json.dumps({"Test": name, "Result": result, "Output": text}), flush=True)
