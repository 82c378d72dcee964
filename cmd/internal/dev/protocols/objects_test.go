package protocols

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"rift/checker"
	"rift/harness"
	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/history/replication"
	"rift/internal/objectstore/control"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/guarantee"
)

const (
	objectsSource = repository + "/docs/examples/objects"
	objectsFile   = `roles:
  db: {program: ./server, run: [$RETRIES], port: 8080}
  s3: {service: s3, buckets: [data]}
options: {retries: careful}
http:
  read: GET /$KEY
  write: {put: /$KEY, body: $VALUE}
`
)

func TestASweepFindsEachWrongRetry(t *testing.T) {
	p, sweep := newProject(t, objectsSource, objectsFile), "sim kv.yaml --nemesis s3-sweep:no-kills --op-timeout 5s --seed 1"
	p.rift(1, sweep+" --set retries=eager -w register --time 40s --rate 100 --concurrency 15")
	p.rift(1, sweep+" --set retries=hopeful -w durability --time 20s --rate 60 --concurrency 24", "3 attempts failed in all")
	p.rift(1, "replay store/latest", "byte-identical")
}

func TestACorrectStatelessStoreNeedsNoDiskOrFailover(t *testing.T) {
	p := newProject(t, objectsSource, objectsFile)
	p.rift(0, "soak kv.yaml --cluster sim --runs 4 --rate 40 --jobs 1 --seed 1 --name s", "needs no failover")
	var s ledger.Soak
	if err := json.Unmarshal([]byte(p.read("store/s/soak.json")), &s); err != nil {
		t.Fatal(err)
	}
	power, s3 := guarantee.Find(s.Guarantees, guarantee.Durability, faultclass.Power), guarantee.Find(s.Guarantees, guarantee.Durability, faultclass.Objects)
	if !power.RuledOut || s3.Injected < 20 || s3.Checklist.Done <= len(control.Common) || s3.Result == guarantee.Held {
		t.Errorf("the cell for power failures is %+v, and that for S3 errors %+v", power, s3)
	}
}

func TestACrashFollowsEachFailedWrite(t *testing.T) {
	p := newProject(t, objectsSource, objectsFile)
	p.rift(0, "sim kv.yaml --nemesis s3-sweep:crashes -w durability --time 30s --rate 20 --op-timeout 16s --seed 1")
	run, err := history.Load(filepath.Join(p.dir, "store/latest"))
	if err != nil {
		t.Fatal(err)
	}
	tallies := guarantee.Observe(run, checker.Report{Verdict: checker.Valid}, replication.Outcome{}).Tallies
	done := lists.First(tallies, func(t guarantee.Tally) bool { return t.Faults == faultclass.Objects }).Done
	if lists.Count(done, func(i guarantee.Item) bool { return i.Test == guarantee.RequestCrash }) != len(control.BeforeCrashes) {
		t.Errorf("the run has done only %v", done)
	}
}

func TestFaultsReachTheServiceOnRealNodes(t *testing.T) {
	need.Machine(t, harness.LocalAble())
	p := newProject(t, objectsSource, objectsFile)
	// One lost write may be overwritten, so a node loses all its writes for a while.
	plan := p.withPlan(`at 1s on request:"PUT /data/" s3-error one status=503 times=12 for 3s`)
	p.rift(1, "run kv.yaml --cluster local --set retries=hopeful -w durability --time 6s --rate 50 --op-timeout 10s"+plan, "S3 refused PUT /data/")
}

func TestAnUnsupportedRequestCausesNoFinding(t *testing.T) {
	// The store takes every refusal for a success.
	file := strings.Replace(objectsFile, "put: /$KEY", `put: "/$KEY%3Ftagging"`, 1)
	p := newProject(t, objectsSource, strings.Replace(file, "$VALUE}", "$VALUE, ok: [200, 500]}", 1))
	p.rift(2, "sim kv.yaml -w register --nemesis none --time 10s --rate 40 --concurrency 24 --op-timeout 5s --seed 1", "does not support the parameter tagging")
}

func TestASweepFindsWhatASingleServerOverlooksInA200(t *testing.T) {
	p := newProject(t, "./testdata/lister", strings.Replace(objectsFile, "port: 8080", "port: 8080, nodes: 1", 1)+"max-nodes: 1")
	const sweep = "sim kv.yaml -w durability --nemesis s3-sweep --time 10s --rate 20 --seed 1 --set retries="
	p.rift(0, sweep+"careful")
	if ran := p.read("store/latest/ran.txt"); !strings.Contains(ran, "for the next page") || !strings.Contains(ran, "an error inside a 200") {
		t.Errorf("the faults were:\n%s", ran)
	}
	p.rift(1, sweep+"first-page")
	p.rift(1, sweep+"trusts-200")
	p.rift(64, "sim kv.yaml --nodes 3", "max-nodes: 1")
}

func TestOnlyTheLinksOfADependencyGetFaults(t *testing.T) {
	p, run := newProject(t, objectsSource, objectsFile), "sim kv.yaml --nodes 2 -w register --time 8s --rate 60 --seed 1"
	p.rift(0, run+p.withPlan("at 1s partition isolate-one for 500ms\nat 4s on response:PUT close-connections one mode=message for 2s"))
	if ran := p.read("store/latest/ran.txt"); !strings.Contains(ran, "n1>n2 n2>n1") || !strings.Contains(ran, `the response to "PUT /data/#" was lost`) {
		t.Errorf("the faults were:\n%s", ran)
	}
	p.rift(64, run+p.withPlan("at 1s kill n1 for 1s"), `"n1"`)
}
