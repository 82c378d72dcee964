package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestBadUsage(t *testing.T) {
	path, _ := writeConfig(t, 3, t.TempDir())
	missing := filepath.Join(t.TempDir(), "no.yaml")
	for _, test := range []struct {
		args []string
		want string
	}{
		{[]string{"strat"}, `unknown command "strat" (did you mean "start"?)`},
		{[]string{"members", "remov"}, `unknown command "remov" (did you mean "remove"?)`},
		{[]string{"start", "-c", missing}, "config: open " + missing + ": no such file or directory"},
		{[]string{"start", "-c", t.TempDir()}, "is a directory"},
		{[]string{"start", "-c", path}, " does not exist; build it with `go build -o "},
		{[]string{"start", "-c", path, "--timeout", "0s"}, "invalid --timeout 0s: must be positive and at most 1h"},
		{[]string{"start", "-c", path, "--timeout", "soon"}, `invalid argument "soon"`},
		{[]string{"stop", "-c", path, "nod3"}, `unknown node "nod3" (did you mean "node3"?): must be one of node1, node2, node3`},
		{[]string{"get", "-c", path, "k", "--node", "x"}, `unknown node "x": must be one of node1, node2, node3`},
		{[]string{"get", "-c", path, "k", "--node", ""}, `unknown node ""`},
		{[]string{"get", "-c", path, "k", "--timeout", "2m"}, "invalid --timeout 2m0s: must be 1ms to 1m0s"},
		{[]string{"get", "-c", path}, "missing argument KEY"},
		{[]string{"put", "-c", path, "k"}, "missing argument VALUE"},
		{[]string{"delete", "-c", path, "a", "b"}, `unexpected argument "b"`},
		{[]string{"status", "-c", path, "node1"}, `unexpected argument "node1"`},
		{[]string{"status", "-c", path, "--jsn"}, "unknown flag: --jsn"},
	} {
		t.Run(strings.Join(test.args, " "), func(t *testing.T) {
			ctl(t, test.args...).want(t, exitUsage, test.want)
		})
	}
}

func TestWithoutRunningNodes(t *testing.T) {
	path, _ := writeConfig(t, 2, t.TempDir())
	ctl(t, "status", "-c", path).want(t, exitFailed, "ALIAS", "down", "no node is the leader", "connection refused")
	ctl(t, "status", "-c", path, "--json").want(t, exitFailed, `"healthy": false`, `"state": "down"`)
	ctl(t, "get", "-c", path, "k").want(t, exitFailed, "the request failed on every node")
	ctl(t, "put", "-c", path, "k", "v").want(t, exitFailed, "definitely did not happen")
	ctl(t, "members", "-c", path).want(t, exitFailed, "the request failed on every node")
	ctl(t, "stop", "-c", path).want(t, exitDone, "no node was ever started")
}

// If the answer to a change is not valid, the change may have happened.
func TestInvalidAnswer(t *testing.T) {
	path, c := writeConfig(t, 1, t.TempDir())
	serveAt(t, c.replicas[0].http, "<html>")
	ctl(t, "put", "-c", path, "k", "v").want(t, exitUnknown, "put: outcome unknown", `read the response "<html>"`)
	ctl(t, "get", "-c", path, "k").want(t, exitFailed, `read the response "<html>"`)
	ctl(t, "status", "-c", path).want(t, exitFailed, "node1: read its status", "no node is the leader")
}

// Every command has help texts, and examples with its name.
func TestHelp(t *testing.T) {
	var commands func(*cobra.Command)
	commands = func(c *cobra.Command) {
		if c.Short == "" || c.Long == "" || !strings.Contains(c.Example, c.CommandPath()) {
			t.Errorf("%s has no help or no examples", c.CommandPath())
		}
		for _, subcommand := range c.Commands() {
			commands(subcommand)
		}
	}
	commands((&app{}).root())
	ctl(t, "help").want(t, exitDone, "Exit codes: 0 success", "Examples:", "members")
	ctl(t).want(t, exitDone, "Available Commands:")
}

func TestCompletion(t *testing.T) {
	path, _ := writeConfig(t, 3, t.TempDir())
	ctl(t, "completion", "bash").want(t, exitDone, "bash completion")
	got := ctl(t, "__complete", "-c", path, "stop", "node2", "").out
	if !strings.HasPrefix(got, "node1\nnode3\n:4") {
		t.Errorf("completed to %q", got)
	}
	if got := ctl(t, "__complete", "-c", path, "get", "k", "--node", "").out; !strings.HasPrefix(got, "node1\nnode2\nnode3\n") {
		t.Errorf("completed to %q", got)
	}
}
