//go:build linux

package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"rift/cmd/internal/dev/machines/internal/qemu"
	"rift/internal/base/cli/shell"
)

// emulated is a whole machine, with a kernel and a processor of its own.
type emulated struct {
	qemu.Machine
	about string
}

// emulatedMachines lists the emulated machines to test.
var emulatedMachines = []emulated{
	{
		Machine: qemu.Machine{Name: "laptop", Suite: "bookworm", Arch: "amd64", Kernel: "linux-image-amd64", CPU: "Haswell"},
		about:   "Debian 12 on an Intel Haswell, with systemd and an ordinary user",
	},
	{
		Machine: qemu.Machine{Name: "newest", Suite: "forky", Arch: "amd64", Kernel: "linux-image-amd64", CPU: "EPYC-Rome"},
		about:   "Debian 14 on an AMD EPYC, with systemd and an ordinary user",
	},
	{
		Machine: qemu.Machine{Name: "arm64", Suite: "bookworm", Arch: "arm64", Kernel: "linux-image-arm64", CPU: "neoverse-n1"},
		about:   "Debian 12 on a Neoverse N1",
	},
	{
		Machine: qemu.Machine{
			Name: "arm64-16k", Suite: "forky", Arch: "arm64", Kernel: "linux-image-arm64-16k",
			CPU: "max,pauth-impdef=on,sve=off", // the standard algorithm and vectors are slow to emulate
		},
		about: "Debian 14 on arm64 with 16 KiB pages, branch protection and pointer authentication",
	},
}

// programs returns the directory with the programs for m. The Makefile builds those for arm64 below
// bin.
func (m emulated) programs(bin string) string {
	cross := filepath.Join(bin, "linux", m.Arch)
	if _, err := os.Stat(cross); err == nil {
		return cross
	}
	return bin
}

// visit runs a command on the machine, for a user. Without a share, the machine gets an empty one.
func (m emulated) visit(ctx context.Context, bin, share string, command []string) (exit int, err error) {
	if len(command) == 0 {
		return 0, errors.New("an emulated machine needs a command: it has no terminal")
	}
	image, err := m.Image(ctx, os.Stderr)
	if err != nil {
		return 0, err
	}
	if share == "" {
		if share, err = os.MkdirTemp("", "rift-machines-"); err != nil {
			return 0, err
		}
		defer os.RemoveAll(share)
	}
	exit, _, err = image.Run(ctx, qemu.Job{Script: shell.Line(command), Bin: m.programs(bin), Share: share, Output: os.Stdout})
	return exit, err
}
