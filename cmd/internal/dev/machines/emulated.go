//go:build linux

package main

import (
	"context"
	"errors"
	"os"
	"strings"

	"rift/cmd/internal/dev/machines/internal/qemu"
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
	exit, _, err = image.Run(ctx, qemu.Job{Script: quote(command), Bin: bin, Share: share, Output: os.Stdout})
	return exit, err
}

// quote returns a line for the shell that has the given words.
func quote(words []string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
	}
	return strings.Join(quoted, " ")
}
