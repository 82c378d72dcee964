package changes

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"rift/harness/need"
	"rift/internal/base/lists"
	"rift/internal/search/ledger"
)

// brief narrows a soak to the few runs that show addNoSync.
const brief = " --workloads set --nemesis power --run-time 3s --runs 2 --seed 1 --jobs 1"

// job runs the steps of the project's workflow in a fresh checkout, as GitHub would for an event,
// and returns that. Only the cache outlives a job.
func (p *project) job(event, name string, want int) *project {
	p.Helper()
	var workflow struct {
		Jobs map[string]struct {
			Steps []struct {
				Name, Run, Uses string
				With            struct{ Path string }
			}
		}
	}
	p.check(yaml.Unmarshal([]byte(p.read(".github/workflows/rift.yml")), &workflow))
	p.must(0, "mkdir -p ../cache && git clone -q --depth 2 \"file://$PWD\" ../"+name)
	job, temp := p.in(name), p.TempDir()
	job.env = slices.Concat(p.env, []string{
		"GITHUB_EVENT_NAME=" + event, "SOAK=" + name, "SOAK_TIME=10m", "RUNNER_TEMP=" + temp, "GITHUB_ENV=" + temp + "/env", "GITHUB_STEP_SUMMARY=summary",
	})
	for _, step := range workflow.Jobs["rift"].Steps {
		switch {
		case strings.Contains(step.Uses, "cache/restore"):
			job.must(0, fmt.Sprintf("mkdir -p %s && cp -r ../cache/. %[1]s", step.With.Path))
		case strings.Contains(step.Uses, "cache/save") && event == "schedule":
			job.must(0, fmt.Sprintf("cp -r %s/. ../cache", step.With.Path))
		case step.Name == "Soak":
			exported, _ := os.ReadFile(temp + "/env")
			job.env = append(job.env, strings.Fields(string(exported))...)
			job.must(want, strings.TrimSpace(step.Run)+brief, "program "+job.dir+"/node")
		case step.Name != "Install Rift":
			job.must(0, step.Run)
		}
	}
	return job
}

func TestThreeNightsAndTwoPullRequests(t *testing.T) {
	need.Full(t)
	t.Parallel()
	p := newProject(t, solo, addNoSync)
	p.must(0, "rift init --workflow", "tests store.yaml")
	p.commit()
	first := p.job("schedule", "monday", 1)
	bug := first.soak("rift-store/monday").Failures[0]
	first.must(0, "cat summary", "Findings", "new", bug.ID, "solo.c:")
	first.must(1, "grep 'durable: false' summary")

	p.commit(harmless(4), edit{"add a function", "int main(", "int unused(int n) { return n + 1; }\nint main("})
	p.job("pull_request", "harmless", 0).must(0, "cat summary", "already present", bug.ID, "and ran: write_all.", "but never ran: unused.")

	p.write(".github/rift-known.txt", bug.ID)
	fix := p.commit(addNoSync.reverted())
	second := p.job("schedule", "tuesday", 0)
	second.must(0, "cat summary", fix[:12], `\[fixed\] `+bug.ID, `\[stale entry\] `+bug.ID)

	p.commit(addNoSync) // the stale entry must not excuse it
	p.job("pull_request", "harmful", 1).must(0, "cat summary", "returned, introduced", bug.ID)

	p.write(".github/rift-known.txt", "")
	p.commit()
	third := p.job("schedule", "wednesday", 1)
	if g := third.soak("rift-store/wednesday").Failures[0]; g.ID != bug.ID || g.Status != string(ledger.Returned) {
		t.Errorf("the third night has [%s] %s", g.Status, g.Name())
	}

	// A case guards the checkout in which it was adopted, and any soak there begins with it.
	second.must(0, "rift adopt --mended --as lost "+filepath.Join(first.dir, "rift-store/monday", bug.Dir), "It tests "+second.dir)
	second.commit(addNoSync)
	second.must(1, "make -s && rift soak store.yaml --store fresh"+brief, "recheck of regressions/lost.json", "[returned]")
}

func TestThreeShortNightsOfACluster(t *testing.T) {
	need.Asked(t, *all, "make changes")
	for n, bug := range []edit{
		{"followers do not sync", "r.bug == FOLLOWER_NO_SYNC", "(1 || r.bug)"},
		{"reads are not confirmed", "lease || confirmed(round)", "1 || lease || confirmed(round)"},
	} {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			t.Parallel()
			p, id := newProject(t, raft), ""
			for night, want := range []ledger.Trend{ledger.FirstSeen, ledger.Fixed, ledger.Returned} {
				p.commit(map[bool]edit{false: bug, true: bug.reverted()}[want == ledger.Fixed])
				_, out := p.run(fmt.Sprintf("make -s && rift soak store.yaml --name night%d --time 3m --jobs 1 --seed %[1]d", night+1))
				s := p.soak(fmt.Sprint("store/night", night+1))
				if t.Logf("night %d: %.0f CPU seconds in %s", night+1, p.cpu.Seconds(), s.Worked); night == 0 {
					id = lists.First(s.Failures, func(g ledger.Group) bool { return g.ID != "" }).ID
				}
				earlier := lists.First(s.Earlier, func(e ledger.EarlierFinding) bool { return e.Key == id })
				if id == "" || night > 0 && earlier.Trend != want || want == ledger.Returned && !slices.ContainsFunc(s.Failures, func(g ledger.Group) bool { return g.ID == id }) {
					t.Fatalf("%q is not %s:\n%s", id, want, out)
				}
			}
		})
	}
}

func TestABuildIsItsContent(t *testing.T) {
	need.Full(t)
	t.Parallel()
	p := newProject(t, solo)
	p.must(64, "make -s && rift soak store.yaml --base ./node", "as the build under test does")
	p.must(0, "rift soak store.yaml --name night"+brief+" && mv ../project ../moved")
	moved := p.in("moved")
	run := "store/night/" + moved.soak("store/night").Runs[0].Dir
	if out := moved.must(0, "rift soak --resume --name night"); strings.Contains(out, "has changed") {
		t.Errorf("after a move:\n%s", out)
	}
	moved.commit(harmless(0))
	moved.must(0, "make -s && rift soak --resume --name night && test -f "+run+"/report.html", "the build has changed", "build-1.html")
}

func TestARaceKeepsItsID(t *testing.T) {
	need.Asked(t, *all, "make changes")
	t.Parallel()
	p, ids := newProject(t, solo, compareRace), make(map[string]string)
	for n := range 4 {
		p.commit(harmless(n))
		p.run(fmt.Sprintf("make -s && rift soak store.yaml --store store/%d --name s --workloads register --nemesis pause --run-time 3s --runs 3 --jobs 1 --seed %[1]d", n))
		for _, g := range p.soak(fmt.Sprintf("store/%d/s", n)).Failures {
			ids[g.ID] = g.Title
		}
	}
	if delete(ids, ""); len(ids) != 1 {
		t.Errorf("got %v; want one ID", ids)
	}
}
