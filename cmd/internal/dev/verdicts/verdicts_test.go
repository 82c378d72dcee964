// Package verdicts tests the exit codes of rift on generated suites, tools and stores, whose truth
// is known by construction. Each case interrupts, kills, resumes or splits a soak, lists its
// findings as known, and swaps its build, at random. Whatever happens:
//
//   - a failure that has occurred never ends in exit code 0, unless it is listed;
//   - a correct program never ends in exit code 1;
//   - an unchanged build is never fixed, whatever the shell that tests it;
//   - a further secret changes no verdict and no ID.
//
// So that "unknown" cannot pass for an answer, a correct program that is left alone must get 0.
package verdicts

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
	"rift/harness/sim/native"
)

var (
	cases = flag.Int("cases", 0, "how many cases to generate (default: a sample)")
	first = flag.Int("first", 1, "the seed of the first case")
	rift  = flag.String("rift", "", "the program to test (default: this checkout's)")
)

func TestMain(m *testing.M) { os.Exit(built.Main(m)) }

func TestGeneratedCases(t *testing.T) { playAll(t, 16, generate, (*session).play) }

// playAll plays some generated cases, unless the flags ask for another number.
func playAll(t *testing.T, count int, generate func(*rand.Rand) generator, play func(*session)) {
	need.Full(t)
	need.Machine(t, native.Able(t.Context()))
	path := *rift
	if path == "" {
		path = built.Program(t, "rift")
	}
	for seed := *first; seed < *first+cmp.Or(*cases, count); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewPCG(uint64(seed), 0))
			c := &session{T: t, r: r, rift: path, seed: seed, dir: t.TempDir(), store: t.TempDir(), generator: generate(r), occurred: make(map[string]behaviour)}
			play(c)
		})
	}
}

// A session is one generated case.
type session struct {
	*testing.T
	generator
	r                *rand.Rand
	seed             int
	rift, dir, store string

	env        []string // further variables of rift
	program    program
	wasFaulty  bool                 // some build was
	wasInvalid bool                 // rift has exited with 1
	occurred   map[string]behaviour // the tests of this build that have misbehaved
	earlier    []string             // the logs of earlier builds
	listed     []finding
	transcript strings.Builder
}

type finding struct {
	ID, Title, Dir string
	Symptoms       []string
}

func (c *session) play() {
	c.install(c.generator(c.r.IntN(2) == 0))
	c.env = c.program.env
	start := pick(c.r, "plain", "plain", "interrupt", "kill", "split")
	c.Log(c.program.kind, start, c.program.faulty, c.program.tests)
	switch start {
	case "split":
		c.soak(0, "--part", "1/2")
		c.soak(0, "--part", "2/2")
		c.check(c.run(0, "merge", c.store, "--store", c.TempDir()), true)
		return
	case "interrupt":
		c.check(c.soak(syscall.SIGINT), false)
	case "kill":
		c.soak(syscall.SIGKILL)
	}
	c.check(c.soak(0), true)
	switch found := c.findings(); {
	case len(found) > 0 && c.r.IntN(3) > 0:
		c.list(found)
	case len(found) > 0 && len(c.program.tests) > 0 && c.r.IntN(2) == 0:
		c.pretendFix(pick(c.r, found...))
	case c.r.IntN(3) == 0:
		c.install(c.generator(!c.program.faulty))
		c.check(c.soak(0), true)
	}
}

func (c *session) install(p program) {
	need.Machine(c.T, exec.Command(p.needs[0], p.needs[1:]...).Run())
	c.program, c.wasFaulty, c.earlier = p, c.wasFaulty || p.faulty, c.logs()
	clear(c.occurred)
	for name, content := range p.files {
		c.write(filepath.Join(c.dir, name), content)
	}
	fmt.Fprintln(&c.transcript, "# new build:", p.faulty, p.tests, p.build)
	build := exec.Command("sh", "-c", p.build)
	build.Dir = c.dir
	if out, err := build.CombinedOutput(); err != nil {
		c.Fatalf("%v\n%s", err, out)
	}
}

func (c *session) write(path, content string) {
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		c.Fatal(err)
	}
}

// list lists some findings as known, by their IDs or symptoms, and resumes the soak.
func (c *session) list(found []finding) {
	c.r.Shuffle(len(found), func(i, j int) { found[i], found[j] = found[j], found[i] })
	c.listed = found[:1+c.r.IntN(len(found))]
	var lines []string
	for _, f := range c.listed {
		symptoms := strings.Join(f.Symptoms, "\n")
		lines = append(lines, pick(c.r, cmp.Or(f.ID, symptoms), symptoms))
	}
	path := filepath.Join(c.TempDir(), "known.txt")
	c.write(path, strings.Join(lines, "\n"))
	code := c.soak(0, "--known", path)
	if c.check(code, true); code == 1 && len(c.listed) == len(c.findings()) && len(c.program.tests) > 0 {
		c.fail("every finding is listed, but the exit code is 1")
	}
}

// pretendFix tests a build that ends before any test as the fix of a finding.
func (c *session) pretendFix(f finding) {
	for name, content := range c.program.files {
		c.write(filepath.Join(c.dir, name), map[string]string{
			".sh": pick(c.r, "exit 0\n", "exit 3\n"), ".py": "import os; os._exit(3)\n", ".rs": "#![cfg(any())]\n",
		}[filepath.Ext(name)]+content+map[string]string{".go": "func init() { panic(1) }\n"}[filepath.Ext(name)])
	}
	command := c.program.args[slices.Index(c.program.args, "--"):]
	switch code := c.run(0, append([]string{"replay", f.Dir, "--store", c.TempDir()}, command...)...); {
	case code == 0 && !c.program.silent:
		c.fail("a build that runs no test is fixed")
	case code == 0 && !strings.Contains(c.transcript.String(), "a build that skips the failing step may pass too"):
		c.fail("a build that runs no test is fixed, without a warning")
	}
}

func (c *session) findings() []finding { return c.findingsOf(filepath.Join(c.store, "night")) }

func (c *session) findingsOf(dir string) []finding {
	var report struct{ Findings []finding }
	out, _ := exec.Command(c.rift, "report", dir, "--format", "findings").Output()
	if err := json.Unmarshal(out, &report); err != nil {
		c.fail("the soak has no list of findings")
	}
	return report.Findings
}

// logs returns the logs of the runs that have ended.
func (c *session) logs() (all []string) {
	_ = filepath.WalkDir(c.store, func(path string, _ fs.DirEntry, _ error) error {
		if info, err := os.Stat(path); err == nil && info.Name() == history.ExecutionsFile && info.Size() > 0 {
			all = append(all, filepath.Join(filepath.Dir(path), history.NodesDir, history.CommandLog))
		}
		return nil
	})
	return all
}

// check tests an exit code against the truth. whole means that the soak has run to its end.
func (c *session) check(code int, whole bool) {
	p := c.program
	for i, t := range p.tests {
		if t.faulty() && !t.flaky || slices.ContainsFunc(c.logs(), func(path string) bool {
			log, _ := os.ReadFile(path)
			return !slices.Contains(c.earlier, path) && bytes.Contains(log, []byte(mark+testName(i)))
		}) {
			c.occurred[testName(i)] = t.behaviour
		}
	}
	for name, b := range c.occurred {
		// A runner may die without naming the test. Its finding is then about the whole command.
		if code == 0 && !slices.ContainsFunc(c.listed, func(f finding) bool {
			return strings.Contains(f.Title, name) || (b != fails || p.nameless) && !strings.Contains(f.Title, "case")
		}) {
			c.fail(fmt.Sprintf("%s %s and is not listed, but the exit code is 0", name, b))
		}
	}
	switch {
	case code == 0 && len(c.listed) == 0 && (p.certain || c.wasInvalid):
		c.fail("the program fails, but the exit code is 0")
	case code == 1 && !c.wasFaulty:
		c.fail("the program is correct, but the exit code is 1")
	case whole && (code < 0 || code > 2 || code != 0 && !c.wasFaulty && p.provable):
		c.fail(fmt.Sprint("the soak has no verdict: exit code ", code))
	}
	c.wasInvalid = c.wasInvalid || code == 1
	c.Log("exit code", code)
}

func (c *session) fail(why string) {
	c.Fatalf("WRONG (%s): %s\n%s", c.program.kind, why, &c.transcript)
}

func (c *session) soak(sig syscall.Signal, flags ...string) int {
	jobs := pick(c.r, "1", "1", "2")
	return c.run(sig, slices.Concat([]string{"soak", "--resume", "--name", "night", "--seed", fmt.Sprint(c.seed), "--store", c.store, "--jobs", jobs}, flags, c.program.args)...)
}

// run runs rift, and returns its exit code. Unless sig is 0, rift gets that signal soon after one
// of its first runs has begun.
func (c *session) run(sig syscall.Signal, args ...string) int {
	fmt.Fprintf(&c.transcript, "$ %q rift %q # signal %d\n", c.env, args, sig)
	cmd := exec.Command(c.rift, args...)
	cmd.Dir, cmd.Env = c.dir, slices.Concat(os.Environ(), c.env, []string{"PYTEST_DISABLE_PLUGIN_AUTOLOAD=1"})
	out, err := cmd.StdoutPipe()
	if cmd.Stderr = cmd.Stdout; err == nil {
		err = cmd.Start()
	}
	if err != nil {
		c.Fatal(err)
	}
	after, delay := pick(c.r, "directory ", "run 1 ", "run 2 "), time.Duration(c.r.IntN(200))*time.Millisecond
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if fmt.Fprintln(&c.transcript, lines.Text()); sig != 0 && strings.HasPrefix(lines.Text(), after) {
			after = "\n"
			time.AfterFunc(delay, func() { _ = cmd.Process.Signal(sig) }) // any moment will do
		}
	}
	_ = cmd.Wait()
	return cmd.ProcessState.ExitCode()
}
