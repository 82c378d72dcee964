package changes

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"rift/harness/need"
	"rift/internal/base/lists"
	"rift/internal/search/ledger"
)

// pullRequest commits an edit, soaks it against its base, and returns the exit code.
func (p *project) pullRequest(e edit, flags string) int {
	p.commit(e)
	p.must(0, "git worktree add -q --detach ../base HEAD^ && make -s && make -s -C ../base")
	code, out := p.run("rift soak store.yaml --base ../base/store.yaml --name change --jobs 1 " + flags)
	p.write("output", out)
	s := p.soak("store/change")
	findings := lists.Map(s.Failures, func(g ledger.Group) string { return fmt.Sprintf("[%s] %s %v", g.Status, g.Name(), g.Runs) })
	p.Logf("%s: exit code %d after %.0f CPU seconds and %s; comparing took %.0f%% of the cost\n%s", e.name, code, p.cpu.Seconds(), s.Counts,
		100*ledger.ComparedShare(s), strings.Join(findings, "\n"))
	return code
}

// exitCodes counts those of parallel tests.
type exitCodes struct {
	mu    sync.Mutex
	codes [4]int
}

func (t *exitCodes) add(code int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.codes[min(code, 3)]++
}

func TestHarmlessChangesPass(t *testing.T) {
	need.Asked(t, *all, "make changes")
	var got exitCodes
	t.Cleanup(func() {
		if t.Logf("exit codes 0 to 3: %v", got.codes); got.codes[1]+got.codes[2]+got.codes[3] > 0 {
			t.Error("all must pass")
		}
	})
	for n := range 15 {
		for _, s := range []store{solo, raft} {
			t.Run(fmt.Sprint(s.name, "-", n), func(t *testing.T) {
				t.Parallel()
				p := newProject(t, s, s.open...)
				for earlier := range n {
					p.commit(harmless(earlier))
				}
				got.add(p.pullRequest(harmless(n), fmt.Sprint("--time 30s --seed ", 1+n)))
			})
		}
	}
}

func TestARareOpenBugHoldsUpNoChange(t *testing.T) {
	need.Asked(t, *all, "make changes")
	for n := range 10 {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			t.Parallel()
			p := newProject(t, raft, raft.open[0])
			if code := p.pullRequest(harmless(n), fmt.Sprint("--time 90s --seed ", 101+n)); code != 0 || p.cpu > 3*time.Minute {
				t.Error("it must pass within 3 CPU minutes")
			}
		})
	}
}

func TestHarmfulChangesFail(t *testing.T) {
	need.Asked(t, *all, "make changes")
	var got exitCodes
	t.Cleanup(func() {
		if t.Logf("exit codes 0 to 3: %v", got.codes); got.codes[0]+got.codes[2]+got.codes[3] > 2 {
			t.Error("only two may be missed")
		}
	})
	for _, s := range []store{solo, raft} {
		for n, e := range s.harmful {
			t.Run(fmt.Sprint(s.name, "-", n), func(t *testing.T) {
				t.Parallel()
				p := newProject(t, s, s.open...)
				code := p.pullRequest(e, fmt.Sprint("--time 170s --seed ", 1+n))
				if code == 1 && p.cpu > 3*time.Minute {
					code = 2 // too late
				}
				if got.add(code); code == 0 {
					p.mustNotHaveExcused(s, e)
				}
			})
		}
	}
}

// mustNotHaveExcused checks that the failures which a soak has called old go away without the
// store's open bugs.
func (p *project) mustNotHaveExcused(s store, harmful edit) {
	fixed := newProject(p.T, s, harmful)
	fixed.must(0, "make -s && mv node "+p.dir)
	for _, r := range p.soak("store/change").Runs {
		if r.Outcome == ledger.OutcomeInvalid {
			if code, out := p.run(r.Command); code == 1 {
				p.Errorf("run %d was called old, but fails without the old bugs:\n%s", r.Number, out)
			}
		}
	}
}

func TestAnOldLossDoesNotPassForANewOne(t *testing.T) {
	need.Full(t)
	t.Parallel()
	p, skipsRecords := newProject(t, solo, addNoSync), solo.harmful[6]
	p.must(1, "make -s && rift soak store.yaml --name night"+brief)
	id := p.soak("store/night").Failures[0].ID

	p.commit(harmless(3)) // it renames the log
	p.write("known", id)
	p.must(0, "make -s && rift soak store.yaml --name renamed --known known"+brief, "It was "+id)

	if code := p.pullRequest(skipsRecords, "--workloads set --nemesis power --run-time 3s --runs 1 --seed 1"); code != 1 {
		t.Errorf("exit code %d:\n%s", code, p.read("output"))
	}
}
