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

// packages is the directory, next to rift, into which `make systems` unpacks the systems.
const packages = "systems"

// packaged finds the program of an unmodified system: the given one (bin), or else the one from
// `make systems`, or else the installed one.
func packaged(system, name, bin string) (program string, err error) {
	if bin == "" {
		return unpacked(system, name)
	}
	return filepath.Abs(bin)
}

// Absent reports whether name is "etcd" or "redis", and this machine does not have its server.
func Absent(name string) bool {
	return (name == "etcd" || name == "redis") && fromFile(name, "").missing != nil
}

// packagedPrograms is the directory of the programs in a package.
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
		return "", fmt.Errorf("cannot find %s in bin/%s/%s or in $PATH: run `make systems`, pass --bin, "+
			"or use --system %s.yaml, which runs Debian's package", name, packages, system, system)
	}
	return program, err
}

// restoreTools lists the programs that can restore a system's backups, the best first.
var restoreTools = map[string][]string{"etcd": {"etcdutl", "etcdctl"}}

// restoreTool finds one of them, next to the system's program if possible. It returns "" if there
// is none.
func restoreTool(system, program string) string {
	for _, name := range restoreTools[system] {
		if beside := filepath.Join(filepath.Dir(program), name); program != "" && isFile(beside) {
			return beside
		}
	}
	for _, name := range restoreTools[system] {
		if tool, err := unpacked(system, name); err == nil {
			return tool
		}
	}
	return ""
}

// NodeWord is the first argument that makes this program run as a reference node. A program that
// supports this, as rift does, sets it at startup.
var NodeWord string

// program finds the program of a reference node, and the arguments that come before the node's own.
// The program node that was built with rift comes first: it is smaller than rift, and starts
// faster. But a simulated run depends on its program, and an installation has only rift.
func (s Reference) program(simulated bool) (path string, args []string, err error) {
	if s.Bin != "" {
		return s.Bin, wordFor(s.Bin), nil
	}
	self, err := os.Executable()
	if err != nil {
		return "", nil, fmt.Errorf("find the node program: %w", err)
	}
	beside, built := filepath.Join(filepath.Dir(self), "node"), filepath.Join("bin", "node")
	switch {
	case isReference(beside) && (!simulated || NodeWord == ""):
		return beside, nil, nil
	case NodeWord != "":
		return self, []string{NodeWord}, nil
	case isReference(built):
		path, err = filepath.Abs(built)
		return path, nil, err
	}
	return "", nil, errors.New("cannot find the node program next to rift or in bin/: run `make build`, or pass --bin")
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

// Upgrade returns "": there is no default version to upgrade to.
func (Reference) Upgrade() string { return "" }

// LaunchVersion returns l, changed to run program: a node or rift from another build.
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

// programFolders returns the directories that may hold Rift's programs: this program's, and bin/.
func programFolders() ([]string, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find the node program: %w", err)
	}
	built, err := filepath.Abs("bin")
	if err != nil {
		return nil, fmt.Errorf("find the node program: %w", err)
	}
	return []string{filepath.Dir(self), built}, nil
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
