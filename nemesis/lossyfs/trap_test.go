//go:build linux

package lossyfs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func init() {
	children["replace"] = replaceChild
	children["appends"] = appendsChild
}

// replaceChild replaces a file safely, and prints the result.
func replaceChild(args []string) error {
	dir := filepath.Join(args[0], "snap")
	tmp := filepath.Join(dir, "0000002a.tmp")
	err := errors.Join(os.Mkdir(dir, 0o755), os.WriteFile(tmp, []byte("new"), 0o644), syncPath(tmp))
	if err == nil {
		err = errors.Join(os.Rename(tmp, filepath.Join(dir, "current")), syncPath(filepath.Join(dir, "current")))
	}
	fmt.Println("done", errors.Is(err, unix.EIO))
	return nil
}

// appendsChild writes and syncs a file a number of times.
func appendsChild(args []string) error {
	n, _ := strconv.Atoi(args[1])
	file, err := os.Create(args[0])
	for i := 0; i < n && err == nil; i++ {
		if _, err = file.WriteAt(make([]byte, 100), int64(i%1000)*100); err == nil {
			err = file.Sync()
		}
	}
	fmt.Println("done")
	return err
}

const testStage = "testing"

// trapped mounts a disk and sets a trap on it.
func trapped(t *testing.T, filter Filter) (*FS, *Trap) {
	t.Helper()
	f := mount(t, Options{})
	f.SetStage(testStage)
	filter.Stages = []string{testStage}
	return f, f.SetTrap(filter)
}

func await(t *testing.T, trap *Trap) Passage {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	p, err := trap.Await(ctx)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestATrapWaitsForAWriteThatStraddlesPages(t *testing.T) {
	for straddle, want := range map[int]int{0: 2, 10: 12, 100: pageSize/100 + 1} {
		f, trap := trapped(t, Filter{Before: true, Call: CallSync, Nth: 2, Straddle: straddle})
		c := start(t, "appends", f.at("log"), "50")
		if p := await(t, trap); p.InStage != want {
			t.Errorf("with Straddle %d, it caught sync %d, want %d", straddle, p.InStage, want)
		}
		c.kill(t)
		trap.Release(false)
	}
}

func TestAKillAtATrapFindsTheCallUndoneOrDone(t *testing.T) {
	for _, after := range []bool{false, true} {
		f, trap := trapped(t, Filter{Before: !after, After: after, Call: CallRename, Path: "snap/#.tmp"})
		c := start(t, "replace", f.at(""))
		if p := await(t, trap); p.Point != (Point{after, CallRename, "snap/#.tmp", testStage}) || p.File != "snap/0000002a.tmp" || p.To != "snap/current" {
			t.Errorf("caught %+v", p)
		}
		if printed := c.kill(t); len(printed) > 0 {
			t.Errorf("the child got past the call, and printed %q", printed)
		}
		if o := trap.Release(false); !o.Killed {
			t.Errorf("the outcome is %+v", o)
		}
		for _, path := range []string{f.live("snap/current"), f.at("snap/current")} {
			if _, err := os.Stat(path); (err == nil) != after {
				t.Errorf("after=%v: stat %s: %v", after, path, err)
			}
		}
	}
}

func TestATrapFailsOrDelaysOneCall(t *testing.T) {
	for _, fail := range []bool{false, true} {
		f, trap := trapped(t, Filter{Before: true, Call: CallSync, Path: "*.tmp"})
		c := start(t, "replace", f.at(""))
		await(t, trap)
		start(t, "appends", f.at("other.tmp"), "3").expect(t, "done") // other calls continue
		if o := trap.Release(fail); o.Failed != fail || o.Killed || o.Held <= 0 {
			t.Errorf("fail=%v: the outcome is %+v", fail, o)
		}
		if got := c.expect(t, "done"); got != fmt.Sprint(fail) {
			t.Errorf("fail=%v: the child saw EIO: %s", fail, got)
		}
	}
}

func TestAStallBlocksOtherCalls(t *testing.T) {
	f, trap := trapped(t, Filter{Before: true, Call: CallSync, Path: "*.tmp", Stall: true})
	first := start(t, "replace", f.at(""))
	await(t, trap)
	second := start(t, "appends", f.at("other"), "1")
	time.Sleep(200 * time.Millisecond) // nothing must happen, so there is no event to wait for
	if _, err := os.Stat(f.live("other")); err == nil {
		t.Error("a file was created during the stall")
	}
	trap.Release(false)
	first.expect(t, "done")
	second.expect(t, "done")
}

func TestCallsAreCountedFromTheStartOfAStage(t *testing.T) {
	sync := Point{false, CallSync, "log", testStage}
	f, trap := trapped(t, Filter{OnlyListed: true, Skip: []Skip{{Point: sync, Calls: 4}}})
	start(t, "appends", f.at("log"), "3").expect(t, "done")
	f.SetStage(testStage)
	c := start(t, "appends", f.at("log"), "6")
	if p := await(t, trap); p.InStage != 5 {
		t.Errorf("caught %+v, want the fifth call", p)
	}
	trap.Release(false)
	c.expect(t, "done")
	f.SetStage("next")
	if all := f.Points(); !slices.ContainsFunc(all, func(p PointCount) bool { return p.Point == sync && p.Count == 9 && p.Most == 6 }) {
		t.Errorf("the points are %+v", all)
	}
}

func TestATrapForOneStayGivesUpWhenTheStageEnds(t *testing.T) {
	f, trap := trapped(t, Filter{Call: CallSync, OneStay: true})
	defer trap.Release(false)
	for _, stage := range []string{testStage, "next", testStage} {
		f.SetStage(stage)
	}
	start(t, "appends", f.at("log"), "1").expect(t, "done")
	if p, err := trap.Await(t.Context()); !errors.Is(err, ErrStageOver) {
		t.Errorf("got %+v, %v", p, err)
	}
}

func TestAPointKnowsWhichAlwaysComesNext(t *testing.T) {
	f := mount(t, Options{})
	f.SetStage(testStage)
	start(t, "appends", f.at("log"), "3").expect(t, "done")
	next := make(map[string]string)
	for _, p := range f.Points() {
		if p.Next.Call != "" {
			next[p.Call] = p.Next.Call
		}
	}
	if len(next) != 2 || next[CallCreate] != CallWrite || next[CallWrite] != CallSync { // nothing follows the last sync
		t.Errorf("got %v", next)
	}
}

func TestATrapCountsAndSkips(t *testing.T) {
	skipped := Skip{Point: Point{false, CallSync, "log", testStage}, For: time.Hour}
	f, trap := trapped(t, Filter{Before: true, Nth: 4, Skip: []Skip{skipped}})
	start(t, "appends", f.at("log"), "9")
	if p := await(t, trap); p.Call != CallWrite || p.Nth != 3 || p.Lead < maxSpare { // the first call creates the file
		t.Errorf("caught %+v", p)
	}
	checkFile(t, f.live("log"), string(make([]byte, 200)))
	trap.Release(false)
}

func TestAProcessThatWaitsForAWriteBackCanBeKilled(t *testing.T) {
	f, trap := trapped(t, Filter{Before: true, Call: CallWrite})
	put(t, f.at("mapped"), string(make([]byte, 2*pageSize))) // calls of this process are not caught
	c := start(t, "mapped", f.at("mapped"))
	await(t, trap)
	trap.Follow(c.Process.Pid)
	if printed := c.kill(t); len(printed) > 0 {
		t.Errorf("msync returned: %q", printed)
	}
	if slices.ContainsFunc(f.Points(), func(p PointCount) bool { return p.Call == CallSync }) {
		t.Errorf("the killed process synced: %+v", f.Points())
	}
	trap.Release(false)
}

func TestPointsAreCounted(t *testing.T) {
	f := mount(t, Options{})
	start(t, "appends", f.at("unwatched"), "1").expect(t, "done")
	f.SetStage(testStage)
	start(t, "replace", f.at("")).expect(t, "done")
	var got []string
	for _, p := range f.Points() {
		if p.After {
			got = append(got, fmt.Sprint(p.Call, " ", p.Path, " ", p.Count))
		}
	}
	slices.Sort(got)
	want := []string{"create snap/#.tmp 1", "mkdir snap 1", "rename snap/#.tmp 1", "sync snap/#.tmp 1", "sync snap/current 1", "write snap/#.tmp 1"}
	if !slices.Equal(got, want) || len(f.Points()) != 2*len(want) {
		t.Errorf("the points are %q of %d, want %q", got, len(f.Points()), want)
	}
	if last := f.Last(); last.File != "snap/current" || !last.After {
		t.Errorf("the last call is %+v", last)
	}
}

func TestGeneralize(t *testing.T) {
	for path, want := range map[string]string{
		"wal/0000000000000001-00000000000003ef.wal": "wal/#-#.wal",
		"data/db.tmp.83":                           "data/db.tmp.#",
		"MANIFEST-000012":                          "MANIFEST-#",
		"data1/seg42.log":                          "data#/seg#.log",
		"01ARZ3NDEKTSV4RRFFQ69G5FAV/index":         "#/index",
		"123e4567-e89b-abcd-a456-426614174000.sst": "#.sst",
		"snapshot.aB3xQz":                          "snapshot.#",
		"wal/tmpk_3fj9ab.new":                      "wal/tmp#.new",
		".tmpAbcdef":                               ".tmp#",
		"C-R3F-QFlq7djc/S-dy3Iehpk":                "C-R#F-#/S-#",
		"Backup/CURRENT":                           "Backup/CURRENT",
		"File2Index/blockData":                     "File#Index/blockData",
		"dead/add.db":                              "dead/add.db",
	} {
		if got := Generalize(path); got != want {
			t.Errorf("Generalize(%q) = %q, want %q", path, got, want)
		}
	}
}

// BenchmarkWatching measures a write and its sync, unwatched and with a trap that is set.
func BenchmarkWatching(b *testing.B) {
	for _, stage := range []string{"", testStage} {
		b.Run(fmt.Sprintf("watched=%v", stage != ""), func(b *testing.B) {
			f := mount(b, Options{})
			f.SetStage(stage)
			f.SetTrap(Filter{Stages: []string{testStage}, Path: "*.none"})
			var before, after unix.Rusage
			_ = unix.Getrusage(unix.RUSAGE_SELF, &before)
			b.ResetTimer()
			start(b, "appends", f.at("wal-1.log"), strconv.Itoa(b.N)).expect(b, "done")
			_ = unix.Getrusage(unix.RUSAGE_SELF, &after)
			b.ReportMetric(float64(after.Utime.Nano()+after.Stime.Nano()-before.Utime.Nano()-before.Stime.Nano())/float64(b.N), "cpu-ns/op")
		})
	}
}
