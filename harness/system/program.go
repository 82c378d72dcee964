package system

import (
	"debug/buildinfo"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"rift/harness"
)

// packages is the folder into which `make systems` unpacks the systems' packages. It is next to
// rift's own program.
const packages = "systems"

// packaged finds the program of an unmodified system: the given one (bin), or else the one from
// `make systems`, or else the installed one.
func packaged(system, name, bin string) (program string, err error) {
	if bin == "" {
		return unpacked(system, name)
	}
	return filepath.Abs(bin)
}

// packagedPrograms is the folder in a package that has its programs.
const packagedPrograms = "usr/bin"

func unpacked(system, name string) (string, error) {
	folders, err := programFolders()
	if err != nil {
		return "", err
	}
	for _, folder := range folders {
		if program := filepath.Join(folder, packages, system, packagedPrograms, name); isFile(program) {
			return program, nil
		}
	}
	program, err := exec.LookPath(name)
	if errors.Is(err, exec.ErrNotFound) {
		return "", fmt.Errorf("the program %s is neither in bin/%s/%s nor installed: get it with `make systems`, name one with --bin, or test --system %s.yaml, which takes Debian's package", name, packages, system, system)
	}
	return program, err
}

// NodeWord is the first argument with which this program is a reference node. A program that can be
// one, as rift can, sets it when it starts.
var NodeWord string

// program finds the program of a reference node, and the arguments that come before the node's own.
// The program node that was built with rift comes first: it is smaller than rift, and starts
// faster.
func (s Reference) program() (path string, args []string, err error) {
	if s.Bin != "" {
		return s.Bin, wordFor(s.Bin), nil
	}
	self, err := os.Executable()
	if err != nil {
		return "", nil, fmt.Errorf("look for a node's program: %w", err)
	}
	beside, built := filepath.Join(filepath.Dir(self), "node"), filepath.Join("bin", "node")
	switch {
	case isReference(beside):
		return beside, nil, nil
	case NodeWord != "":
		return self, []string{NodeWord}, nil
	case isReference(built):
		path, err = filepath.Abs(built)
		return path, nil, err
	}
	return "", nil, errors.New("the node's program is neither beside rift nor in bin/: build it with `make build`, or name it with --bin")
}

// isReference reports whether a program is the reference node. Other programs have the name node,
// too: /usr/bin/node is Node.js.
func isReference(path string) bool { return builtFrom(path) == "rift/cmd/node" }

// builtFrom returns the package that a program in Go was built from; empty for others.
func builtFrom(path string) string {
	info, err := buildinfo.ReadFile(path)
	if err != nil {
		return ""
	}
	return info.Path
}

// Upgrade returns none: there is one version of the node here.
func (Reference) Upgrade() string { return "" }

// LaunchVersion has a node run another program: node or rift of another build.
func (Reference) LaunchVersion(l harness.Launch, program string) (harness.Launch, error) {
	args := l.Args
	if len(args) > 0 && args[0] == riftWord {
		args = args[1:]
	}
	l.Program, l.Args = program, append(wordFor(program), args...)
	return l, nil
}

// riftWord is the first argument with which rift is a reference node.
const riftWord = "node"

// wordFor returns what comes before a node's arguments: nothing, or riftWord for a rift.
func wordFor(program string) []string {
	if builtFrom(program) == "rift/cmd/rift" {
		return []string{riftWord}
	}
	return nil
}

// programFolders returns the folders that may have rift's programs: that of this program, and bin/.
func programFolders() ([]string, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("look for a node's program: %w", err)
	}
	built, err := filepath.Abs("bin")
	if err != nil {
		return nil, fmt.Errorf("look for a node's program: %w", err)
	}
	return []string{filepath.Dir(self), built}, nil
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
