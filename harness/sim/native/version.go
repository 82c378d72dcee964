//go:build linux && amd64

package native

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
)

// This file lets a node change its version.

// switchImage gives a node that is down the root directory of its launch's image. That of the image
// before stays mounted, for a rollback and for the snapshots that have it.
func (n *node) switchImage(before string) error {
	for _, v := range slices.Backward(n.volumes) {
		n.root.Unbind(v.Target)
	}
	if n.earlier == nil {
		n.earlier = make(map[string]installation)
	}
	n.earlier[before] = n.installation
	if n.installation = n.earlier[n.launch.Image]; n.root != nil {
		return n.machine.SetRoot(n.root)
	}
	dir := filepath.Join(n.dir(), fmt.Sprint("version", len(n.earlier)))
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	return n.buildRoot(dir)
}

// A version is what a node runs. It has at most one of its fields.
type version struct {
	Program string // the SHA-256 of its file
	Image   string // the start of its digest
}

var readVersion = onNode("version", func(_ context.Context, n *node, _ none) (v version, err error) {
	switch {
	case n.process == nil:
	case n.launch.Image != "":
		v.Image = fmt.Sprintf("%.19s", n.launch.Image)
	default:
		v.Program, err = n.hashProgram()
	}
	return v, err
})

// hashProgram returns the SHA-256 of the file that the node has started.
func (n *node) hashProgram() (string, error) {
	args, err := n.commandLine(n.launch)
	if err != nil {
		return "", err
	}
	real, err := n.root.Resolve(args[0])
	if err != nil {
		return "", err
	}
	f, err := os.Open(real)
	if err != nil {
		return "", err
	}
	defer f.Close()
	sum := sha256.New()
	_, err = io.Copy(sum, f)
	return fmt.Sprintf("%x", sum.Sum(nil)), err
}
