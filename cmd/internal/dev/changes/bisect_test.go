package changes

import (
	"fmt"
	"testing"

	"rift/harness/need"
	"rift/internal/base/lists"
	"rift/internal/search/ledger"
)

var broken = edit{"does not build", "void sync_dir(void) {", "void sync_dir(void) { missing;"}

// bisect builds a history around a harmful edit, finds its failure with a soak, and bisects that.
// The commit in the middle does not build.
func (p *project) bisect(harmful edit, at int, flags string) {
	p.must(0, "git tag good && git worktree add -q ../base good && make -s -C ../base")
	var culprit string
	for i, e := range []edit{harmless(0), harmless(1), broken, broken.reverted(), harmless(2), harmless(4)} {
		if i == at {
			culprit = p.commit(harmful)
		}
		p.commit(e)
	}
	p.must(1, "make -s && rift soak store.yaml --base ../base/store.yaml --name found --jobs 1 --seed 1 "+flags)
	dir := "store/found/" + lists.First(p.soak("store/found").Failures, ledger.Blames).Dir
	p.Log(p.must(0, "git bisect start HEAD good && git bisect run rift bisect "+dir+" -- make -s", culprit+" is the first bad commit"), p.cpu)
	p.must(125, "rift bisect "+dir+" -- false", "does not build")
	p.must(255, "rift bisect "+dir+" --jobs 2 -- make", "unknown flag")
	p.must(255, "rift bisect nowhere -- make")
}

func TestBisectingSkipsABrokenCommitAndIgnoresOtherBugs(t *testing.T) {
	need.Full(t)
	t.Parallel()
	p := newProject(t, solo, solo.open...)
	p.write("ballast.c", "char ballast[1 << 19] = {1};") // a large program is first saved as a link
	p.commit()
	p.bisect(addNoSync, 5, "--workloads set --nemesis power --run-time 3s --runs 4")
}

func TestBisectingFindsEachCulprit(t *testing.T) {
	need.Asked(t, *all, "make changes")
	for i, c := range []struct {
		store
		open    []edit
		harmful edit
		at      int
	}{
		{solo, solo.open[1:], compareRace, 1},
		{solo, solo.open, logFirst, 4},
		{raft, raft.open, raft.harmful[0], 0},
		{solo, solo.open, solo.harmful[5], 5},
	} {
		t.Run(fmt.Sprint(c.name, "-", i), func(t *testing.T) {
			t.Parallel()
			newProject(t, c.store, c.open...).bisect(c.harmful, c.at, "--time 5m")
		})
	}
}
