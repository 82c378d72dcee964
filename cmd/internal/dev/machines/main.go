//go:build linux

// Machines tests Rift on the kinds of machine that users have; see docs/start/install.md. There are
// two sorts. A setting shares this machine's kernel, but has its own namespaces, cgroups,
// directories and container engine. An emulated machine has its own kernel and processor too, and
// several checks. Run it in the root of the repository.
//
//	machines                    try everything, and print a table for each sort
//	machines NAME...            try these settings, machines, or checks such as laptop/soak
//	machines -in NAME [CMD...]  run a command there (default, in a setting: a shell)
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"
)

func main() {
	exit, err := stageOrCommand(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "machines:", err)
		exit = exitError
	}
	os.Exit(exit)
}

func stageOrCommand(args []string) (exit int, err error) {
	if len(args) > 0 && stages[args[0]] != nil {
		return stages[args[0]](args[1:])
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	return command(ctx, args)
}

// Exit codes: all results were the expected ones, some were not, or the test failed.
const (
	exitGood  = 0
	exitBad   = 1
	exitError = 2
)

func command(ctx context.Context, args []string) (exit int, err error) {
	flags := flag.NewFlagSet("machines", flag.ContinueOnError)
	in := flags.String("in", "", "the setting or machine in which to run the command")
	bin := flags.String("bin", "bin", "the `directory` with the programs to test, from make build")
	share := flags.String("share", "", "with -in, the `directory` that an emulated machine has as /mnt/share")
	list := flags.Bool("list", false, "list the settings, machines and checks")
	if err := flags.Parse(args); err != nil {
		return exitError, nil // flag has printed the reason
	}
	if *list {
		printList()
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
	chosen, checked, err := choose(flags.Args())
	if err != nil {
		return 0, err
	}
	if len(chosen) > 0 {
		if exit, err = tryAll(ctx, chosen, *bin); err != nil || len(checked) == 0 {
			return exit, err
		}
		fmt.Println()
	}
	checksExit, err := checkAll(ctx, checked, *bin)
	return max(exit, checksExit), err
}

// printList prints the names that choose accepts.
func printList() {
	for _, s := range settings {
		fmt.Printf("%-16s %s\n", s.name, s.about)
	}
	for _, m := range emulatedMachines {
		fmt.Printf("%-16s %s\n", m.Name, m.about)
		for _, t := range trials() {
			if t.machine == m {
				fmt.Println("   ", t)
			}
		}
	}
}

// choose returns the settings and trials with the given names. No names stand for all.
func choose(names []string) (chosen []setting, checked []trial, err error) {
	if len(names) == 0 {
		return settings, trials(), nil
	}
	for _, name := range names {
		named := slices.DeleteFunc(trials(), func(t trial) bool { return name != t.machine.Name && name != t.String() })
		if checked = append(checked, named...); len(named) > 0 {
			continue
		}
		s, err := find(name)
		if err != nil {
			return nil, nil, err
		}
		chosen = append(chosen, s)
	}
	return chosen, checked, nil
}

func find(name string) (setting, error) {
	for _, s := range settings {
		if s.name == name {
			return s, nil
		}
	}
	return setting{}, fmt.Errorf("invalid name %q: must be one that `machines -list` prints", name)
}
