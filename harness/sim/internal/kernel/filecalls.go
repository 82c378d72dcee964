//go:build linux && amd64

package kernel

import "golang.org/x/sys/unix"

// fileCalls is the part of the table that has the calls on files and on their mappings.
func fileCalls() []call {
	return []call{
		simulate("open openat creat", (*thread).open).
			except("`O_DIRECT` has an effect only on a lossy disk, whose sectors have 512 bytes, and `F_GETFL` does not show it. " +
				"A lossy disk refuses `O_TMPFILE`, and does not work with paths of more than about 4,000 bytes."),
		simulate("stat lstat fstat newfstatat", (*thread).stat).
			except("All files belong to the caller. The change time is the modification time, and so is the access time unless a program sets it."),
		simulate("statfs fstatfs", (*thread).statfs).except("Every file system is a large, half empty ext4."),
		simulate("utime utimes utimensat", (*thread).setTimes),
		simulate("flock", (*thread).flock).except("A waiter notices a free lock within 1 ms."),
		simulate("mkdir mkdirat", (*thread).mkdir),
		simulate("unlink unlinkat rmdir", (*thread).unlink),
		simulate("rename renameat renameat2", (*thread).rename),
		simulate("link linkat", (*thread).link),
		simulate("symlink symlinkat", (*thread).symlink),
		simulate("truncate", (*thread).truncate),
		simulate("ftruncate", (*thread).ftruncate),
		simulate("fallocate", (*thread).fallocate),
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
		simulate("getdents getdents64", (*thread).getdents).except("Names are listed in the order of their hashes, and small numbers in their own."),
		simulate("access faccessat faccessat2 chdir chmod fchmodat", (*thread).visited).asIncidental(),
		direct("getcwd fchdir fchmod"),
		simulate("chown fchown lchown fchownat", (*thread).chown).except("The owner does not change: all files belong to the caller."),
		refuse("statx openat2 fchmodat2 futimesat copy_file_range cachestat name_to_handle_at "+
			"inotify_init inotify_init1 inotify_add_watch inotify_rm_watch", unix.ENOSYS),
		refuse("getxattr lgetxattr fgetxattr setxattr lsetxattr fsetxattr listxattr llistxattr flistxattr "+
			"removexattr lremovexattr fremovexattr", unix.ENOTSUP),
		refuse("mknod mknodat open_by_handle_at fanotify_init fanotify_mark", unix.EPERM),
	}
}
