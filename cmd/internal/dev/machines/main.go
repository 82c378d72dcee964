//go:build linux

// Machines tests Rift on the kinds of machine that users have. Each one is emulated on this
// machine, with its own namespaces, cgroups, directories and container engine. See
// docs/start/install.md.
//
//	machines                    try every setting, and print a table
//	machines NAME...            try these
//	machines -in NAME [CMD...]  run a command there (default: a shell)
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
)

func main() {
	if len(os.Args) > 1 {
		if stage, ok := stages[os.Args[1]]; ok {
			exit, err := stage(os.Args[2:])
			if err != nil {
				fmt.Fprintln(os.Stderr, "machines:", err)
				exit = exitError
			}
			os.Exit(exit)
		}
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	exit, err := command(ctx, os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "machines:", err)
		exit = exitError
	}
	stop()
	os.Exit(exit)
}

// Exit codes: all settings gave the expected result, some did not, or the test failed.
const (
	exitGood  = 0
	exitBad   = 1
	exitError = 2
)

func command(ctx context.Context, args []string) (exit int, err error) {
	flags := flag.NewFlagSet("machines", flag.ContinueOnError)
	in := flags.String("in", "", "the setting in which to run the command")
	bin := flags.String("bin", "bin", "the `directory` with the programs to test, from make build")
	share := flags.String("share", "", "with -in, the `directory` that an emulated machine has as /mnt/share")
	list := flags.Bool("list", false, "list the settings")
	if err := flags.Parse(args); err != nil {
		return exitError, nil // flag has printed the reason
	}
	if *list {
		for _, s := range settings {
			fmt.Printf("%-16s %s\n", s.name, s.about)
		}
		return exitGood, nil
	}
	if os.Geteuid() != 0 {
		return 0, errors.New("this program needs root: sudo make machines")
	}
	if *in != "" {
		for _, m := range emulatedMachines {
			if m.Name == *in {
				return m.visit(ctx, *bin, *share, flags.Args())
			}
		}
		s, err := find(*in)
		if err != nil {
			return 0, err
		}
		return visit(ctx, s, *bin, flags.Args())
	}
	chosen := settings
	if flags.NArg() > 0 {
		chosen = nil
		for _, name := range flags.Args() {
			s, err := find(name)
			if err != nil {
				return 0, err
			}
			chosen = append(chosen, s)
		}
	}
	return tryAll(ctx, chosen, *bin)
}

func find(name string) (setting, error) {
	var names []string
	for _, s := range settings {
		if s.name == name {
			return s, nil
		}
		names = append(names, s.name)
	}
	return setting{}, fmt.Errorf("unknown setting %q: must be one of %s", name, strings.Join(names, ", "))
}
