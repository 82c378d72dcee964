package process

import (
	"bytes"
	"context"
	"io"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"time"

	"rift/harness/internal/shims"
)

// A Command is a program that runs once, beside the clients.
type Command struct {
	Args  []string
	Dir   string   // its working directory, at which a relative program starts
	Env   []string // in addition to this process's
	Input io.Reader
}

// Run runs the command, and returns what it has written to its standard output and standard error.
// If the context ends first, it kills the command and all that this has started.
func (c Command) Run(ctx context.Context) (stdout, stderr []byte, err error) {
	program, err := find(c.Args[0], c.Dir)
	if err != nil {
		return nil, nil, err
	}
	var out, errOut bytes.Buffer
	cmd := exec.CommandContext(ctx, shims.Resolve(program, c.Dir), c.Args[1:]...)
	cmd.Dir, cmd.Env, cmd.SysProcAttr = c.Dir, slices.Concat(os.Environ(), c.Env), attributes()
	cmd.Stdin, cmd.Stdout, cmd.Stderr = c.Input, &out, &errOut
	cmd.Cancel, cmd.WaitDelay = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }, time.Second
	if err = cmd.Run(); err != nil && ctx.Err() != nil {
		err = ctx.Err()
	}
	return out.Bytes(), errOut.Bytes(), err
}
