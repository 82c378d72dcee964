package scope

import (
	"slices"
	"strings"
	"testing"
)

func TestOnlyRiftsOwnScopeIsUsed(t *testing.T) {
	args := Command("true")
	unit := args[slices.IndexFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "--unit=") })][len("--unit="):]
	const apps = "/user.slice/user-1000.slice/user@1000.service/app.slice/"
	for groups, want := range map[string]string{
		"0::" + apps + unit + "\n":                         apps + unit,
		"0::" + apps + unit + "/harness\n":                 apps + unit,
		"0::" + apps + unit + "/rift0a1b2c/n1\n":           "", // a node
		"0::" + apps + "rift-soak.scope\n":                 "",
		"0::/user.slice/user-1000.slice/session-1.scope\n": "",
		"4:memory:" + apps + unit + "\n0::/\n":             "",
	} {
		if got := groupIn(groups); got != want {
			t.Errorf("%q: got %q, want %q", groups, got, want)
		}
	}
}
