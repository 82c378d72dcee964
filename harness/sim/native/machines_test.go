//go:build linux && amd64

package native

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"rift/harness/history"
	"rift/harness/need"
	"rift/nemesis"
	"rift/nemesis/lossyfs"
)

// The tests in this file need several machines, or a fault, so there is no Linux to compare with.

func init() {
	scenarios["lacks"], scenarios["attributes"] = lacksScenario, attributesScenario
}

func expect(t *testing.T, j Job, want string) {
	t.Helper()
	if got := output(t, j); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

// powerScenario cuts the power of n1 from second 2 to second 30, while n2 has connections to it.
func powerScenario(ctx context.Context, _ []string) {
	nodes := boot(ctx, "root", "n1", "n2")
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() {
		const server = `import socket; s = socket.create_server(("", 80)); all = [s.accept() for _ in range(99)]`
		_ = execOnNode.do(ctx, "n1", execRequest{Command: []string{python, "-S", "-c", server}}) // it is killed
	})
	time.Sleep(time.Second)
	running.Go(func() {
		nodes[1].python(ctx, `
import errno, socket, threading, time
began, results = time.monotonic() - 1, {}
def run(name, sends_at=None, fills=False, **options):
    s = socket.create_connection(("n1", 80))
    for option, value in options.items():
        s.setsockopt(socket.SOL_SOCKET if option.startswith("SO_") else socket.IPPROTO_TCP, getattr(socket, option), value)
    if sends_at: time.sleep(sends_at - 1); s.send(b"x")
    s.settimeout(100)
    try: result = s.sendall(bytes(2 << 20)) if fills else s.recv(1)
    except OSError as e: result = errno.errorcode.get(e.errno, "still waiting")
    results[name] = result, int(time.monotonic() - began) // 5 * 5
all = [threading.Thread(target=run, args=[name], kwargs=options) for name, options in {
    "full": dict(fills=True),
    "full with a timeout": dict(fills=True, TCP_USER_TIMEOUT=6000),
    "idle": {},
    "keepalive": dict(SO_KEEPALIVE=1, TCP_KEEPIDLE=5, TCP_KEEPINTVL=2, TCP_KEEPCNT=3),
    "late keepalive": dict(SO_KEEPALIVE=1, TCP_KEEPIDLE=41),
    "sender": dict(sends_at=3),
    "user timeout": dict(sends_at=3, TCP_USER_TIMEOUT=14000),
}.items()]
[t.start() for t in all], [t.join() for t in all]
for name in sorted(results): print(name + ":", *results[name])
`)
	})
	time.Sleep(time.Second)
	must(cutPower.call(ctx, "n1", none{}))
	time.Sleep(28 * time.Second)
	must(startNode.call(ctx, "n1", none{}))
}

func TestPeersMustNoticeAPowerFailureThemselves(t *testing.T) {
	t.Parallel()
	expect(t, scenario(t, "power"), "full: ECONNRESET 30\nfull with a timeout: ETIMEDOUT 5\nidle: still waiting 100\n"+
		"keepalive: ETIMEDOUT 10\nlate keepalive: ECONNRESET 40\nsender: ECONNRESET 30\nuser timeout: ETIMEDOUT 15\n")
}

// lossScenario changes files in unusual ways, and prints what a power failure leaves of them.
func lossScenario(ctx context.Context, _ []string) {
	n := boot(ctx, "root", "n1")[0]
	n.python(ctx, `
import ctypes, errno, mmap, os
os.chdir("`+programData+`")
fds = {name: os.open(name, os.O_CREAT | os.O_RDWR) for name in ("range", "protected", "reopened", "remapped", "shared")}
for fd in fds.values(): os.write(fd, b"-" * 8192)
os.sync()
open("/tmp/empty", "w").close(), print("x", file=open("/tmp/outside", "w"), flush=True)
ranged = mmap.mmap(fds["range"], 8192)
ranged[0] = ranged[4096] = ord("x")
ranged.flush(4096, 1)
libc = ctypes.CDLL(None)
libc.mmap.restype = ctypes.c_void_p
at = libc.mmap(None, 8192, mmap.PROT_READ, mmap.MAP_SHARED, fds["protected"], 0)
libc.mprotect(ctypes.c_void_p(at), 8192, mmap.PROT_READ | mmap.PROT_WRITE)
ctypes.memmove(at, b"x", 1)
os.write(os.open(f"/proc/self/fd/{fds['reopened']}", os.O_WRONLY), b"x")
for offset in 0, 4096: # only the first store is synced
    with mmap.mmap(fds["remapped"], 8192) as m: m[offset] = ord("x")
    if offset == 0: os.fsync(fds["remapped"])
shared, (reading, writing) = mmap.mmap(fds["shared"], 8192), os.pipe()
if os.fork() == 0: # it stores after its parent has unmapped and synced the file
    os.read(reading, 1)
    shared[0] = ord("x")
    os._exit(0)
shared.close(), os.fsync(fds["shared"]), os.write(writing, b"."), os.wait()
print(os.fstat(os.open(".", os.O_TMPFILE | os.O_WRONLY)).st_nlink == 0)
`)
	fmt.Println(listWritten.get("n1", time.Minute), must(failDisk.call(ctx, "n1", none{})))
	must(startNode.call(ctx, "n1", none{}))
	n.python(ctx, `for name in "range", "protected", "reopened", "remapped", "shared": print(name, open("`+programData+`/" + name).read()[::4096])`)
}

// failDisk cuts the power of a disk, and returns how many writes it had counted.
var failDisk = onNode("test.loss", func(_ context.Context, n *node, _ none) (int, error) {
	n.machine.Kill()
	writes := n.disk.Writes()
	must(n.disk.PowerFail(lossyfs.All, nil))
	return writes, n.disk.Remount()
})

func TestNoWriteBypassesTheLossyDisk(t *testing.T) {
	t.Parallel()
	expect(t, scenario(t, "loss"), "True\n[/tmp/outside] 8\nrange -x\nprotected --\nreopened --\nremapped x-\nshared --\n")
}

func ipcScenario(ctx context.Context, _ []string) {
	nodes := boot(ctx, "root", "n1", "n2")
	for _, n := range []testNode{nodes[0], nodes[1], nodes[0]} {
		n.python(ctx, `import ctypes; print("new" if ctypes.CDLL(None).shmget(7, 4096, 0o3600) >= 0 else "taken")`)
	}
}

func TestEachMachineHasItsOwnSharedMemory(t *testing.T) {
	t.Parallel()
	expect(t, scenario(t, "ipc"), "new\nnew\ntaken\n")
}

func TestOnlyHeapsGetHugePages(t *testing.T) {
	t.Parallel()
	_, err := os.Stat("/sys/kernel/mm/transparent_hugepage")
	need.Machine(t, err)
	const text = `
import ctypes, mmap, os
os.chdir("/proc/self") # by its full name, the simulation hides smaps
libc, FIXED, MiB = ctypes.CDLL(None), 0x10, 1 << 20
libc.mmap.restype = ctypes.c_long
def huge(at, size, protection, flags):
    at = libc.mmap(ctypes.c_long(at), ctypes.c_long(size), protection, mmap.MAP_ANONYMOUS | flags, -1, ctypes.c_long(0))
    for line in open("smaps"):
        if "-" in (first := line.split()[0]): start, end = (int(n, 16) for n in first.split("-"))
        elif first == "VmFlags:" and start <= at < end: return "hg" in line.split()
print(huge(1 << 40, 4 * MiB, 3, mmap.MAP_PRIVATE | FIXED), huge(2 << 40, MiB, 3, mmap.MAP_PRIVATE | FIXED),
      huge(3 << 40, 4 * MiB, 0, mmap.MAP_PRIVATE | FIXED), huge(4 << 40, 4 * MiB, 3, mmap.MAP_SHARED | FIXED), huge(0, 8 * MiB, 3, mmap.MAP_PRIVATE))
`
	expect(t, scenario(t, "command", "root", python, "-S", "-c", text), "True False False False False\n")
}

func TestNames(t *testing.T) {
	t.Parallel()
	const text = `
import socket
print(socket.gethostbyname("n1"), socket.gethostbyname("n1.")) # only DNS knows the second
try: socket.getaddrinfo("nobody.example", 80)
except socket.gaierror as e: print(e.errno == socket.EAI_NONAME)
`
	expect(t, scenario(t, "command", "root", python, "-S", "-c", text), "10.0.0.11 10.0.0.11\nTrue\n")
}

func TestALoopThatWaitsForTheClockEnds(t *testing.T) {
	t.Parallel()
	const text = `
import os, time
end, rounds = time.monotonic() + 5, 0
while rounds < 10_000 and all(time.monotonic() < end for _ in range(500)):
    os.stat("/"), time.sleep(1e-6)
    rounds += 1
print(1000 < rounds < 10_000)
`
	expect(t, scenario(t, "command", "root", python, "-S", "-c", text), "True\n")
}

// clockScenario sets the wall clock of n1 forward by a minute, after 10 s of waits for 100 s.
func clockScenario(ctx context.Context, _ []string) {
	n := boot(ctx, "root", "n1")[0]
	time.AfterFunc(10*time.Second, func() {
		p := history.PlannedFault{Kind: "clock", Args: map[string]string{"skew": "bump", "offset": "60s"}, For: history.Duration(time.Hour)}
		path := must(nemesis.AimClocks(p, []string{"n1"}, history.Rand(1, "test")))["n1"]
		must(skewClock.call(ctx, "n1", &path))
	})
	n.python(ctx, `
import ctypes, os, signal, threading, time
libc, began, took = ctypes.CDLL(None), time.monotonic(), {}
until, semaphore, timer = (ctypes.c_long * 2)(int(time.time()) + 100), ctypes.create_string_buffer(32), libc.timerfd_create(0, 0)
libc.timerfd_settime(timer, 1, bytes(16) + bytes(until), None)
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGALRM]), libc.timer_create(0, None, ctypes.byref(posix := ctypes.c_void_p()))
libc.timer_settime(posix, 1, bytes(16) + bytes(until), None)
waits = [lambda: libc.sem_timedwait(semaphore, until), lambda: libc.clock_nanosleep(0, 1, until, None), lambda: os.read(timer, 8),
         lambda: signal.sigwait([signal.SIGALRM]), lambda: time.sleep(100)]
def run(wait): wait(); took[wait] = round(time.monotonic() - began, -1)
all = [threading.Thread(target=run, args=[wait]) for wait in waits]
[t.start() for t in all], [t.join() for t in all]
print(*[int(took[wait]) for wait in waits])
`)
}

func TestSettingTheClockMovesItsDeadlines(t *testing.T) {
	t.Parallel()
	expect(t, scenario(t, "clock"), "40 40 40 40 100\n")
}

func TestRefusedCallsAreReported(t *testing.T) {
	t.Parallel()
	const text = "import ctypes; ctypes.CDLL(None).fanotify_init(0, 0)"
	out, err := Run(t.Context(), scenario(t, "command", "root", python, "-S", "-c", text), nil, io.Discard)
	if err != nil || len(out.Refused) != 1 || !strings.HasPrefix(out.Refused[0], "fanotify_init (python") {
		t.Errorf("got %q, %v", out.Refused, err)
	}
}

func lacksScenario(ctx context.Context, _ []string) {
	for _, n := range boot(ctx, "root", "n1", "n2") {
		n.python(ctx, `
import ctypes, os
libc = ctypes.CDLL(None)
libc.fanotify_init(0, 0), libc.open(b"/missing", 0), libc.open(b"/proc/mounts", 0), libc.open(b"/proc/self/smaps", 0)
os.path.exists("/sys/power/state"), os.access("/dev/kvm", os.R_OK)
`)
	}
	Fail(errors.New("no start"))
}

func TestAFailedStartListsWhatTheNodesLacked(t *testing.T) {
	t.Parallel()
	const want = "no start\nThe simulation lacks what n1, n2 asked for, the latest last; most programs do without these:\n" +
		"    refused calls: fanotify_init (python)\n" +
		"    missing files: /proc/self/smaps (python), /sys/power/state (python), /dev/kvm (python)"
	_, err := Run(t.Context(), scenario(t, "lacks"), nil, io.Discard)
	if got := regexp.MustCompile(`python[\d.]*`).ReplaceAllString(fmt.Sprint(err), "python"); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestTheDataIsOnADiskThatProcLists(t *testing.T) {
	t.Parallel()
	const text = `
import os, sys
device = os.stat(sys.argv[1]).st_dev
number = f"{os.major(device)}:{os.minor(device)}"
print([row[2] for row in map(str.split, open("/proc/diskstats")) if ":".join(row[:2]) == number], open(f"/sys/dev/block/{number}/dev").read().strip() == number)
print([row[::2] for row in map(str.split, open("/etc/mtab")) if row[1] == sys.argv[1]])
`
	expect(t, scenario(t, "command", "nobody", python, "-S", "-c", text, programData), "['sda'] True\n[['/dev/sda', 'ext4', '0']]\n")
}

// The test runs itself again with a low limit, since it could not raise its own afterwards.
func TestTheLimitOnDescriptorsIsNotRiftsOwn(t *testing.T) {
	t.Parallel()
	const lowered = "RIFT_TEST_FEW_DESCRIPTORS"
	j := script(t, 1, `
import os, resource
print(*resource.getrlimit(resource.RLIMIT_NOFILE))
resource.setrlimit(resource.RLIMIT_NOFILE, (200_000, 200_000))
print(*resource.getrlimit(resource.RLIMIT_NOFILE), flush=True)
while True: os.open("/dev/null", os.O_RDONLY)
`)
	if os.Getenv(lowered) == "" {
		again := exec.CommandContext(t.Context(), "sh", "-c", `ulimit -n 500 && exec "$@"`, "sh", must(os.Executable()), "-test.run=^"+t.Name()+"$")
		again.Env = append(os.Environ(), lowered+"=1")
		if printed, err := again.CombinedOutput(); err != nil {
			t.Errorf("%v\n%s", err, printed)
		}
		return
	}
	var printed strings.Builder
	_, err := Run(t.Context(), j, nil, &printed)
	if printed.String() != "4096 1048576\n200000 200000\n" || !strings.Contains(fmt.Sprint(err), "needs more than 500 descriptors") {
		t.Errorf("%v\n%s", err, &printed)
	}
}

// attributesScenario prints the extended attributes that a power failure leaves.
func attributesScenario(ctx context.Context, _ []string) {
	const start = `import os; os.chdir("` + programData + `")` + "\n"
	n := boot(ctx, "root", "n1")[0]
	n.python(ctx, start+`
os.mkdir("dir"), open("dir/file", "w").close(), os.sync()
os.setxattr("dir", "user.a", b"1"), os.setxattr("dir/file", "user.a", b"2"), os.rename("dir", "renamed")
open("lost", "w").close(), os.setxattr("lost", "user.a", b"3")
`)
	must(failDisk.call(ctx, "n1", none{}))
	must(startNode.call(ctx, "n1", none{}))
	n.python(ctx, start+`print(os.getxattr("dir", "user.a"), os.getxattr("dir/file", "user.a"), os.listxattr(os.open("lost", os.O_CREAT | os.O_EXCL)))`)
}

func TestAttributesLastAsLongAsTheirFiles(t *testing.T) {
	t.Parallel()
	expect(t, scenario(t, "attributes"), "b'1' b'2' []\n")
}

func TestTimersWatchesAndAttributesSurviveASnapshot(t *testing.T) {
	t.Parallel()
	const text = `
import ctypes, os, resource, signal, struct, sys, time
libc, timer = ctypes.CDLL(None), ctypes.c_void_p()
os.chdir(sys.argv[1]), signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGALRM]), resource.setrlimit(resource.RLIMIT_NOFILE, (50, 50))
libc.timer_create(1, None, ctypes.byref(timer)), libc.timer_settime(timer, 0, struct.pack("4q", 0, 300_000_000, 0, 1), None)
libc.inotify_add_watch(watcher := libc.inotify_init(), b".", 0xFCE)
for i in range(3):
    with open(f"file{i}", "w") as f:
        os.setxattr("file0", f"user.{i}", b""), time.sleep(1), f.write("x")
    print(signal.sigwaitinfo([signal.SIGALRM]), os.read(watcher, 999), os.listxattr("file0"), libc.dup2(0, 50), flush=True)
`
	detours(t, scenario(t, "updates", python, "-S", "-c", text, programData), []time.Duration{1500 * time.Millisecond})
}
