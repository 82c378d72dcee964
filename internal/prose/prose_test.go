package prose

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
)

func TestWordsForPeople(t *testing.T) {
	for want, got := range map[string]string{
		"0 s":          Seconds(0),
		"12.345 s":     Seconds(12345 * time.Millisecond),
		"3.2 ms":       Seconds(3200 * time.Microsecond),
		"70 µs":        Seconds(70 * time.Microsecond),
		"857 ms":       Seconds(857_087 * time.Microsecond),
		"100 ms":       Seconds(100 * time.Millisecond),
		"-10.2 ms":     Seconds(-10_199 * time.Microsecond),
		"-1.5 s":       Seconds(-1500 * time.Millisecond),
		"1,234,567":    plural.Thousands(1234567),
		"-1,000":       plural.Thousands(-1000),
		"999":          plural.Thousands(999),
		"é…":           Clip("élan", 2),
		"élan":         Clip("élan", 4),
		`a\x1b[31m\nb`: Visible("a\x1b[31m\nb"),
		"a\uFFFDb":     Visible("a\xffb"),
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestLabels(t *testing.T) {
	for _, c := range []struct{ f, in, out, want string }{
		{"read", "", "7", "read → 7"},
		{"read", "null", "null", "read → null"},
		{"write", "9", "", "write 9"},
		{"write", "9", "9", "write 9"},
		{"write", "9", "null", "write 9"},
		{"cas", "[1,2]", "", "cas 1→2"},
		{"list", "", "[1,2,3]", "list → [1,2,3]"},
		{"txn", `[["r","k",null]]`, `[["r","k",[1]]]`, "txn r k [1]"},
		{"txn", `[["append","x",1],["r",2,null]]`, "", "txn append x 1, r 2"},
		{"txn", `{"odd":1}`, "", `txn {"odd":1}`},
		{"add", `"` + strings.Repeat("x", 99) + `"`, "", `add "` + strings.Repeat("x", 26) + "…"},
	} {
		o := history.Operation{F: c.f, Input: json.RawMessage(c.in), Output: json.RawMessage(c.out), Type: history.OK}
		if got := Label(&o); got != c.want {
			t.Errorf("%s %s %s: got %q, want %q", c.f, c.in, c.out, got, c.want)
		}
	}
}

func TestTheFirstSentenceLeads(t *testing.T) {
	for reason, want := range map[string][2]string{
		"One sentence, 1.5 s long.":                         {"One sentence, 1.5 s long.", ""},
		"5 were lost: 1, 2. 1 was acknowledged by n1.":      {"5 were lost: 1, 2.", "1 was acknowledged by n1."},
		"n3 answered 1 to a read by n5. (7 of 7 had that.)": {"n3 answered 1 to a read by n5.", "(7 of 7 had that.)"},
		"It ended, e.g. by a kill. That is one.":            {"It ended, e.g. by a kill.", "That is one."},
		"":                                                  {"", ""},
	} {
		if got := [2]string{Lead(reason), Rest(reason)}; got != want {
			t.Errorf("%q is split into %q, want %q", reason, got, want)
		}
	}
}
