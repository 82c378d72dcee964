"""Runs the tests of one of Go's or CPython's suites, each in a process of its own.

    driver.py JOB.json

The job has a Suite such as "go/net" or "python/test_os", the directory of the suites (Root), one for temporary files
(Temp), and the Tests to run, or null for all. Before and after each test, the driver prints a line of JSON."""
import contextlib, ctypes, fcntl, importlib, json, os, signal, socket, struct, subprocess, sys, unittest
from typing import Callable, Iterator

TIMEOUT = 30  # seconds for each test
SKIPPED = 77  # the exit code of a Python test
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


def outcome(number: int, name: str, test: Callable[[], None]) -> tuple[str, str]:
    """Runs a test in a new directory, and returns its result and its output."""
    os.mkdir(directory := f"{job['Temp']}/{number}")
    output = os.memfd_create("output")
    if (child := os.fork()) == 0:
        os.setsid(), os.dup2(output, 1), os.dup2(output, 2), os.close(output)
        signal.signal(signal.SIGALRM, signal.SIG_DFL)
        os.environ["TMPDIR"] = os.environ["HOME"] = directory
        if language == "python":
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
tests = go_tests() if language == "go" else python_tests()
for number, name in enumerate(job["Tests"] or tests):
    print(json.dumps({"Test": name}), flush=True)
    result, text = outcome(number, name, tests[name]) if name in tests else ("skipped", "the suite does not define it here")
    print(json.dumps({"Test": name, "Result": result, "Output": text}), flush=True)
