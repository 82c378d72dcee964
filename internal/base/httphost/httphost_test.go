package httphost

import "testing"

func TestOnlyAddressesAndOwnNamesAreAccepted(t *testing.T) {
	for host, want := range map[string]struct{ local, known bool }{
		"localhost":                  {true, true},
		"LocalHost.:80":              {true, true},
		"127.0.0.2:80":               {true, true},
		"[::1]":                      {true, true},
		"[::1]:80":                   {true, true},
		"":                           {false, true},
		"192.0.2.1:80":               {false, true},
		"KV.example.:1":              {false, true},
		"other.example":              {},
		"kv.example.other.example":   {},
		"localhost.other.example":    {},
		"127.0.0.1.other.example:80": {},
	} {
		if local, known := IsLocal(host), IsKnown(host, "kv.example:8001"); local != want.local || known != want.known {
			t.Errorf("%q: local %t, known %t; want %+v", host, local, known, want)
		}
	}
}
