package gateway_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/node"
	"rift/node/internal/kv"
	"rift/node/internal/nodetest"
)

var groupNames = []string{"meta", "g1", "g2"}

// backUpGroups returns a backup of each group, in the order of groupNames.
func (s server) backUpGroups() (paths []string) {
	for _, name := range groupNames {
		path := filepath.Join(s.t.TempDir(), name+".backup")
		must(0, os.WriteFile(path, []byte(strings.TrimPrefix(s.expect("GET /v1/groups/"+name+"/backup"), "200 ")), 0o600))
		paths = append(paths, path)
	}
	return paths
}

// restoreNode starts a node from a backup.
func restoreNode(t *testing.T, id, path string) server {
	c := nodetest.Config(id)
	c.InMemory, c.DataDir, c.JoinToken = false, t.TempDir(), joinToken
	must(node.Restore(node.Restoration{From: path}, c, node.LocalHost(), nodetest.Logger(t)))
	return serve(t, must(node.Start(c, node.LocalHost(), nodetest.Logger(t))))
}

// restoreGroups starts each group from its backup.
func restoreGroups(t *testing.T, paths []string) option {
	return inFrontOfGroups(false, restoreNode(t, "meta", paths[0]), restoreNode(t, "g1", paths[1]), restoreNode(t, "g2", paths[2]))
}

// wantMismatch starts a gateway, which must fail because the groups do not fit together.
func wantMismatch(t *testing.T, groups option, want string) {
	t.Helper()
	c := node.DefaultGatewayConfig()
	c.HTTPAddr, c.JoinToken = "127.0.0.1:0", joinToken
	groups(&c)
	running := must(node.StartGateway(c, nodetest.Host(), nodetest.Logger(t)))
	defer serve(t, running).stop()
	select {
	case err := <-running.Failed():
		if !kv.HasCode(err, kv.CodeClusterMismatch) || !strings.Contains(err.Error(), want) {
			t.Error(err)
		}
	case <-testContext(t).Done():
		t.Error("the gateway keeps running")
	}
}

func TestFreshTokenWorksOnceARestoredDeploymentIsReady(t *testing.T) {
	t.Parallel()
	groups, _ := shards(t, false)
	root, _ := startGateway(t, groups).enableAuth()
	root.expect("PUT /v1/kv/a apple")
	g := startGateway(t, restoreGroups(t, root.backUpGroups()))
	g.token = decode[struct{ Token string }](g, `POST /v1/auth/token {"user":"root","password":"pw"}`).Token
	g.expect("GET /v1/kv/a", "apple")
}

func TestBackupsAroundAMove(t *testing.T) {
	t.Parallel()
	groups, _ := shards(t, false)
	g := startGateway(t, groups)
	g.expect("PUT /v1/kv/a apple")
	g.expect("PUT /v1/kv/z zest")
	before := g.backUpGroups()
	g.reshard(`move {"key":"a","to":"g2"}`)
	after := g.backUpGroups()

	for choice := range 8 {
		set := []string{before[0], before[1], before[2]}
		for i := range set {
			if choice>>i&1 == 1 {
				set[i] = after[i]
			}
		}
		if _, err := node.VerifyBackups(set); (err == nil) != (choice == 0 || choice == 7) {
			t.Errorf("the groups %03b from after the move: %v", choice, err)
		}
	}
	for want, set := range map[string][]string{
		"metadata group is missing": after[1:],
		"group g2 is missing":       after[:2],
		"second backup of group g1": {after[0], after[1], before[1]},
	} {
		if _, err := node.VerifyBackups(set); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}

	t.Run("no group has the shard", func(t *testing.T) {
		wantMismatch(t, restoreGroups(t, []string{after[0], after[1], before[2]}), "g2 lacks keys of its shard 1")
	})
	t.Run("the backups match", func(t *testing.T) {
		g := startGateway(t, restoreGroups(t, after))
		written := decode[struct{ Revision uint64 }](g, "GET /v1/kv").Revision
		g.reshard(`move {"key":"z","to":"g1"}`)
		g.expect("PUT /v1/kv/z zucchini")
		g.expect("GET /v1/kv/a", "apple")
		g.expect(fmt.Sprint("GET /v1/watch?revision=", written+1), "zucchini")
		g.expect("GET /v1/watch?revision=100", "revision_compacted")
	})
}

// The second watch begins among the revisions that the gateway has replayed for the first.
func TestSharedWatchDoesNotHideARestore(t *testing.T) {
	t.Parallel()
	old, path := startNode(t, "old"), filepath.Join(t.TempDir(), "kv.backup")
	old.expect("PUT /v1/kv/a before")
	must(0, os.WriteFile(path, []byte(strings.TrimPrefix(old.expect("GET /v1/backup"), "200 ")), 0o600))
	g := startGateway(t, inFrontOf(restoreNode(t, "new", path)))
	g.expect("PUT /v1/kv/a after")
	g.expect("GET /v1/watch?revision=2", "after")
	g.expect("GET /v1/watch?revision=3", "revision_compacted")
}
