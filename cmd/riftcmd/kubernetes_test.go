package riftcmd

import (
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
)

func TestMistakesInTheFlagsOfKubernetes(t *testing.T) {
	t.Setenv("PATH", t.TempDir()) // without kubectl, no cluster can be reached by mistake
	for args, want := range map[string]string{
		"run --cluster kubernetes":          "--namespace is required",
		"soak --image rift:1":               "--namespace is required",
		"run --namespace a --cluster local": "must be kubernetes when --namespace is set",
		"bugs --namespace a/b":              "lowercase letters",
		"bench --cluster kubernetes":        "does not support",
		"image":                             "one file",
	} {
		if code, _, errOut := rift(t, strings.Fields(args)...); code != e2e.ExitUsage || !strings.Contains(errOut, want) {
			t.Errorf("%s: exit code %d, %s", args, code, errOut)
		}
	}
}
