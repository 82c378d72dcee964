//go:build !linux

package reexec

import "syscall"

func endWithParent() *syscall.SysProcAttr { return new(syscall.SysProcAttr) }
