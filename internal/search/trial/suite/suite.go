// Package suite turns a command line into the programs that the simulation runs.
//
// Most commands run as they are. But `go test` and `cargo test` mainly compile, which [Build] does
// once and outside the simulation. Each of their test programs then runs by itself.
package suite

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/usage"
	"rift/internal/base/lists"
	"rift/internal/base/secret"
	"rift/internal/history/faultclass"
	"rift/internal/history/resultsdir"
	"rift/internal/systemfile"
)

// A Command is a command to test, as the user gave it.
type Command struct {
	Args  []string
	Dir   string // the working directory; empty: the current one
	Check string // see history.Exec
	File  string // likewise
	Store string // the results directory
	// Unpromised has the classes of faults that its file leaves out.
	Unpromised faultclass.Set
	// Like, if not nil, is an earlier build, whose settings the compiler gets.
	Like *history.Exec
	// Settings has variables that replace those of Rift's environment; see [Relevant].
	Settings []string
}

// Build returns the programs of a command, at least one. They have no secrets, so they may be
// stored. A compiler's messages go to progress.
func Build(ctx context.Context, c Command, progress io.Writer) ([]history.Exec, error) {
	c, err := c.Concealed()
	if err != nil {
		return nil, err
	}
	c, used, err := c.revealed()
	if err != nil {
		return nil, err
	}
	programs, err := c.build(ctx, progress)
	for i := range programs {
		err = cmp.Or(err, conceal(&programs[i], used))
	}
	return programs, secret.InEnvironment().Known.Redactor().Error(err)
}

func (c Command) build(ctx context.Context, progress io.Writer) ([]history.Exec, error) {
	e, err := c.exec()
	if err != nil {
		return nil, err
	}
	switch tool := filepath.Base(c.Args[0]); {
	case c.Check != "":
	case tool == "go" && goFlagsAt(c.Args) > 0:
		return buildGo(ctx, compiledLike(e, c.Like), progress)
	case tool == "cargo" && cargoFlagsAt(c.Args) > 0:
		return buildRust(ctx, compiledLike(e, c.Like), progress)
	case isGoTest(e):
		if strings.Contains(e.Path, "/go-build") { // it comes from go test -exec, which removes it
			e.Typed = append([]string{"go", "test"}, slices.DeleteFunc(slices.Clone(e.Args[1:]), addedByGo.MatchString)...)
		}
		e, err = goTest(e)
	}
	return []history.Exec{e}, err
}

// exec returns the command as it is.
func (c Command) exec() (e history.Exec, err error) {
	if len(c.Args) == 0 || c.Args[0] == "" {
		return e, usage.Errorf("missing command after --, such as `rift soak -- go test ./...`")
	}
	e = history.Exec{Name: filepath.Base(c.Args[0]), Args: c.Args, Typed: c.Args, Check: c.Check, File: c.File, UID: uint32(os.Getuid()), GID: uint32(os.Getgid())}
	if e.Dir, err = realPath(c.Dir); err != nil {
		return e, usage.Errorf("find the command's working directory: %w", err)
	}
	if e.Path, err = findProgram(c.Args[0], e.Dir); err != nil {
		return e, err
	}
	_ = os.MkdirAll(c.Store, 0o755) // the first run reports an error
	if store, err := realPath(c.Store); err == nil && !strings.HasPrefix(e.Dir+"/", strings.TrimSuffix(store, "/")+"/") && resultsdir.Examine(store).Foreign == "" {
		e.Hidden = store
	}
	setEnv(&e, slices.Concat(os.Environ(), settingsIn(e.Dir, c.Settings), []string{"PWD=" + e.Dir}))
	return e, nil
}

func realPath(path string) (string, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(path)
}

// findProgram returns the absolute path of the program that a shell in some directory would run.
func findProgram(name, dir string) (string, error) {
	path := name
	if strings.Contains(name, "/") && !filepath.IsAbs(name) {
		path = filepath.Join(dir, name)
	}
	path, err := exec.LookPath(path)
	switch {
	case errors.Is(err, exec.ErrNotFound) && strings.ContainsAny(name, " |<>;&"):
		return "", usage.Errorf("cannot find the command %q; give its words without quotes, or put sh -c before it", name)
	case errors.Is(err, exec.ErrNotFound), errors.Is(err, exec.ErrDot):
		if _, missing := os.Stat(filepath.Join(dir, name)); missing == nil {
			return "", usage.Errorf("cannot find the command %q in $PATH (did you mean ./%s?)", name, name)
		}
		return "", usage.Errorf("cannot find the command %q in $PATH", name)
	case errors.Is(err, os.ErrNotExist):
		return "", usage.Errorf("cannot find the command %q: there is no such file; build it first", name)
	case err != nil:
		return "", usage.Errorf("cannot run %q: it is not an executable file", name)
	}
	if err := systemfile.CheckScript(path); err != nil {
		return "", usage.Errorf("cannot run %q: %w", name, err)
	}
	return path, nil
}

// incidental lists the variables that differ between two shells of one user. They would give a seed
// another run in each.
var incidental = []string{"_", "OLDPWD", "SHLVL", "SSH_CLIENT", "SSH_CONNECTION", "SSH_TTY", "TMUX", "TMUX_PANE", "WINDOWID", "RIFT_DATE", "RIFT_TYPED", secret.SecretsVariable, secret.PublicVariable}

// setEnv sets the environment of a command. Of several values of a variable, the last counts.
func setEnv(e *history.Exec, env []string) {
	e.Env = nil
	seen := make(map[string]bool)
	for _, variable := range slices.Backward(env) {
		if name, _, ok := strings.Cut(variable, "="); ok && !seen[name] && !slices.Contains(incidental, name) && !secret.IsVariable(name) {
			e.Env, seen[name] = append(e.Env, variable), true
		}
	}
	slices.Sort(e.Env)
}

// ForRun returns a command as it is started: with the values of its secrets, and limited to the
// tests that it names. If it runs pytest, however indirectly, that writes a JUnit report to a file.
// Python writes no caches, which would count as the command's own file calls.
func ForRun(e history.Exec, report string) history.Exec {
	const pytest = "PYTEST_ADDOPTS="
	e, _, _ = reveal(e)
	options := pytest + "--tb=short"
	if at := slices.IndexFunc(e.Env, func(v string) bool { return strings.HasPrefix(v, pytest) }); at >= 0 {
		options += " " + strings.TrimPrefix(e.Env[at], pytest)
	}
	switch only := strings.Split(e.Only, "\n"); {
	case e.Only == "":
	case e.Runner == history.GoTests:
		e.Args = slices.DeleteFunc(e.Args, func(arg string) bool { return strings.HasPrefix(arg, "-test.run=") })
		e.Args = slices.Insert(e.Args, 1, "-test.run="+goPattern(only...))
	case e.Runner == history.RustTests:
		e.Args = slices.Concat(slices.DeleteFunc(e.Args, func(arg string) bool { return arg == "--exact" }), []string{"--exact"}, only)
	default:
		options += " " + shell.Line([]string{"-k", lists.Join(only, " or ", func(name string) string {
			function, _, _ := strings.Cut(name, "[")
			return function[strings.LastIndexByte(function, '.')+1:]
		})})
	}
	e.Env = append(e.Env, options+" --junitxml="+report, "PYTHONDONTWRITEBYTECODE=1")
	return e
}
