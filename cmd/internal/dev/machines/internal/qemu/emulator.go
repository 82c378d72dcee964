//go:build linux

package qemu

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

// mounts has the directories of the host that a machine mounts below /mnt.
type mounts struct{ job, bin, share string }

// flags returns the emulator's flags for the directories.
func (m mounts) flags() []string {
	flag := func(tag, dir string) string {
		// QEMU's flags escape a comma by doubling it.
		return "local,security_model=none,multidevs=remap,mount_tag=" + tag + ",path=" + strings.ReplaceAll(dir, ",", ",,")
	}
	return []string{
		"-virtfs", flag("job", m.job),
		"-virtfs", flag("bin", m.bin) + ",readonly=on",
		"-virtfs", flag("share", m.share),
	}
}

// emulator is a running QEMU.
type emulator struct {
	cmd      *exec.Cmd
	keyboard io.Writer     // the input of the machine's console
	monitor  *os.File      // speaks QMP, QEMU's control protocol
	replies  *json.Decoder // reads monitor
	waiting  chan struct{} // receives when the machine has booted
	exited   chan struct{} // closed when QEMU has exited
	console  bytes.Buffer  // the output of QEMU and of the console; read it after exited
}

// prompt is what scripts/attach prints before it reads the console.
const prompt = "waiting for a job"

// start starts QEMU with the image. The caller must close the emulator.
func (i *Image) start(ctx context.Context, m mounts, flags ...string) (*emulator, error) {
	pair, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	ours, theirs := os.NewFile(uintptr(pair[0]), "monitor"), os.NewFile(uintptr(pair[1]), "monitor")
	defer theirs.Close()
	flags = append(flags, "-serial", "stdio", "-chardev", "socket,id=monitor,fd=3", "-mon", "monitor,mode=control")
	cmd := command(ctx, i.machine.emulator(), append(append(i.machine.hardware(), m.flags()...), flags...)...)
	cmd.Dir, cmd.ExtraFiles = i.dir, []*os.File{theirs}
	keyboard, inErr := cmd.StdinPipe()
	screen, outErr := cmd.StdoutPipe()
	cmd.Stderr = cmd.Stdout
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		return nil, errors.Join(err, ours.Close())
	}
	e := &emulator{
		cmd: cmd, keyboard: keyboard, monitor: ours, replies: json.NewDecoder(ours),
		waiting: make(chan struct{}, 1), exited: make(chan struct{}),
	}
	go e.watch(screen)
	return e, nil
}

// watch reads the console until QEMU exits.
func (e *emulator) watch(screen io.Reader) {
	defer close(e.exited)
	for lines := bufio.NewReader(screen); ; {
		line, err := lines.ReadString('\n')
		e.console.WriteString(line)
		if err != nil {
			break
		}
		if strings.Contains(line, prompt) && len(e.waiting) == 0 {
			e.waiting <- struct{}{}
		}
	}
	_ = e.cmd.Wait() // a job's status file shows whether it finished
}

// close stops QEMU. It returns failure, if there is one, with the last lines of the console.
func (e *emulator) close(failure error) error {
	_ = e.cmd.Process.Kill() // it may have exited
	<-e.exited
	_ = e.monitor.Close()
	if failure == nil {
		return nil
	}
	return fmt.Errorf("%w; the console ends with:\n%s", failure, tail(e.console.Bytes()))
}

// save stops the machine, and writes its memory and devices to the file state.
func (e *emulator) save() error {
	err := e.execute(`"qmp_capabilities"`, `"stop"`,
		`"migrate-set-parameters", "arguments": {"max-bandwidth": 10000000000}`,
		`"migrate", "arguments": {"uri": "exec:cat >state"}`)
	if err != nil {
		return err
	}
	if err := e.await(`"query-migrate"`, "completed"); err != nil {
		return err
	}
	_ = e.execute(`"quit"`) // QEMU may exit before it replies
	<-e.exited
	return nil
}

// resume waits until QEMU has read the saved machine, and lets the machine start its job.
func (e *emulator) resume() error {
	if err := e.execute(`"qmp_capabilities"`); err != nil {
		return err
	}
	if err := e.await(`"query-status"`, "paused"); err != nil {
		return err
	}
	if err := e.execute(`"cont"`); err != nil {
		return err
	}
	_, err := io.WriteString(e.keyboard, "\n")
	return err
}

// execute sends commands to the monitor, up to the first that fails.
func (e *emulator) execute(commands ...string) error {
	for _, command := range commands {
		if _, err := e.query(command); err != nil {
			return err
		}
	}
	return nil
}

// pollInterval is how often the host looks for progress of the machine.
const pollInterval = 100 * time.Millisecond

// await repeats a query until it returns the wanted status.
func (e *emulator) await(command, want string) error {
	for {
		switch status, err := e.query(command); {
		case err != nil || status == want:
			return err
		case status == "failed":
			return fmt.Errorf("QEMU's command %s reports a failure", command)
		}
		time.Sleep(pollInterval)
	}
}

// query sends a command to the monitor, and returns the status in the reply, if it has one.
func (e *emulator) query(command string) (status string, err error) {
	_, err = fmt.Fprintf(e.monitor, `{"execute": %s}`+"\n", command)
	for err == nil {
		var reply struct { // the greeting and events have neither field
			Return *struct{ Status string }
			Error  *struct{ Desc string }
		}
		switch err = e.replies.Decode(&reply); {
		case reply.Return != nil:
			return reply.Return.Status, nil
		case reply.Error != nil:
			err = errors.New(reply.Error.Desc)
		}
	}
	return "", fmt.Errorf("QEMU's command %s: %w", command, err)
}

// tail returns the last lines of a program's output.
func tail(output []byte) []byte {
	lines := bytes.SplitAfter(bytes.TrimSpace(output), []byte("\n"))
	return bytes.Join(lines[max(0, len(lines)-80):], nil)
}
