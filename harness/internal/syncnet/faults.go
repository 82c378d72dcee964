package syncnet

import (
	"os"
	"path/filepath"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/internal/gitsync/corenode"
	"rift/nemesis"
)

const (
	away    = "remote-away"
	rejects = "remote-rejects"
	slow    = "remote-slow"
)

// slowDelay is how long a slow server delays each connection.
const slowDelay = 1500 * time.Millisecond

// hooks reject pushes and drop slow connections. A request to delete the branch "probe" reveals the
// active faults without changing anything.
var hooks = map[string]string{
	"pre-receive": `#!/bin/sh
if [ -n "$SLOW" ]; then echo "fault: remote-slow"; fi
if [ -n "$REJECTS" ]; then echo "fault: remote-rejects"; exit 1; fi
read -r _ _ ref; [ "$ref" != refs/heads/probe ]
`,
	"post-receive": `#!/bin/sh
if [ -n "$SLOW" ]; then sleep 2; kill $PPID; fi
`,
}

// marker returns the path of the file that exists while a node has a fault. A command on the node
// creates it, so it is in the only directory besides its disk that a node shares with the harness.
func marker(n harness.Node, fault string) string {
	return filepath.Join(host.Assertions{Options: host.Options{Data: filepath.Dir(n.Data)}}.Folder(n.Name), fault)
}

// hasFault reports whether a node has a fault.
func hasFault(n harness.Node, fault string) bool {
	_, err := os.Stat(marker(n, fault))
	return err == nil
}

// OwnFaults returns the faults of the repository.
func (*System) OwnFaults() []nemesis.Own {
	return []nemesis.Own{
		{Name: away, Doc: "The Git server drops the connections of nodes.", Heals: true, Proves: true},
		{Name: rejects, Doc: "The Git server rejects the pushes of nodes.", Heals: true, Proves: true},
		{Name: slow, Doc: "The Git server responds slowly, and drops the connection after accepting a push.", Heals: true, Proves: true},
	}
}

// FaultCommand returns the command for one step of a fault. The proof runs git on the node.
func (*System) FaultCommand(fault, step string, n harness.Node, _ []harness.Node, _ history.Test) (command, env []string, err error) {
	// A node does not see later changes to the machine's files, so it pushes from a new repository.
	script := `git init -q --bare --template= "$PROBE" && git --git-dir "$PROBE" push "$URL" :refs/heads/probe 2>&1 | grep "fault: ` + fault + `"`
	switch {
	case step == nemesis.StepInject:
		script = `: >"$MARKER"`
	case step == nemesis.StepHeal:
		script = `rm -f "$MARKER"`
	case fault == away:
		script = `! git ls-remote "$URL"`
	}
	return []string{"sh", "-c", script}, []string{"MARKER=" + marker(n, fault), "URL=" + corenode.GitURL, "PROBE=" + marker(n, "probe.git")}, nil
}
