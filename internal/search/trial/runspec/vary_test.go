package runspec

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/systemfile"
	"rift/nemesis"
)

func swarmOptions(system string, seed int64) Options {
	return Options{
		System: system, Workload: "register", Swarm: true, Seed: seed, Nodes: 5, Concurrency: "2n", Disk: AutoDisk,
		Time: 20 * time.Second, OpTimeout: time.Second,
	}
}

// varied returns the settings that many seeds pick, as flags, such as "--nodes 3".
func varied(t *testing.T, system string, change func(*Options)) (all []string) {
	t.Helper()
	for seed := range int64(30) {
		o := swarmOptions(system, seed)
		change(&o)
		s, err := New(o.Vary())
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		test := s.Test
		for flag, value := range map[string]any{
			"nodes": test.Nodes, "concurrency": test.Concurrency, "rate": test.Rate, "op-timeout": test.OpTimeout,
			"disk": test.Disk, "durable-after": test.DurableAfter, "spares": test.Spares, "clump": test.Clump,
		} {
			if !reflect.ValueOf(value).IsZero() {
				all = append(all, fmt.Sprint("--", flag, " ", value))
			}
		}
		for name, value := range test.Options {
			all = append(all, "--set "+name+"="+value)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func withPrefix(all []string, prefix string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(s string) bool { return !strings.HasPrefix(s, prefix) })
}

func TestVaryPicksWhatTheSystemAllows(t *testing.T) {
	power := func(o *Options) { o.Nemesis = []string{"power"} }
	etcd, node := varied(t, "etcd", power), varied(t, "node", power)
	for _, prefix := range []string{"--nodes", "--concurrency", "--rate", "--op-timeout", "--durable-after", "--set snapshot-count="} {
		if got := withPrefix(etcd, prefix); len(got) < 3 {
			t.Errorf("etcd: only %q", got)
		}
	}
	if got := withPrefix(etcd, "--disk"); !slices.Equal(got, []string{"--disk ext4", "--disk xfs"}) {
		t.Errorf("etcd: %q", got)
	}
	for _, want := range []string{"--set storage=lsm", "--set sessions=yes", "--nodes 1"} {
		if !slices.Contains(node, want) {
			t.Errorf("node: no seed has %s", want)
		}
	}
	if got := withPrefix(slices.Concat(etcd, node), "--set consistency"); len(got) > 0 {
		t.Errorf("%q weakens the guarantees", got)
	}
}

func TestVaryKeepsWhatTheUserNeeds(t *testing.T) {
	got := varied(t, "etcd", func(o *Options) {
		o.Set, o.Rate, o.Nemesis = map[string]string{"snapshot-count": "7"}, 9, []string{"membership:replace"}
		o.Fixed.Rate = true
	})
	for prefix, want := range map[string][]string{
		"--set snapshot-count": {"--set snapshot-count=7"}, "--rate": {"--rate 9"}, "--nodes": {"--nodes 3", "--nodes 5"}, "--disk": {},
	} {
		if got := withPrefix(got, prefix); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestSwarmsHaveTheAdminOperations(t *testing.T) {
	for _, c := range []struct {
		workload string
		want     []string
	}{
		{"register", []string{"membership", "transfer", "defragment", "compact"}},
		{"revisions", []string{"membership", "transfer", "defragment"}},
	} {
		o := swarmOptions("etcd", 1)
		o.Workload = c.workload
		s, err := New(o)
		got := slices.DeleteFunc(s.Test.Nemesis, func(kind string) bool {
			return !slices.Contains([]string{"wipe", "membership", "transfer", "defragment", "compact"}, kind)
		})
		slices.Sort(got)
		if err != nil || !slices.Equal(got, slices.Sorted(slices.Values(c.want))) {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
}

func TestSystemFilesKnowTheDiskModels(t *testing.T) {
	if !slices.Equal(slices.Sorted(slices.Values(systemfile.DiskModels)), slices.Sorted(slices.Values(harness.DiskModels))) {
		t.Errorf("system files have %q, the harness %q", systemfile.DiskModels, harness.DiskModels)
	}
}

func TestAdminOperationsAreFrequentInSwarms(t *testing.T) {
	const seeds = 30
	with, total := 0, 0
	for seed := range int64(seeds) {
		s, err := New(swarmOptions("etcd", seed))
		if err != nil {
			t.Fatal(err)
		}
		faults := s.Faults()
		if !reflect.DeepEqual(faults, s.Faults()) {
			t.Fatalf("seed %d has two plans", seed)
		}
		n := len(slices.DeleteFunc(faults, func(f history.PlannedFault) bool { return !nemesis.Admin(f.Kind) }))
		with, total = with+min(n, 1), total+n
	}
	if with < seeds/2 || with == seeds || total < 10*with {
		t.Errorf("%d of %d swarms have admin operations, %d in all", with, seeds, total)
	}
}
