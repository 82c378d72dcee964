package riftcmd

import (
	"encoding/csv"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/checker"
	"rift/cmd/internal/check/promise"
	"rift/cmd/internal/e2e"
	"rift/harness/history"
	"rift/harness/need"
)

// exits are the exit codes of the verdicts.
var exits = map[string]int{"valid": e2e.ExitValid, "invalid": e2e.ExitInvalid, "unknown": e2e.ExitUnknown}

// TestEveryPromiseRejectsAndAccepts checks the histories in testdata/promises.txt. Each guarantee
// needs at least one valid and one invalid history there.
func TestEveryPromiseRejectsAndAccepts(t *testing.T) {
	seen := make(map[string]int)
	for _, section := range strings.Split(e2e.Read(t, filepath.Join("testdata", "promises.txt")), "\n== ")[1:] {
		head, body, _ := strings.Cut(section, "\n")
		words := strings.Fields(head) // promise, verdict, perhaps settings
		seen[words[0]+" "+words[1]]++
		args := []string{"check", "--workload", words[0], e2e.File(t, "history.log", strings.TrimSpace(body)+"\n")}
		if len(words) == 3 {
			if model, is := strings.CutPrefix(words[2], promise.ConsistencyModel+"="); is {
				args = append(args, "--"+promise.ConsistencyModel, model)
			} else {
				args = append(args, "--model-arg", words[2])
			}
		}
		if code, out, errOut := rift(t, args...); code != exits[words[1]] {
			t.Errorf("%s: exit %d\n%s%s", head, code, out, errOut)
		}
	}
	for _, p := range promise.All {
		if seen[p.Name+" valid"] == 0 || seen[p.Name+" invalid"] == 0 {
			t.Errorf("%s has no history that it accepts, or none that it rejects", p.Name)
		}
	}
}

func TestCheckNamesWhatIsWrongWithItsArguments(t *testing.T) {
	lines := e2e.File(t, "h.jsonl", `{"type":"invoke","f":"read"}`)
	for args, mention := range map[string]string{
		"check FILE":                 "--workload is required for a history file",
		"check --workload mutx FILE": `did you mean "mutex"?`,

		"check --workload mutex --model-arg n=3 FILE":                        "--workload mutex has no settings",
		"check --workload register --model-arg initail=3 FILE":               `"initail" for --workload register: must be initial`,
		"check --workload register --model-arg initial=x FILE":               `"initial=x": must be a JSON value`,
		"check --workload semaphore --model-arg m=3 FILE":                    `"m" for --workload semaphore: must be n`,
		"check --workload semaphore --model-arg n=0 FILE":                    `"n=0": must be an integer, 1 or more`,
		"check --workload multi-register --model-arg x=one FILE":             `"x=one": must be a JSON value`,
		"check --workload list-append --consistency-model serialisable FILE": `did you mean "serializable"?`,
		"check --workload list-append --model-arg keys=none FILE":            `invalid --model-arg "keys"`,
		"check --workload rw-register --model-arg keys=linear FILE":          "must be one of none, sequential, linearizable",
		"check --workload mutex --consistency-model serializable FILE":       "--consistency-model",
		"check --workload stale-bound FILE":                                  "needs timestamps",
		"check --workload stale-bound --model-arg bound=soon FILE":           "must be a duration such as 1.5s",
		"check --workload set-full --model-arg eventual=yes FILE":            "must be one of false, true",
		"check --workload register --format json FILE":                       `did you mean "jsonl"?`,
		"check --workload register /nowhere":                                 "/nowhere",
		"check --workload register --out x FILE FILE":                        "--out works with a single history",
		"check --format edn DIR":                                             "--format only applies to history files",
		"convert":                                                            "expected one history file",
		"convert --to xml FILE":                                              "--to",
		"convert --from xml FILE":                                            "--from",
		"convert /nowhere":                                                   "/nowhere",
	} {
		args = strings.NewReplacer("FILE", lines, "DIR", filepath.Dir(lines)).Replace(args)
		code, _, errOut := rift(t, strings.Fields(args)...)
		if code != e2e.ExitUsage || !strings.Contains(errOut, mention) {
			t.Errorf("rift %s: exit %d, %q; want exit %d and %q", args, code, errOut, e2e.ExitUsage, mention)
		}
	}
}

// stale is a history with a stale read, in each format, truncated in its last event.
var stale = map[string]string{
	"jsonl": `{"process":0,"type":"invoke","f":"write","value":1}
{"process":0,"type":"ok","f":"write","value":1}
{"process":1,"type":"invoke","f":"read"}
{"process":1,"type":"ok","f":"read","value":null}
{"process":1,"type":"inv`,
	"edn": `[{:process 0, :type :invoke, :f :write, :value 1}
 {:process 0, :type :ok, :f :write, :value 1}
 {:process 1, :type :invoke, :f :read, :value nil}
 {:process 1, :type :ok, :f :read, :value nil}
 {:process 1, :type :inv`,
	"log": `INFO  jepsen.util - 0	:invoke	:write	1
INFO  jepsen.util - 0	:ok	:write	1
INFO  jepsen.util - 1	:invoke	:read	nil
INFO  jepsen.util - 1	:ok	:read	nil
INFO  jepsen.util - 1	:invoke	:rea`,
}

func TestEachFormIsToldApartAndJudgedUpToTheDamage(t *testing.T) {
	for name, text := range stale {
		path := e2e.File(t, "history", text)
		code, out, errOut := rift(t, "check", "--workload", "register", path)
		if code != e2e.ExitInvalid || !strings.Contains(out, "("+name+")") || !strings.Contains(out, "dropped 1 line, starting at line 5") {
			t.Errorf("%s: exit %d\n%s%s", name, code, out, errOut)
		}
		if beside, _ := os.ReadDir(filepath.Dir(path)); len(beside) != 1 {
			t.Errorf("%s: something was written beside the history: %v", name, beside)
		}
	}
}

func TestGarbageProvesNothing(t *testing.T) {
	for _, text := range []string{"", "# A heading\n", "{\"index\":", "{:process", "[{\"type\":\"ok\"}]", "\x00\xff"} {
		if code, out, errOut := rift(t, "check", "--workload", "register", e2e.File(t, "history", text)); code != e2e.ExitUnknown || !strings.Contains(out, "\n! ") {
			t.Errorf("%q: exit %d, without a note\n%s%s", text, code, out, errOut)
		}
	}
}

func TestResultsAsJSON(t *testing.T) {
	path := e2e.File(t, "h.jsonl", stale["jsonl"])
	code, out, _ := rift(t, "check", "--json", "--workload", "register", path)
	var got struct {
		Judged string
		checker.Report
	}
	if err := json.Unmarshal([]byte(out), &got); err != nil {
		t.Fatalf("%v in:\n%s", err, out)
	}
	if code != e2e.ExitInvalid || got.Judged != path || got.Verdict != checker.Invalid || len(got.Results) != 1 || len(got.Notes) != 1 {
		t.Errorf("exit %d, %+v", code, got)
	}
}

func TestWithOutAFolderIsMadeThatCanBeJudgedAgain(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "report")
	args := []string{"check", "--workload", "semaphore", "--model-arg", "n=3", "--out", dir, e2e.File(t, "h.log", "0 :invoke :acquire 3\n0 :ok :acquire 3\n1 :invoke :acq")}
	if code, out, errOut := rift(t, args...); code != e2e.ExitValid || !strings.Contains(out, "report "+dir) {
		t.Fatalf("exit %d\n%s%s", code, out, errOut)
	}
	for _, name := range []string{history.ReportFile, history.ResultsFile, history.HistoryFile, history.TestFile} {
		if _, err := os.Stat(filepath.Join(dir, name)); err != nil {
			t.Error(err)
		}
	}
	before := e2e.Read(t, filepath.Join(dir, history.ResultsFile))
	if code, out, errOut := rift(t, "check", dir); code != e2e.ExitValid || e2e.Read(t, filepath.Join(dir, history.ResultsFile)) != before {
		t.Errorf("judged again: exit %d, or other results\n%s%s", code, out, errOut)
	}
	if code, _, _ := rift(t, "check", "--model-arg", "n=2", filepath.Join(dir, history.HistoryFile)); code != e2e.ExitInvalid {
		t.Errorf("told otherwise: exit %d", code)
	}
	if code, _, _ := rift(t, args...); code != e2e.ExitUsage {
		t.Errorf("an old folder was overwritten: exit %d", code)
	}
}

// TestKnownVerdicts checks real histories from other projects. A history in which nothing succeeded
// is linearizable, but inconclusive.
func TestKnownVerdicts(t *testing.T) {
	dir := need.Histories(t)
	judged := func(want string, args ...string) {
		t.Helper()
		code, out, errOut := rift(t, append([]string{"check"}, args...)...)
		nothing := want == "valid" && code == e2e.ExitUnknown && strings.Contains(out, "No operation succeeded")
		if code != exits[want] && !nothing {
			t.Errorf("rift check %s: exit %d, %s wanted\n%s%s", args, code, want, out, errOut)
		}
	}
	for folder, args := range map[string][]string{
		"register-etcd": {"--workload", "cas-register", "--failed-cas-observes"},
		"knossos":       {"--workload"},
	} {
		for _, row := range rows(t, filepath.Join(dir, folder, "verdicts.csv")) {
			// the model, if the file has that column
			args := append(slices.Clone(args), row[1:len(row)-1]...)
			if slices.Contains(row, "multi-register") {
				args = append(args, "--model-arg", "x=0,y=0")
			}
			judged(map[string]string{"true": "valid", "false": "invalid"}[row[len(row)-1]], append(args, filepath.Join(dir, folder, row[0]))...)
		}
	}
	for _, c := range [][3]string{
		{"paper-example.edn", "strict-serializable", "invalid"},
		{"paper-example.edn", "snapshot-isolation", "invalid"},
		{"paper-example.edn", "read-atomic", "valid"},
		{"si-without-g-single.edn", "serializable", "invalid"},
		{"si-without-g-single.edn", "snapshot-isolation", "valid"},
	} {
		judged(c[2], "--workload", "list-append", "--consistency-model", c[1], filepath.Join(dir, "elle", c[0]))
	}
}

// rows reads a CSV file without its heading.
func rows(t *testing.T, path string) [][]string {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	all, err := csv.NewReader(f).ReadAll()
	if err != nil || len(all) < 2 {
		t.Fatalf("%s: %d rows, %v", path, len(all), err)
	}
	return all[1:]
}
