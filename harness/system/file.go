package system

import (
	"rift/harness"
	"rift/harness/custom"
	"rift/harness/history"
	"rift/internal/systemfile"
)

// fileSystem is a system that one of Rift's own files describes. Its nodes run a program of this
// machine in place of the file's image, so it also works without Docker.
type fileSystem struct {
	*custom.System
	missing error // why the program was not found; nil if it was
}

// fromFile returns the system of docs/examples/systems/NAME.yaml. bin is the path of its program;
// empty: the default one.
func fromFile(name, bin string) fileSystem {
	f, err := systemfile.Builtin(name)
	if err != nil {
		panic(err) // the file is part of this program
	}
	role := &f.Roles[0]
	program, missing := packaged(name, role.Run.Args[0], bin)
	role.Program, role.Debian, role.Run.Args = program, nil, role.Run.Args[1:]
	s, err := custom.New(f)
	if err != nil {
		panic(err)
	}
	return fileSystem{s.(*custom.System), missing}
}

// Launch returns how to start a node. Only this needs the program.
func (s fileSystem) Launch(n harness.Node, all []harness.Node, t history.Test) (harness.Launch, error) {
	if s.missing != nil {
		return harness.Launch{}, s.missing
	}
	if len(all) == 0 {
		all = []harness.Node{n}
	}
	return s.System.Launch(n, all, t)
}
