package riftcmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
)

// TestHistoriesOfOthers checks histories from Jepsen, Maelstrom, Elle and Porcupine, and common
// errors in them.
func TestHistoriesOfOthers(t *testing.T) {
	const written = `{:process 0 :type :invoke :f :write :value %} {:process 0 :type :ok :f :write :value %} `
	const seen = `{:process 1 :type :invoke :f :read :value nil} {:process 1 :type :ok :f :read :value %}`
	both := func(write, read string) string {
		return strings.ReplaceAll(written, "%", write) + strings.ReplaceAll(seen, "%", read)
	}
	for _, c := range []struct {
		name, args, history string
		code                int
		says                string
	}{
		{"an error that is an object", "-w register", both("1", "nil") + ` {:process 2 :type :invoke :f :read} {:process 2 :type :info :f :read :error #object[E 0xf "x"]}`, e2e.ExitInvalid, "acknowledged"},
		{"numbers", "-w register", both("0x10", "16.0"), e2e.ExitValid, ""},
		{"keys", "-w register", `{:process 0 :type :invoke :f :write :key 1 :value 5} {:process 0 :type :ok :f :write} {:process 0 :type :invoke :f :read :key 2} {:process 0 :type :ok :f :read :value nil}`, e2e.ExitValid, "on 2 keys"},
		{"get and put", "-w register", strings.NewReplacer(":read", ":get", ":write", ":put").Replace(both("1", "nil")), e2e.ExitInvalid, ""},
		{"a first value", "-w register --model-arg initial=0", both("1", "0"), e2e.ExitInvalid, "returned 0"},
		{"a first value that is read", "-w register --model-arg initial=0", strings.ReplaceAll(seen, "%", "0"), e2e.ExitValid, ""},
		{"no first value", "-w register", strings.ReplaceAll(seen, "%", "0"), e2e.ExitInvalid, "never written"},
		{"a first value not given", "-w register", strings.ReplaceAll(seen, "%", "0") + both("1", "1"), e2e.ExitInvalid, "add --model-arg initial=0"},
		{"--independent forgotten", "-w register", `{:process 0 :type :invoke :f :read :value [3 nil]} {:process 0 :type :ok :f :read :value [3 9]}`, e2e.ExitUnknown, "add --independent"},
		{"a number read as a text", "-w register", both("4", `"4"`), e2e.ExitUnknown, `4 in a write but "4" in a read`},
		{"a text read as a number", "-w register", both(`"4"`, "4"), e2e.ExitUnknown, `"4" in a write but 4 in a read`},
		{"a text that is another value", "-w register", both("4", `"5"`), e2e.ExitInvalid, ""},
		{"a client that continues", "-w register", `{:process 3 :type :invoke :f :read} {:process 3 :type :info :f :read}` + "\n" + `{:process 3 :type :invoke :f :read}`, e2e.ExitUnknown, "line 2: process 3 continues after the info on line 1"},
		{"an info alone", "-w register", `{:process 3 :type :info :f :log} ` + both("1", "1"), e2e.ExitValid, ""},
		{"a short transaction", "-w rw-register", `{:process 3 :type :invoke :f :txn :value [[:r 1 nil] [:w 2 1]]} {:process 3 :type :ok :f :txn :value [[:r 1 nil]]}`, e2e.ExitUnknown, "has 1 of the 2 operations"},
		{"transactions of other names", "-w list-append", `{:process 3 :type :invoke :f :save :value [[:append 1 1]]} {:process 3 :type :ok :f :save :value [[:append 1 1]]}
{:process 3 :type :invoke :f :look :value [[:r 1 nil]]} {:process 3 :type :ok :f :look :value [[:r 1 []]]}`, e2e.ExitInvalid, ""},
		{"broadcast", "-w set-full", `{:process 0 :type :invoke :f :broadcast :value 1} {:process 0 :type :ok :f :broadcast} {:process 0 :type :invoke :f :read} {:process 0 :type :ok :f :read :value []}`, e2e.ExitInvalid, ""},
		{"a bank's total", "-w bank", `{:process 0 :type :invoke :f :transfer :value {:from 0 :to 1 :amount 5}} {:process 0 :type :ok :f :transfer} {:process 0 :type :invoke :f :read} {:process 0 :type :ok :f :read :value {0 45, 1 5}}
{:process 0 :type :invoke :f :read} {:process 0 :type :ok :f :read :value {0 45, 1 6}}`, e2e.ExitInvalid, "instead of 50"},
		{"nothing", "-w register", "process,type\n0,ok\n", e2e.ExitUnknown, "Found no operations"},
	} {
		args := append(append([]string{"check"}, strings.Fields(c.args)...), e2e.File(t, "history", c.history))
		if code, out, errOut := rift(t, args...); code != c.code || !strings.Contains(out, c.says) {
			t.Errorf("%s: exit %d, %d wanted, with %q\n%s%s", c.name, code, c.code, c.says, out, errOut)
		}
	}
}

// TestAHistoryWithAHoleIsNeverValid damages a line in the middle, and checks both the file and the
// directory that --out creates from it.
func TestAHistoryWithAHoleIsNeverValid(t *testing.T) {
	const line = `{"process":0,"type":"invoke","f":"write","value":1}` + "\n" + `{"process":0,"type":"ok","f":"write","value":1}` + "\n"
	for text, code := range map[string]int{
		line:                           e2e.ExitValid,
		line + `{"process":0,"type`:    e2e.ExitValid,
		line + "{\"process\"\n":        e2e.ExitUnknown,
		line + "{\"process\"\n" + line: e2e.ExitUnknown,
		"[" + strings.ReplaceAll(line, "}\n", "},\n"): e2e.ExitUnknown,
	} {
		out := filepath.Join(t.TempDir(), "report")
		if got, said, _ := rift(t, "check", "-w", "register", "--out", out, e2e.File(t, "h.jsonl", text)); got != code {
			t.Errorf("%s: exit %d, %d wanted\n%s", text, got, code, said)
		}
		if got, said, _ := rift(t, "check", out); got != code {
			t.Errorf("judged again: %s: exit %d, %d wanted\n%s", text, got, code, said)
		}
	}
	// an apparently lost write may be in the damaged part
	const lost = `{"f":"add","type":"invoke","value":1}` + "\n" + `{"f":"add","type":"ok"}` + "\n" + `{"f":"list","type":"invoke"}` + "\n" + `{"f":"list","type":"ok","value":[]}` + "\n"
	for text, code := range map[string]int{lost: e2e.ExitInvalid, lost + "{\n" + lost: e2e.ExitUnknown} {
		if got, said, _ := rift(t, "check", "-w", "set", e2e.File(t, "h.jsonl", text)); got != code {
			t.Errorf("%s: exit %d, %d wanted\n%s", text, got, code, said)
		}
	}
}

// TestADirectoryOfJepsensStore checks the history in such a directory.
func TestADirectoryOfJepsensStore(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "history.edn"), []byte(stale["edn"]), 0o644); err != nil {
		t.Fatal(err)
	}
	if code, out, errOut := rift(t, "check", "-w", "register", dir); code != e2e.ExitInvalid || !strings.Contains(out, "(edn)") {
		t.Errorf("exit %d\n%s%s", code, out, errOut)
	}
	if code, _, errOut := rift(t, "convert", "--to", "jsonl", dir); code != e2e.ExitValid || !strings.Contains(errOut, "4 events") {
		t.Errorf("convert: exit %d, %s", code, errOut)
	}
}

// TestStandardInput reads a history from standard input.
func TestStandardInput(t *testing.T) {
	in, err := os.Open(e2e.File(t, "h.jsonl", stale["jsonl"]))
	if err != nil {
		t.Fatal(err)
	}
	before := os.Stdin
	os.Stdin = in
	defer func() { os.Stdin = before }()
	if code, out, errOut := rift(t, "check", "-w", "register", "-"); code != e2e.ExitInvalid {
		t.Errorf("exit %d\n%s%s", code, out, errOut)
	}
}
