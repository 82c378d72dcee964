package rerun

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"path/filepath"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/cli/usage"
	"rift/internal/base/secret"
	"rift/internal/search/trial/suite"
	"rift/internal/systemfile"
)

// This file has what differs for the test of a command.

// addCommand adds a command and its check, or the file that has them. Text that would not survive
// as a plain argument stays in --rest.
func (d *draft) addCommand(e history.Exec) {
	rest := withLocal(e, history.Exec{})
	rest.Typed, rest.Check, rest.Env = e.Typed, e.Check, suite.Relevant(e)
	if e.File != "" {
		d.head, rest.Typed = append(d.head, relative(e.File)), nil
		if f, err := systemfile.Read(e.File); err == nil && f.Check != "" && (f.Check == e.Check || len(secret.Names(e.Check)) > 0) {
			rest.Check = ""
		}
	} else if dir := relative(cmp.Or(e.TypedIn, e.Dir)); !filepath.IsAbs(dir) && filepath.Clean(dir) != "." {
		rest.TypedIn = dir
	}
	if rest.Check != "" && isPlain(rest.Check) && (e.File != "" || isPlain(strings.Join(e.Typed, " "))) {
		d.flags, rest.Check = append(d.flags, "--check", rest.Check), ""
	}
	if len(rest.Typed) > 0 && isPlain(strings.Join(e.Typed, " ")) {
		d.command, d.rest.CommandSum, rest.Typed = append([]string{"--"}, e.Typed...), commandSum(e.Typed), nil
	}
	if len(e.Typed) > 0 && e.Name == filepath.Base(e.Typed[0]) {
		rest.Name = ""
	}
	d.rest.Exec = &rest
}

// commandSum returns a short checksum of a command, or "" for none.
func commandSum(words []string) string {
	if len(words) == 0 {
		return ""
	}
	return fmt.Sprintf("%04x", uint16(crc32.ChecksumIEEE([]byte(strings.Join(words, "\x00")))))
}

// withLocal returns a program with those fields of another that come from building the command on
// one machine. All other fields go into the line.
func withLocal(e, of history.Exec) history.Exec {
	e.Args, e.Typed, e.Check, e.File, e.Runner = of.Args, of.Typed, of.Check, of.File, of.Runner
	e.Dir, e.TypedIn, e.Path, e.Program, e.Hidden, e.UID, e.GID = of.Dir, of.TypedIn, of.Path, of.Program, of.Hidden, of.UID, of.GID
	e.Env, e.Secrets, e.Lengths = of.Env, of.Secrets, of.Lengths
	return e
}

// Command returns the command to build for a line whose test has one. given is what its plain
// arguments say.
func (l Line) Command(given suite.Command) suite.Command {
	e := l.Test.Exec
	if len(given.Args) == 0 {
		given.Args = e.Typed
	}
	given.Dir, given.Check, given.Settings = cmp.Or(given.Dir, e.TypedIn), cmp.Or(given.Check, e.Check), e.Env
	return given
}

// WithProgram returns the test of a line with its program, which is among those of [Line.Command].
func WithProgram(t history.Test, programs []history.Exec) (history.Test, error) {
	packed := *t.Exec
	at := slices.IndexFunc(programs, func(e history.Exec) bool { return e.Name == packed.Name || len(programs) == 1 })
	if at < 0 {
		return t, usage.Errorf("the command does not run the tests of %q, which the run did", packed.Name)
	}
	built := programs[at]
	if len(packed.Skipped) > 0 {
		built, _ = suite.Without(built, packed.Skipped)
	} else if len(packed.Ignored) > 0 && built.Runner == "" {
		built, _ = suite.Without(built, packed.Ignored)
	}
	packed.Name = built.Name
	t.Exec = new(withLocal(packed, built))
	return t, nil
}
