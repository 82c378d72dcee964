// Package system provides the systems that --system accepts by name.
//
// [Reference] is Rift's own key-value store, and [Sharded] is a sharded deployment of it. Both are
// written in Go and have planted bugs. [Etcd] and [Redis] are built-in system files, run by package
// [rift/harness/custom].
//
// Clients belong to systems, not to workloads, so a system can run every workload whose functions
// its client supports. To add a built-in system, implement [harness.System] and add it to [All].
package system

import (
	"maps"
	"path/filepath"

	"rift/harness"
	"rift/harness/custom"
	"rift/harness/history"
	"rift/harness/internal/syncnet"
	"rift/internal/base/cli/shell"
	"rift/internal/base/lists"
	"rift/internal/systemfile"
)

// All lists the constructors of the built-in systems, in the order that help shows them. bin is the
// path of the program to test, or "" for the system's default.
var All = []func(bin string) harness.System{
	func(bin string) harness.System { return Reference{Bin: bin} },
	func(bin string) harness.System { return fromFile("etcd", bin) },
	func(bin string) harness.System { return fromFile("redis", bin) },
	func(bin string) harness.System { return syncnet.New(Reference{}, bin) },
	func(bin string) harness.System { return referenceEtcd{Reference{Bin: bin}} },
	func(bin string) harness.System { return newGateways(Reference{Bin: bin}) },
	func(bin string) harness.System { return Sharded{Reference{Bin: bin}} },
}

// optionOf returns the value of a test's option, or the default.
func optionOf(s interface{ Options() []history.Option }, t history.Test, name string) string {
	if value, told := t.Options[name]; told {
		return value
	}
	return lists.First(s.Options(), func(o history.Option) bool { return o.Name == name }).Usual
}

// fileSystem is a system that one of Rift's own files describes. Its nodes run a program of this
// machine in place of the file's image, so it also works without Docker.
type fileSystem struct {
	*custom.System
	missing error  // why the program was not found; nil if it was
	tool    string // the path of the program that restores backups; empty if there is none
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
	return fileSystem{s.(*custom.System), missing, restoreTool(name, program)}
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

// CanRestore reports whether the file describes backups, and this machine has the tool for them.
func (s fileSystem) CanRestore() bool { return s.System.CanRestore() && s.tool != "" }

// LaunchRestored adds the tool to what the file says.
func (s fileSystem) LaunchRestored(n harness.Node, all []harness.Node, t history.Test) (script string, l harness.Launch, err error) {
	script, l, err = s.System.LaunchRestored(n, all, t)
	l.Files = maps.Clone(l.Files)
	if l.Files == nil {
		l.Files = make(map[string]string)
	}
	l.Files[s.tool] = s.tool
	return "PATH=" + shell.Quote(filepath.Dir(s.tool)) + "; " + script, l, err
}
