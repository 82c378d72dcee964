//go:build linux

package lossyfs

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"rift/harness/need"
	"rift/internal/diskmodel"
)

// twoFiles makes the synced files that each of the scenes below begins with. Each page has a write
// of its own, or the kernel might cache both as one and write them back together.
const twoFiles = "write db 0 4096 o; write db 4096 4096 o; write log 0 160 o"

// An example has a pattern for the files that show a state, and scenes that may lead to it.
type example struct {
	files  *regexp.Regexp
	scenes []string
}

func after(files string, scenes ...string) example { return example{regexp.MustCompile(files), scenes} }

// In these scenes, a flush or a commit does at a chosen moment what a kernel may do at any.
const (
	smallAppend = "write log 160 16 n; commit ."
	replacement = "write tmp 0 320 n; mv tmp log; "
)

// examples has one for each of diskmodel.States.
var examples = map[string]example{
	"a file without its unsynced data":       after(`log:o160$`, "write log 160 16 n"),
	"a file cut between two writes":          after(`log:o160n16$`, "write log 160 16 n; flush log; commit .; write log 176 16 m"),
	"a write cut at a page boundary":         after(`log:o160n3936$`, "write log 160 6000 n; flush log 0 4096; commit ."),
	"a write cut inside a page":              after(`log:o160n\d$`, smallAppend),
	"zeros at the end of a growing file":     after(`log:o160z16$|db:\S*z16 `, smallAppend, "write db 0 9 n; write db 8192 16 n; flush db 0 4096; commit ."),
	"zeros before later appended data":       after(`log:o160z\d+n\d+$`, "write log 160 6000 n; flush log 4096 4096; commit ."),
	"an overwrite without some of its pages": after(`db:[no]4096[no]4096 `, "write db 0 8192 n; flush db 4096 4096; commit ."),
	"an existing page torn between sectors":  after(`db:(o512n|n512o)`, "write db 0 1024 n; flush db; commit ."),
	"a new page torn between sectors":        after(`new:(z512n|n512z)`, "write new 0 1024 n; flush new; commit ."),
	"an empty new file":                      after(`new:$`, "write new 0 320 n; commit ."),

	"an empty file after a rename over another":                after(`log:$`, replacement+"commit .", replacement+"fsync ."),
	"a file of zeros after a rename over another":              after(`log:z320$`, replacement+"commit .", replacement+"fsync ."),
	"an empty file after a truncation and a write":             after(`log:$`, "truncate log 0; write log 0 320 n; commit ."),
	"a mix of old and new data after a truncation and a write": after(`db:\S*(o\S*n|n\S*o)`, "truncate db 0; write db 0 8192 n; flush db 0 4096; commit ."),

	"an unsynced overwrite that outlives an earlier directory change":  after(`db:n100o8092 log:o160$`, "open new; write db 0 100 n; flush db"),
	"an unsynced append that outlives an earlier directory change":     after(`log:o160.16$`, "open new; write log 160 16 n; flush log"),
	"an unsynced directory change that outlives an earlier truncation": after(`log:o160 new:`, "truncate log 0; open new; commit ."),
	"an unsynced directory change that outlives an earlier one":        after(`^b:`, "open a; open b; commit ."),
}

// shownIn reports whether one of the example's scenes has left its state.
func (e example) shownIn(left map[string][]string) bool {
	return slices.ContainsFunc(e.scenes, func(scene string) bool { return slices.ContainsFunc(left[scene], e.files.MatchString) })
}

// lossesOn returns the kinds of loss after which a model shows the example's state.
func (e example) lossesOn(m diskmodel.Model) (losses []diskmodel.Loss) {
	for _, scene := range e.scenes {
		for files, by := range outcomes(m, scene, 0, 12) {
			if e.files.MatchString(files) {
				losses = append(losses, by...)
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(diskmodel.Losses), func(l diskmodel.Loss) bool { return !slices.Contains(losses, l) })
}

func random(l diskmodel.Loss) bool { return l == diskmodel.RandomPages || l == diskmodel.TornSectors }

// moreScenes are compared with the models too.
var moreScenes = []string{
	"write log 160 16 n; write log 176 16 m; commit .",
	"write log 160 16 n; flush log; write log 176 16 m; commit .",
	"write log 160 6000 n; commit .",
	"write log 160 16 n; fdatasync log; write log 176 16 m",
	"write new 0 320 n",
	"write new 0 320 n; fsync new",
	"write new 0 320 n; fsync .",
	"write tmp 0 320 n; fsync tmp; mv tmp log; fsync .",
	"truncate log 0; write log 0 320 n; flush log",
	"truncate log 9000; commit .",
}

// outcomes returns the files that a model can leave after a scene, each with the kinds of loss that
// do. The kernel has written back the first few steps.
func outcomes(m diskmodel.Model, scene string, writtenBack int, seeds uint64) map[string][]diskmodel.Loss {
	all := make(map[string][]diskmodel.Loss)
	for _, how := range diskmodel.Losses {
		for seed := range seeds {
			files := crashInMemory(m, twoFiles, strings.Split(scene, ";"), writtenBack, how, seed)
			if all[files] = append(all[files], how); !random(how) {
				break
			}
		}
	}
	return all
}

// allows reports whether a model can leave some files after a scene, whenever the kernel has
// written back its changes.
func allows(m diskmodel.Model, scene, files string) bool {
	for writtenBack := range strings.Count(scene, ";") + 2 {
		if outcomes(m, scene, writtenBack, 200)[files] != nil {
			return true
		}
	}
	return false
}

func TestTheModelsLeaveOnlyTheStatesThatHaveGrounds(t *testing.T) {
	for _, s := range diskmodel.States {
		e, ok := examples[s.Text]
		if !ok {
			t.Fatalf("%s: no example", s.Text)
		}
		losses := e.lossesOn(diskmodel.Strict)
		for _, m := range diskmodel.Real {
			on := e.lossesOn(m)
			if (len(on) > 0) != (s.On[m] != "") {
				t.Errorf("%s: the %s model leaves it after %v, and its grounds are %q", s.Text, m, on, s.On[m])
			}
			if m == diskmodel.Ext4 && len(on) > 0 {
				losses = on
			}
		}
		if losses = slices.DeleteFunc(losses, random); !slices.Equal(losses, s.Losses) {
			t.Errorf("%s: left by %v, want %v", s.Text, losses, s.Losses)
		}
	}
}

func TestLengthsAfterAPowerFailure(t *testing.T) {
	for scene, want := range map[string][]string{
		"write log 160 16 n":                       {"o160", "o160n16"},
		"write log 160 16 n; write log 176 9 n":    {"o160", "o160n16", "o160n25"},
		"write log 160 4000 n":                     {"o160", "o160n3936", "o160n4000"},
		"truncate log 9000":                        {"o160", "o160z8840"},
		"write log 160 90 n; truncate log 200":     {"o160", "o160n40"},
		"truncate log 0; write log 0 30 n":         {"", "n30", "o160"},
		"write log 160 9 n; mv db a; truncate a 9": {"o160", "o160n9"},
	} {
		length := func(content string) (n int) {
			for _, count := range regexp.MustCompile(`\d+`).FindAllString(content, -1) {
				more, _ := strconv.Atoi(count)
				n += more
			}
			return n
		}
		for _, m := range diskmodel.Real {
			missing := slices.Clone(want)
			for files := range outcomes(m, scene, 0, 24) {
				_, log, _ := strings.Cut(files, "log:")
				missing = slices.DeleteFunc(missing, func(w string) bool { return w == log })
				if !slices.ContainsFunc(want, func(w string) bool { return length(w) == length(log) }) {
					t.Errorf("%s: the %s model leaves %s, want a length as in %q", scene, m, files, want)
				}
			}
			if len(missing) > 0 {
				t.Errorf("%s: the %s model never leaves %q", scene, m, missing)
			}
		}
	}
}

// TestRealDisksLeaveOnlyWhatTheirModelsAllow crashes real file systems. The models must allow a
// write-back at any moment, so the kernel's timing cannot make it fail.
func TestRealDisksLeaveOnlyWhatTheirModelsAllow(t *testing.T) {
	need.Full(t)
	wrong := map[diskmodel.Model]diskmodel.Model{diskmodel.Ext4: diskmodel.XFS, diskmodel.XFS: diskmodel.Btrfs, diskmodel.Btrfs: diskmodel.XFS}
	for _, m := range diskmodel.Real {
		t.Run(string(m), func(t *testing.T) {
			left, unseen := crashUntilSeen(t, m)
			for _, state := range notAllowed(m, left) {
				t.Errorf("the model does not allow this: %s", state)
			}
			if len(unseen) > 0 { // another version may write back in another order
				need.Kernel(t, fmt.Errorf("%s on this kernel has not left %s", m, strings.Join(unseen, ", or ")))
			}
			if len(notAllowed(wrong[m], left)) == 0 {
				t.Errorf("the scenes do not tell %s from the %s model", m, wrong[m])
			}
		})
	}
}

// crashUntilSeen plays all scenes on a real file system, and returns the files that each has left.
// Some states depend on a race, so it repeats the scenes of those that are listed as seen but have
// not come up. It also returns those that never do.
func crashUntilSeen(t *testing.T, m diskmodel.Model) (left map[string][]string, unseen []string) {
	const rounds = 6
	left, scenes := make(map[string][]string), slices.Clone(moreScenes)
	for _, e := range examples {
		scenes = append(scenes, e.scenes...)
	}
	for round := 0; round < rounds && len(scenes) > 0; round++ {
		slices.Sort(scenes)
		for scene, files := range newRealDisk(t, Model(m)).crash(twoFiles, slices.Compact(scenes)) {
			t.Logf("%s: %s", scene, files)
			left[scene] = append(left[scene], files)
		}
		scenes, unseen = nil, nil
		for _, s := range diskmodel.States {
			if e := examples[s.Text]; s.On[m] == diskmodel.Seen && !e.shownIn(left) {
				scenes, unseen = append(scenes, e.scenes...), append(unseen, s.Text)
			}
		}
	}
	return left, unseen
}

// notAllowed describes the results of scenes that a model does not allow.
func notAllowed(m diskmodel.Model, left map[string][]string) (states []string) {
	for scene, results := range left {
		for _, files := range results {
			if !allows(m, scene, files) {
				states = append(states, fmt.Sprintf("%q left %s", scene, files))
			}
		}
	}
	return states
}
