"""Extended attributes."""
import ctypes, os
from common import attempt, c, group


def names(file):
    return sorted(name for name in os.listxattr(file) if name.startswith("user."))


@group
def values():
    fd = os.open("file", os.O_CREAT | os.O_RDWR)
    yield names(fd), attempt(os.getxattr, fd, "user.a"), attempt(os.removexattr, fd, "user.a"), attempt(os.setxattr, fd, "user.a", b"", os.XATTR_REPLACE)
    os.setxattr(fd, "user.a", b"first"), os.setxattr("file", "user.empty", b"")
    yield names("file"), os.getxattr("file", "user.a"), os.getxattr(fd, "user.empty"), attempt(os.setxattr, fd, "user.a", b"", os.XATTR_CREATE)
    small = ctypes.create_string_buffer(2)
    yield c("fgetxattr", fd, b"user.a", None, 0), c("fgetxattr", fd, b"user.a", small, 2), c("flistxattr", fd, small, 2)
    os.setxattr(fd, "user.a", b"second", os.XATTR_REPLACE), os.removexattr("file", "user.empty")
    yield names(fd), os.getxattr(fd, "user.a")
    yield [attempt(os.setxattr, fd, name, b"") for name in ("", "user.", "other.a", "user." + "x" * 300)]
    yield attempt(os.setxattr, fd, "user.a", bytes(65537)), attempt(os.setxattr, fd, "user.a", b"", 4), os.getxattr(fd, "user.a")
    yield attempt(os.listxattr, "missing"), attempt(os.listxattr, "file/x"), attempt(os.listxattr, 999)


@group
def belonging():
    os.mkdir("dir"), os.setxattr("dir", "user.d", b"1")
    fd = os.open("dir/old", os.O_CREAT)
    os.setxattr(fd, "user.f", b"2"), os.rename("dir/old", "new"), os.link("new", "link"), os.symlink("new", "symbolic")
    yield names("dir"), names("new"), names("link"), names("symbolic")
    yield attempt(lambda: os.setxattr("symbolic", "user.f", b"", follow_symlinks=False)), attempt(lambda: os.getxattr("symbolic", "user.f", follow_symlinks=False))
    os.unlink("new"), os.unlink("link")
    yield names(fd), names(os.open("new", os.O_CREAT))
