//go:build linux

package bridge

import (
	"net/netip"
	"testing"
)

// Both runs have the same tag, so they prefer the same subnet.
func TestRunsThatStartTogetherGetDifferentSubnets(t *testing.T) {
	err := WithSubnet(t.Name(), nil, func(first netip.Prefix) error {
		return WithSubnet(t.Name(), nil, func(second netip.Prefix) error {
			if first == second {
				t.Errorf("both got %s", first)
			}
			return nil
		})
	})
	if err != nil {
		t.Fatal(err)
	}
}
