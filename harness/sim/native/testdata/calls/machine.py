"""What a program finds out about its machine in /proc and /sys, and how it limits itself."""
import ctypes, os, re, resource, socket, struct, uuid
from common import attempt, c, group, on_linux


def rows(path):
    return [line.split() for line in open(path)]


def mount_table(path: str | int, column: int) -> list[list[str]]:
    """Returns the rows of a table with mount points in a column. Linux's lack those that other programs may change between two reads."""
    def stays(point: str) -> bool:
        return point in ("/proc", "/sys", "/dev", "/dev/shm") or os.path.commonpath([point, os.getcwd()]) == point
    return [row for row in rows(path) if not on_linux or stays(row[column])]


@group
def mounts():
    short, long = mount_table("/proc/mounts", 1), mount_table("/proc/self/mountinfo", 4)
    yield {len(row) for row in short}, [row[1] for row in short] == [row[4] for row in long], short == mount_table("/proc/self/mounts", 1)
    yield [row[2] for row in short] == [row[row.index("-") + 1] for row in long], {row[2] for row in short if row[1] == "/proc"}
    top = os.getcwd()  # Java finds a file's mount in this way
    while top != "/" and os.stat(os.path.dirname(top)).st_dev == os.stat(top).st_dev:
        top = os.path.dirname(top)
    yield top in [row[1] for row in short]
    device = os.stat("/dev/shm").st_dev
    yield [row[2] for row in long if row[4] == "/dev/shm"][-1] == f"{os.major(device)}:{os.minor(device)}"
    own = os.open("/proc/self", os.O_RDONLY)
    yield mount_table(os.open("mountinfo", os.O_RDONLY, dir_fd=own), 4) == long
    yield [rows(os.open(name, os.O_RDONLY, dir_fd=own)) == rows("/proc/self/" + name) for name in ("cgroup", "limits")]


@group
def formats():
    yield all(len(row) >= 14 and row[0].isdigit() for row in rows("/proc/diskstats")), rows("/proc/swaps")[0]
    yield all(re.fullmatch(r"\d+:[^:]*:/.*\n", line) for line in open("/proc/self/cgroup"))
    yield {"MemTotal:", "Buffers:", "Cached:", "SwapFree:"} <= {row[0] for row in rows("/proc/meminfo")}
    yield rows("/proc/net/dev")[:2], [len(row) for row in rows("/proc/self/net/dev") if row[0] == "lo:"], open("/sys/class/net/lo/address").read()
    yield [row[0] for row in rows("/proc/self/io")], len(rows("/proc/sys/fs/file-nr")[0])
    for name in "uuid", "boot_id":
        first, second = (uuid.UUID(open("/proc/sys/kernel/random/" + name).read().strip()) for _ in range(2))
        yield name, first.version, first == second


@group
def descriptors():
    resource.setrlimit(resource.RLIMIT_NOFILE, (20, 30))
    yield [line for line in open("/proc/self/limits") if "open files" in line], [line[:26] for line in open("/proc/self/limits")]
    yield attempt(lambda: [socket.socket() for _ in range(20)]), attempt(os.dup2, 0, 25)
    resource.setrlimit(resource.RLIMIT_NOFILE, (30, 30))
    yield os.dup2(0, 25), attempt(resource.setrlimit, resource.RLIMIT_NOFILE, (10, 20))


@group
def filters():  # Elasticsearch's steps
    GET_SECCOMP, SET_SECCOMP, SET_NO_NEW_PRIVS, FILTER = 21, 22, 38, 2
    allow = ctypes.create_string_buffer(struct.pack("HBBI", 6, 0, 0, 0x7FFF0000))
    yield c("prctl", SET_SECCOMP, FILTER, None, 0, 0), c("prctl", SET_NO_NEW_PRIVS, 1, 0, 0, 0)
    yield c("prctl", SET_SECCOMP, FILTER, struct.pack("HP", 1, ctypes.addressof(allow)), 0, 0), c("prctl", GET_SECCOMP, 0, 0, 0, 0)
