package commands

import (
	"flag"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"rift/cmd/internal/e2e"
	"rift/harness/need"
)

// These tests check that a soak finds each cause of a flaky test, and says what it is.

var allRaces = flag.Bool("all-races", false, "let TestTextbookRaces try all of them")

var textbookRaces = strings.Fields(`lock_order check_then_act lost_update lost_signal lazy_init early_publication
	changed_during_iteration wait_without_loop use_after_close torn_pair`)

// untilFailure soaks a command until it has failed, and returns its details, in which that failure
// has been shrunk.
func untilFailure(t *testing.T, store string, command ...string) (out string) {
	t.Helper()
	const step, most = 20, 1000
	for runs := step; runs <= most; runs += max(step, runs/2) {
		var code int
		if code, out, _ = e2e.Rift(t, append(soakOf(store, "--resume", "--name", "race", "--runs", strconv.Itoa(runs), "--"), command...)...); code == e2e.ExitInvalid {
			return e2e.Details(t, out)
		}
	}
	t.Fatalf("%q has not failed:\n%s", command, out)
	return ""
}

// cpuTime returns that of this process and of the children that it has waited for.
func cpuTime() (sum time.Duration) {
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var u syscall.Rusage
		_ = syscall.Getrusage(who, &u) // the arguments are valid
		sum += time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	return sum
}

func TestTextbookRaces(t *testing.T) {
	need.Full(t)
	sources, err := filepath.Abs("testdata/races")
	if err != nil {
		t.Fatal(err)
	}
	classes, names := t.TempDir(), textbookRaces[:1]
	if *allRaces {
		names = textbookRaces
	}
	if out, err := exec.Command(need.Program(t, "javac"), "-d", classes, sources+"/Races.java").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for file, command := range map[string][]string{
		"races.py":   {"--", need.Program(t, "/usr/bin/python3"), "-S", sources + "/races.py"},
		"Races.java": {"--", need.Program(t, "java"), "-cp", classes, "Races"},
	} {
		for _, name := range names {
			t.Run(file+"/"+name, func(t *testing.T) {
				store, line := e2e.InProject(t, nil), `\(`+regexp.QuoteMeta(file)+`:\d+\)`
				began := cpuTime()
				out := untilFailure(t, store, append(command[1:], name)...)
				t.Logf("found and shrunk in %.0f CPU seconds: %s", (cpuTime() - began).Seconds(), regexp.MustCompile(`Flaky test.*`).FindString(out))
				if !regexp.MustCompile(`waited .* in .*`+line).MatchString(out) && !strings.Contains(out, "needs no delay") {
					t.Errorf("no line is named in\n%s", out)
				}
				if name == "lock_order" && !regexp.MustCompile(`2 threads wait in \S*transfer `+line+`|(?s:A thread waits in \S*transfer .*){2}`).MatchString(out) {
					t.Errorf("the threads' places are not in\n%s", out)
				}
				e2e.Match(t, e2e.ExitValid, append(append(soakOf(store, "--runs", "30"), command...), name, "correct"))
			})
		}
	}
}

func TestASoakFindsARaceBetweenTwoLinesOfPython(t *testing.T) {
	need.Full(t)
	store := e2e.InProject(t, map[string]string{"seats.py": `import threading
free, booked = [1], []
def book():
    if free:
        booked.append(1)
        free.clear()
threads = [threading.Thread(target=book) for _ in range(2)]
[t.start() for t in threads], [t.join() for t in threads]
assert booked == [1]
`})
	out := untilFailure(t, store, need.Program(t, "/usr/bin/python3"), "-S", "seats.py")
	if !regexp.MustCompile(`Flaky test: python3, code 1.* \(race\)\n.*waited .* in book \(seats.py:[56]\)`).MatchString(out) {
		t.Errorf("the line is not named in\n%s", out)
	}
}

// Before Python 3.11, a hook for lines can undo another thread's assignment to a shared variable.
func TestPythonsHooksKeepACorrectProgramCorrect(t *testing.T) {
	store := e2e.InProject(t, map[string]string{"count.py": `import threading
def main():
    lock, total, done = threading.Lock(), 0, False
    def add():
        nonlocal total, done
        for _ in range(5):
            with lock:
                total += 1
        done = True
    threads = [threading.Thread(target=add) for _ in range(2)]
    [t.start() for t in threads]
    while not done:  # without a system call
        pass
    [t.join() for t in threads]
    assert total == 10
main()
`})
	e2e.Match(t, e2e.ExitValid, soakOf(store, "--runs", "8", "--", need.Program(t, "/usr/bin/python3"), "-S", "count.py"))
}

func TestASoakSplitsPlainAccessesToMemory(t *testing.T) {
	need.Full(t)
	const source = `#include <assert.h>
#include <pthread.h>
volatile int x, y;
int count;
void *work(void *arg) {
	WORK;
	return arg;
}
int main(void) {
	pthread_t a, b;
	pthread_create(&a, 0, work, 0), pthread_create(&b, 0, work, 0);
	int seen = y - x;
	pthread_join(a, 0), pthread_join(b, 0);
	assert(CHECK);
}
`
	for name, c := range map[string]struct{ work, check, says string }{
		"an increment":        {"count++", "count == 2", "between the read and the write of an update|at its start"},
		"two writes":          {"x = 1, y = 1", "seen == 0", "between two accesses to memory"},
		"an atomic increment": {"__atomic_fetch_add(&count, 1, __ATOMIC_RELAXED)", "count == 2", ""},
	} {
		t.Run(name, func(t *testing.T) {
			program := filepath.Join(t.TempDir(), "race")
			cc := exec.Command(need.Program(t, "cc"), "-O2", "-g", "-pthread", "-x", "c", "-o", program, "-")
			cc.Stdin = strings.NewReader(strings.NewReplacer("WORK", c.work, "CHECK", c.check).Replace(source))
			if out, err := cc.CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			if store := e2e.InProject(t, nil); c.says == "" {
				e2e.Match(t, e2e.ExitValid, soakOf(store, "--runs", "100", "--", program))
			} else if out := untilFailure(t, store, program); !regexp.MustCompile(c.says).MatchString(out) {
				t.Errorf("no %s in\n%s", c.says, out)
			}
		})
	}
}

func TestASoakVariesTheSurroundings(t *testing.T) {
	need.Full(t)
	tests := map[string]string{"go.mod": goModule, "a_test.go": `package demo
import ("net"; "os"; "testing"; "time")
var prepared bool
func TestPrepare(t *testing.T) { prepared = true }
func TestUse(t *testing.T) { if !prepared { t.Fatal("too early") } }
func TestStamp(t *testing.T) { if time.Now().Unix() != time.Now().Unix() { t.Fatal("another second") } }
func TestZone(t *testing.T) { if os.Getenv("TZ") != "" && os.Getenv("TZ") != "UTC" { t.Fatal("abroad") } }
func TestFiles(t *testing.T) {
	dir := t.TempDir()
	os.Mkdir(dir+"/1", 0o700); os.Mkdir(dir+"/2", 0o700)
	f, _ := os.Open(dir)
	if names, _ := f.Readdirnames(0); names[0] != "1" { t.Fatal(names) }
}
func freePort() string { l, _ := net.Listen("tcp", "127.0.0.1:0"); defer l.Close(); return l.Addr().String() }
func TestPorts(t *testing.T) { if freePort() == freePort() { t.Fatal("the same") } }
`}
	store := e2e.InProject(t, tests)
	out := e2e.Match(t, e2e.ExitInvalid, soakAtAnyTime(store, "--runs", "40", "--", "go", "test", "."),
		`Flaky test: TestUse`, `Flaky test: TestStamp`, `Flaky test: TestZone`, `Flaky test: TestFiles`, `Flaky test: TestPorts`)
	for test, cause := range map[string]string{
		"TestUse": "order of tests", "TestStamp": "time of day", "TestZone": "time zone", "TestFiles": "order of files", "TestPorts": "reused port",
	} {
		if !regexp.MustCompile(`Flaky test: ` + test + ` in \S+ \(` + cause + `\)`).MatchString(out) {
			t.Errorf("%s is not blamed on the %s in\n%s", test, cause, out)
		}
	}

	t.Setenv("TZ", "UTC") // what the user has chosen stays
	e2e.Match(t, e2e.ExitValid, soakAtAnyTime(store, "--runs", "20", "--date", "2030-06-15", "--", "go", "test", "-shuffle=off", "-run", "Prepare|Use|Stamp|Zone", "."))
}

func TestASoakShufflesPytestsTests(t *testing.T) {
	need.Full(t)
	store := e2e.InProject(t, map[string]string{"test_a.py": `import pytest
done = []
@pytest.mark.parametrize("n", range(5))
def test_step(n):
    done.append(n)
    assert done == sorted(done)
`})
	e2e.Match(t, e2e.ExitInvalid, soakOf(store, "--runs", "6", "--", need.Program(t, "pytest-3"), "-qx"), `Flaky test: test_a.test_step\[\d\] \(order of tests\)`)
}

func TestFindingsOfGoTests(t *testing.T) {
	need.Full(t)
	store := e2e.InProject(t, map[string]string{"sub/go.mod": goModule, "sub/a_test.go": `package demo
import ("math/rand"; "testing"; "time")
func TestHang(t *testing.T) {
	go func() { for range time.Tick(time.Minute) {} }()
	if rand.Intn(3) == 0 {
		<-make(chan int)
	}
}
func TestLeak(t *testing.T) {
	done := make(chan int)
	go func() { done <- 1 }()
	go time.Sleep(time.Hour)
}
func TestLimit(t *testing.T) {
	done := make(chan int, 1)
	go func() { done <- 1 }()
	select {
	case <-done:
	case <-time.After(20 * time.Millisecond):
		t.Fatal("too slow")
	}
}
func TestRace(t *testing.T) {
	n, done := 0, make(chan int)
	for range 2 { go func() { n++; done <- 1 }() }
	<-done; <-done
	if n != 2 { t.Fatal(n) }
}
`})
	e2e.Match(t, e2e.ExitInvalid, soakOf(store, "--runs", "6", "--", "go", "test", "-C", "sub", "-run", "Hang", "."),
		`A goroutine waits in demo.TestHang \(a_test.go:6\): chan receive`)
	out := e2e.Match(t, e2e.ExitValid, soakOf(store, "--runs", "2", "--", "go", "-C=sub", "test", "-run", "Leak", "."),
		`A goroutine can never wake in demo.TestLeak.func1 \(a_test.go:11\): chan send`)
	if n := strings.Count(out, "can never wake"); n != 1 {
		t.Errorf("%d leaks are listed in\n%s", n, out)
	}
	e2e.Match(t, e2e.ExitInvalid, soakOf(store, "--runs", "200", "--", "go", "test", "-C", "sub", "-run", "Limit|Race", "."),
		`(?s)TestRace in demo \(race\).*TestLimit in demo \(time limit\)`)
}

func TestASoakReadsTheJUnitReportOfAnyRunner(t *testing.T) {
	need.Full(t)
	store := e2e.InProject(t, map[string]string{"runner": `mkdir -p out; code=0
` + coin + ` && failure='<failure message="unlucky"/>' code=1
echo "<testsuite><testcase classname='A' name='steady'/></testsuite>" >out/A.xml
echo "<testsuite><testcase classname='B' name='coin'>$failure</testcase></testsuite>" >out/B.xml
echo "<testsuite><testcase classname='C' name='broken'><error/></testcase></testsuite>" >out/C.xml
exit 1`})
	e2e.Match(t, e2e.ExitInvalid, soakOf(store, "--runs", "8", "--", "sh", "runner"), `Flaky test: B.coin`, `unlucky`, `Test that always fails: C.broken`)
}

func TestARustTestFindsTheProgramsOfItsCrate(t *testing.T) {
	need.Full(t)
	need.Program(t, "cargo")
	store := e2e.InProject(t, map[string]string{
		"Cargo.toml": "[package]\nname = 'tool'\nversion = '0.1.0'\nedition = '2021'\n", "src/main.rs": "fn main() {}",
		"tests/run.rs": `#[test] fn other() {}
#[test] fn runs() {
	let tool = std::env::current_exe().unwrap().parent().unwrap().with_file_name("tool");
	assert!(std::process::Command::new(tool).status().unwrap().success());
}`,
	})
	e2e.Match(t, e2e.ExitValid, soakOf(store, "--runs", "10", "--", "cargo", "t", "-q"), "of 2 tests")
}
