//go:build linux

package sidecar

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"rift/harness/need"
)

// role is the variable that makes the test binary one of the processes that take part.
const role = "AGENT_TEST_ROLE"

// ordinary is the user who types the command.
const ordinary = 65534

func TestMain(m *testing.M) {
	var err error
	switch os.Getenv(role) {
	case "":
		os.Exit(m.Run())
	case "agent":
		err = Serve(connection(), os.Getenv("AGENT_TEST_PLACE"), func() *exec.Cmd { return again("enter") })
	case "enter":
		err = Enter()
	case "typed":
		err = typed()
	case "command":
		err = command()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// again is the test binary in another role.
func again(as string) *exec.Cmd {
	self, err := os.Executable()
	if err != nil {
		panic(err)
	}
	cmd := exec.Command(self)
	cmd.Env = append(os.Environ(), role+"="+as)
	return cmd
}

// connection is the one that a process was started with.
func connection() net.Conn {
	c, err := net.FileConn(os.Stdin)
	if err != nil {
		panic(err)
	}
	return c
}

// typed is the process of the user who types the command.
func typed() error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	dir, err := os.Getwd()
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	c := Command{Program: self, Args: os.Args[1:], Env: []string{role + "=command"}, Dir: dir}
	exit, err := Run(ctx, connection(), c, Side{Output: os.Stdout, Errors: os.Stderr, Engine: func(context.Context) (net.Conn, error) {
		near, far := net.Pipe()
		go func() {
			question, _ := bufio.NewReader(far).ReadString('\n')
			fmt.Fprintf(far, "answer to %s", question)
			far.Close()
		}()
		return near, nil
	}})
	if err == nil {
		os.Exit(exit)
	}
	return err
}

// command is what is carried out: it tells what it finds, and leaves a file.
func command() error {
	if len(os.Args) > 1 && os.Args[1] == "wait" {
		asked := make(chan os.Signal, 1)
		signal.Notify(asked, syscall.SIGTERM)
		fmt.Println("waits")
		<-asked
		os.Exit(4)
	}
	given, err := os.ReadFile("given")
	if err != nil {
		return err
	}
	engine, err := net.Dial("unix", EngineSocket)
	if err != nil {
		return err
	}
	fmt.Fprintln(engine, "question")
	answer, err := io.ReadAll(engine)
	if err != nil {
		return err
	}
	self, err := os.Executable()
	fmt.Printf("%s|%s|%d|%t|%s", given, strings.TrimSpace(string(answer)), os.Geteuid(), Inside(), self)
	fmt.Fprint(os.Stderr, "complaint")
	if err := errors.Join(err, os.WriteFile("left", []byte(strings.Repeat("x", 3*maxData)), 0o644)); err != nil {
		return err
	}
	os.Exit(7)
	return nil
}

// start has an ordinary user type a command in a folder, for an agent that runs as root in a mount
// namespace of its own.
func start(t *testing.T, said, complained io.Writer, args ...string) (cmd *exec.Cmd, dir string) {
	t.Helper()
	need.Root(t, "mounting")
	dir, err := os.MkdirTemp("", "agent")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(dir, "program")
	if err := errors.Join(exec.Command("cp", self, program).Run(), os.Chown(dir, ordinary, ordinary),
		os.Chmod(dir, 0o755), os.WriteFile(filepath.Join(dir, "given"), []byte("content"), 0o644)); err != nil {
		t.Fatal(err)
	}
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	near, far := os.NewFile(uintptr(ends[0]), "near"), os.NewFile(uintptr(ends[1]), "far")
	defer near.Close()
	defer far.Close()
	agent := again("agent")
	agent.Env = append(agent.Env, "AGENT_TEST_PLACE="+t.TempDir())
	agent.Stdin, agent.Stderr = far, os.Stderr
	agent.SysProcAttr = &syscall.SysProcAttr{Unshareflags: unix.CLONE_NEWNS, Pdeathsig: syscall.SIGKILL}
	if err := agent.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := agent.Wait(); err != nil {
			t.Errorf("the agent: %v", err)
		}
	})
	cmd = exec.Command(program, args...)
	cmd.Env = []string{role + "=typed"}
	cmd.Dir, cmd.Stdin, cmd.Stdout, cmd.Stderr = dir, near, said, complained
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: ordinary, Gid: ordinary}}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	return cmd, dir
}

// TestACommandFindsWhatItWouldHere carries a command of an ordinary user out as root elsewhere.
// What it leaves belongs to the user all the same.
func TestACommandFindsWhatItWouldHere(t *testing.T) {
	var said, complained strings.Builder
	cmd, dir := start(t, &said, &complained)
	_ = cmd.Wait() // its exit code is looked at
	want := "content|answer to question|0|true|" + cmd.Path
	if code := cmd.ProcessState.ExitCode(); code != 7 || said.String() != want || complained.String() != "complaint" {
		t.Fatalf("exit code %d, said %q and %q; want 7, %q and a complaint", code, said.String(), complained.String(), want)
	}
	var left unix.Stat_t
	if err := unix.Stat(filepath.Join(dir, "left"), &left); err != nil || left.Uid != ordinary || left.Size != 3*maxData {
		t.Errorf("the file that it left: %v, of user %d, %d bytes; want user %d, %d bytes", err, left.Uid, left.Size, ordinary, 3*maxData)
	}
}

// TestACommandIsAskedToStop asks the process where the command was typed, and then ends it.
func TestACommandIsAskedToStop(t *testing.T) {
	for _, by := range []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL} {
		t.Run(strconv.Itoa(int(by)), func(t *testing.T) {
			out, said, err := os.Pipe()
			if err != nil {
				t.Fatal(err)
			}
			defer out.Close()
			cmd, _ := start(t, said, os.Stderr, "wait")
			said.Close()
			if line, err := bufio.NewReader(out).ReadString('\n'); line != "waits\n" {
				t.Fatalf("it said %q, %v", line, err)
			}
			if err := cmd.Process.Signal(by); err != nil {
				t.Fatal(err)
			}
			_ = cmd.Wait()
			if code := cmd.ProcessState.ExitCode(); by == syscall.SIGTERM && code != 4 {
				t.Errorf("exit code %d, want the command's", code)
			}
		})
	}
}
