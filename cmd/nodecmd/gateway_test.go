package nodecmd

import (
	"context"
	"strings"
	"testing"

	"rift/node"
)

func TestGatewayFlags(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for args, want := range map[string]string{
		"":                                "cluster, meta: one is needed",
		"-cluster 127.0.0.1:1":            `haddr: "" is not an address`,
		"-cluster 127.0.0.1:1 -split m":   "cluster: not allowed with",
		"-meta nowhere":                   `meta: "nowhere" is not an address`,
		"-clientrate 5":                   "did you mean -client-rate?",
		"-client-rate -1":                 "client-rate: -1 is negative",
		"-bug none":                       "cached-read",
		"-cluster 127.0.0.1:1 data/proxy": "no data directory",
	} {
		var out strings.Builder
		if code := Run(ctx, node.Host{}, strings.Fields("gateway "+args), &out, &out); code != 1 || !strings.Contains(out.String(), want) {
			t.Errorf("%s: exit code %d and %q, want 1 and %q", args, code, &out, want)
		}
	}
}
