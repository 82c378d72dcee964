package commands

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/base/lists"
	"rift/internal/diskmodel"
)

var programs = flag.Int("programs", 0, "how many generated programs are compared with the slow twin")

// A twin lists every disk that a crash can leave, from the rules in docs/reference/disks.md. It
// shares no code with the disk model. Its files are in one directory, and shorter than a page.
type twin struct {
	ordered       bool // as ext4 is, unlike strict
	live, durable map[string]*twinFile
	files         []*twinFile
	newest        []string // the names of the latest directory change; nil if none is pending
	disks         map[string]bool
}

type twinFile struct {
	live, durable string
	lengths       []int // that it has had since its last sync
	early         int   // its length at the first pending directory change
	journaled     bool  // a sync of it commits the directory changes
}

const sector = 512

func newTwin(ordered bool) *twin {
	w := &twin{ordered: ordered, live: make(map[string]*twinFile), disks: make(map[string]bool)}
	w.live["a"], w.live["b"] = w.newFile(strings.Repeat(" ", sector+2)), w.newFile("b")
	w.commitNames()
	w.crash()
	return w
}

func (w *twin) newFile(content string) *twinFile {
	f := &twinFile{live: content}
	f.sync()
	w.files = append(w.files, f)
	return f
}

func (f *twinFile) sync() { f.durable, f.lengths = f.live, []int{len(f.live)} }

func (w *twin) commitNames() {
	w.durable, w.newest = maps.Clone(w.live), nil
	for _, f := range w.files {
		f.journaled = false
	}
}

// rename moves a file. An empty name stands for a new file, or for its removal.
func (w *twin) rename(from, to string) {
	for _, f := range w.files {
		if w.newest == nil {
			f.early = len(f.live)
		}
	}
	f := cmp.Or(w.live[from], w.newFile(""))
	w.live[to], w.newest, f.journaled = f, []string{from, to}, true
	delete(w.live, from)
	delete(w.live, "")
}

// step makes a random call, and returns the command that does the same.
func (w *twin) step(r *rand.Rand, letter string) string {
	defer w.crash()
	name, other := string("abc"[r.IntN(3)]), string("abc"[r.IntN(3)])
	switch f, pick := w.live[name], r.IntN(12); {
	case f == nil:
		w.rename("", name)
		return ": >" + name
	case pick < 3 && len(f.live) > sector:
		at := sector - 2 + pick
		f.live, f.journaled = f.live[:at]+letter+letter+f.live[at+2:], true
		return fmt.Sprintf("sleep 1; printf %s | dd of=%s seek=%d oflag=seek_bytes conv=notrunc status=none", letter+letter, name, at)
	case pick < 6:
		f.live, f.lengths, f.journaled = f.live+letter+letter, append(f.lengths, len(f.live)+2), true
		if !w.ordered {
			f.lengths = append(f.lengths, len(f.live)-1)
		}
		return fmt.Sprintf("printf %s >>%s", letter+letter, name)
	case pick < 8 && other != name:
		w.rename(name, other)
		return fmt.Sprintf("mv %s %s", name, other)
	case pick < 8:
		w.rename(name, "")
		return "rm " + name
	case pick < 10:
		if f.sync(); w.ordered && f.journaled {
			w.commitNames()
		}
		return "sync " + name
	case pick < 11:
		w.commitNames()
		return "sync ."
	}
	for _, f := range w.files {
		f.sync()
	}
	w.commitNames()
	return "sync"
}

// crash adds the disks that a power failure can leave now.
func (w *twin) crash() {
	w.combine(w.live, false)
	if w.combine(w.durable, w.ordered && !maps.Equal(w.live, w.durable)); !w.ordered {
		mixed := maps.Clone(w.durable)
		for _, name := range w.newest {
			mixed[name] = w.live[name]
		}
		w.combine(mixed, false)
	}
}

// combine adds the disks with some names. If early is set, the files lose their later growth.
func (w *twin) combine(names map[string]*twinFile, early bool) {
	picked := make(map[*twinFile]string)
	var next func(rest, disk string)
	next = func(rest, disk string) {
		if rest == "" {
			w.disks[strings.ReplaceAll(disk, "\x00", "_")] = true
			return
		}
		f := names[rest[:1]]
		if content, ok := picked[f]; f == nil || ok {
			next(rest[1:], disk+describeFile(f != nil, content))
			return
		}
		for _, picked[f] = range f.contents(early) {
			next(rest[1:], disk+describeFile(true, picked[f]))
		}
		delete(picked, f)
	}
	next("abc", "")
}

// describeFile does in Go what describeDisk does for one file.
func describeFile(exists bool, content string) string {
	if !exists {
		return "-"
	}
	return "[" + strings.ReplaceAll(strings.ReplaceAll(content, strings.Repeat(" ", 500), ""), " ", ".") + "]"
}

const describeDisk = `for f in a b c; do if [ -e $f ]; then printf [; cat $f; printf ]; else printf -; fi; done |
	sed 's/ \{500\}//; s/ /./g; s/\x00/_/g'; exit 1`

// contents returns every length with every mix of old and new sectors.
func (f *twinFile) contents(early bool) (all []string) {
	versions := []string{f.live, f.durable + strings.Repeat("\x00", len(f.live)-len(f.durable))}
	for _, n := range f.lengths {
		for mix := 0; mix < 4 && (!early || n <= max(f.early, len(f.durable))); mix++ {
			all = append(all, versions[mix%2][:min(n, sector)]+versions[mix/2][min(n, sector):n])
		}
	}
	return all
}

func TestTheStatesAreAllThatTheSlowTwinLists(t *testing.T) {
	need.Full(t)
	b, total := newBench(t, fmt.Sprintf("printf '%%%ds' '' >a; printf b >b", sector+2)), 0
	for seed := range cmp.Or(*programs, max(2, need.Rounds(6))) {
		disk, r := []string{"ext4", "strict"}[seed%2], history.Rand(int64(seed), "twin")
		w := newTwin(disk == "ext4")
		script := strings.Join(lists.Map(strings.Split("uvwxyz", ""), func(letter string) string { return w.step(r, letter) }), "; ")
		s := b.survey(disk, "true", script).States
		if s.bound != "" && len(w.disks) > unlikelyBase {
			t.Logf("%s has %d disks. %s", script, len(w.disks), s.bound)
			continue
		}
		tests := []history.Test{withFaults(s.test, crashAt(0, "", "")), withFaults(s.test, enumerator{}.afterExit(diskmodel.Nothing))} // the survey's
		for i, one := range s.all {
			if one.crashes() {
				tests = append(tests, s.Test(i))
			}
		}
		reached := make(map[string]bool)
		for _, test := range tests {
			reached[printed(b.inMemory(withCheck(test, describeDisk)))] = true
		}
		if total += len(reached); !maps.Equal(reached, w.disks) || s.bound != "" {
			t.Errorf("on %s: %s\nreached %s\n   want %s\n%s", disk, script, slices.Sorted(maps.Keys(reached)), slices.Sorted(maps.Keys(w.disks)), s.bound)
		}
	}
	t.Logf("reached %d disks", total)
}
