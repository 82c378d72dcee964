package shell

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// typedVariable tells rift's child processes how the user invoked rift, so that the commands they
// print work for that user.
const typedVariable = "RIFT_TYPED"

// Started records how the user invoked this program, given os.Args[0]. Call it first in main.
func Started(program string) {
	if os.Getenv(typedVariable) != "" {
		return // started by another rift process
	}
	if strings.Contains(program, "/go-build") {
		program = "rift" // `go run` deletes its binary on exit
	}
	typed := Quote(program)
	if by, _, _ := strings.Cut(os.Getenv("SUDO_COMMAND"), " "); by != "" && filepath.Base(by) == filepath.Base(program) {
		typed = "sudo " + typed // its files belong to root
	}
	_ = os.Setenv(typedVariable, typed) // the name is valid
}

// Forget undoes [Started], for a process whose own path means nothing to the user.
func Forget() { _ = os.Unsetenv(typedVariable) }

// Program returns what the user must type to run this program again, such as "rift", "bin/rift" or
// "sudo ./rift".
func Program() string {
	if typed := os.Getenv(typedVariable); typed != "" {
		return typed
	}
	return "rift"
}

// Rift returns a command line for this program, with its arguments quoted where needed.
func Rift(args ...string) string { return Program() + " " + Line(args) }

// Typed replaces the leading "rift" of a recorded command line with [Program]. The line must also
// work in another clone, so it gets an absolute path only if no other leads to the program.
func Typed(recorded string) string {
	args, is := strings.CutPrefix(recorded, "rift ")
	if !is {
		return recorded
	}
	program, sudo := strings.CutPrefix(Program(), "sudo ")
	if path := strings.Trim(program, "'"); filepath.IsAbs(path) {
		here, _ := os.Getwd() // or no path is below it
		if below, ok := strings.CutPrefix(path, here+"/"); ok && here != "" {
			program = Quote("./" + below)
		} else if found, _ := exec.LookPath(filepath.Base(path)); found == path && !sudo {
			program = Quote(filepath.Base(path))
		}
	}
	if sudo {
		program = "sudo " + program
	}
	return program + " " + args
}

// Advice replaces "rift" with [Program] in every backquoted command in text.
func Advice(text string) string { return strings.ReplaceAll(text, "`rift ", "`"+Program()+" ") }
