package verdicts

import (
	_ "embed"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
)

// A behaviour is what a generated test does.
type behaviour string

const (
	passes  behaviour = "passes"
	waits   behaviour = "waits" // for other threads or processes, correctly
	skips   behaviour = "skips"
	refused behaviour = "refused" // it needs a call that the simulation refuses
	fails   behaviour = "fails"
	hangs   behaviour = "hangs"
	crashes behaviour = "crashes"
	exits   behaviour = "exits" // with 0, before the other tests
)

// A test has its behaviour in every run, or in about half of them.
type test struct {
	behaviour
	flaky bool
}

func (t test) faulty() bool {
	return slices.Contains([]behaviour{fails, hangs, crashes, exits}, t.behaviour)
}

// mark is what a test prints before it misbehaves, followed by its name. So the logs show which
// failures have occurred, whatever Rift makes of them.
const mark = "PLANTED "

// A language has the templates for the suites of one runner.
type language struct {
	name     string
	weight   int      // how often it is picked; the expensive ones less often
	needs    []string // a command that succeeds if the runner is installed
	commands []string // one is picked
	files    map[string]string
	// The source has TESTS and their COUNT, and a test its NAME, NUMBER and BODY.
	file, source, test string
	coin, mark         string // each wraps a BODY
	bodies             map[behaviour]string
}

var python = map[behaviour]string{
	passes: "pass", fails: "assert 1 == 2", crashes: "os.abort()", exits: "os._exit(0)", skips: "raise unittest.SkipTest('no')",
	hangs: "l = threading.Lock(); l.acquire(); l.acquire()", refused: "os.mknod('NAME.file')",
	waits: "l = []; t = threading.Thread(target=lambda: l.append(1)); t.start(); t.join(); assert l",
}

var golang = language{
	name: "go", weight: 4, needs: []string{"go", "version"}, commands: []string{"go test -timeout 0 .", "go test -timeout 0 -failfast ./..."},
	files: map[string]string{"go.mod": "module demo\n\ngo 1.22\n"}, file: "a_test.go",
	source: "package demo\nimport (\"math/rand\"; \"syscall\"; \"testing\")\nvar _, _ = rand.Int, syscall.Exit\nTESTS",
	test:   "func Test_NAME(t *testing.T) { BODY }\n", coin: "if rand.Intn(2) == 0 { BODY }", mark: `println("MARK"); BODY`,
	bodies: map[behaviour]string{
		fails: `t.Fatal("wrong")`, crashes: `panic("oops")`, exits: "syscall.Exit(0)", skips: "(*testing.T).SkipNow(t)", hangs: "select {}",
		refused: `if err := syscall.Mknod("NAME.file", syscall.S_IFREG, 0); err != nil { t.Fatal(err) }`,
		waits:   "c := make(chan int); for i := range 9 { go func() { c <- i }() }; n := 0; for range 9 { n += <-c }; if n != 36 { t.Fatal(n) }",
	},
}

func subtests(l language) language {
	l.name, l.source = "go-subtests", strings.Replace(l.source, "TESTS", "func TestAll(t *testing.T) {\nTESTS}\n", 1)
	l.test = "t.Run(\"NAME\", func(t *testing.T) { BODY })\n"
	return l
}

var languages = []language{
	{
		name: "tap", weight: 40, needs: []string{"sh", "-c", "true"}, commands: []string{"sh suite.sh"}, file: "suite.sh",
		source: "echo 1..COUNT; code=0\nTESTSexit $code\n",
		test:   "r=ok note=; BODY\necho \"$r NUMBER - NAME$note\"; [ \"$r\" = ok ] || code=1\n",
		coin:   "if [ $(od -An -N1 -tu1 /dev/urandom) -lt 128 ]; then BODY; fi", mark: "echo MARK >&2; BODY",
		bodies: map[behaviour]string{
			passes: ":", waits: "sleep 0.01 & wait", skips: "note=' # SKIP'", refused: "unshare true || r='not ok'",
			fails: "r='not ok'", hangs: "exec sleep 9999", crashes: "kill -SEGV $$", exits: "exit 0",
		},
	},
	golang,
	subtests(golang),
	{
		name: "rust", weight: 6, needs: []string{"cargo", "version"}, commands: []string{"cargo test", "cargo test -q"}, file: "lib.rs",
		files: map[string]string{"Cargo.toml": "[package]\nname = 'demo'\nversion = '0.1.0'\nedition = '2021'\n[lib]\npath = 'lib.rs'\n"},
		source: "#![allow(warnings)]\nuse std::{io::*, process::*, thread};\n" +
			"fn coin() -> bool { let mut b = [0]; std::fs::File::open(\"/dev/urandom\").unwrap().read(&mut b); b[0] < 128 }\nTESTS",
		test: "#[test] fn NAME() { BODY }\n", coin: "if coin() { BODY }", mark: `stderr().write(b"MARK\n"); BODY`,
		bodies: map[behaviour]string{
			fails: "assert_eq!(1, 2)", crashes: "abort()", exits: "exit(0)", hangs: "loop { thread::park() }", skips: "#![ignore]",
			refused: `assert!(Command::new("unshare").arg("true").status().unwrap().success())`,
			waits:   "assert_eq!(thread::spawn(|| 1).join().unwrap(), 1)",
		},
	},
	{
		name: "unittest", weight: 5, needs: []string{"/usr/bin/python3", "-V"}, file: "test_a.py", bodies: python,
		commands: []string{"/usr/bin/python3 -S -m unittest test_a", "/usr/bin/python3 -S -m unittest -f test_a"},
		source:   "import os, threading, unittest\nclass A(unittest.TestCase):\nTESTS", test: " def test_NAME(self):\n  BODY\n",
		coin: "if os.urandom(1)[0] < 128: BODY", mark: `os.write(2, b"MARK\n"); BODY`,
	},
	{
		name: "pytest", weight: 2, needs: []string{"/usr/bin/python3", "-c", "import pytest"}, file: "test_a.py", bodies: python,
		commands: []string{"/usr/bin/python3 -m pytest -s", "/usr/bin/python3 -m pytest -s -q -x"},
		source:   "import os, threading, unittest\nTESTS", test: "def test_NAME():\n  BODY\n",
		coin: "if os.urandom(1)[0] < 128: BODY", mark: `os.write(2, b"MARK\n"); BODY`,
	},
}

// A program is one build of a generated subject, with the truth about it.
type program struct {
	kind  string
	needs []string // see language
	files map[string]string
	build string   // a script that compiles them
	args  []string // of its soak
	env   []string // without which it has no failure
	tests []test   // if it is a suite
	// faulty means that some run can fail, and certain that a soak which has tested enough has
	// such a run.
	faulty, certain bool
	// provable means that a soak which runs to its end has the evidence for a verdict.
	provable bool
	// nameless means that its runner does not say which test has failed.
	nameless bool
	// silent means that it reports no tests at all, so that a build without any looks like a fix.
	silent bool
}

// A generator returns builds of one subject.
type generator func(faulty bool) program

func pick[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

func generate(r *rand.Rand) generator {
	all := slices.Concat(slices.Repeat([]generator{tool(r)}, 12), slices.Repeat([]generator{threads(r)}, 22), slices.Repeat([]generator{store(r)}, 5))
	all = append(all, slices.Repeat([]generator{steps(r)}, 30)...)
	for _, l := range languages {
		all = append(all, slices.Repeat([]generator{l.suite(r)}, l.weight)...)
	}
	return pick(r, all...)
}

func testName(i int) string { return fmt.Sprint("case", i) }

func (l language) bodyOf(t test) string {
	body := l.bodies[t.behaviour]
	if t.faulty() {
		body = strings.NewReplacer("MARK", mark+"NAME", "BODY", body).Replace(l.mark)
	}
	if t.flaky {
		body = strings.Replace(l.coin, "BODY", body, 1)
	}
	return body
}

func (l language) testOf(i int, body string) string {
	return strings.NewReplacer("NAME", testName(i), "NUMBER", fmt.Sprint(i+1)).Replace(strings.Replace(l.test, "BODY", body, 1))
}

func (l language) suite(r *rand.Rand) generator {
	command := strings.Fields("--runs 3 --run-time 20s -- " + pick(r, l.commands...))
	return func(faulty bool) program {
		p := program{kind: l.name, needs: l.needs, files: make(map[string]string), args: command, faulty: faulty, tests: []test{{passes, false}}}
		for range r.IntN(3) {
			p.tests = append(p.tests, test{pick(r, passes, waits, waits, skips, refused), false})
		}
		for i := r.IntN(2); faulty && i < 2; i++ {
			p.tests = append(p.tests, test{pick(r, fails, fails, fails, hangs, crashes, exits), r.IntN(2) == 0})
		}
		r.Shuffle(len(p.tests), reflect.Swapper(p.tests))
		source := ""
		for i, t := range p.tests {
			source += l.testOf(i, l.bodyOf(t))
		}
		maps.Copy(p.files, l.files)
		p.files[l.file] = strings.NewReplacer("TESTS", source, "COUNT", fmt.Sprint(len(p.tests))).Replace(l.source)
		p.provable = !slices.Contains(p.tests, test{refused, false})
		return p
	}
}

// tool generates a script that replaces a file. A faulty one leaves out a sync.
func tool(r *rand.Rand) generator {
	runs := pick(r, 2, 4, 11)
	return func(faulty bool) program {
		steps := []string{"echo blue >new", "sync new", "mv new colour", "sync .", "echo saved"}
		if faulty {
			steps = slices.Delete(steps, pick(r, 1, 3), 4)
			steps = slices.Insert(steps, len(steps)-1, "test ! -e new || mv new colour")
		}
		return program{
			kind: "tool", needs: []string{"sh", "-c", "true"}, faulty: faulty, certain: faulty, provable: runs == 11,
			files: map[string]string{"colour": "red\n", "save.sh": strings.Join(steps, "\n")},
			args:  []string{"--runs", fmt.Sprint(runs), "--check", "grep -q blue colour || ! grep -q saved", "--", "sh", "-e", "save.sh"},
		}
	}
}

var (
	//go:embed testdata/ring.c
	ringSource string
	//go:embed testdata/store.c
	storeSource string
)

// threads generates a correct program whose threads pass a token around a ring.
func threads(r *rand.Rand) generator {
	return func(bool) program {
		return program{
			kind: "threads", needs: []string{"cc", "--version"}, provable: true, files: map[string]string{"ring.c": ringSource},
			build: fmt.Sprintf("cc -pthread -o ring ring.c -DTHREADS=%d -DROUNDS=%d -DPAUSE=%d -DUSE_%s",
				2+r.IntN(3), 1+r.IntN(100), pick(r, 0, 1000, 20_000), pick(r, "SEMAPHORE", "CONDITION", "PIPE")),
			args: strings.Fields("--runs 3 -- ./ring"),
		}
	}
}

// store generates a server with one file for each key. A faulty one never syncs, or crashes.
func store(r *rand.Rand) generator {
	return func(faulty bool) program {
		bug := "CORRECT"
		if faulty {
			bug = pick(r, "NO_SYNC", "CRASH")
		}
		return program{
			kind: "store", needs: []string{"cc", "--version"}, faulty: faulty, certain: bug == "CRASH", build: "cc -o kv store.c -D" + bug,
			files: map[string]string{"store.c": storeSource, "kv.yaml": "program: ./kv\nrun: [$DATA]\nport: 8080\nnodes: 1\nhttp: {read: GET /$KEY, write: PUT /$KEY/$VALUE}\n"},
			args:  strings.Fields("kv.yaml --cluster sim --runs 2 --run-time 8s --rate 20 --workloads durability --nemesis power"),
		}
	}
}
