//go:build linux && amd64

package kernel

import "golang.org/x/sys/unix"

// fileCalls is the part of the table that has the calls on files and on their mappings.
func fileCalls() []call {
	return []call{
		simulate("open openat creat", (*thread).open).opening().reporting(creating).
			except("`O_DIRECT` has an effect only on a lossy disk, whose sectors have 512 bytes, and `F_GETFL` does not show it. " +
				"A lossy disk does not work with paths of more than about 4,000 bytes."),
		simulate("stat lstat fstat newfstatat", (*thread).stat).looking().
			except("All files belong to the caller. The change time is the modification time, and so is the access time unless a program sets it."),
		simulate("statfs fstatfs", (*thread).statfs).except("Every file system is a large, half empty ext4."),
		simulate("utime utimes utimensat", (*thread).setTimes).reporting(dating),
		simulate("flock", (*thread).flock).except("A waiter notices a free lock within 1 ms."),
		simulate("mkdir mkdirat", (*thread).mkdir).reporting(adding),
		simulate("unlink unlinkat rmdir", (*thread).unlink).reporting(removing),
		simulate("rename renameat renameat2", (*thread).rename).reporting(moving),
		simulate("link linkat", (*thread).link).reporting(linking),
		simulate("symlink symlinkat", (*thread).symlink).reporting(adding),
		simulate("truncate", (*thread).truncate).reporting(writing),
		simulate("ftruncate", (*thread).ftruncate).reporting(writing),
		simulate("fallocate", (*thread).fallocate).reporting(writing),
		simulate("copy_file_range", (*thread).copyRange).except("It reads and writes, so it shares no blocks, and works across file systems."),
		simulate("fsync fdatasync", (*thread).fsync),
		simulate("sync syncfs", (*thread).syncAll),
		simulate("mmap", (*thread).mapMemory).except("`MAP_HUGETLB` fails with `ENOMEM`."),
		simulate("msync", (*thread).msync).
			except("It also syncs what `write` has written outside its range. " +
				"After a failed sync, only the process that made it can dirty a page without changing its bytes."),
		simulate("mprotect", (*thread).mprotect),
		simulate("mremap", (*thread).mremap),
		direct("munmap"),
		direct("madvise").except("Advice that Linux 6.1 lacks fails with `EINVAL`."),
		direct("lseek readahead sync_file_range"),
		simulate("fadvise64", (*thread).fadvise),
		simulate("getdents getdents64", (*thread).getdents).
			except("Names are listed in the order of their hashes, and small numbers in their own. The soak of a command varies that order."),
		simulate("access faccessat faccessat2 chdir", (*thread).visited).looking().asIncidental(),
		simulate("chmod fchmod fchmodat", (*thread).visited).reporting(describing).asIncidental(),
		direct("getcwd fchdir"),
		simulate("chown fchown lchown fchownat", (*thread).chown).reporting(describing).except("The owner does not change: all files belong to the caller."),
		simulate("inotify_init inotify_init1", (*thread).inotifyInit).opening(),
		simulate("inotify_add_watch", onInotify((*thread).addWatch)).
			except("It reports what the machine's own programs change, but never `IN_OPEN`, `IN_ACCESS` or `IN_CLOSE_NOWRITE`. " +
				"A file's events end with its last name, even if it is still open."),
		simulate("inotify_rm_watch", onInotify((*thread).removeWatch)),
		simulate("setxattr lsetxattr fsetxattr", onAttributes(opens, (*thread).setAttribute)).reporting(describing).
			except("A change is durable at once, like that of a mode. No attribute has an effect, and access control lists are refused."),
		simulate("removexattr lremovexattr fremovexattr", onAttributes(opens, (*thread).removeAttribute)).reporting(describing).except("As `setxattr`."),
		simulate("getxattr lgetxattr fgetxattr", onAttributes(looks, (*thread).getAttribute)).
			except("The files of an image, and your own, begin without attributes."),
		simulate("listxattr llistxattr flistxattr", onAttributes(looks, (*thread).listAttributes)).except("As `getxattr`."),
		refuse("statx openat2 fchmodat2 futimesat cachestat name_to_handle_at", unix.ENOSYS),
		simulate("mknod mknodat", (*thread).mknod).reporting(adding).
			except("All but named pipes are refused. A power failure does not lose those, and opening one needs no permission."),
		refuse("open_by_handle_at fanotify_init fanotify_mark", unix.EPERM),
	}
}
