package changes

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/checker"
	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/search/change"
	"rift/internal/search/fix"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/tally"
	"rift/internal/search/regression"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runner"
	"rift/reports"
)

// Edits of the solo store.
var (
	noSync        = edit{"nothing is synced", `if (fdatasync(fd))`, `if (0)`}
	exitsAtOnce   = edit{"it does not start", "limit = atoi(argv[2]);", `die("no license");`}
	refusesWrites = refuses("PUT")
	refusesReads  = refuses("GET")
	neverRestarts = edit{"a lock file stays", "limit = atoi(argv[2]);", `limit = atoi(argv[2]); if (open("lock", O_CREAT | O_EXCL, 0644) < 0) die("locked");`}
	crashesOnce   = edit{"it crashes once", "int status = 412;", `int status = 412; if (applied == 3 && open("crashed", O_CREAT | O_EXCL, 0644) >= 0) abort();`}
	forgets       = edit{"nothing is recovered", "sync_dir();\n\tBuf table", `unlink("table"), unlink("log"); Buf table`}
	// Every third read gets the response to the one before it, if it asks for the same key.
	staleReads = edit{"reads are cached", "if (applied >= folded + limit)", `static Buf asked, answer; static int reads, code;
	if (op == GET && ++reads % 3 == 0 && code == 200 && equal(asked, command)) result->len = 0, put(result, answer.p, answer.len), status = 200;
	else if (op == GET) asked.len = answer.len = 0, put(&asked, command.p, command.len), put(&answer, result->p, result->len), code = status;
	if (applied >= folded + limit)`}
)

// A test has a plan, and the other flags of rift sim.
type test struct{ plan, flags string }

var powerTest = test{"at 700ms power all loss=all for 20ms\n", "--workload durability --time 1s --rate 150 --concurrency 2"}

// record runs a short test with some seeds on a build with an edit. It returns the path of that
// build, and the runs that had a report.
func (p *project) record(name string, t test, seeds int, edits ...edit) (program string, runs []trial.Outcome) {
	p.commit(edits...)
	p.must(0, "make -s && mv node node-"+name+" && git reset -q --hard HEAD^")
	p.write("test.plan", t.plan)
	for seed := range seeds {
		p.run(fmt.Sprintf("rift sim store.yaml --bin ./node-%s --store store/%[1]s --plan test.plan %s --seed %d", name, t.flags, seed+1))
	}
	dirs, _ := filepath.Glob(filepath.Join(p.dir, "store", name, "*", "2*"))
	for _, dir := range dirs {
		run, unreadable := history.Load(dir)
		if report, unchecked := reports.ReadResults(dir); unreadable == nil && unchecked == nil && len(run.History) > 0 {
			runs = append(runs, trial.Outcome{Run: run, Report: report})
		}
	}
	return filepath.Join(p.dir, "node-"+name), runs
}

// replaying returns a pool in which each build has its recorded runs in turn, whatever the test.
func replaying(t *testing.T, recorded map[string][]trial.Outcome) *trial.Pool {
	p := trial.NewPool(runner.Runner{Cluster: history.Simulated, Out: io.Discard, Err: io.Discard, Progress: io.Discard, Log: slog.Default()}, trial.Limits{Jobs: 1})
	t.Cleanup(p.Close)
	turns := make(map[string]int)
	p.Recorded = func(one trial.Trial) (trial.Outcome, error) {
		b := one.Build.Program
		if len(recorded[b]) == 0 {
			return trial.Outcome{}, errors.New("the nodes did not start")
		}
		turns[b]++
		return recorded[b][turns[b]%len(recorded[b])], nil
	}
	return p
}

// A use is one of the ways to ask whether a build has a failure.
type use struct {
	name   string
	answer func(*trial.Pool, trial.Build) (string, error)
}

// uses returns them all, for the first failure in a run of the old build.
func (p *project) uses(old string, failing trial.Outcome) []use {
	ctx, run := p.Context(), failing.Run
	wanted, failure := finding.Wants(run, failing.Report), finding.Of(run, failing.Report)[0]
	regress := func(c regression.Case) func(*trial.Pool, trial.Build) (string, error) {
		return func(pool *trial.Pool, b trial.Build) (string, error) {
			result, err := regression.Check(ctx, pool, c, b.Program)
			return result.Outcome.Verdict().String(), err
		}
	}
	check := func(need change.Standard) func(*trial.Pool, trial.Build) (string, error) {
		return func(pool *trial.Pool, b trial.Build) (string, error) {
			r, err := change.ReproducerOf(run, failure)
			p.check(err)
			r.Rate = tally.Tally{Failed: 6, Tries: 6}
			result, err := change.Check(ctx, pool, r, b, need)
			return result.Outcome.Verdict().String(), err
		}
	}
	return []use{
		{"fix", func(pool *trial.Pool, b trial.Build) (string, error) {
			s, err := regression.SubjectOf(ctx, pool, run.Test, wanted, nil)
			p.check(err)
			v, err := fix.Confirm(ctx, pool, fix.Comparison{Subject: s, Run: run, Wanted: wanted, New: b, Old: &trial.Build{Program: old}})
			return v.String(), err
		}},
		{"regression case", regress(regression.Case{Test: run.Test, Fixed: wanted, Tries: 10})},
		{"case of a passing run", regress(regression.Case{Test: run.Test})},
		{"recheck", check(change.Open)},
		{"bisection", check(change.Bisecting)},
		{"base", func(pool *trial.Pool, b trial.Build) (_ string, err error) {
			f := failure
			for err == nil && !f.Baseline.Final {
				f.Baseline, _, err = change.Builds{Own: trial.Build{Program: old}, Base: &b}.Compare(ctx, pool, run, f, func(finding.Baseline) {})
			}
			return strings.Fields(string(f.Baseline.Origin))[0], err
		}},
		{"excuse", func(pool *trial.Pool, b trial.Build) (string, error) {
			var without tally.Tally
			for range 12 {
				if made, err := pool.Run(ctx, trial.Trial{Build: b}); err == nil {
					troubles := append(finding.Of(made.Run, made.Report), finding.Misbehaviour(made.Run, made.Report)...)
					without.Add(finding.JudgeRecorded(troubles, made.Report.Verdict != checker.Unknown, failure))
				}
			}
			return fmt.Sprint(tally.OfCause(without, tally.Tally{Failed: 4, Tries: 4}) == tally.Absent), nil
		}},
	}
}

func TestEveryUseAnswersAlikeOnTheSameBuilds(t *testing.T) {
	need.Full(t)
	t.Parallel()
	p := newProject(t, solo)
	old, failing := p.record("old", powerTest, 3, noSync)
	if failure := finding.Of(failing[0].Run, failing[0].Report)[0]; failure.Want().Breaks != "writes-survive" {
		t.Fatalf("the old build has %+v", failure)
	}
	uses := p.uses(old, failing[0])
	const untested = "unknown unknown unknown unknown unknown origin false"
	for _, c := range []struct {
		name  string
		edits []edit
		want  string // the answer of each use
	}{
		{"correct", nil, "valid valid valid valid valid introduced true"},
		{"unchanged", []edit{noSync}, "invalid invalid invalid invalid invalid already false"},
		{"dead", []edit{exitsAtOnce}, "error error error error error origin false"},
		{"refusing-writes", []edit{noSync, refusesWrites}, untested},
		{"refusing-reads", []edit{noSync, refusesReads}, untested},
		{"unable-to-restart", []edit{noSync, neverRestarts}, "invalid invalid invalid unknown unknown origin false"},
		{"rarer", nil, "invalid invalid valid invalid unknown more false"},
		{"failing-otherwise", []edit{crashesOnce}, "invalid invalid invalid valid valid introduced true"},
	} {
		program, runs := p.record(c.name, powerTest, 1, c.edits...)
		if c.name == "rarer" { // one try in eight fails
			runs = append(slices.Repeat(runs, 7), failing[0])
		}
		for i, use := range uses {
			got, err := use.answer(replaying(t, map[string][]trial.Outcome{old: failing, program: runs}), trial.Build{Program: program})
			if err != nil {
				got = "error"
			}
			if want := strings.Fields(c.want)[i]; got != want {
				t.Errorf("%s, %s: got %s (%v), want %s", c.name, use.name, got, err, want)
			}
		}
	}
}

func TestStaleReadsDoNotExcuseLostWrites(t *testing.T) {
	need.Full(t)
	t.Parallel()
	p := newProject(t, solo, staleReads)
	if code := p.pullRequest(forgets, "--workloads register --nemesis kill --run-time 3s --runs 1 --seed 1"); code != 1 {
		t.Errorf("exit code %d:\n%s", code, p.read("output"))
	}
}

func TestAnInterruptedComparisonKeepsItsCounts(t *testing.T) {
	need.Full(t)
	t.Parallel()
	p := newProject(t, solo)
	p.must(0, "make -s && mv node base")
	p.commit(noSync)
	p.must(0, `make -s; rift soak store.yaml --base ./base --name s`+brief+` & soak=$!
		until grep -qs '"base":{"failed":0,"tries":2' store/s/ledger.jsonl; do kill -0 $soak; sleep 0.01; done; kill -9 $soak`)
	if b := p.soak("store/s").Failures[0].Example.Baseline; b.Base.Tries < 2 {
		t.Fatalf("the ledger has %+v", b)
	}
	p.must(1, "rift soak --resume --name s", "introduced")
}

func TestAnInstalledProgramIsNotComparedWithItself(t *testing.T) {
	need.Full(t)
	t.Parallel()
	p := newProject(t, solo)
	if code, out := p.run("unshare -rm mount -t tmpfs none /usr/local"); code != 0 {
		need.Machine(t, errors.New(out))
	}
	p.must(64, `make -s && sed -i 's,./node,/usr/local/node,' store.yaml && mkdir ../base && cp store.yaml ../base
		unshare -rm sh -c 'mount -t tmpfs none /usr/local && cp node /usr/local && rift soak store.yaml --base ../base/store.yaml`+brief+`'`, "as the build under test does")
}

func TestALossInAPowerFailureDoesNotExcuseAnEarlierStaleRead(t *testing.T) {
	need.Full(t)
	t.Parallel()
	p := newProject(t, solo, noSync)
	if code := p.pullRequest(staleReads, "--workloads register --nemesis power --run-time 6s --runs 1 --seed 1"); code != 1 {
		t.Errorf("exit code %d:\n%s", code, p.read("output"))
	}
}
