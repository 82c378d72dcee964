package system

import (
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness"
	"rift/harness/history"
)

var first = harness.Node{Name: "n1", IP: netip.MustParseAddr("10.0.0.2"), Data: "/data"}

// TestFilesStartServersAsReleased also has other files of the same names in the current folder.
func TestFilesStartServersAsReleased(t *testing.T) {
	t.Chdir(t.TempDir())
	test := history.Test{Nodes: 1, Options: map[string]string{"election-timeout": "500", "appendfsync": "no"}}
	for name, want := range map[string]string{
		"etcd": "--name n1 --data-dir /data/etcd --listen-client-urls http://10.0.0.2:2379 --advertise-client-urls http://10.0.0.2:2379 " +
			"--listen-peer-urls http://10.0.0.2:2380 --initial-advertise-peer-urls http://10.0.0.2:2380 " +
			"--initial-cluster n1=http://10.0.0.2:2380 --initial-cluster-token rift --logger zap --log-outputs stderr " +
			"--heartbeat-interval 100 --election-timeout 500",
		"redis": "--bind 10.0.0.2 --port 6379 --protected-mode no --dir /data --appendonly yes --appendfsync no --save " +
			" --auto-aof-rewrite-min-size 64mb --aof-use-rdb-preamble yes" + // Redis's own defaults
			" --auto-aof-rewrite-percentage 100 --set-max-intset-entries 512",
	} {
		if err := os.WriteFile(name+".yaml", []byte("other: file"), 0o600); err != nil {
			t.Fatal(err)
		}
		l, err := fromFile(name, "/opt/server").Launch(first, []harness.Node{first}, test)
		if err != nil || l.Program != "/opt/server" || l.Image != "" || strings.Join(l.Args, " ") != want {
			t.Errorf("%s: %+v, %v; want the arguments %s", name, l, err, want)
		}
	}
}

func TestWhenPowerFailuresAreSurvived(t *testing.T) {
	always := map[string]string{"appendfsync": "always"}
	for _, tc := range []struct {
		system harness.Resilient
		test   history.Test
		want   bool
	}{
		{Etcd{}, history.Test{Disk: "ext4"}, true},
		{Etcd{}, history.Test{Disk: "strict"}, false},
		{Redis{}, history.Test{Disk: "ext4"}, false},
		{Redis{}, history.Test{Disk: "ext4", Options: always}, true},
		{Redis{}, history.Test{Disk: "strict", Options: always}, false},
	} {
		within, kinds := tc.system.Survives(tc.test)
		if within != 20*time.Second || !slices.Contains(kinds, "kill") || slices.Contains(kinds, powerFailure) != tc.want {
			t.Errorf("%T on %s with %v survives %v within %s", tc.system, tc.test.Disk, tc.test.Options, kinds, within)
		}
	}
}

func TestRedisRefusesMoreThanOneNode(t *testing.T) {
	if most, why := (Redis{}).MostNodes(); most != 1 || why == "" {
		t.Errorf("at most %d nodes: %q", most, why)
	}
}
