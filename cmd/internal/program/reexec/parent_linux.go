package reexec

import "syscall"

// endWithParent returns the attributes of a process that is killed when the thread that started it
// exits.
func endWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }
