package systemfile

import (
	"errors"
	"math/rand/v2"
	"strings"
	"testing"

	"rift/internal/base/cli/usage"
	"rift/internal/base/yamlconf"
)

// pieces are what mistakes are made of.
var pieces = []string{
	"\n", " ", "  ", "\t", ":", ": ", "- ", "[", "]", "{", "}", "\"", "'", "|", ">", "&a ", "*a", "<<: ", "---\n", "#", "$", "$$", "${", "!x ", "? ",
	"~", "\x00", "\xff", "é", "0", "-1", "99999999999999999999", "services", "roles", "http", "compose", "program", "port", "x-", "first",
}

// FuzzRead wants a file, or mistakes that each name a line of it.
func FuzzRead(f *testing.F) {
	for _, text := range []string{kv, patroni, ownStore, "", "a: &a {<<: *a}"} {
		f.Add(text)
	}
	dir := f.TempDir()
	f.Fuzz(func(t *testing.T, text string) { readAnything(t, dir, text) })
}

// TestAnythingCanBeRead does the same with files into which a few mistakes were drawn.
func TestAnythingCanBeRead(t *testing.T) {
	dir := t.TempDir()
	r := rand.New(rand.NewPCG(1, 2))
	for range 3000 {
		text := []string{kv, patroni, ownStore}[r.IntN(3)]
		for range 1 + r.IntN(4) {
			from := r.IntN(len(text) + 1)
			to := min(from+r.IntN(4)*r.IntN(20), len(text))
			text = text[:from] + pieces[r.IntN(len(pieces))] + text[to:]
		}
		readAnything(t, dir, text)
	}
}

func readAnything(t *testing.T, dir, text string) {
	t.Helper()
	_, err := parse(dir+"/kv.yaml", []byte(text))
	if err == nil {
		return
	}
	var mistakes yamlconf.Errors
	if !errors.As(err, &mistakes) || len(mistakes) == 0 || !usage.Is(err) {
		t.Fatalf("%q: %v", text, err)
	}
	for _, m := range mistakes {
		if m.Line < 1 || m.Line > strings.Count(text, "\n")+1 || m.Text == "" || m.Path == "" {
			t.Fatalf("%q: %+v", text, m)
		}
	}
}
