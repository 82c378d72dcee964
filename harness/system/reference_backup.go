package system

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/attempt"
	"rift/internal/base/cli/shell"
)

var _ harness.Restorable = Reference{}

// restoredCluster is the ID of a restored cluster, which must differ from that of its backup.
const restoredCluster = "rift-restored"

// CanRestore returns true.
func (Reference) CanRestore() bool { return true }

// Backup asks a node for a backup.
func (s Reference) Backup(ctx context.Context, n harness.Node, _ history.Test) ([]byte, error) {
	return s.callAsAdmin(ctx, n, attempt.Request{Method: http.MethodGet, Path: "/v1/backup"})
}

// LaunchRestored returns how to start a node of a restored cluster. The first node verifies and
// restores the backup, and the others join it.
func (s Reference) LaunchRestored(n harness.Node, all []harness.Node, t history.Test) (script string, l harness.Launch, err error) {
	if l, err = s.Launch(n, all, t); err != nil {
		return "", l, err
	}
	l.Args[slices.Index(l.Args, "--cluster-id")+1] = restoredCluster
	if n.Name != all[0].Name {
		return "", l, nil
	}
	program := strings.Join(append([]string{`"$PROGRAM"`}, l.Args[:slices.Index(l.Args, "-id")]...), " ")
	run := func(args ...string) string { return program + " " + shell.Line(args) }
	backup := `"$BACKUP"`
	steps := []string{run("verify") + " " + backup}
	if optionOf(s, t, "restore") == "via-etcd" {
		backup = `"$BACKUP.$$"` // the converters replace no file
		steps = append(steps, run("to-etcd")+` "$BACKUP" "$BACKUP.$$.db"`, run("from-etcd")+` "$BACKUP.$$.db" `+backup)
	}
	restore := []string{"restore", "-id", n.Name, "-raddr", advertised(n, referenceRaft), "-cluster-id", restoredCluster}
	verify := []string{"verify"}
	for i, flag := range l.Args {
		if slices.Contains([]string{"--storage", "--log-store", "--encryption-key-file"}, flag) {
			restore = append(restore, flag, l.Args[i+1])
		}
		if flag == "--encryption-key-file" {
			verify = append(verify, flag, l.Args[i+1])
		}
	}
	steps = append(steps, run(restore...)+" -from "+backup+" "+shell.Quote(n.Data), run(append(verify, n.Data)...))
	return strings.Join(steps, " && "), l, nil
}
