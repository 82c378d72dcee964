package simulation

import (
	"debug/elf"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
	"rift/harness/sim/native"
	"rift/reports"
)

// These tests simulate unmodified programs.

func TestASimulatedFailureIsRepeatedAndExamined(t *testing.T) {
	need.Full(t)
	t.Parallel()
	dir := e2e.SimulatePlan(t, e2e.ExitInvalid, e2e.PowerCut, e2e.Briefly(e2e.TutorialStore(t))...)
	if _, err := os.Stat(filepath.Join(dir, native.TapeFile)); err == nil {
		t.Error("the run has kept its tape, which may have secrets")
	}
	for _, want := range []string{"a second run of the seed made the same system calls", `"name":"404 Not Found","op":`, `"call":"write","file":"log"`} {
		if !strings.Contains(e2e.Read(t, filepath.Join(dir, history.ReportFile)), want) {
			t.Errorf("the report lacks %q", want)
		}
	}
	moved := filepath.Join(t.TempDir(), "moved")
	if err := os.Rename(dir, moved); err != nil {
		t.Fatal(err)
	}
	e2e.Expect(t, e2e.ExitInvalid, "byte-identical", "replay", moved, "--store", t.TempDir())
	e2e.Expect(t, e2e.ExitUsage, "the run ended after", "replay", moved, "--stop-at", "1h")
	stopped := regexp.MustCompile(`each node in (\S+)`).FindStringSubmatch(e2e.Expect(t, e2e.ExitValid, "gdb ", "replay", moved, "--stop-at", "900ms"))[1]
	defer os.RemoveAll(stopped)
	if info, err := os.Stat(stopped); err != nil || info.Mode().Perm() != 0o700 || strings.HasPrefix(stopped, filepath.Dir(moved)) {
		t.Errorf("%s has the nodes' memory, but is among the results or not private (%v)", stopped, err)
	}
	state := filepath.Join(stopped, "n1")
	if log, threads := e2e.Read(t, filepath.Join(state, "data/log")), e2e.Read(t, filepath.Join(state, "threads.txt")); log == "" || !regexp.MustCompile(`(?s)recvfrom\(.*/data/log\n`).MatchString(threads) {
		t.Errorf("the store's log is %q, and its threads are\n%s", log, threads)
	}
	cores, _ := filepath.Glob(filepath.Join(state, "*core*"))
	if len(cores) != 1 {
		t.Fatalf("core files: %q", cores)
	}
	if info, err := os.Stat(cores[0]); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("others may read %s (%v)", cores[0], err)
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
	file := e2e.TutorialStore(t)
	settings, program := filepath.Join(filepath.Dir(file), "settings"), filepath.Join(filepath.Dir(file), "kv.py")
	write := func(path, text string) {
		if err := errors.Join(os.WriteFile(path, []byte(text), 0o755), os.Chtimes(path, time.Unix(1e9, 0), time.Unix(1e9, 0))); err != nil {
			t.Fatal(err)
		}
	}
	write(program, strings.Replace(e2e.Read(t, program), "import sys\n", fmt.Sprintf("import sys, time\ntime.sleep(float(open(%q + 'ings').read()))\n", strings.TrimSuffix(settings, "ings")), 1))
	write(settings, "0.01")
	dir := e2e.SimulatePlan(t, e2e.ExitInvalid, e2e.PowerCut, e2e.Briefly(file)...)
	write(settings, "0.125")
	e2e.Expect(t, e2e.ExitInvalid, "such as "+settings+", and this replay used the saved copies", "replay", dir, "--store", t.TempDir())
	e2e.Expect(t, e2e.ExitInvalid, "NOT FIXED", "replay", dir, "--bin", program, "--store", t.TempDir())
	if err := os.Remove(filepath.Join(dir, history.ProgramsDir, "machine.json")); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"these differ from the run: " + settings + " (4 bytes", "first differ at system call"} {
		e2e.Expect(t, e2e.ExitInvalid, want, "replay", dir, "--store", t.TempDir())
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
	for again, want := range map[string]int{"True": e2e.ExitValid, "False": e2e.ExitInvalid} {
		t.Run(again, func(t *testing.T) {
			t.Parallel()
			file := e2e.TutorialStore(t, "log.seek(0)\n", mapped, "log.read()", `log.read().replace(b"\0", b"").decode()`,
				"log.truncate(complete)", `log.seek(log.rfind(b"\n", 0) + 1)`, `log.write(f"`, `commit(f"`,
				`{value}\n")`, `{value}\n", `+again+")", "        log.flush()", "        pass")
			e2e.SimulatePlan(t, want, plan, e2e.Briefly(file)...)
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
		"fsync":            {[]string{"log.flush()", synced}, e2e.ExitValid},
		"mapped":           {mapped("pass"), e2e.ExitInvalid},
		"mapped and msync": {mapped("log.flush()"), e2e.ExitValid},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e2e.SimulatePlan(t, c.want, e2e.PowerCut, e2e.Briefly(e2e.TutorialStore(t, c.changes...))...)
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
	dir := e2e.SimulatePlan(t, e2e.ExitValid, "at 1s pause one for 200ms\n", e2e.TutorialStore(t, "import sys\n", "import sys\n"+printRDRAND), "--time", "2s")
	store := filepath.Dir(filepath.Dir(dir))
	e2e.Expect(t, e2e.ExitFailed, "write(1) = 17 by python3", "replay", filepath.Join(store, "latest"), "--store", store)
}

func TestASimulatedRunRepeatsWithTheCrashPointsThatItsSoakKnew(t *testing.T) {
	need.Full(t)
	t.Parallel()
	store := t.TempDir()
	e2e.Rift(t, "soak", e2e.CrashStore(t, "log", "none"), "--cluster", "sim", "--nemesis", "crash-point:one", "-w", "durability",
		"--run-time", "4s", "--runs", "2", "--jobs", "1", "--seed", "1", "--name", "night", "--store", store)
	record, err := reports.ReadSoak(filepath.Join(store, "night"))
	if err != nil || len(record.Runs) != 2 {
		t.Fatalf("%v: %+v", err, record)
	}
	second := record.Runs[1]
	dir := filepath.Join(store, "night", second.Dir)
	if len(history.LoadRecords(dir).Test.KnownPoints) == 0 {
		t.Fatalf("the second run knows no crash points: %s", second.Command)
	}
	if _, out, errOut := e2e.Rift(t, "replay", dir, "--store", t.TempDir()); !strings.Contains(out, "byte-identical") {
		t.Errorf("its replay differs:\n%s%s", out, errOut)
	}
	again := t.TempDir()
	e2e.Rift(t, append(strings.Fields(second.Command)[1:], "--store", again)...)
	if e2e.Read(t, filepath.Join(again, "latest", history.EvidenceFile)) != e2e.Read(t, filepath.Join(dir, history.EvidenceFile)) {
		t.Errorf("%s has other faults", second.Command)
	}
}

func TestASearchHasNoVerdictOnWhatItCannotSimulate(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := e2e.TutorialStore(t, "import sys\n", "import ctypes, sys\nctypes.CDLL(None).msgget(0, 0)\n")
	e2e.Expect(t, e2e.ExitFailed, "on n1 uses the system call msgget", "sim", file, "--seeds", "1..1000", "--store", t.TempDir())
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
			dir := e2e.SimulatePlan(t, e2e.ExitValid, plan.String(), "--engine", "native", "--bin", built.Program(t, "node"), "--nodes", "3",
				"--rate", "40", "--time", fmt.Sprint(2*len(faults)+2, "s"))
			proven := 0
			for _, e := range history.LoadRecords(dir).Evidence {
				if e.Step == history.StepInject && e.Proven {
					proven++
				}
			}
			if proven != len(faults) {
				t.Errorf("%d of %d faults took effect:\n%s", proven, len(faults), e2e.Read(t, filepath.Join(dir, history.EvidenceFile)))
			}
			e2e.Expect(t, e2e.ExitUnknown, "byte-identical", "replay", dir, "--store", t.TempDir())
		})
	}
}

// TestASilentSegfaultIsAViolation has the store die once, while a fault would excuse a plain exit.
func TestASilentSegfaultIsAViolation(t *testing.T) {
	t.Parallel()
	file := e2e.TutorialStore(t, "import threading\n", `import os, threading
if not os.path.exists(sys.argv[2] + "/once"):
    open(sys.argv[2] + "/once", "w").close()
    threading.Timer(1, lambda: os.kill(os.getpid(), 11)).start()
`)
	dir := e2e.SimulatePlan(t, e2e.ExitInvalid, "at 100ms disk-slow n1 delay=5ms for 500ms\n", file, "--time", "2s", "--rate", "20")
	e2e.Expect(t, e2e.ExitInvalid, "n1 crashed with SIGSEGV (segmentation fault) at 1.0", "check", dir)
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
		{"yes", view, e2e.ExitValid, "linearizable"},
		{"yes", "", e2e.ExitValid, "linearizable"},
		{"no", view, e2e.ExitFailed, "n2 and n3 never joined"},
		{"no", "", e2e.ExitFailed, "n2 and n3 never joined"},
	} {
		dir := t.TempDir()
		for name, text := range map[string]string{"kv.py": store, "kv.yaml": fmt.Sprintf(system, c.admits, c.view)} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755); err != nil {
				t.Fatal(err)
			}
		}
		e2e.Expect(t, c.code, c.says, "sim", filepath.Join(dir, "kv.yaml"), "--seed", "1", "--time", "1s", "--rate", "150", "--store", dir)
		e2e.Read(t, filepath.Join(dir, "latest", history.JUnitFile))
	}
}
