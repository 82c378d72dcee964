package process

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"rift/internal/base/sched"
	"rift/internal/base/secret"
)

const (
	// maxLine is the maximum length of a response, in bytes.
	maxLine = 64 << 20
	// restTime limits how long output is still read after a process has exited.
	restTime = time.Second
	// startTime is how long a process may take to read its first operation.
	startTime = time.Minute
)

// launch describes how to start a process.
type launch struct {
	path    string
	args    []string // with the program's name
	dir     string
	env     []string
	log     string           // file for its standard error
	secrets *secret.Redactor // masks that file
	guard   *guard
	image   string // the directory that becomes its root; may be empty
}

// child is one process of the client program. It is not safe for concurrent use.
type child struct {
	cmd   *exec.Cmd
	guard *guard
	in    *os.File // to its standard input
	// the read end of in, if available, for taking back input that the process has not read
	unread *os.File
	out    *os.File // from its standard output
	raw    syscall.RawConn
	lines  *bufio.Reader
	log    string
	stderr *secret.Output // leads to the log
	logged int64          // length of the log when it was started

	started     time.Time
	asked       bool          // whether it has read an operation
	interrupted chan struct{} // signaled when interrupt is done

	ended    chan struct{} // closed when it has been reaped
	answered atomic.Bool   // whether it has ever responded
	lingers  atomic.Bool   // whether it kept running after its input was closed
	// whether its input was closed while it had a request
	dismissed atomic.Bool
	mu        sync.Mutex
	reaped    bool // whether it may have been reaped
	dead      bool // whether kill was the cause of its exit
}

// threads starts processes on a thread that never exits. The kernel sends the parent-death signal
// when the starting thread exits, not the process.
var threads = sync.OnceValue(func() chan<- func() {
	work := make(chan func())
	go func() {
		runtime.LockOSThread()
		for f := range work {
			f()
		}
	}()
	return work
})

// start starts a process in its own group. It is killed when this program exits.
func (l launch) start() (*child, error) {
	stderr, err := l.secrets.Output(l.log)
	if err != nil {
		return nil, err
	}
	defer stderr.File.Close()
	c := &child{guard: l.guard, started: time.Now(), interrupted: make(chan struct{}, 1), ended: make(chan struct{}), log: l.log, stderr: stderr}
	if about, err := os.Stat(l.log); err == nil {
		c.logged = about.Size()
	}
	from, in, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer from.Close()
	c.in, c.unread = in, again(from)
	out, to, err := os.Pipe()
	if err != nil {
		c.close()
		return nil, err
	}
	defer to.Close()
	c.out, c.lines = out, bufio.NewReader(out)
	c.cmd = &exec.Cmd{
		Path: l.path, Args: l.args, Dir: l.dir, Env: l.env,
		Stdin: from, Stdout: to, Stderr: stderr.File, SysProcAttr: attributes(),
	}
	if c.raw, err = out.SyscallConn(); err == nil && l.image != "" {
		err = enterImage(c.cmd, l.image)
	}
	if err == nil {
		started := make(chan error)
		threads() <- func() { started <- c.cmd.Start() }
		err = <-started
	}
	if err != nil {
		c.close()
		return nil, err
	}
	l.guard.begin(c.cmd.Process.Pid)
	go c.await()
	return c, nil
}

// await reaps the process, and kills the rest of its group.
func (c *child) await() {
	pid := c.cmd.Process.Pid
	awaitEnd(pid)
	_ = syscall.Kill(-pid, syscall.SIGKILL) // the group ID cannot be reused before the reaping
	c.guard.end(pid)
	c.mu.Lock()
	c.reaped = true
	c.mu.Unlock()
	_ = c.cmd.Wait() // the status is in ProcessState
	c.stderr.Drain()
	close(c.ended)
	// Buffered output can still be read. Do not wait for more, even if a descendant has left the
	// group and still holds the pipe.
	_ = c.in.SetWriteDeadline(time.Now())
	_ = c.out.SetReadDeadline(time.Now().Add(restTime))
}

// runs reports whether the process is still running.
func (c *child) runs() bool {
	return !sched.Closed(c.ended)
}

// kill kills the process and its group.
func (c *child) kill() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.reaped {
		c.dead = true
		_ = syscall.Kill(-c.cmd.Process.Pid, syscall.SIGKILL)
	}
}

// killed reports whether kill was the cause of the process's exit.
func (c *child) killed() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.dead
}

// part stops the process as the protocol specifies, by closing its input. It kills a process that
// is still running after longer.
func (c *child) part(longer time.Duration) {
	c.in.Close()
	if c.unread != nil {
		c.unread.Close()
	}
	timer := time.AfterFunc(longer, func() {
		c.lingers.Store(true)
		c.kill()
	})
	<-c.ended
	timer.Stop()
	c.out.Close()
}

// close closes the files.
func (c *child) close() {
	c.in.Close()
	if c.unread != nil {
		c.unread.Close()
	}
	if c.out != nil {
		c.out.Close()
	}
}

// errUnread reports that the process did not read an operation, and never will.
var errUnread = errors.New("the operation was not read")

// errIdle reports that a process without a response seemed to be waiting for its next request.
var errIdle = errors.New("the process exited as soon as its input was closed")

// A request is a line for a process.
type request struct {
	line     []byte
	last     bool          // the input ends behind it
	exitTime time.Duration // how long the process takes to exit if it is idle
}

// exchange writes a request and returns the process's next line, which is valid until the next
// call. On failure it kills the process, unless ctx expired while the process was still starting,
// in which case it can be used again.
func (c *child) exchange(ctx context.Context, r request) ([]byte, error) {
	stop := context.AfterFunc(ctx, c.interrupt)
	written, err := c.in.Write(r.line)
	if r.last {
		c.dismiss()
	}
	var answer []byte
	if err == nil {
		answer, err = c.readLine()
	}
	if !stop() {
		<-c.interrupted
		_ = c.in.SetWriteDeadline(time.Time{})
		_ = c.out.SetReadDeadline(time.Time{})
	}
	if err == nil {
		c.asked = true
		return answer, nil
	}
	returned := c.takeBack(written)
	starting := ctx.Err() != nil && !c.asked && len(answer) == 0 && time.Since(c.started) < startTime
	if returned == 0 && written == len(r.line) && len(answer) == 0 && ctx.Err() != nil && !r.last && c.exitsSilently(r.exitTime) {
		err = errIdle
	}
	if returned < written || !starting || r.last {
		c.kill()
		<-c.ended
		returned += c.takeBack(written - returned)
	}
	if returned == written {
		return nil, errUnread
	}
	c.asked = true
	return answer, err
}

// dismiss closes the input of a process that has a request.
func (c *child) dismiss() {
	c.dismissed.Store(true)
	c.in.Close()
}

// exitsSilently closes the input of a running process. It reports whether the process then exits in
// time, with the code 0 and without any output.
func (c *child) exitsSilently(within time.Duration) bool {
	if !c.runs() {
		return false
	}
	c.dismiss()
	return sched.WaitFor(context.Background(), c.ended, within) && c.cmd.ProcessState.Success() && c.lines.Buffered() == 0 && unread(c.raw) == 0
}

// interrupt makes exchange return.
func (c *child) interrupt() {
	now := time.Now()
	_ = c.in.SetWriteDeadline(now)
	_ = c.out.SetReadDeadline(now)
	c.interrupted <- struct{}{}
}

// takeBack drains up to n bytes that the process has not read, and returns their number.
func (c *child) takeBack(n int) (got int) {
	if n == 0 || c.unread == nil {
		return 0
	}
	raw, err := c.unread.SyscallConn()
	if err != nil {
		return 0
	}
	_ = raw.Read(func(fd uintptr) bool {
		got, _ = syscall.Read(int(fd), make([]byte, n))
		return true // it is not worth waiting
	})
	return max(got, 0)
}

// errLong reports a line longer than maxLine.
var errLong = fmt.Errorf("which is longer than %d MB", maxLine>>20)

// readLine reads a line, without its end. If it fails, it returns what it has read.
func (c *child) readLine() ([]byte, error) {
	line, err := c.lines.ReadSlice('\n')
	if err == nil {
		return line[:len(line)-1], nil
	}
	all := bytes.Clone(line)
	for errors.Is(err, bufio.ErrBufferFull) {
		if len(all) > maxLine {
			return all, errLong
		}
		line, err = c.lines.ReadSlice('\n')
		all = append(all, line...)
	}
	if err != nil {
		return all, err
	}
	return all[:len(all)-1], nil
}

// unasked returns any output that the process wrote without a request.
func (c *child) unasked() []byte {
	if c.lines.Buffered() == 0 && unread(c.raw) == 0 {
		return nil
	}
	_ = c.out.SetReadDeadline(time.Now().Add(restTime)) // the line may never end
	line, _ := c.readLine()
	return bytes.Clone(line)
}

// lastWords returns the process's exit status and the last lines of its standard error.
func (c *child) lastWords() string {
	const most, lines = 2000, 3
	how := c.cmd.ProcessState.String()
	f, err := os.Open(c.log)
	if err != nil {
		return how
	}
	defer f.Close()
	from := c.logged
	if about, err := f.Stat(); err == nil {
		from = max(from, about.Size()-most)
	}
	text, err := io.ReadAll(io.NewSectionReader(f, from, most))
	if said := strings.Fields(string(text)); err != nil || len(said) == 0 {
		return how
	}
	all := strings.Split(strings.TrimSpace(string(text)), "\n")
	return how + ": " + strings.Join(all[max(0, len(all)-lines):], " | ")
}
