package riftcmd

import (
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
)

func TestBadHostsAreRefused(t *testing.T) {
	for args, want := range map[string]string{
		"plan --hosts a":                     "--hosts",
		"run --cluster ssh":                  "--hosts: at least one machine is required",
		"soak --cluster ssh --runs 1":        "--hosts: at least one machine is required",
		"run --cluster local --hosts a":      `invalid --cluster "local": must be ssh when --hosts is set`,
		"run --hosts a,b,a":                  `duplicate host "a"`,
		"run --hosts a,,b":                   `invalid host ""`,
		"doctor --hosts=-V":                  `invalid host "-V"`,
		"bench --hosts a=b":                  "must have an IPv4 address after =",
		"bugs --hosts tls://a":               "must be tls://HOST:PORT",
		"agent --listen 127.0.0.1:0":         "--listen and --tls must be used together",
		"agent --listen 127.0.0.1:0 --tls .": "--tls: open tls.crt",
	} {
		t.Setenv("PATH", "") // no ssh, should a check let something pass
		if code, _, errOut := rift(t, strings.Fields(args)...); code != e2e.ExitUsage || !strings.Contains(errOut, want) {
			t.Errorf("rift %s: exit %d, %q; want %q", args, code, errOut, want)
		}
	}
}
