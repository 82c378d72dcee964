// Package shims finds the programs behind the shims of pyenv, rbenv and nodenv.
//
// Such a shim is a script that starts a dozen processes to choose a version of an interpreter. That
// takes several times as long as starting the interpreter, and works only on this machine.
package shims

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
)

// lastLine matches how a shim calls its version manager.
var lastLine = regexp.MustCompile(`(?m)^exec "([^"]*/(?:pyenv|rbenv|nodenv))" exec "\$program" "\$@"$`)

// rootLine matches how a shim tells the version manager where the versions are.
var rootLine = regexp.MustCompile(`(?m)^export (\w+_ROOT)="([^"]*)"$`)

// Resolve returns the program that a shim would run in a directory. If path is not a shim, or its
// version manager fails, Resolve returns path; running that then shows the error.
func Resolve(path, dir string) string {
	if filepath.Base(filepath.Dir(path)) != "shims" {
		return path
	}
	script, _ := os.ReadFile(path) // an unreadable one does not match
	manager := lastLine.FindSubmatch(script)
	if manager == nil {
		return path
	}
	which := exec.Command(string(manager[1]), "which", filepath.Base(path))
	which.Dir = dir
	if root := rootLine.FindSubmatch(script); root != nil {
		which.Env = append(which.Environ(), string(root[1])+"="+string(root[2]))
	}
	out, err := which.Output()
	if program := string(bytes.TrimSpace(out)); err == nil && filepath.IsAbs(program) {
		return program
	}
	return path
}
