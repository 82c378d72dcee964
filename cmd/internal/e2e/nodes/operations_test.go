package nodes

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/history"
	"rift/harness/need"
	"rift/harness/sim/native"
	"rift/internal/systemfile"
)

// These tests use own operations and checks on testdata/own/bank.py.

const (
	oneBank = "program: ./bank.py\nnodes: 1\nport: 8080\noptions: {mistake: none}\n"
	// payment is an operation that the bank refuses now and then.
	payment     = "  pay: {post: /pay/$ORDER, args: {order: unique}, fail: [402], retry: true}\n"
	checkedBank = oneBank + "operations:\n" + payment + `  transfer: {post: /transfer/$FROM/$TO, args: {from: 1..2, to: ["1", "2"]}}
  balance: {get: /balance/$OF, args: {of: 1..2}}
  issue: {post: /issue/$OWNER, args: {owner: unique}, value: .id}
  owner: {get: /owner/$CARD, args: {card: result of issue, owner: owner of issue}}
checks:
  charged: {once: pay, get: /charges}
  conserved: {total: unchanged, get: /balances, when: always}
  solvent: {empty: true, get: /overdrawn, when: end}
  current:
    model: |
      def transfer(state, args):
          state[str(args["from"])] = state.get(str(args["from"]), 50) - 1
          state[args["to"]] = state.get(args["to"], 50) + 1
      def balance(state, args):
          return state.get(str(args["of"]), 50)
      def owner(state, args):
          return args["owner"]
`
	// twoBanks has a gateway that sends a payment to the ledger again after an error.
	twoBanks = `options: {mistake: none}
roles:
  ledger: {program: ./bank.py, nodes: 1, port: 8080}
  gateway: {program: ./bank.py, nodes: 1, port: 8080, env: {ROLE: gateway}}
operations:
  pay: {post: /pay/$ORDER, args: {order: unique}}
checks:
  charged: {once: pay, get: /charges, role: ledger}
`
)

// bankFile returns a system file with some text. Beside it are bank.py, and executable files with
// the given names and contents.
func bankFile(t *testing.T, text string, files ...string) string {
	t.Helper()
	need.Program(t, "/usr/bin/python3")
	dir := t.TempDir()
	for pair := range slices.Chunk(append(files, "bank.yaml", text, "bank.py", e2e.Read(t, "testdata/own/bank.py")), 2) {
		path := filepath.Join(dir, pair[0])
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(pair[1]), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return filepath.Join(dir, "bank.yaml")
}

// runOwn runs a short test without faults, unless args name some. It checks the exit code and the
// output, and returns the run directory. The command is sim or run.
func runOwn(t *testing.T, command, file string, want int, mention string, args ...string) (dir string) {
	t.Helper()
	store, all := t.TempDir(), []string{command, file, "--seed", "1", "--time", "3s", "--rate", "50", "--concurrency", "4"}
	if command == "sim" {
		need.Machine(t, native.Able(t.Context()))
	} else {
		need.Root(t, "a cluster of real nodes")
		all = append(all, "--cluster", "local")
	}
	if !slices.Contains(args, "--plan") && !slices.Contains(args, "--nemesis") {
		all = append(all, "--nemesis", "none")
	}
	code, out := e2e.Output(t, slices.Concat(all, args, []string{"--store", store})...)
	if code != want || !strings.Contains(strings.Join(strings.Fields(out), " "), mention) {
		t.Fatalf("exit code %d, want %d and %q:\n%s", code, want, mention, out)
	}
	return filepath.Join(store, "latest")
}

func TestEachKindOfCheckFindsItsMistake(t *testing.T) {
	t.Parallel()
	file := bankFile(t, checkedBank)
	for mistake, says := range map[string]string{
		"none":      "pay requests took effect exactly once",
		"twice":     "took effect 2 times",
		"refused":   "was refused, but took effect",
		"lost":      "but had no effect",
		"leak":      "instead of 100",
		"overdrawn": "The check solvent failed",
		"stale":     "check-current",
	} {
		t.Run(mistake, func(t *testing.T) {
			want := e2e.ExitValid
			if mistake != "none" {
				want = e2e.ExitInvalid
				need.Full(t)
			}
			t.Parallel()
			runOwn(t, "sim", file, want, says, "--set", "mistake="+mistake)
		})
	}
}

func TestARequestIsSentAgainAfterAnUnknownOutcome(t *testing.T) {
	need.Full(t)
	t.Parallel()
	bank := bankFile(t, oneBank+"operations:\n"+payment+"checks: {charged: {once: pay, get: /charges}}\n")
	plan := e2e.File(t, "lose.plan", "at 500ms partition clients cut=answers for 1s\n")
	runOwn(t, "sim", bank, e2e.ExitValid, "exactly once", "--plan", plan, "--op-timeout", "300ms", "--time", "4s")
	runOwn(t, "sim", bank, e2e.ExitInvalid, "took effect 2 times", "--plan", plan, "--op-timeout", "300ms", "--set", "mistake=forgetful")
}

func TestAFailureOfOwnOperationsReplaysAndShrinks(t *testing.T) {
	need.Full(t)
	t.Parallel()
	dir, store := runOwn(t, "sim", bankFile(t, checkedBank), e2e.ExitInvalid, "took effect 2 times", "--set", "mistake=twice"), t.TempDir()
	if code, out := e2e.Output(t, "replay", dir, "--store", store); code != e2e.ExitInvalid || !strings.Contains(out, "byte-identical") {
		t.Errorf("replay: exit code %d\n%s", code, out)
	}
	if code, out := e2e.Output(t, "check", dir); code != e2e.ExitInvalid || !strings.Contains(out, "took effect 2 times") {
		t.Errorf("check: exit code %d\n%s", code, out)
	}
	if _, out := e2e.Output(t, "shrink", dir, "--store", store); !strings.Contains(out, `{"order":1000`) {
		t.Errorf("the shrunk steps lack the operation:\n%s", out)
	}
}

func TestABrokenCheckIsNoVerdict(t *testing.T) {
	need.Full(t)
	t.Parallel()
	for name, c := range map[string]struct {
		check string
		code  int
		says  string
	}{
		"holds":        {`{run: 'grep -q "\"f\":\"pay\"" && echo ok'}`, e2e.ExitValid, "held"},
		"on a node":    {`{run: 'echo "violation: on $NAME"', role: bank}`, e2e.ExitInvalid, "failed"},
		"crashes":      {`{run: 'echo its last words; exit 1'}`, e2e.ExitFailed, "its last words"},
		"nonsense":     {`{run: echo perhaps}`, e2e.ExitFailed, "perhaps"},
		"hangs":        {`{run: sleep 1000, within: 1s}`, e2e.ExitFailed, "did not exit in time"},
		"cannot tell":  {`{run: 'echo "unknown: no data"', within: 1s}`, e2e.ExitUnknown, "never ran"},
		"wrong values": {`{total: 1, get: /charges, value: .sum}`, e2e.ExitFailed, "no value at .sum"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			text := "roles: {bank: {program: ./bank.py, nodes: 1, port: 8080}}\noperations:\n" + payment + "checks: {mine: " + c.check + "}\n"
			runOwn(t, "sim", bankFile(t, text), c.code, c.says)
		})
	}
	runOwn(t, "sim", bankFile(t, oneBank+"operations:\n"+payment), e2e.ExitUnknown, "has no checks")
}

func TestAClientProgramPerformsOwnOperations(t *testing.T) {
	need.Full(t)
	t.Parallel()
	const client = `import json, os, sys, urllib.request
for line in sys.stdin:
    op = json.loads(line)
    path = "/charges" if op["f"] == "charges" else "/pay/%d" % (op["value"]["order"] * 7 + 1)
    body = urllib.request.urlopen("http://" + os.environ["ADDRESS"] + path).read()
    print(json.dumps({"type": "ok", "value": [n // 7 for n in json.loads(body)] if body else None}), flush=True)
`
	bank := bankFile(t, oneBank+"client: /usr/bin/python3 -IS client.py\noperations: {pay: {args: {order: unique}}}\n"+
		"checks: {charged: {once: pay, function: charges}}\n", "client.py", client)
	runOwn(t, "sim", bank, e2e.ExitValid, "exactly once")
	runOwn(t, "sim", bank, e2e.ExitInvalid, "took effect 2 times", "--set", "mistake=twice")
}

func TestTheClientCheckTriesOwnOperations(t *testing.T) {
	need.Root(t, "a cluster of real nodes")
	t.Parallel()
	code, out := e2e.Output(t, "client", bankFile(t, checkedBank), "--check", "--cluster", "local")
	if code != e2e.ExitValid || !strings.Contains(out, `✓ owner {"card":"card-0"`) || !strings.Contains(out, "workloads: operations") {
		t.Errorf("exit code %d\n%s", code, out)
	}
	code, out = e2e.Output(t, "client", bankFile(t, oneBank+"operations: {owner: POST /owner/nobody}\n"), "--check", "--cluster", "local")
	if code != e2e.ExitInvalid || !strings.Contains(out, "✗ owner") {
		t.Errorf("an operation that fails: exit code %d\n%s", code, out)
	}
}

func TestALostResponseIsExplained(t *testing.T) {
	need.Full(t)
	t.Parallel()
	const story = `while n2 (gateway) was serving the operation, the response to "POST /pay/#" was lost, and n2 (gateway) sent "POST /pay/#" again`
	plan := e2e.File(t, "lose.plan", "at 500ms on response:POST close-connections one mode=message for 300ms\n")
	for _, command := range []string{"sim", "run"} {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			runOwn(t, command, bankFile(t, twoBanks), e2e.ExitInvalid, story, "--plan", plan, "--set", "mistake=retry", "--op-timeout", "30s")
		})
	}
}

func TestAMessageSweepFindsARetry(t *testing.T) {
	need.Full(t)
	t.Parallel()
	bank, sweep := bankFile(t, twoBanks), []string{"--nemesis", "message-sweep", "--time", "20s", "--rate", "25", "--concurrency", "12"}
	runOwn(t, "sim", bank, e2e.ExitInvalid, "took effect 2 times", append(sweep, "--set", "mistake=retry")...)
	dir := runOwn(t, "sim", bank, e2e.ExitValid, "exactly once", sweep...)
	if seen := history.LoadRecords(dir).Requests; len(seen) != 1 || seen[0].Name != "POST /pay/#" || len(seen[0].Tried) < 4 {
		t.Errorf("the sweep has tried %+v", seen)
	}
}

func TestNoFaultHitsAnExemptRole(t *testing.T) {
	need.Full(t)
	t.Parallel()
	dir := runOwn(t, "sim", bankFile(t, twoBanks+"exempt: [ledger]\n"), e2e.ExitValid, "exactly once", "--nemesis", "kill,pause", "--time", "20s", "--rate", "10")
	for _, e := range history.LoadRecords(dir).Evidence {
		if slices.Contains(e.Nodes, "n1") {
			t.Errorf("the ledger was hit: %s", e.Summary)
		}
	}
}

func TestTheSampleApplicationsCanBeRead(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/applications")); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "outbox/outbox"), nil, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"payments", "outbox", "cache", "lock", "jobs"} {
		if f, err := systemfile.Read(filepath.Join(dir, name+".yaml")); err != nil || len(f.Checks) == 0 {
			t.Errorf("%s: %d checks, %v", name, len(f.Checks), err)
		}
	}
}
