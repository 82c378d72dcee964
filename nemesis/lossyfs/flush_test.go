//go:build linux

package lossyfs

import (
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// Each step of a script appends its text to a log, except for these: "(" begins a sync and ")" ends
// it, "sync" is a whole one, "cut" removes the last byte, and "!x" overwrites the first with x.
func TestASyncCoversOnlyEarlierWrites(t *testing.T) {
	long := strings.Repeat("x", 5000)
	for script, want := range map[string]string{
		"a ( b )":                        "a",
		"a ( b ) sync":                   "ab",
		"a ( b ) ( c )":                  "ab",
		"a ( b sync c )":                 "ab",
		"a ( b ( c ) d )":                "ab",
		"a ( !b )":                       "a",
		"a sync !b ( !c )":               "b",
		"ab ( cut c )":                   "ac",
		"ab sync cut c ( d )":            "ac",
		long + " ( " + long + " !a ) b ": long,
	} {
		for _, model := range Models {
			f := must(Intercept(t.Context(), Options{Backing: t.TempDir(), Model: model}))
			disk := Caller{FS: f}
			if err := disk.Create("log", 0o600); err != nil {
				t.Fatal(err)
			}
			if err := f.Sync(); err != nil {
				t.Fatal(err)
			}
			log := must(disk.Open("log"))
			playSyncs(t, disk, log, strings.Fields(script))
			log.Close()
			failPower(t, f)
			if got := must(os.ReadFile(f.live("log"))); string(got) != want {
				t.Errorf("%s: %.20s left %.20q, want %.20q", model, script, got, want)
			}
			f.Close()
		}
	}
}

// playSyncs takes steps up to an unmatched ")", and returns those after it.
func playSyncs(t *testing.T, disk Caller, log File, steps []string) []string {
	for len(steps) > 0 {
		var err error
		step := steps[0]
		switch steps = steps[1:]; {
		case step == ")":
			return steps
		case step == "(":
			slow := disk
			slow.Latency = func() unix.Errno {
				steps = playSyncs(t, disk, log, steps)
				return 0
			}
			err = slow.Sync(log, true)
		case step == "sync":
			err = disk.Sync(log, true)
		case step == "cut":
			err = disk.Truncate(log, log.Size()-1)
		case step[0] == '!':
			err = disk.Write(log, []byte(step[1:]), 0)
		default:
			err = disk.Write(log, []byte(step), log.Size())
		}
		if err != nil {
			t.Fatal(step, err)
		}
	}
	return nil
}

func TestMissedWritesFollowTheirSync(t *testing.T) {
	r := recentCalls{{Call: CallWrite, File: "log", Count: 3}}
	if r.addSync("log", 2); r.String() != "write log, sync log, write log (2 times)" {
		t.Errorf("the calls are %s", r)
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
