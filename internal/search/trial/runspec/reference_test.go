package runspec

import (
	"maps"
	"testing"
	"time"

	"rift/harness/history"
)

func TestPicksThatDoNotFitAreDropped(t *testing.T) {
	picked := map[string]string{"tls": "yes", "auth": "no", "restore": "via-etcd", "log-store": "boltdb"}
	for _, test := range []struct {
		fault, cluster string
		given, want    map[string]string
	}{
		{"kill", "local", nil, map[string]string{"tls": "yes", "log-store": "boltdb"}},
		{"disk-error", "local", nil, map[string]string{"tls": "yes"}},
		{"kill", history.Kubernetes, nil, map[string]string{"log-store": "boltdb"}},
		{"disk-error", history.Kubernetes, picked, picked},
	} {
		o := Options{
			System: "node", Workload: "set", Nodes: 3, Concurrency: "3", Time: time.Minute, OpTimeout: time.Second, Disk: AutoDisk,
			Nemesis: []string{test.fault}, Set: picked,
		}
		if got := o.WithoutUnfit(test.given, test.cluster).Set; !maps.Equal(got, test.want) {
			t.Errorf("%s on %s, given %v: %v, want %v", test.fault, test.cluster, test.given, got, test.want)
		}
	}
}

func TestAPickedConversionIncludesUsersAndRoles(t *testing.T) {
	o := Options{
		System: "node", Workload: "backup", Nodes: 3, Concurrency: "3", Time: time.Minute, OpTimeout: time.Second, Disk: AutoDisk,
		Set: map[string]string{"restore": "via-etcd", "auth": "no"},
	}
	if picked, given := o.WithoutUnfit(nil, "local").Set, o.WithoutUnfit(o.Set, "local").Set; picked["auth"] != "yes" || given["auth"] != "no" {
		t.Errorf("picked: %v; given: %v", picked, given)
	}
}
