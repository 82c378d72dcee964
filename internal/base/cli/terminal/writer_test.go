package terminal

import (
	"fmt"
	"strings"
	"testing"
)

// folded returns what a terminal of the given width shows.
func folded(t *testing.T, columns int, writes ...string) string {
	t.Helper()
	var out strings.Builder
	w := NewWriter(&out, columns)
	for _, s := range writes {
		if _, err := fmt.Fprint(w, s); err != nil {
			t.Fatal(err)
		}
	}
	return out.String()
}

func TestLinesAreBrokenBetweenWords(t *testing.T) {
	for name, c := range map[string]struct{ text, want string }{
		"short":           {"it fits\n\n  so does this\n", "it fits\n\n  so does this\n"},
		"a sentence":      {"n5 answered 1 to a read on key r5 then.\n", "n5 answered 1 to a read on key\nr5 then.\n"},
		"an item":         {"  ✗ set: element 7 is lost, and 8 more\n", "  ✗ set: element 7 is lost,\n    and 8 more\n"},
		"a name":          {"  Faults   kill, partition, pause, clock\n", "  Faults   kill, partition,\n           pause, clock\n"},
		"colours":         {"\x1b[1;31m✗ INVALID\x1b[0m  n5 answered 1 to all\n", "\x1b[1;31m✗ INVALID\x1b[0m  n5 answered 1 to\n           all\n"},
		"a long word":     {"report store/register/20261120T01/x\n", "report\nstore/register/20261120T01/x\n"},
		"wide characters": {"日本語の鍵 日本語の値 日本語の鍵 x\n", "日本語の鍵 日本語の値\n日本語の鍵 x\n"},
		"a numbered item": {"12. set: element 7 is lost, and 8 more\n", "12. set: element 7 is lost,\n    and 8 more\n"},
		"not a command":   {"rift run kv.yaml --time 10s has failed\n", "rift run kv.yaml --time 10s\nhas failed\n"},
		"drawn in place":  {"\r\x1b[K" + strings.Repeat("x ", 20) + "\n", "\r\x1b[K" + strings.Repeat("x ", 20) + "\n"},
	} {
		if got := folded(t, 30, c.text); got != c.want {
			t.Errorf("%s: got\n%q, want\n%q", name, got, c.want)
		}
	}
}

func TestCommandsAreWrappedBeforeFlags(t *testing.T) {
	for command, want := range map[string]string{
		"rift run kv.yaml --nemesis kill,partition --set 'to=good day' --seed 42": "rift run kv.yaml \\\n    --nemesis kill,partition \\\n    --set 'to=good day' \\\n    --seed 42\n",
		"sudo bin/mine sim --seed 1 --time 20s":                                   "sudo bin/mine sim --seed 1 \\\n    --time 20s\n",
	} {
		if got := printed(t, 30, "", command); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// printed returns a command as a terminal of the given width shows it.
func printed(t *testing.T, columns int, label, command string) string {
	t.Helper()
	var out strings.Builder
	if err := PrintCommand(NewWriter(&out, columns), label, command); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestWidthCountsColumns(t *testing.T) {
	for text, want := range map[string]int{"✓ ok": 4, "日本": 4, "e\u0301": 1, "\x1b[1mx\x1b[0m": 1} {
		if got := Width(text); got != want {
			t.Errorf("Width(%q) = %d, want %d", text, got, want)
		}
	}
	if got := Shorten("日本語の鍵と値", 8); got != "日本語…" {
		t.Errorf("shortened to %q", got)
	}
}

// TestACommandStaysWhole joins a folded command as a shell does.
func TestACommandStaysWhole(t *testing.T) {
	const command = "rift replay /srv/rift/store/register/20261121T022700.000-42 --times 10 --as ran --store '/srv/my store'"
	for columns := 20; columns < 120; columns++ {
		got := printed(t, columns, "  Replay it   ", command)
		copied := strings.ReplaceAll(got[strings.Index(got, "rift"):], "\\\n", "")
		if words := strings.Join(strings.Fields(copied), " "); words != command || strings.Count(copied, "\n") != 1 {
			t.Fatalf("in %d columns: %q", columns, got)
		}
	}
}

// TestALineMayComeInParts wants a line that is written word by word to be broken, too.
func TestALineMayComeInParts(t *testing.T) {
	got := folded(t, 20, "[1/9] ", "seed 1 ", "and more ", "words\n", "next\n")
	if want := "[1/9] seed 1 and\nmore words\nnext\n"; strings.ReplaceAll(got, " \n", "\n") != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestUnwrapJoinsParagraphs(t *testing.T) {
	for text, want := range map[string]string{
		"short":                     "short",
		"one\nand more.":            "one and more.",
		"one\n\nanother.":           "one\n\nanother.",
		"one:\n  an item\n  second": "one:\n  an item\n  second",
		"  an item\nand\nmore.":     "  an item\nand more.",
	} {
		if got := Unwrap(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
