package verdicts

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/harness/built"
	"rift/harness/need"
	"rift/harness/sim/native"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/guarantee"
)

// requests has those of the functions of testdata/journal.c.
var requests = map[string]string{
	"read": "$KEY", "write": "$KEY/$VALUE", "delete": "$KEY", "cas": "$KEY/$OLD/$NEW", "create": "$KEY/$NEW", "increment": "$KEY/$VALUE",
	"add": "set/$VALUE", "list": "set", "enqueue": "$KEY/$VALUE", "dequeue": "$KEY", "drain": "$KEY",
}

// A journal is a store with read, write and some other functions.
type journal struct {
	writes, reads []string
	workloads     string // and further flags
}

var journals = []journal{
	{[]string{"create", "cas"}, nil, "durability,register"},
	{[]string{"delete", "write"}, nil, "values --set largest-value=100B"},
	{[]string{"add", "increment"}, []string{"list"}, "durability,set,counter"},
	{[]string{"enqueue", "dequeue"}, []string{"drain"}, "durability,queue"},
}

// TestEachUnsyncedFunction removes the sync of each write function of some stores in turn. The soak
// must find that, and must not say that writes survive power failures, as it does for the correct
// twin. Without -cases, it tests only the first function.
func TestEachUnsyncedFunction(t *testing.T) {
	need.Full(t)
	need.Machine(t, native.Able(t.Context()))
	need.Machine(t, exec.Command("cc", "--version").Run())
	for n := *first - 1; n < *first-1+cmp.Or(*cases, 1); n++ {
		j, seed := journals[n%len(journals)], 1+n/len(journals)
		unsynced := append([]string{"nothing"}, j.writes...)
		if *cases == 0 {
			unsynced = unsynced[:2]
		}
		for _, function := range unsynced {
			t.Run(fmt.Sprintf("%d/%s", n+1, function), func(t *testing.T) {
				t.Parallel()
				s, out := j.soak(t, function, seed)
				c := survival(s)
				t.Logf("the cell is %s after %d runs, of which %d are invalid", c.Result, s.Counts.Ended(), s.Counts.Invalid)
				// A lost increment or dequeue violates another guarantee, so this cell stays open.
				open := slices.Contains(c.Checklist.Missing, guarantee.Item{Test: guarantee.LastWrite, Of: function, All: true})
				switch {
				case function == "nothing" && (c.Result != guarantee.Held || s.Counts.Invalid > 0):
					t.Errorf("the store is correct, but the cell is %+v\n%s", c, out)
				case function != "nothing" && (s.Counts.Invalid == 0 || c.Result != guarantee.Violated && !open):
					t.Errorf("the store loses writes, but the cell is %+v\n%s", c, out)
				}
			})
		}
	}
}

// soak builds the store without the sync of a function, and soaks it until a run is invalid or
// the writes are said to survive.
func (j journal) soak(t *testing.T, unsynced string, seed int) (s ledger.Soak, out []byte) {
	dir := t.TempDir()
	if out, err := exec.Command("cc", "-O1", "-static", fmt.Sprintf("-DUNSYNCED=%q", unsynced), "-o", filepath.Join(dir, "kv"), "testdata/journal.c").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	file := "program: ./kv\nrun: [$DATA]\nport: 8080\nnodes: 1\ndurable: true\nrecovery: 10s\nhttp:\n"
	for _, f := range slices.Compact(slices.Sorted(slices.Values(slices.Concat([]string{"read", "write"}, j.writes, j.reads)))) {
		file += fmt.Sprintf("  %s: POST /%[1]s/%s\n", f, requests[f])
	}
	if err := os.WriteFile(filepath.Join(dir, "kv.yaml"), []byte(file), 0o644); err != nil {
		t.Fatal(err)
	}
	args := fmt.Sprintf("soak kv.yaml --cluster sim --jobs 1 --name night --nemesis power --disk ext4 --runs 60 --seed %d --workloads %s", seed, j.workloads)
	path := *rift
	if path == "" {
		path = built.Program(t, "rift")
	}
	cmd := exec.Command(path, strings.Fields(args)...)
	cmd.Dir = dir
	output, err := cmd.StdoutPipe()
	if cmd.Stderr = cmd.Stdout; err != nil || cmd.Start() != nil {
		t.Fatalf("cannot start %s: %v", path, err)
	}
	stopped := false
	load := func() {
		data, _ := os.ReadFile(filepath.Join(dir, "store/night/soak.json")) // it may not exist yet
		s = ledger.Soak{}
		_ = json.Unmarshal(data, &s)
	}
	for lines := bufio.NewScanner(output); lines.Scan(); {
		out = fmt.Appendln(out, lines.Text())
		if load(); !stopped && (s.Counts.Invalid > 0 || survival(s).Result == guarantee.Held) {
			stopped = cmd.Process.Signal(os.Interrupt) == nil
		}
	}
	_ = cmd.Wait() // the record has the result
	load()
	t.Logf("%.1f CPU seconds", (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds())
	return s, out
}

// survival returns the cell that says whether acknowledged writes survive power failures.
func survival(s ledger.Soak) guarantee.Cell {
	return guarantee.Find(s.Guarantees, guarantee.Durability, faultclass.Power)
}
