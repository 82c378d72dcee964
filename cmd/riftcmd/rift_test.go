package riftcmd

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"rift/cmd/internal/command"
	"rift/cmd/internal/command/root"
	"rift/cmd/internal/e2e"
	"rift/harness"
	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/search/trial/runspec"
)

// rift runs a command line in this process.
func rift(t *testing.T, args ...string) (code int, out, errOut string) {
	t.Helper()
	var o, e e2e.Trigger // progress and warnings are written concurrently
	code = root.Run(t.Context(), args, &o, &e)
	return code, o.String(), e.String()
}

func TestBadUsageNamesTheFieldAndWhatIsAllowed(t *testing.T) {
	for args, mention := range map[string]string{
		"run --workload registr":               `invalid --workload "registr" (did you mean "register"?)`,
		"run --nemesis kil":                    `invalid fault "kil" (did you mean "kill"?)`,
		"run --nemesis kill:leder":             `did you mean "leader"?`,
		"run --nemesis kill,kill":              "appears twice",
		"run --bug stale-raed":                 `did you mean "stale-read"?`,
		"run --system nod":                     `did you mean "node"?`,
		"run --time 0s":                        "invalid --time 0s: must be positive",
		"run --time soon":                      "--time",
		"run --nodes 10":                       "invalid --nodes 10: must be 1 to 9",
		"run --nodes 0":                        "invalid --nodes 0: must be 1 to 9",
		"run sharded --nodes 5":                "invalid --nodes 5: must be 11",
		"run --concurrency 2m":                 "--concurrency",
		"run --rate -1":                        "--rate",
		"run --rate NaN":                       "--rate",
		"run --op-timeout 0s":                  "--op-timeout",
		"run --disk host --nemesis power":      "cannot use fault power in this run: it needs a lossy disk",
		"run --cluster cloud":                  "--cluster",
		"run --name a/b":                       "--name",
		"run --bin /nowhere/node":              "--bin",
		"run --plan /nowhere/plan":             "--plan",
		"run --set consistncy=stale":           `invalid --set "consistncy" (did you mean "consistency"?)`,
		"run --set consistency=stael":          `invalid --set consistency "stael" (did you mean "stale"?)`,
		"run --system redis --nodes 3":         "invalid --nodes 3: must be at most 1 for redis",
		"run --liveness -1s":                   "invalid --liveness -1s: must be positive, or 0 to skip the phase",
		"run --frobnicate":                     "--frobnicate",
		"run extra":                            `invalid --system "extra"`,
		"run a.yaml b.yaml":                    "expected at most one system",
		"rnu":                                  `did you mean "run"?`,
		"check":                                "DIR",
		"bugs --only stale":                    "--only",
		"bugs --seeds 0":                       "--runs",
		"bench --each 0s":                      "--each",
		"bench --faults -1":                    "--faults",
		"bench --faults 1 --kinds kil":         `--kinds: invalid fault "kil"`,
		"bench --kinds kill":                   "--faults",
		"doctor --cluster cloud":               "--cluster",
		"bench --clients 0":                    "--clients",
		"plan --workload set --nemesis clock:": "invalid clock target",
	} {
		code, _, errOut := rift(t, strings.Fields(args)...)
		if code != e2e.ExitUsage || !strings.Contains(errOut, mention) {
			t.Errorf("rift %s: exit %d, %q; want exit %d and %q", args, code, errOut, e2e.ExitUsage, mention)
		}
	}
}

func TestAPlansErrorsNameLineFieldAndTheNearestName(t *testing.T) {
	for text, mention := range map[string]string{
		"at 1s kill for 1s\nat 2s kil for 1s":    `plan line 2: invalid fault "kil" (did you mean "kill"?)`,
		"at 1s kill leadr for 1s":                `plan line 1: invalid kill target "leadr" (did you mean "leader"?)`,
		"at 1s kill leader fro 2s":               `plan line 1: invalid field "fro" (did you mean "for"?)`,
		"at 1s clock one skeww=bump for 1s":      `plan line 1: invalid clock argument "skeww" (did you mean "skew"?)`,
		"at 1s loss all shar=0.1 for 1s":         `plan line 1: invalid loss argument "shar": must be share`,
		"at 1s kill n1,n6 for 1s":                `invalid kill target "n6": must be one of n1`,
		"at 1s kil for 1s\nat 2s pauze for 1s":   `plan line 2: invalid fault "pauze" (did you mean "pause"?)`,
		"at 1s kill for 1s\nat 1.5s kill for 1s": "lane kill",
	} {
		path := filepath.Join(t.TempDir(), "plan")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		code, _, errOut := rift(t, "run", "--plan", path)
		if code != e2e.ExitUsage || !strings.Contains(errOut, mention) {
			t.Errorf("%q: exit %d, %q; want exit %d and %q", text, code, errOut, e2e.ExitUsage, mention)
		}
	}
	if code, _, errOut := rift(t, "run", "--plan", filepath.Join(repository, "docs/guides/plans.md"), "--swarm"); code != e2e.ExitUsage || !strings.Contains(errOut, "cannot be used together") {
		t.Errorf("a plan and a swarm: exit %d, %q", code, errOut)
	}
}

func TestASwarmsPlanIsAFunctionOfItsTest(t *testing.T) {
	_, all, _ := rift(t, "plan", "--swarm", "--seed", "7", "--nodes", "5")
	var o command.TestFlags
	o.Add(&cobra.Command{})
	o.Seed, o.Swarm = 7, true
	spec, err := runspec.New(o.Options)
	if err != nil || len(spec.Test.Nemesis) == 0 {
		t.Fatalf("candidates %v, error %v", spec.Test.Nemesis, err)
	}
	_, named, _ := rift(t, "plan", "--swarm", "--seed", "7", "--nemesis", strings.Join(spec.Test.Nemesis, ","))
	if all != named || !strings.Contains(all, "\nlane ") {
		t.Errorf("drawn from all kinds it is\n%s\nand from their names\n%s", all, named)
	}
}

func TestAStoreThatCannotBeWrittenIsSaid(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	code, _, errOut := e2e.Rift(t, "run", "--time", "1s", "--store", filepath.Join(file, "store")) // without root, a child reports it
	if code != e2e.ExitFailed || !strings.Contains(errOut, "--store") {
		t.Errorf("exit %d, %q", code, errOut)
	}
}

func TestTheSameSeedGivesTheSamePlan(t *testing.T) {
	args := []string{"plan", "--json", "--seed", "42", "--nemesis", "kill,partition,pause,clock", "--rate", "100"}
	_, first, _ := rift(t, args...)
	_, again, _ := rift(t, args...)
	if first != again {
		t.Error("the same seed gave two plans")
	}
	var plan history.Plan
	if err := json.Unmarshal([]byte(first), &plan); err != nil {
		t.Fatal(err)
	}
	if len(plan.Faults) < 4 || plan.Seed != 42 || plan.Streams[0].Digested != 1000 {
		t.Errorf("the plan is too small: %d faults, streams %+v", len(plan.Faults), plan.Streams)
	}
	args[3] = "43"
	if _, other, _ := rift(t, args...); other == strings.ReplaceAll(first, "42", "43") {
		t.Error("another seed gave the same plan")
	}
}

// TestTheWholePath runs a short test on real nodes, first without and then with a planted bug.
func TestTheWholePath(t *testing.T) {
	e2e.NeedCluster(t)
	bin, store := built.Program(t, "node"), t.TempDir()
	code, out, errOut := rift(t, "run", "--time", "8s", "--seed", "1", "--plan", mildPlan(t), "--bin", bin, "--store", store)
	e2e.CheckKept(t, code, out, errOut)
	checkRunFiles(t, filepath.Join(store, "latest"))
	code, out, errOut = rift(t, "run", "--time", "6s", "--seed", "1", "--bug", "stale-read", "--bin", bin, "--store", store)
	if code != e2e.ExitInvalid || !strings.Contains(out, "INVALID") {
		t.Fatalf("stale reads: exit %d\n%s\n%s", code, out, errOut)
	}
	latest := filepath.Join(store, "latest")
	before := e2e.Read(t, filepath.Join(latest, history.ResultsFile))
	if code, _, _ := rift(t, "check", latest); code != e2e.ExitInvalid || e2e.Read(t, filepath.Join(latest, history.ResultsFile)) != before {
		t.Errorf("judged again, the run came out with exit %d, or with other results", code)
	}
	truncate(t, filepath.Join(latest, history.HistoryFile))
	if _, out, _ := rift(t, "check", latest); !strings.Contains(out, "dropped 1 line") {
		t.Errorf("a truncated history was judged without a word:\n%s", out)
	}
}

func TestAnInterruptedRunIsJudgedAndCleanedUp(t *testing.T) {
	need.Full(t)
	e2e.NeedCluster(t)
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	out := &e2e.Trigger{On: "main ", Then: interrupt}
	code := root.Run(ctx, []string{"run", "--time", "60s", "--seed", "1", "--nemesis", "kill,partition", "--bin", built.Program(t, "node"), "--store", t.TempDir()}, out, out)
	if code != e2e.ExitUnknown || !strings.Contains(out.String(), "interrupted") {
		t.Errorf("exit %d\n%s", code, out.String())
	}
	_, tag, _ := strings.Cut(out.String(), "tag ")
	checkGone(t, tag[:len(harness.TagPrefix)+6])
}
