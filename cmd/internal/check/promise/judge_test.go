package promise

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/checker"
	"rift/cmd/internal/check/historyfile"
	"rift/harness/history"
)

// edn turns operations "process f argument outcome result" into a history. Underscores are spaces.
func edn(ops string) string {
	var b strings.Builder
	for op := range strings.SplitSeq(ops, ";") {
		f := strings.Fields(op)
		fmt.Fprintf(&b, "{:process %s :type :invoke :f :%s :value %s}\n", f[0], f[1], f[2])
		fmt.Fprintf(&b, "{:process %s :type :%s :f :%s :value %s}\n", f[0], f[3], f[1], strings.Join(f[4:], " "))
	}
	return strings.ReplaceAll(b.String(), "_", " ")
}

// TestForeignHistories checks each history from its file, and again from its saved directory.
func TestForeignHistories(t *testing.T) {
	const transfer = "0 transfer {:from_0_:to_1_:amount_1} ok nil;"
	for _, c := range []struct {
		promise, ops string
		want         checker.Verdict
		mention      string
	}{
		{"g-counter", "0 add 3 ok 3; 1 read nil ok 0; 1 read nil ok 3 :final? true", checker.Valid, ""},
		{"pn-counter", "0 add 9 ok 9; 1 add -5 info -5; 0 read nil ok 6 :final? true", checker.Invalid, "4, 9"},
		{"lin-kv", "0 write [0_1] ok [0_1]; 0 cas [0_[1_2]] ok [0_[1_2]]; 1 read [1_nil] ok [1_nil]; 1 read [0_nil] ok [0_2]", checker.Valid, ""},
		{"lin-kv", "0 write [0_1] ok [0_1]; 1 read [1_nil] ok [1_1]", checker.Invalid, ""},
		{"lin-kv", "0 write 1 ok 1; 0 cas [1_2] ok [1_2]; 1 read nil ok 2", checker.Valid, ""},
		{"seq-kv", "0 write [0_1] ok [0_1]; 0 cas [0_[1_2]] ok [0_[1_2]]; 1 read [0_nil] ok [0_1]", checker.Valid, ""},
		{"register", "0 write [0_1] ok [0_1]; 0 write [1_2] ok [1_2]; 1 read [0_nil] ok [0_1]", checker.Unknown, "--independent"},
		{"register", "0 write [0_1] ok [0_1]; 0 write [0_2] ok [0_2]; 1 read [0_nil] ok [0_1]", checker.Invalid, "--independent"},
		{"register", `0 write 1 ok 1; 1 read nil ok "1"`, checker.Unknown, "numbers or strings"},
		{"register", `0 write 1 ok 1; 0 write 2 ok 2; 1 read nil ok "1"`, checker.Invalid, "numbers or strings"},
		{"broadcast", `0 broadcast 1 ok 1; 0 broadcast 2 ok 2; 1 read nil ok ["1"]`, checker.Invalid, "1 element was lost: 2"},
		{"broadcast", "0 broadcast 1 ok 1; 1 read nil ok [1_1]; 1 read nil ok [1_1]", checker.Invalid, "1 element was duplicated: 1."},
		{"g-set", "0 add 1 ok 1; 1 read nil ok [1_2]; 1 read nil ok [1_2]", checker.Invalid, "1 element was unexpected: 2."},
		{"bank", "0 read nil ok [5_5];" + transfer + "0 read nil ok [4_5]", checker.Invalid, "9 instead of 10"},
		{"bank", "0 read nil ok [[0_5]_[1_5]]; 0 transfer [0_1_1] ok [0_1_1]; 0 read nil ok [[1_6]_[0_4]]", checker.Valid, "initial total, 10"},
	} {
		path, dir := filepath.Join(t.TempDir(), "history.edn"), t.TempDir()
		if err := os.WriteFile(path, []byte(edn(c.ops)), 0o600); err != nil {
			t.Fatal(err)
		}
		loaded, err := Load(historyfile.Source{Path: path}, Options{Promise: c.promise, Folder: dir})
		if err != nil {
			t.Fatal(err)
		}
		saved, err := history.Load(dir)
		if err != nil || Reload(saved, Options{}) != nil {
			t.Fatal("cannot reload:", err)
		}
		for _, run := range []*history.Run{loaded, saved} {
			run.Dir = "" // no reports
			got, err := Judge(t.Context(), run)
			text := got.Report.Reason + strings.Join(got.Report.Notes, " ")
			if err != nil || got.Report.Verdict != c.want || !strings.Contains(text, c.mention) {
				t.Errorf("%s: %s\ngot %s (%v): %s\nwant %s with %q", c.promise, c.ops, got.Report.Verdict, err, text, c.want, c.mention)
			}
		}
	}
}
