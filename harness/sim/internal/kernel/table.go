//go:build linux && amd64

package kernel

import "golang.org/x/sys/unix"

// table lists every system call of Linux, with its level of support and how it deviates.
// The table in README.md is generated from it, and the scripts in
// harness/sim/native/testdata/calls compare it with Linux.
func table() []section {
	return []section{
		{"Processes and threads", processCalls()},
		{"Signals", signalCalls()},
		{"Memory", memoryCalls()},
		{"Time", timeCalls()},
		{"Users and the machine", machineCalls()},
		{"Descriptors", descriptorCalls()},
		{"Sockets", socketCalls()},
		{"Files", fileCalls()},
		{"Asynchronous I/O", asyncCalls()},
	}
}

func processCalls() []call {
	const usualPriority = 20
	return []call{
		simulate("clone fork vfork", (*thread).clone).
			except("New namespaces, `CLONE_PIDFD`, `CLONE_PARENT` and `CLONE_UNTRACED` are refused. Threads, and only threads, share descriptors. " +
				"The exit of a child always sends `SIGCHLD`."),
		simulate("execve execveat", (*thread).exec).except("Set-user-ID bits and file capabilities have no effect."),
		simulate("exit", (*thread).exitThread).except("If the first thread exits before the others, its robust mutexes stay locked."),
		simulate("exit_group", (*thread).exit),
		simulate("wait4", (*thread).wait4).except("The resource usage of children is zero. A child that stops or continues sends no `SIGCHLD`."),
		simulate("waitid", (*thread).waitid).except("As `wait4`."),
		simulate("futex", (*thread).futexCall).waiting().
			except("Requeueing wakes the waiters instead. Requeueing to a priority-inheriting futex is refused."),
		simulate("sched_yield", (*thread).schedYield).waiting(),
		simulate("set_tid_address", (*thread).setTIDAddress),
		simulate("prctl", (*thread).prctl).
			except("Changing the dumpable flag, `PR_SET_TSC`, secure bits, capabilities or the seccomp filter has no effect. " +
				"Strict seccomp, named memory and options that Linux 6.1 lacks are refused."),
		simulate("getppid", (*thread).getppid).asIncidental(),
		simulate("getpgrp getpgid getsid", (*thread).getGroup).asIncidental(),
		simulate("setpgid", (*thread).setpgid).asIncidental(),
		simulate("setsid", (*thread).setsid).asIncidental(),
		direct("getpid gettid arch_prctl set_robust_list get_robust_list"),
		simulate("getrlimit setrlimit prlimit64", (*thread).prlimit).asIncidental().
			except("Only the limits on descriptors, the stack, memory and the size of files apply, and the last not on a lossy disk. " +
				"A program that really opens more descriptors than Rift's own hard limit allows ends the run."),
		direct("sched_get_priority_max sched_get_priority_min sched_getparam sched_getscheduler"),
		simulate("sched_getaffinity", (*thread).getaffinity).except("Go and Rust programs, and commands in Java, see one, two or four processors. All others see one."),
		simulate("getcpu", (*thread).getcpu),
		ignore("getpriority", usualPriority, "The nice value is always 0."),
		ignore("setpriority sched_setaffinity sched_setscheduler sched_setparam ioprio_set ioprio_get", 0, "The seed alone schedules threads."),
		simulate("shmget semget", (*thread).ipcGet).asIncidental(),
		simulate("shmctl semctl", (*thread).ipcControl).asIncidental().
			except("The times, owners and process IDs that they report are not simulated, and they cannot list objects."),
		direct("shmdt"),
		simulate("shmat", (*thread).shmat),
		simulate("semop semtimedop", (*thread).semop).except("A waiter notices a change within 1 ms, and `GETNCNT` does not count it."),
		omit("clone3 rseq"),
		refuse("pidfd_open pidfd_send_signal pidfd_getfd sched_getattr sched_setattr sched_rr_get_interval kcmp futex_waitv futex_wake "+
			"futex_wait futex_requeue seccomp landlock_create_ruleset landlock_add_rule landlock_restrict_self perf_event_open", unix.ENOSYS),
		refuse("ptrace unshare setns personality process_vm_readv process_vm_writev process_madvise process_mrelease", unix.EPERM),
		reject("msgget msgsnd msgrcv msgctl mq_open mq_unlink mq_timedsend mq_timedreceive mq_notify mq_getsetattr " +
			"modify_ldt set_thread_area get_thread_area"),
	}
}

func signalCalls() []call {
	return []call{
		simulate("kill rt_sigqueueinfo", (*thread).kill).
			except("Any user may signal any process of its machine, but not all at once. `SIGTSTP`, `SIGTTIN` and `SIGTTOU` are dropped."),
		simulate("tkill tgkill rt_tgsigqueueinfo", (*thread).killThread).except("As `kill`."),
		simulate("pause rt_sigsuspend", (*thread).suspend),
		simulate("rt_sigtimedwait", (*thread).awaitSignal),
		simulate("signalfd signalfd4", (*thread).signalfd).opening(),
		direct("rt_sigprocmask rt_sigreturn rt_sigaction rt_sigpending sigaltstack restart_syscall"),
	}
}

func memoryCalls() []call {
	return []call{
		direct("brk mincore membarrier memfd_create"),
		ignore("mlock mlock2 munlock mlockall munlockall", 0, "No program can tell whether its memory is swapped."),
		refuse("get_mempolicy set_mempolicy set_mempolicy_home_node mbind migrate_pages move_pages pkey_alloc pkey_free pkey_mprotect "+
			"map_shadow_stack mseal memfd_secret userfaultfd remap_file_pages", unix.ENOSYS),
	}
}

func timeCalls() []call {
	const cpuTime = "Processor time counts 1 µs for each system call, and nothing for computing."
	return []call{
		simulate("clock_gettime", (*thread).clockGettime).except(cpuTime),
		simulate("clock_getres", (*thread).clockGetres).except("The coarse clocks are as precise as the others."),
		simulate("gettimeofday", (*thread).gettimeofday),
		simulate("time", (*thread).time),
		simulate("nanosleep", (*thread).nanosleep).waiting().
			except("In a Go program, a sleep of up to 10 ms is taken for the runtime's own, and lasts up to 50 ms."),
		simulate("clock_nanosleep", (*thread).clockNanosleep).waiting(),
		simulate("alarm", (*thread).alarm),
		simulate("setitimer", (*thread).setitimer).except("Timers of processor time are refused."),
		simulate("getitimer", (*thread).getitimer),
		simulate("timerfd_create", (*thread).timerfdCreate).opening(),
		simulate("timerfd_settime", (*thread).timerfdSettime).except("`TFD_TIMER_CANCEL_ON_SET` is refused."),
		simulate("timerfd_gettime", (*thread).timerfdGettime),
		simulate("getrusage", (*thread).getrusage).except(cpuTime + " The other fields are zero."),
		simulate("times", (*thread).times).except("As `getrusage`."),
		simulate("timer_create", (*thread).timerCreate).except("A timer of processor time never expires. `SIGKILL` and `SIGSTOP` are refused."),
		simulate("timer_settime", onTimer((*thread).timerSettime)),
		simulate("timer_gettime", onTimer((*thread).timerGettime)),
		simulate("timer_getoverrun", onTimer((*thread).timerGetoverrun)),
		simulate("timer_delete", onTimer((*thread).timerDelete)),
		refuse("adjtimex clock_adjtime", unix.ENOSYS),
		refuse("clock_settime settimeofday", unix.EPERM),
	}
}

func machineCalls() []call {
	return []call{
		simulate("getrandom", (*thread).getrandom),
		simulate("uname", (*thread).uname),
		simulate("sysinfo", (*thread).sysinfo).except("Half of the memory is always free."),
		simulate("getuid geteuid getgid getegid", (*thread).getID),
		simulate("getresuid getresgid", (*thread).getIDs),
		simulate("setuid setgid setreuid setregid setresuid setresgid", (*thread).setIDs).except("The IDs belong to the process, not to each thread."),
		simulate("getgroups", (*thread).getgroups),
		simulate("setgroups", (*thread).setgroups),
		simulate("umask", (*thread).setUmask),
		direct("capget").except("All have `CAP_CHECKPOINT_RESTORE`. Root also has `CAP_DAC_OVERRIDE`."),
		ignore("capset setfsuid setfsgid", 0, "Permissions depend only on whether the effective user is root."),
		refuse("add_key request_key keyctl lsm_get_self_attr lsm_set_self_attr lsm_list_modules sysfs ustat uselib _sysctl "+
			"create_module get_kernel_syms query_module nfsservctl getpmsg putpmsg afs_syscall tuxcall security lookup_dcookie "+
			"epoll_ctl_old epoll_wait_old vserver statmount listmount", unix.ENOSYS),
		refuse("mount umount2 pivot_root chroot open_tree move_mount fsopen fsconfig fsmount fspick mount_setattr quotactl quotactl_fd "+
			"swapon swapoff reboot kexec_load kexec_file_load init_module finit_module delete_module sethostname setdomainname "+
			"syslog acct vhangup iopl ioperm bpf", unix.EPERM),
	}
}

func descriptorCalls() []call {
	return []call{
		simulate("close", (*thread).close).closing(),
		simulate("close_range", (*thread).closeRange).closing().except("`CLOSE_RANGE_UNSHARE` is refused in a process with several threads."),
		simulate("dup dup2 dup3", (*thread).dup).opening().closing(),
		simulate("fcntl", (*thread).fcntl).opening().
			except("A waiter notices a free lock within 1 ms, and never gets `EDEADLK`. Leases, `F_NOTIFY` and `O_ASYNC` are refused."),
		simulate("ioctl", (*thread).ioctl).
			except("The network interfaces are `lo` and `eth0`. Pseudoterminals have echo, line editing, `SIGINT` and `SIGQUIT`, " +
				"but no job control, flow control or `VTIME`."),
		simulate("read readv pread64 preadv preadv2 recvfrom recvmsg", (*thread).receive).
			except("`MSG_OOB` is refused, the error queue is always empty, and `MSG_WAITALL` has no effect with `MSG_PEEK`."),
		simulate("write writev pwrite64 pwritev pwritev2 sendto sendmsg", (*thread).transmit).reporting(writing).
			except("`MSG_OOB`, `MSG_FASTOPEN`, and `MSG_MORE` for datagrams, are refused. `IP_PKTINFO` does not set the source address. " +
				"A socket's buffers count only data, so they hold more small writes, and any read makes room."),
		simulate("sendfile", (*thread).sendfile),
		simulate("poll ppoll", (*thread).pollCall),
		simulate("select pselect6", (*thread).selectCall).except("It reports `EBADF` for any closed descriptor, while Linux ignores very high ones."),
		simulate("epoll_create epoll_create1", (*thread).epollCreate).opening(),
		simulate("epoll_ctl", (*thread).epollControl).except("`EPOLLEXCLUSIVE` wakes all waiters."),
		simulate("epoll_wait epoll_pwait epoll_pwait2", (*thread).epollWait).waiting().
			except("In a Go program, the runtime's waits of 2 ms or more last 1 ms longer, since it rounds them down. " +
				"`EPOLLET` may repeat an event at other times than on Linux, but misses no new one."),
		simulate("pipe pipe2", (*thread).pipe).opening().except("Packet mode (`O_DIRECT`) is refused."),
		simulate("eventfd eventfd2", (*thread).eventfd).opening().except("A write that would overflow the counter fails instead of waiting."),
		simulate("readlink readlinkat", (*thread).readlink).except("A listing of `/proc` has symbolic links for its processes."),
		simulate("splice", (*thread).splice).except("It moves at most 64 KiB. `SPLICE_F_NONBLOCK` concerns only pipes, and not Unix sockets."),
		simulate("tee", (*thread).tee),
		simulate("vmsplice", (*thread).vmsplice).except("It copies the memory, so a reader never sees later changes."),
	}
}

func socketCalls() []call {
	return []call{
		simulate("socket", (*thread).socket).opening().
			except("There are TCP, UDP, UDP-Lite and Unix sockets, and netlink sockets that list interfaces and addresses. Others are refused, " +
				"among them MPTCP. The only IPv6 address is `::1`, and there is no multicast or broadcast."),
		simulate("socketpair", (*thread).socketpair).opening(),
		simulate("bind", onSocket((*thread).bind)).except("A port that `connect` has picked is free as soon as its socket is closed."),
		simulate("listen", onSocket((*thread).listen)),
		simulate("connect", onSocket((*thread).connect)).
			except("A lost packet is sent again for ever, at least every 2 s. So a connection times out only with `SO_KEEPALIVE` or `TCP_USER_TIMEOUT`. " +
				"Ending a TCP connection with `AF_UNSPEC` is refused."),
		simulate("accept accept4", onSocket((*thread).accept)).opening(),
		simulate("shutdown", onSocket((*thread).shutdown)).
			except("If a TCP socket is shut down in both directions while its receive buffer is full, the reset comes with its next read or " +
				"its close. `connect` undoes a shutdown of an unconnected TCP socket."),
		simulate("getsockname getpeername", onSocket((*thread).socketName)),
		simulate("getsockopt", onSocket((*thread).getsockopt)).
			except("`TCP_INFO` has only the state, the segment size and the length of a listener's queue. Acknowledgments take no time, " +
				"so the state and `SIOCOUTQ` change as soon as a segment arrives."),
		simulate("setsockopt", onSocket((*thread).setsockopt)).
			except("Options that only tune speed, such as `TCP_NODELAY`, `TCP_CORK`, `TCP_DEFER_ACCEPT` and `SO_RCVLOWAT`, have no effect, and " +
				"`close` does not wait with `SO_LINGER`. Timestamps, filters, zero-copy and UDP segmentation are refused."),
		simulate("sendmmsg", (*thread).sendMessages),
		simulate("recvmmsg", (*thread).receiveMessages),
	}
}
