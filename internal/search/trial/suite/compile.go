package suite

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"debug/buildinfo"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"rift/harness/history"
	"rift/internal/base/atomicfile"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/usage"
	"rift/internal/base/lists"
	"rift/internal/base/scratch"
	"rift/internal/base/secret"
	"rift/internal/base/usercache"
)

// Both go and cargo can start their test programs through another program. Rift gives them a script
// that only saves each one with its arguments, so it need not understand their flags.

const collector = `set -e
to=$(mktemp -d "${0%/*}/test.XXXXXX")
cp "$1" "$to/program"
pwd -P >"$to/dir"
printf '%s\0' "$@" >"$to/args"
env -0 >"$to/env"
`

// programsDir is where the simulation has test programs.
const programsDir = "/rift/programs"

// cacheLife is how long a test program is kept after its last build.
const cacheLife = 7 * 24 * time.Hour

func buildGo(ctx context.Context, e history.Exec, progress io.Writer) ([]history.Exec, error) {
	for _, arg := range e.Args {
		if name, _, _ := strings.Cut(strings.TrimLeft(arg, "-"), "="); arg != name && slices.Contains([]string{"exec", "c", "o", "fuzz", "coverprofile", "cpuprofile", "memprofile"}, name) {
			return nil, usage.Errorf("cannot simulate `go test -%s`; leave that flag out", name)
		}
	}
	return collect(ctx, e, progress, goTest, func(script string) (args, env []string) {
		own := append(leakFlags(ctx, e, filepath.Dir(script)), "-vet=off", "-exec", "/bin/sh '"+script+"'")
		return slices.Insert(slices.Clone(e.Args), goFlagsAt(e.Args), own...)[1:], nil
	})
}

// goFlagsAt returns where further flags may be inserted into a go command, or 0 if that is not
// `go test`. The flag -C must come first, before or after the word test.
func goFlagsAt(args []string) (at int) {
	skipDir := func() {
		switch name, _, joined := strings.Cut(append(args[at:len(args):len(args)], "")[0], "="); {
		case name != "-C" && name != "--C":
		case joined:
			at++
		default:
			at = min(at+2, len(args))
		}
	}
	at = 1
	if skipDir(); at == len(args) || args[at] != "test" {
		return 0
	}
	at++
	skipDir()
	return at
}

// cargoFlagsAt is like goFlagsAt for `cargo test`. A toolchain and flags may precede that word.
func cargoFlagsAt(args []string) int {
	at := 1 + slices.IndexFunc(args[1:], func(arg string) bool { return strings.IndexAny(arg, "+-") != 0 })
	if args[at] != "test" && args[at] != "t" {
		return 0
	}
	return at + 1
}

func buildRust(ctx context.Context, e history.Exec, progress io.Writer) ([]history.Exec, error) {
	args := slices.Clone(e.Args[1:])
	after := cargoFlagsAt(e.Args) - 1
	if !slices.ContainsFunc(args, regexp.MustCompile(`^--(lib|bins?|tests?|examples?|bench(es)?|all-targets|doc)(=|$)`).MatchString) {
		args = slices.Insert(args, after, "--tests") // most versions would run the doctests themselves
	}
	if slices.Contains(args, "--doc") {
		return nil, usage.Errorf("cannot simulate `cargo test --doc`; leave that flag out")
	}
	if lock := lockFile(e.Dir); lock != "" {
		args = slices.Insert(args, after, "--locked")
	} else {
		defer func() { _ = os.Remove(lockFile(e.Dir)) }() // cargo has created it
	}
	triples, err := rustTargets(ctx, e)
	if err != nil {
		return nil, err
	}
	target := filepath.Join(usercache.Dir("cargo"), fmt.Sprintf("%.8x", sha256.Sum256([]byte(e.Dir))))
	return collect(ctx, e, progress, rustTest, func(script string) ([]string, []string) {
		env := []string{"CARGO_TARGET_DIR=" + target}
		for _, triple := range triples {
			env = append(env, "CARGO_TARGET_"+strings.ToUpper(strings.NewReplacer("-", "_", ".", "_").Replace(triple))+"_RUNNER=/bin/sh "+script)
		}
		// This is for a custom target. A runner for a named one overrides it.
		return slices.Insert(args, after, fmt.Sprintf(`--config=target.'cfg(all())'.runner=["/bin/sh", %q]`, script)), env
	})
}

// rustTargets returns every target that cargo may compile for. Each needs the collector as its
// runner, or cargo would run the tests itself. A target may come from a flag, a variable or any of
// several files, so Rift does not guess.
func rustTargets(ctx context.Context, e history.Exec) ([]string, error) {
	if slices.ContainsFunc(e.Args, regexp.MustCompile(`^--config(=|$)`).MatchString) {
		return nil, usage.Errorf("cannot simulate `cargo test --config`, which could run the tests outside the simulation; move the setting to .cargo/config.toml")
	}
	rustc, err := exec.LookPath(cmp.Or(os.Getenv("RUSTC"), "rustc"))
	if err != nil {
		rustc = filepath.Join(filepath.Dir(e.Path), "rustc")
	}
	list := exec.CommandContext(ctx, rustc, "--print", "target-list")
	list.Dir = e.Dir
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("list the targets of %s: %w", rustc, err)
	}
	return strings.Fields(string(out)), nil
}

// lockFile returns the Cargo.lock in or above a directory, or "".
func lockFile(dir string) string {
	for ; dir != "/"; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "Cargo.lock")); err == nil {
			return filepath.Join(dir, "Cargo.lock")
		}
	}
	return ""
}

// collect runs a build tool, whose arguments and further variables follow from the path of the
// collector. It returns the test programs, which prepare has made ready.
func collect(ctx context.Context, e history.Exec, progress io.Writer, prepare func(history.Exec) (history.Exec, error),
	how func(script string) (args, env []string),
) (all []history.Exec, err error) {
	dir, err := scratch.Dir()
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	script := filepath.Join(dir, "collect")
	if err := os.WriteFile(script, []byte(collector), 0o644); err != nil {
		return nil, err
	}
	fmt.Fprintln(progress, "compiling", shell.Line(e.Args))
	args, env := how(script)
	if err := compile(ctx, e, args, env); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if entry.IsDir() && err == nil {
			var one history.Exec
			if one, err = readCollected(e, filepath.Join(dir, entry.Name()), script); err == nil {
				one, err = prepare(one)
			}
			all = append(all, one)
		}
	}
	if err == nil && len(all) == 0 {
		err = usage.Errorf("`%s` has no tests to run", shell.Line(e.Args))
	}
	slices.SortFunc(all, func(a, b history.Exec) int { return strings.Compare(a.Name+a.Dir, b.Name+b.Dir) })
	for i := 1; i < len(all); i++ { // a crate's library and its program have the same name
		if strings.TrimRight(all[i-1].Name, "'") == all[i].Name {
			all[i].Name = all[i-1].Name + "'"
		}
	}
	return all, err
}

// compile runs a build tool with other arguments and further variables.
func compile(ctx context.Context, e history.Exec, args, env []string) error {
	const lastLines = 30
	cmd := exec.CommandContext(ctx, e.Path, args...)
	cmd.Dir, cmd.Env, cmd.SysProcAttr = e.Dir, slices.Concat(e.Env, env), &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) } // with its compilers
	out, err := cmd.CombinedOutput()
	if err == nil || ctx.Err() != nil {
		return ctx.Err()
	}
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	lines = slices.DeleteFunc(lines, func(line string) bool { return strings.HasPrefix(line, "ok ") || strings.HasPrefix(line, "? ") })
	return fmt.Errorf("cannot compile the tests (%w):\n%s", err, strings.Join(lines[max(0, len(lines)-lastLines):], "\n"))
}

// readCollected returns the program that the collector has saved in a directory.
func readCollected(e history.Exec, dir, script string) (_ history.Exec, err error) {
	read := func(name, separator string) []string {
		b, failed := os.ReadFile(filepath.Join(dir, name))
		err = errors.Join(err, failed)
		return strings.Split(strings.TrimSuffix(string(b), separator), separator)
	}
	e.TypedIn = e.Dir
	e.Path, e.Args, e.Dir = filepath.Join(dir, "program"), read("args", "\x00"), strings.Join(read("dir", "\n"), "\n")
	setEnv(&e, slices.DeleteFunc(read("env", "\x00"), func(v string) bool { return strings.Contains(v, script) }))
	return e, err
}

// isGoTest reports whether a command is a compiled Go test.
func isGoTest(e history.Exec) bool {
	_, err := buildinfo.ReadFile(e.Path)
	return err == nil && (strings.HasSuffix(e.Path, ".test") || slices.ContainsFunc(e.Args, func(arg string) bool { return strings.HasPrefix(arg, "-test.") }))
}

// addedByGo matches the flags that the go command gives to every test.
var addedByGo = regexp.MustCompile(`^-test\.(testlogfile=|gocoverdir=|paniconexit0|timeout=10m0s)`)

// goTest prepares a compiled Go test.
func goTest(e history.Exec) (history.Exec, error) {
	name := filepath.Base(e.Args[0])
	if info, err := buildinfo.ReadFile(e.Path); err == nil && info.Path != "" {
		name = info.Path
	}
	e.Name, e.Runner = strings.TrimSuffix(name, ".test"), history.GoTests
	// These flags name the temporary files of the go command, or change the form of the output.
	replaced := regexp.MustCompile(`^--?test\.(testlogfile|gocoverdir|v)(=|$)`)
	e.Args = slices.Insert(slices.DeleteFunc(slices.Clone(e.Args), replaced.MatchString), 1, "-test.v=test2json")
	return keep(e, filepath.Join(programsDir, filepath.Base(e.Args[0])))
}

// rustTest prepares a compiled Rust test. That stays in its directory, from which it may look for
// the programs of its crate.
func rustTest(e history.Exec) (history.Exec, error) {
	e.Name, e.Runner = regexp.MustCompile(`-[0-9a-f]{16}$`).ReplaceAllString(filepath.Base(e.Args[0]), ""), history.RustTests
	e.Args = slices.DeleteFunc(e.Args, regexp.MustCompile(`^(-q|--quiet|--format=terse)$`).MatchString) // they hide the names
	dir := filepath.Dir(e.Args[0])
	if !filepath.IsAbs(dir) {
		dir = filepath.Join(e.Dir, dir)
	}
	return keep(e, filepath.Join(dir, e.Name))
}

// keep copies a test program into the cache, and gives it a path in the simulation. So neither its
// temporary path nor another build changes the runs.
func keep(e history.Exec, path string) (history.Exec, error) {
	content, err := os.ReadFile(e.Path)
	if err != nil {
		return e, err
	}
	cache := usercache.Dir("tests")
	dir := filepath.Join(cache, fmt.Sprintf("%.12x", sha256.Sum256(content)))
	e.Program, e.Path = filepath.Join(dir, filepath.Base(path)), path
	e.Args = append([]string{e.Path}, e.Args[1:]...)
	if kept, _ := os.ReadFile(e.Program); bytes.Equal(kept, content) {
		return e, os.Chtimes(dir, time.Time{}, time.Now())
	}
	entries, _ := os.ReadDir(cache) // it may not exist yet
	for _, old := range entries {
		if info, err := old.Info(); err == nil && time.Since(info.ModTime()) > cacheLife {
			_ = os.RemoveAll(filepath.Join(cache, old.Name())) // it does no harm
		}
	}
	if err = os.MkdirAll(dir, 0o755); err == nil {
		err = atomicfile.WriteFile(e.Program, content, 0o755)
	}
	return e, err
}

// Without returns a program that skips exactly some tests, and whether its runner can do that. If
// pytest cannot, it at least continues after them.
func Without(e history.Exec, tests []string) (history.Exec, bool) {
	const goSkip, noLimit = "-test.skip=", "--maxfail=0"
	has := func(pattern string) bool { return slices.ContainsFunc(e.Args, regexp.MustCompile(pattern).MatchString) }
	switch e.Args = slices.Clone(e.Args); {
	case slices.Contains(tests, ""), slices.ContainsFunc(tests, secret.IsMasked):
	case e.Runner == history.GoTests:
		if at := slices.IndexFunc(e.Args, func(arg string) bool { return strings.HasPrefix(arg, goSkip) }); at >= 0 {
			e.Args[at] += "|" + goPattern(tests...)
		} else {
			e.Args = slices.Insert(e.Args, 1, goSkip+goPattern(tests...))
		}
		e.Skipped = slices.Concat(e.Skipped, tests)
		return e, true
	case e.Runner == history.RustTests && (has(`^--exact$`) || !has(`^([^-/\d]|--skip)`)): // --exact would change the user's filters
		e.Args = append(slices.DeleteFunc(e.Args, func(arg string) bool { return arg == "--exact" }), "--exact")
		for _, name := range tests {
			e.Args = append(e.Args, "--skip="+name)
		}
		e.Skipped = slices.Concat(e.Skipped, tests)
		return e, true
	case slices.ContainsFunc(e.Args, pytestArg.MatchString) && !has(`^--(maxfail=0)?$`):
		e.Args = append(e.Args, noLimit)
	}
	return e, false
}

// goPattern returns the pattern that selects some tests or subtests of Go.
func goPattern(tests ...string) string {
	return lists.Join(tests, "|", func(name string) string {
		return "^" + strings.ReplaceAll(regexp.QuoteMeta(name), "/", "$/^") + "$"
	})
}
