//go:build linux

package lossyfs

import (
	"os"
	"strings"
	"testing"
)

// sectors returns a sector for each letter. A 0 stands for zeros.
func sectors(letters string) string {
	var b strings.Builder
	for _, letter := range strings.ReplaceAll(letters, "0", "\x00") {
		b.WriteString(strings.Repeat(string(letter), 512))
	}
	return b.String()
}

// A file is replaced without any sync, and then another is created.
func TestLossesThatLeaveOneState(t *testing.T) {
	const missing = "-"
	for _, tt := range []struct {
		model       Model
		loss        Loss
		file, newer string
	}{
		{Ext4, All, "o", missing},
		{Ext4, Data, "", ""},
		{Ext4, Names, "o", missing},
		{Ext4, FirstHalf, "0000", "0"},
		{XFS, SecondHalf, "", ""},
		{Strict, FirstHalf, "00cd", "0"},
		{Strict, SecondHalf, "ab00", "0"},
		{Ext4, OlderNames, "o", missing},
		{Strict, OlderNames, "o", "n"},
	} {
		f := mount(t, Options{Model: tt.model})
		file(t, f, "file", []byte(sectors("o")))
		if err := f.Sync(); err != nil {
			t.Fatal(err)
		}
		put(t, f.at("next"), sectors("abcd"))
		if err := os.Rename(f.at("next"), f.at("file")); err != nil {
			t.Fatal(err)
		}
		put(t, f.at("newer"), sectors("n"))
		lost, err := f.PowerFail(tt.loss, nil)
		if err != nil || f.Remount() != nil {
			t.Fatal(err)
		}
		for name, want := range map[string]string{"file": tt.file, "newer": tt.newer, "next": missing} {
			if got, err := os.ReadFile(f.at(name)); os.IsNotExist(err) != (want == missing) || err == nil && string(got) != sectors(want) {
				t.Errorf("%s on %s: %s has %d bytes (%v), want the sectors %q", tt.loss, tt.model, name, len(got), err, want)
			}
		}
		if renamed := lost.Renamed["file"] == "next"; renamed != (tt.file != "o") {
			t.Errorf("%s on %s: lost %+v", tt.loss, tt.model, lost)
		}
	}
}

func TestLosingHalfOfWhatAFileHasGrown(t *testing.T) {
	f := mount(t, Options{Model: Strict})
	log := file(t, f, "log", []byte("kept"))
	if _, err := log.WriteAt([]byte("halflost"), 4); err != nil {
		t.Fatal(err)
	}
	if _, err := f.PowerFail(Length, nil); err != nil || f.Remount() != nil {
		t.Fatal(err)
	}
	checkFile(t, f.at("log"), "kepthalf")
}
