package manual

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"rift/harness"
	"rift/harness/built"
	"rift/harness/need"
	"rift/harness/sim/native"
	"rift/internal/browsertest"
)

var (
	update       = flag.Bool("update", false, "regenerate the output that the first pages show")
	takePictures = flag.Bool("pictures", false, "regenerate docs/images")
)

// ranByCI are commands that take minutes, or would run this test again. .ci/run runs them itself.
var ranByCI = []string{"make build", "make chaos", "make test", "rift doctor"}

// Kinds of commands.
var (
	compiles = regexp.MustCompile(`(^|\s)(make|go test) `)
	// soak takes half a minute at least, since it shrinks what it finds.
	soak = regexp.MustCompile(`^(bin/)?rift soak `)
	// server runs until it is stopped, so the reader continues in another terminal.
	server = regexp.MustCompile(`^node (gateway )?-`)
	// fixedLength is a soak that ends by itself in seconds.
	fixedLength = regexp.MustCompile(` --(runs|gate) `)
	// experiment has a verdict as its exit code.
	experiment = regexp.MustCompile(`(^|do )(bin/)?rift (run|sim|soak|replay|shrink|regress|merge|check)\b`)
	// realNodes has output that depends on timing.
	realNodes = regexp.MustCompile(`^((bin/)?rift run|curl) `)
	// interpreted simulates a store in Python, whose history depends on the reader's interpreter.
	interpreted = regexp.MustCompile(`\bkv\.yaml\b`)
	// harmlessSudo changes nothing outside the scratch directories.
	harmlessSudo = regexp.MustCompile(`^sudo (rift|make install)\b`)
)

func TestMain(m *testing.M) {
	if flag.Parse(); *takePictures {
		os.Exit(browsertest.Main(m)) // in a network namespace, where the manual's ports are free
	}
	os.Exit(built.Main(m))
}

func firstPage(name string) bool {
	return name == "README.md" || strings.HasPrefix(name, "docs/start/")
}

// TestFirstPages runs every command of the README and of docs/start to its end.
func TestFirstPages(t *testing.T) {
	if *update {
		must(t, os.WriteFile(versionsFile, []byte(versions()), 0o644))
	}
	runPages(t, true)
}

// TestOtherPages does the same for the rest of the manual.
func TestOtherPages(t *testing.T) {
	need.Full(t)
	runPages(t, false)
}

func TestEachExampleStatesItsExitCode(t *testing.T) {
	for _, name := range pages(t) {
		for _, s := range readPage(t, name).steps {
			if _, stated := s.exit(); experiment.MatchString(s.command) && !stated {
				t.Errorf("%s:%d: %s\nneeds its verdict, or a comment such as `# exits with 1`", name, s.line+1, s.command)
			}
		}
	}
}

func TestCIRunsTheRemainingCommands(t *testing.T) {
	script := read(t, filepath.Join(repository, ".ci/run"))
	for _, command := range ranByCI {
		if !regexp.MustCompile(`(?m)^[^#\n]*` + command + `( |$)`).MatchString(script) {
			t.Errorf("the manual has the command %q, which neither these tests nor .ci/run runs", command)
		}
	}
}

func runPages(t *testing.T, first bool) {
	t.Parallel()
	for _, name := range pages(t) {
		p := readPage(t, name)
		if firstPage(name) != first || !slices.ContainsFunc(p.steps, func(s step) bool { return s.command != "" }) {
			continue
		}
		t.Run(strings.ReplaceAll(strings.TrimPrefix(name, "docs/"), "/", "-"), func(t *testing.T) {
			if name != "README.md" && !*update {
				need.Full(t)
			}
			t.Parallel()
			p.run(t)
			if *update && first && !t.Failed() {
				must(t, os.WriteFile(filepath.Join(repository, name), []byte(strings.Join(p.lines, "\n")), 0o644))
			}
		})
	}
}

// run follows the page's steps, up to the first that fails.
func (p *page) run(t *testing.T) {
	sh := newShell(t)
	given[p.name].prepare(t, sh)
	for _, s := range p.steps {
		line, _, _ := strings.Cut(s.command, " #")
		line = strings.TrimSpace(line)
		switch {
		case s.file != "":
			s.write(t, sh.dir)
		case slices.Contains(ranByCI, line):
			t.Logf("%s:%d: .ci/run runs %s", p.name, s.line+1, line)
		case server.MatchString(line):
			sh.serve(t, strings.TrimSuffix(line, "&"))
		default:
			if !t.Run(fmt.Sprint("line-", s.line+1), func(t *testing.T) { p.paste(t, sh, s) }) {
				return
			}
		}
	}
}

// paste runs one command, and checks its exit code and output.
func (p *page) paste(t *testing.T, sh *shell, s step) {
	command, sudo := strings.CutPrefix(s.command, "sudo ")
	if sudo && !harmlessSudo.MatchString(s.command) {
		t.Fatalf("%s:%d: %s may change this machine, so its block must be marked as not run", p.name, s.line+1, s.command)
	}
	if compiles.MatchString(command) {
		need.Full(t)
		sh.clone(t)
	}
	if soak.MatchString(command) {
		need.Full(t)
	}
	if flags := given[p.name].shortens; flags != "" && !fixedLength.MatchString(command) {
		command = strings.Replace(command, "rift soak ", "rift soak "+flags+" ", 1)
	}
	process := sh.start(t, command)
	exit, out := sh.wait(t, process), process.output(t)
	if want, _ := s.exit(); exit != want {
		t.Fatalf("%s:%d: %s\nexits with %d, want %d:\n%s", p.name, s.line+1, command, exit, want, out)
	}
	if *update && firstPage(p.name) {
		s.shown = refreshed(s.shown, out)
		for i, line := range s.shown {
			p.lines[s.shownAt+i] = "    " + line
		}
	}
	exact := !realNodes.MatchString(command) && !interpreted.MatchString(command)
	if exact && slices.ContainsFunc(s.shown, isWhole) && experiment.MatchString(command) {
		needSameVersions(t)
	}
	if !matches(s.shown, out, exact) {
		t.Errorf("%s:%d: %s\nprints:\n%s\nThe page shows the following; `make manual` updates it.\n%s",
			p.name, s.line+1, command, out, strings.Join(s.shown, "\n"))
	}
}

// isWhole reports whether a shown line of output has no ellipsis.
func isWhole(line string) bool { return !strings.HasSuffix(line, ellipsis) }

// serve starts a node or a gateway. It must run until the end of the test, and then exit with 0.
func (sh *shell) serve(t *testing.T, command string) {
	p := sh.start(t, command)
	if !p.await(t, func() bool { return strings.Contains(p.output(t), "started") }) {
		t.Fatalf("%s\ndoes not start:\n%s", command, p.output(t))
	}
	t.Cleanup(func() {
		if p.stop(t); !p.cmd.ProcessState.Success() {
			t.Errorf("%s\n%s:\n%s", command, p.cmd.ProcessState, p.output(t))
		}
	})
}

// needNodes skips the test unless real nodes and simulated programs can run, with disk faults.
func needNodes(t *testing.T) {
	need.Program(t, "/usr/bin/python3")
	need.FUSE(t)
	need.Machine(t, harness.LocalAble())
	need.Machine(t, native.Able(t.Context()))
}

// versionsFile records the compiler that built the reference node for the shown simulations.
const versionsFile = "testdata/versions.txt"

func versions() string { return fmt.Sprintf("%s on %s\n", runtime.Version(), runtime.GOARCH) }

// needSameVersions skips the test if a seed may give another history here than the pages show.
func needSameVersions(t *testing.T) {
	if want := read(t, versionsFile); versions() != want {
		need.Kernel(t, fmt.Errorf("the exit code is right, but the output is known only for %s", strings.TrimSpace(want)))
	}
}
