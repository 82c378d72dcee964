package terminal

import (
	"bytes"
	"strings"
	"testing"
)

func TestALineNeverWraps(t *testing.T) {
	for _, columns := range []int{2, 10, 79} {
		if got := fit(strings.Repeat("é", 80), columns); len([]rune(got)) >= columns {
			t.Errorf("in %d columns: %d characters", columns, len([]rune(got)))
		}
	}
	const run = "main    30s left  1200 ok 3 fail (20/s)  leader n2  faults: kill leader, partition halves"
	for want, columns := range map[string]int{
		run: 0,
		"main  30s left  1200 ok 3 fail (20/s)  faults: kill leader, partition halves": 80,
		"main  30s left  faults: kill leader, partition halves":                        70,
		"main  faults: kill leader …":                                                  40,
	} {
		if got := fit(run, columns); got != want {
			t.Errorf("in %d columns: got %q, want %q", columns, got, want)
		}
	}
}

func TestRedraw(t *testing.T) {
	var out bytes.Buffer
	if CanRedraw(&out) || Columns(&out) != 0 {
		t.Error("a buffer is taken for a terminal")
	}
	Redraw(&out, "one")
	Redraw(&out, "two")
	Clear(&out)
	if got, want := out.String(), "\r\x1b[Kone\r\x1b[Ktwo\r\x1b[K"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestALineIsWrittenNowAndThen(t *testing.T) {
	var out bytes.Buffer
	said := ""
	l := NewLive(&out, 0, func() string { return said })
	l.show() // there is nothing to say
	l.Change(func() { said = "run 1" })
	l.show()
	l.End()
	if got, want := out.String(), "run 1\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEscape(t *testing.T) {
	for text, want := range map[string]string{
		"a\tb\n  std::map é [::1]":    "a\tb\n  std::map é [::1]",
		"\x1b[31m\u009b\u202e\r\xff":  `\x1b[31m\u009b\u202e\r` + "\ufffd",
		"log:\n    ::error::x":        "log:\n    :" + `\x3aerror::x`,
		"a ##[error]b ##vso[task.x]c": `a ##\x5berror]b ##vso\x5btask.x]c`,
	} {
		if got := Escape(text); got != want {
			t.Errorf("Escape(%q) = %q, want %q", text, got, want)
		}
	}
}
