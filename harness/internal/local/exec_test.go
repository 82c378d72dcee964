//go:build linux && amd64

package local

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"rift/harness/internal/hosttest"
	"rift/nemesis/vdso"
)

// The clock fault stops each program that starts on a node, and so also a command.
func TestCommandSurvivesTheClockFault(t *testing.T) {
	l, nodes := startNodes(t, hosttest.Options(t, newTag(t), t.TempDir()), "n1")
	pipe := filepath.Join(nodes[0].Data, "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	stopped := make(chan error, 1)
	go func() { stopped <- errors.Join(readClocks(pipe), os.WriteFile(pipe, []byte("\n"), 0)) }()
	if _, err := l.Exec(t.Context(), "n1", []string{"sh", "-c", `echo $$ >"$0"; read x <"$0"`, pipe}, nil); err != nil {
		t.Fatal(err)
	}
	if err := <-stopped; err != nil {
		t.Fatal(err)
	}
}

// readClocks reads the clocks of the process whose ID is in a file, which stops it each time.
func readClocks(path string) error {
	b, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var pid int
	if _, err := fmt.Sscan(string(b), &pid); err != nil {
		return err
	}
	p, err := vdso.Attach(pid)
	if err != nil {
		return err
	}
	defer p.Close()
	for i := 0; i < 20 && err == nil; i++ {
		_, err = p.Read()
	}
	return err
}
