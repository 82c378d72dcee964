"""Files and their mappings."""
import ctypes, fcntl, mmap, os, shutil, tempfile, time
from common import attempt, c, group


@group
def locks():
    with tempfile.NamedTemporaryFile(dir=".") as f:
        f.truncate(4096)
        shared = mmap.mmap(f.fileno(), 4096)
        fcntl.flock(f, fcntl.LOCK_EX)
        if (child := os.fork()) == 0:
            fcntl.flock(other := open(f.name), fcntl.LOCK_EX)
            shared[1] = shared[0] + 1
            os._exit(0)
        time.sleep(0.01)
        shared[0] = 1
        fcntl.flock(f, fcntl.LOCK_UN)
        yield os.waitpid(child, 0)[1], f.read(2)


@group
def syncs():
    yield attempt(os.fsync, 999), attempt(os.fdatasync, 999)
    fd = os.open("synced", os.O_CREAT | os.O_RDWR)
    os.write(fd, b"old"), os.pwritev(fd, [b"new"], 0, os.RWF_APPEND)
    yield os.pread(fd, 9, 0)
    at = ctypes.addressof(ctypes.c_char.from_buffer(mapped := mmap.mmap(fd, 6)))
    MS_SYNC = 4
    yield c("msync", ctypes.c_void_p(at), 1, MS_SYNC), c("msync", ctypes.c_void_p(at + 1), 1, MS_SYNC)


@group
def status():
    fd = os.open("sparse", os.O_CREAT | os.O_RDWR, 0o400)
    os.ftruncate(fd, 1 << 20)
    yield os.fstat(fd).st_blocks, oct(os.fstat(fd).st_mode)
    os.posix_fallocate(fd, 0, 8192)
    yield os.fstat(fd).st_blocks
    yield [entry.inode() == entry.stat().st_ino for entry in os.scandir(".") if entry.name == "sparse"]
    os.utime("sparse", (5, 7))
    yield os.fstat(fd).st_atime, os.fstat(fd).st_mtime
    os.fsync(fd), os.fsync(os.open(".", os.O_RDONLY))
    os.unlink("sparse")
    yield os.fstat(fd).st_nlink


@group
def directory_times():
    def create(name): os.close(os.open(name, os.O_CREAT))
    def rename(name): os.rename(name, name + "2")
    def link(name): os.link(name + "2", name)
    def symlink(name): os.symlink("target", name + "3")
    for dir in tempfile.mkdtemp(dir="."), tempfile.mkdtemp():
        for change in create, create, rename, link, symlink, os.unlink, os.mkdir, os.mkdir, os.rmdir:
            os.utime(dir, (0, 0))
            yield change.__name__, attempt(change, dir + "/name"), os.stat(dir).st_mtime > 0
        shutil.rmtree(dir)


@group
def trailing_slashes_and_links():
    def create(name): os.close(os.open(name, os.O_CREAT))
    def truncate(name): os.truncate(name, 1)
    def chown(name): os.chown(name, 0, 0)
    def rename_from(name): os.rename(name, "new")
    def rename_to(name): os.rename("other", name)
    def link_from(name): os.link(name, "new", src_dir_fd=os.open(".", 0), follow_symlinks=True)
    def link_to(name): os.link("other", name)
    def symlink(name): os.symlink("other", name)
    top = os.getcwd()
    for change in create, truncate, chown, rename_from, rename_to, link_from, link_to, symlink, os.unlink, os.mkdir, os.rmdir:
        for name in "file/", "dir/", "missing/", "link/", "link", "dangling":
            os.chdir(tempfile.mkdtemp(dir=top))
            create("file"), create("other"), os.mkdir("dir"), os.symlink("file", "link"), os.symlink("missing", "dangling")
            yield change.__name__, name, attempt(change, name), sorted((e.name, e.is_symlink()) for e in os.scandir())


@group
def omitted_times():
    OMIT, AT_FDCWD = (1 << 30) - 2, -100
    os.close(os.open("times", os.O_CREAT))
    before = os.stat("times").st_atime_ns
    c("utimensat", AT_FDCWD, b"times", (ctypes.c_long * 4)(0, OMIT, 7, 0), 0)
    yield os.stat("times").st_atime_ns == before, os.stat("times").st_mtime


@group
def many_files():
    os.mkdir("many")
    for i in range(2500):
        os.mkdir(f"many/{i}"), os.close(os.open(f"many/{i}/file", os.O_CREAT))
    yield len(os.listdir("many"))
    shutil.rmtree("many")
