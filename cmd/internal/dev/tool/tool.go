// Package tool runs a program that measures Rift, and the rift commands that it measures.
package tool

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
)

// Main parses the flags, and calls run with a context that ends at an interrupt. If run fails, Main
// prints the error after the program's name, and exits with 1.
func Main(name string, run func(context.Context) error) {
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", name, err)
		os.Exit(1)
	}
}

// Command is like [exec.CommandContext], but the end of ctx sends SIGTERM, so that rift cleans up
// and removes its nodes.
func Command(ctx context.Context, rift string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, rift, args...)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	return cmd
}
