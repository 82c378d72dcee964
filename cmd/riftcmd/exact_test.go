package riftcmd

import (
	"debug/elf"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
	"rift/harness/sim/native"
	"rift/reports"
)

// These tests simulate unmodified programs.

// tutorialStore copies the store of docs/start/your-store.md with some replacements, and returns
// its system file.
func tutorialStore(t *testing.T, replace ...string) (file string) {
	t.Helper()
	need.Program(t, "/usr/bin/python3")
	need.Machine(t, native.Able(t.Context()))
	dir := t.TempDir()
	for _, name := range []string{"kv.py", "kv.yaml"} {
		file = filepath.Join(dir, name)
		text := strings.NewReplacer(replace...).Replace(read(t, filepath.Join(repository, "docs/examples/store", name)))
		if err := os.WriteFile(file, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return file
}

// simulatePlan simulates a plan, checks the exit code, and returns the run's directory.
func simulatePlan(t *testing.T, want int, plan string, args ...string) (dir string) {
	t.Helper()
	store := t.TempDir()
	path := filepath.Join(store, "plan")
	if err := os.WriteFile(path, []byte(plan), 0o600); err != nil {
		t.Fatal(err)
	}
	expect(t, want, "", slices.Concat([]string{"sim", "--seed", "1", "--plan", path, "--store", store}, args)...)
	dir, err := filepath.EvalSymlinks(filepath.Join(store, "latest"))
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// expect runs rift, and checks its exit code and a part of its output.
func expect(t *testing.T, want int, mention string, args ...string) {
	t.Helper()
	if code, out, errOut := process(t, args...); code != want || !strings.Contains(out+errOut, mention) {
		t.Fatalf("rift %s: exit %d, want %d and %q\n%s\n%s", strings.Join(args, " "), code, want, mention, out, errOut)
	}
}

const powerCut = "at 1s power one loss=all for 200ms\n"

// briefly returns the arguments of a short test that notices every lost write.
func briefly(file string) []string { return []string{file, "--workload", "durability", "--time", "2s"} }

func TestASimulatedFailureIsRepeatedAndExamined(t *testing.T) {
	need.Full(t)
	t.Parallel()
	dir := simulatePlan(t, exitInvalid, powerCut, briefly(tutorialStore(t))...)
	if _, err := os.Stat(filepath.Join(dir, native.TapeFile)); err == nil {
		t.Error("the run has kept its tape, which may have secrets")
	}
	for _, want := range []string{"a second run of the seed made the same system calls", `"name":"404 Not Found","op":`, `"call":"write","file":"log"`} {
		if !strings.Contains(read(t, filepath.Join(dir, history.ReportFile)), want) {
			t.Errorf("the report lacks %q", want)
		}
	}
	moved := filepath.Join(t.TempDir(), "moved")
	if err := os.Rename(dir, moved); err != nil {
		t.Fatal(err)
	}
	expect(t, exitInvalid, "byte-identical", "replay", moved, "--store", t.TempDir())
	expect(t, exitUsage, "the run ended after", "replay", moved, "--stop-at", "1h")
	expect(t, exitValid, "gdb ", "replay", moved, "--stop-at", "900ms")
	state := filepath.Join(moved, "stopped-0.900000s", "n1")
	if log, threads := read(t, filepath.Join(state, "data/log")), read(t, filepath.Join(state, "threads.txt")); log == "" || !regexp.MustCompile(`(?s)recvfrom\(.*/data/log\n`).MatchString(threads) {
		t.Errorf("the store's log is %q, and its threads are\n%s", log, threads)
	}
	cores, _ := filepath.Glob(filepath.Join(state, "*core*"))
	if len(cores) != 1 {
		t.Fatalf("core files: %q", cores)
	}
	core, err := elf.Open(cores[0])
	if err != nil || core.Type != elf.ET_CORE || core.Close() != nil {
		t.Errorf("the core file: %v", err)
	}
}

func TestAReplayNamesTheFileOfThisMachineThatDiffers(t *testing.T) {
	need.Full(t)
	t.Parallel()
	// The store's directory is at its own path too.
	file := tutorialStore(t)
	settings, program := filepath.Join(filepath.Dir(file), "settings"), filepath.Join(filepath.Dir(file), "kv.py")
	write := func(path, text string) {
		if err := errors.Join(os.WriteFile(path, []byte(text), 0o755), os.Chtimes(path, time.Unix(1e9, 0), time.Unix(1e9, 0))); err != nil {
			t.Fatal(err)
		}
	}
	write(program, strings.Replace(read(t, program), "import sys\n", fmt.Sprintf("import sys, time\ntime.sleep(float(open(%q + 'ings').read()))\n", strings.TrimSuffix(settings, "ings")), 1))
	write(settings, "0.01")
	dir := simulatePlan(t, exitInvalid, powerCut, briefly(file)...)
	write(settings, "0.125")
	expect(t, exitInvalid, "such as "+settings+", and this replay used the saved copies", "replay", dir, "--store", t.TempDir())
	expect(t, exitInvalid, "NOT FIXED", "replay", dir, "--bin", program, "--store", t.TempDir())
	if err := os.Remove(filepath.Join(dir, history.ProgramsDir, "machine.json")); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"these differ from the run: " + settings + " (4 bytes", "first differ at system call"} {
		expect(t, exitInvalid, want, "replay", dir, "--store", t.TempDir())
	}
}

const synced = `log.flush(); __import__("os").fsync(log.fileno())`

// A store that retries a failed msync must first store to the page again, even the same bytes.
func TestOnlyAStoreToAMappedPageUndoesAFailedSync(t *testing.T) {
	need.Full(t)
	const plan = "at 1s disk-error one op=fsync share=0.5 for 600ms\nat 1700ms power one loss=all for 100ms\n"
	const mapped = `import mmap, os
log.truncate(1 << 22)
os.fsync(log.fileno())
log = mmap.mmap(log.fileno(), 0)
def commit(line, again):  # each line has a page of its own
    at = log.tell()
    log.write(page := line.encode().rjust(4096, b"\0"))
    while True:
        try: return log.flush()
        except OSError:
            if again: log[at:at + 4096] = page
`
	for again, want := range map[string]int{"True": exitValid, "False": exitInvalid} {
		t.Run(again, func(t *testing.T) {
			t.Parallel()
			file := tutorialStore(t, "log.seek(0)\n", mapped, "log.read()", `log.read().replace(b"\0", b"").decode()`,
				"log.truncate(complete)", `log.seek(log.rfind(b"\n", 0) + 1)`, `log.write(f"`, `commit(f"`,
				`{value}\n")`, `{value}\n", `+again+")", "        log.flush()", "        pass")
			simulatePlan(t, want, plan, briefly(file)...)
		})
	}
}

func TestSimulatedPowerFailuresLoseOnlyWhatIsNotSynced(t *testing.T) {
	mapped := func(sync string) []string {
		return []string{
			"log.seek(0)\n", "import mmap, os\nlog.truncate(1 << 16)\nos.fsync(log.fileno())\nlog = mmap.mmap(log.fileno(), 0)\n",
			"log.read()", "log.read().decode()", "log.truncate(complete)", "log.seek(complete)",
			`{value}\n")`, `{value}\n".encode())`, "log.flush()", sync,
		}
	}
	for name, c := range map[string]struct {
		changes []string
		want    int
	}{
		"fsync":            {[]string{"log.flush()", synced}, exitValid},
		"mapped":           {mapped("pass"), exitInvalid},
		"mapped and msync": {mapped("log.flush()"), exitValid},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simulatePlan(t, c.want, powerCut, briefly(tutorialStore(t, c.changes...))...)
		})
	}
}

func TestAReplayThatDiffersNamesTheCall(t *testing.T) {
	need.Full(t)
	t.Parallel()
	const printRDRAND = `import ctypes, mmap
page = mmap.mmap(-1, 4096, prot=7)
page.write(bytes.fromhex("480fc7f0c3"))
print("%016x" % ctypes.CFUNCTYPE(ctypes.c_uint64)(ctypes.addressof(ctypes.c_char.from_buffer(page)))(), flush=True)
`
	dir := simulatePlan(t, exitValid, "at 1s pause one for 200ms\n", tutorialStore(t, "import sys\n", "import sys\n"+printRDRAND), "--time", "2s")
	store := filepath.Dir(filepath.Dir(dir))
	expect(t, exitFailed, "write(1) = 17 by python3", "replay", filepath.Join(store, "latest"), "--store", store)
}

func TestASimulatedRunRepeatsWithTheCrashPointsThatItsSoakKnew(t *testing.T) {
	need.Full(t)
	t.Parallel()
	store := t.TempDir()
	process(t, "soak", tutorialStore(t), "--cluster", "sim", "--nemesis", "crash-point:one", "-w", "durability",
		"--run-time", "4s", "--runs", "2", "--jobs", "1", "--seed", "1", "--name", "night", "--store", store)
	record, err := reports.ReadSoak(filepath.Join(store, "night"))
	if err != nil || len(record.Runs) != 2 {
		t.Fatalf("%v: %+v", err, record)
	}
	second := record.Runs[1]
	dir := filepath.Join(store, "night", second.Dir)
	if !strings.Contains(second.Command, filepath.Join(dir, history.KnownPointsFile)) {
		t.Fatalf("the second run knows no crash points: %s", second.Command)
	}
	if _, out, errOut := process(t, "replay", dir, "--store", t.TempDir()); !strings.Contains(out, "byte-identical") {
		t.Errorf("its replay differs:\n%s%s", out, errOut)
	}
	again := t.TempDir()
	process(t, append(strings.Fields(second.Command)[1:], "--store", again)...)
	if read(t, filepath.Join(again, "latest", history.EvidenceFile)) != read(t, filepath.Join(dir, history.EvidenceFile)) {
		t.Errorf("%s has other faults", second.Command)
	}
}

func TestASearchHasNoVerdictOnWhatItCannotSimulate(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := tutorialStore(t, "import sys\n", "import ctypes, sys\nctypes.CDLL(None).msgget(0, 0)\n")
	expect(t, exitFailed, "on n1 uses the system call msgget", "sim", file, "--seeds", "1..1000", "--store", t.TempDir())
}

// TestEveryFaultTakesEffectOnUnmodifiedPrograms also shows that the reference node survives them,
// and that all of them repeat.
func TestEveryFaultTakesEffectOnUnmodifiedPrograms(t *testing.T) {
	need.Machine(t, native.Able(t.Context()))
	need.Full(t)
	for _, faults := range [][]string{
		{
			"kill one", "restart one", "pause one", "freeze one", "hold-thread leader", "cpu one share=0.1",
			"clock one skew=bump offset=1m", "power one loss=all",
		},
		{
			"partition isolate-one", "delay all delay=20ms", "loss all share=0.2", "duplicate all share=0.2", "reorder all share=0.2 hold=10ms",
			"corrupt all share=0.2 checksum=stale", "bandwidth all mbit=0.5", "hold-traffic one", "close-connections one",
		},
		{"disk-slow leader delay=20ms", "after sync:* power one loss=torn-sectors", "transfer any", "leader-kill leader every=2s down=300ms"},
	} {
		t.Run(strings.Fields(faults[0])[0], func(t *testing.T) {
			t.Parallel()
			var plan strings.Builder
			for i, f := range faults {
				fmt.Fprintf(&plan, "at %ds %s for 1s\n", 1+2*i, f)
			}
			dir := simulatePlan(t, exitValid, plan.String(), "--engine", "native", "--bin", built.Program(t, "node"), "--nodes", "3",
				"--rate", "40", "--time", fmt.Sprint(2*len(faults)+2, "s"))
			proven := 0
			for _, e := range history.LoadRecords(dir).Evidence {
				if e.Step == history.StepInject && e.Proven {
					proven++
				}
			}
			if proven != len(faults) {
				t.Errorf("%d of %d faults took effect:\n%s", proven, len(faults), read(t, filepath.Join(dir, history.EvidenceFile)))
			}
			expect(t, exitUnknown, "byte-identical", "replay", dir, "--store", t.TempDir())
		})
	}
}

// TestASilentSegfaultIsAViolation has the store die once, while a fault would excuse a plain exit.
func TestASilentSegfaultIsAViolation(t *testing.T) {
	t.Parallel()
	file := tutorialStore(t, "import threading\n", `import os, threading
if not os.path.exists(sys.argv[2] + "/once"):
    open(sys.argv[2] + "/once", "w").close()
    threading.Timer(1, lambda: os.kill(os.getpid(), 11)).start()
`)
	dir := simulatePlan(t, exitInvalid, "at 100ms disk-slow n1 delay=5ms for 500ms\n", file, "--time", "2s", "--rate", "20")
	expect(t, exitInvalid, "n1 crashed with SIGSEGV (segmentation fault) at 1.0", "check", dir)
}

// TestNodesJoinAfterTheFirstOneLeads has nodes that ask only once to join. The first one admits
// them after a second, or never.
func TestNodesJoinAfterTheFirstOneLeads(t *testing.T) {
	need.Full(t)
	t.Parallel()
	need.Program(t, "/usr/bin/python3")
	need.Machine(t, native.Able(t.Context()))
	const store = `#!/usr/bin/python3
import socket, sys, time
ip, first, admits, born = sys.argv[1], sys.argv[2], sys.argv[3] == "yes", time.time()
def ask(request):
    with socket.create_connection((first, 80)) as c:
        c.sendall(request)
        return c.recv(999)
try: joined = ip != first and b" 200 " in ask(b"GET /join ")
except OSError: joined = False
data, server = {}, socket.create_server((ip, 80))
while True:
    with server.accept()[0] as c:
        request = c.recv(999)
        if not request: continue
        if joined:
            c.sendall(ask(request))
            continue
        leads, (_, f, *args) = ip == first and time.time() > born + 1, request.split()[1].split(b"/")
        status, body = 200, b""
        if f == b"status": body = b'{"leader":"%s"}' % (b"n1" if leads else b"")
        elif f == b"read": status, body = (200, data[args[0]]) if args[0] in data else (404, b"")
        elif not leads or f == b"join" and not admits: status = 503
        elif f == b"write": data[args[0]] = args[1]
        c.sendall(b"HTTP/1.0 %d x\r\n\r\n%s" % (status, body))
`
	const system = `program: ./kv.py
run: [$IP, $FIRST, "%s"]
port: 80
setup-time: 3s
http: {read: GET /read/$KEY, write: {get: /write/$KEY/$VALUE, fail: [503]}, %s}
`
	const view = "view: {get: /status, value: .leader}"
	for _, c := range []struct {
		admits, view string
		code         int
		says         string
	}{
		{"yes", view, exitValid, "linearizable"},
		{"yes", "", exitValid, "linearizable"},
		{"no", view, exitFailed, "n2 and n3 never joined"},
		{"no", "", exitFailed, "n2 and n3 never joined"},
	} {
		dir := t.TempDir()
		for name, text := range map[string]string{"kv.py": store, "kv.yaml": fmt.Sprintf(system, c.admits, c.view)} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755); err != nil {
				t.Fatal(err)
			}
		}
		expect(t, c.code, c.says, "sim", filepath.Join(dir, "kv.yaml"), "--seed", "1", "--time", "1s", "--rate", "150", "--store", dir)
		read(t, filepath.Join(dir, "latest", history.JUnitFile))
	}
}
