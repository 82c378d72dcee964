package directory

import (
	"net/netip"
	"testing"

	"rift/harness/internal/host"
)

func TestName(t *testing.T) {
	d := Directory{
		{host.Node{Name: "n1", IP: netip.MustParseAddr("10.0.0.2")}, []string{"primary", "db"}},
		{host.Node{Name: "n2", IP: netip.MustParseAddr("10.0.0.3")}, []string{"db"}},
	}
	for ref, want := range map[string]string{
		"n2": "n2", "10.0.0.3": "n2", "10.0.0.3:80": "n2", "https://10.0.0.3:80/kv": "n2", "rabbit@10.0.0.3": "n2",
		"primary:5432": "n1", "primary.net_default": "n1", "db": "db", "10.0.0.4": "10.0.0.4", "": "",
	} {
		if got := d.Name(ref); got != want {
			t.Errorf("Name(%q) = %q, want %q", ref, got, want)
		}
	}
}
