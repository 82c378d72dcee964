package node

import (
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rift/node/internal/backup"
	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/nodetest"
	"rift/node/internal/state"
	"rift/node/internal/storage"
	"rift/node/wal"
)

// backupOf writes the backup that a node gives to a file.
func (c *testCluster) backupOf(id string) string {
	c.t.Helper()
	path := filepath.Join(c.t.TempDir(), "kv.backup")
	if err := os.WriteFile(path, []byte(c.must(id, "GET", "/v1/backup", "").body), 0o600); err != nil {
		c.t.Fatal(err)
	}
	return path
}

// TestABackupBecomesANewCluster restores what a follower gave, and lets another node join.
func TestABackupBecomesANewCluster(t *testing.T) {
	old := newCluster(t, 2, nil)
	old.must("n2", "PUT", "/v1/kv/city", "Paris")
	old.must("n2", "PUT", "/v1/kv/city", "Rome")
	old.must("n2", "PUT", "/v1/kv/big", strings.Repeat("x", 3*framePayload))
	path, was := old.backupOf("n2"), old.statusOf("n2")

	config := diskConfig(t)
	about, err := backup.Restore(backup.Restoration{From: path, SkipRevisions: 100}, config, LocalHost(), nodetest.Logger(t))
	if err != nil || about.Keys != 2 || about.Revision != was.Revision+100 || about.Cluster == was.Cluster {
		t.Fatalf("%+v, %v", about, err)
	}
	if v, err := backup.VerifyData(config.DataDir, "", LocalHost()); err != nil || len(v.Damage) > 0 || !v.Starts || v.Cluster != about.Cluster || len(v.Snapshots) != 1 {
		t.Errorf("%+v, %v", v, err)
	}
	onDisk(t, config, func(c *testCluster) {
		if got := c.must("n1", "GET", "/v1/kv/city", "").value(); got != "Rome" {
			t.Errorf("read %q", got)
		}
		if got := c.must("n1", "GET", "/v1/kv/city?revision=1", "").value(); got != "Paris" {
			t.Errorf("read %q at revision 1", got)
		}
		is := c.statusOf("n1")
		if is.Revision != about.Revision || is.Cluster != about.Cluster || len(is.Voters) != 1 {
			t.Errorf("%+v", is)
		}
		joins := nodetest.Config("n9")
		joins.InMemory, joins.Join = true, []string{is.Leader.HTTP}
		n, err := Start(joins, LocalHost(), nodetest.Logger(t))
		if err != nil {
			t.Fatal(err)
		}
		defer n.Shutdown()
		c.configs["n9"], c.nodes["n9"] = *n.config, n
		c.awaitReady("n9")
		if got := c.must("n9", "GET", "/v1/kv/city", "").value(); got != "Rome" {
			t.Errorf("the second node reads %q", got)
		}
	})
	for says, spoil := range map[string]func(r *backup.Restoration, c *Config){
		"is not empty":         func(*backup.Restoration, *Config) {},
		"invalid -cluster-id":  func(_ *backup.Restoration, c *Config) { c.ClusterID, c.DataDir = was.Cluster, t.TempDir() },
		"no such file":         func(r *backup.Restoration, _ *Config) { r.From += "s" },
		"is not a backup that": func(r *backup.Restoration, _ *Config) { r.From = "backup_test.go" },
	} {
		r, c := backup.Restoration{From: path}, config
		spoil(&r, &c)
		if _, err := backup.Restore(r, c, LocalHost(), nodetest.Logger(t)); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%v, want %q", err, says)
		}
	}
}

// restored restores a backup with the default options, and runs f on the new cluster.
func restored(t *testing.T, path string, f func(c *testCluster)) {
	t.Helper()
	config := diskConfig(t)
	if _, err := backup.Restore(backup.Restoration{From: path}, config, LocalHost(), nodetest.Logger(t)); err != nil {
		t.Fatal(err)
	}
	onDisk(t, config, f)
}

// TestNoRevisionIsIssuedTwice restores one backup twice, and then the backup of a restored cluster.
func TestNoRevisionIsIssuedTwice(t *testing.T) {
	var last uint64
	var backups []string
	backUpAndWrite := func(c *testCluster) {
		backups = append(backups, c.backupOf("n1"))
		for range 3 {
			c.must("n1", "PUT", "/v1/kv/lock", "held")
			revision := c.statusOf("n1").Revision
			if revision <= last || revision >= 1<<53 {
				t.Fatalf("revision %d follows %d", revision, last)
			}
			last = revision
		}
	}
	backUpAndWrite(newCluster(t, 1, nil))
	for _, i := range []int{0, 0, 1, 0} {
		restored(t, backups[i], backUpAndWrite)
	}
}

// TestRevisionsAfterTheBackupAreLost has clients return with a revision that the backup lacks.
func TestRevisionsAfterTheBackupAreLost(t *testing.T) {
	old := newCluster(t, 1, nil)
	old.must("n1", "PUT", "/v1/kv/city", "Paris")
	old.must("n1", "PUT", "/v1/kv/city", "Rome")
	var again string
	restored(t, old.backupOf("n1"), func(c *testCluster) { again = c.backupOf("n1") })
	restored(t, again, func(c *testCluster) {
		c.must("n1", "PUT", "/v1/kv/city", "Oslo")
		for _, target := range []string{"/v1/kv/city?revision=3", "/v1/kv?revision=3", "/v1/watch?revision=4"} {
			if got := c.call("n1", "GET", target, ""); got.status != http.StatusGone || got.failure().Revision < 1<<50 {
				t.Errorf("%s: %s", target, got.body)
			}
		}
		for target, want := range map[string]string{
			"/v1/kv/city?revision=1": "Paris", "/v1/kv/city?revision=2": "Rome", "/v1/watch?revision=3": "Oslo",
		} {
			if got := c.must("n1", "GET", target, "").body; !strings.Contains(got, want) {
				t.Errorf("%s: got %s, want %s", target, got, want)
			}
		}
		n := c.nodes["n1"].node
		past := command.Command{Op: command.OpGet, Key: "city", Range: &command.Range{Past: true, Revision: 3}}
		x := &command.Transaction{Then: []command.Command{past}}
		_, rangeErr := n.RangeFrom(t.Context(), n.Machine.State(), &past)
		_, writeErr := n.WriteTransaction(t.Context(), x)
		if read := n.Machine.State().Evaluate(x); read.Refused == nil || !kv.HasCode(rangeErr, kv.CodeCompacted) || !kv.HasCode(writeErr, kv.CodeCompacted) {
			t.Errorf("reads of etcd's API: %+v, %v, %v", read, rangeErr, writeErr)
		}
	})
}

// TestSkippedRevisionsUseUpNoHistory waits for the first compaction after a restore.
func TestSkippedRevisionsUseUpNoHistory(t *testing.T) {
	old := newCluster(t, 1, nil)
	for _, city := range []string{"Paris", "Rome", "Oslo", "Bern"} {
		old.must("n1", "PUT", "/v1/kv/city", city)
	}
	config := diskConfig(t)
	config.HistoryRevisions = 2
	if _, err := backup.Restore(backup.Restoration{From: old.backupOf("n1")}, config, LocalHost(), nodetest.Logger(t)); err != nil {
		t.Fatal(err)
	}
	onDisk(t, config, func(c *testCluster) {
		compacted := func() uint64 { return c.nodes["n1"].node.Machine.State().Compacted() }
		nodetest.Await(t, "a compaction", func() bool { return compacted() > 0 })
		if compacted() != 2 {
			t.Errorf("compacted up to revision %d, want 2", compacted())
		}
	})
}

// TestADamagedBackupIsRefused flips bits, and cuts the file, at places all over it.
func TestADamagedBackupIsRefused(t *testing.T) {
	c := newCluster(t, 1, nil)
	for _, key := range []string{"a", "b", "c"} {
		c.must("n1", "PUT", "/v1/kv/"+key, strings.Repeat(key, framePayload))
	}
	path := c.backupOf("n1")
	whole, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if about, err := backup.Verify(path); err != nil || about.Keys != 3 {
		t.Fatalf("%+v, %v", about, err)
	}
	refused := func(what string, at int, content []byte) {
		t.Helper()
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := backup.Verify(path)
		damage := new(wal.DamageError)
		switch {
		case err == nil:
			t.Errorf("%s at byte %d: not noticed", what, at)
		case at < len("rift backup 1\n") && what == "a flipped bit": // it is no backup at all
		case !errors.As(err, &damage) || damage.File != path || damage.Offset > int64(at) || damage.Offset+framePayload+frameHeader < int64(at):
			t.Errorf("%s at byte %d: %v", what, at, err)
		}
	}
	for at := 0; at < len(whole); at += len(whole)/50 + 1 {
		refused("cut", at, whole[:at])
		flipped := append([]byte{}, whole...)
		flipped[at] ^= 4
		refused("a flipped bit", at, flipped)
	}
	refused("cut", len(whole)-1, whole[:len(whole)-1])
	refused("something more", len(whole), append(append([]byte{}, whole...), 0))
}

// TestWhoMayHaveABackup has tokens needed, and makes the old ones void in the new cluster.
func TestWhoMayHaveABackup(t *testing.T) {
	c := newCluster(t, 1, nil)
	c.must("n1", "PUT", "/v1/auth/users/root", `{"password":"p","roles":["root"]}`)
	c.must("n1", "PUT", "/v1/auth/users/ann", `{"password":"p"}`)
	c.must("n1", "POST", "/v1/auth/enable", "")
	s := c.nodes["n1"].node.Machine.State()
	token := func(user string) string { return s.Auth.Token(user, time.Hour) }
	for user, want := range map[string]int{"root": 200, "ann": 403} {
		if a := c.call("n1", "GET", "/v1/backup", "", "Authorization", "Bearer "+token(user)); a.status != want {
			t.Errorf("%s: %d %s", user, a.status, a.body)
		}
	}
	if a := c.call("n1", "GET", "/v1/backup", ""); a.status != 401 {
		t.Errorf("nobody: %d", a.status)
	}
	next, err := s.Transplanted("new", 0)
	if err != nil {
		t.Fatal(err)
	}
	ctx := state.WithToken(context.Background(), token("root"))
	if err := next.MayRead(ctx, "", ""); err == nil || kv.ErrorOf(err).Code != kv.CodeUnauthenticated {
		t.Errorf("an old token in the new cluster: %v", err)
	}
}

// TestARestorationWithoutRoomForValues leaves nothing behind.
func TestARestorationWithoutRoomForValues(t *testing.T) {
	old := newCluster(t, 1, nil)
	old.must("n1", "PUT", "/v1/kv/big", strings.Repeat("x", 3*framePayload))
	path := old.backupOf("n1")
	nowhere := filepath.Join(t.TempDir(), "nowhere")
	if err := os.Symlink(filepath.Join(t.TempDir(), "missing"), nowhere); err != nil {
		t.Fatal(err)
	}
	host := LocalHost()
	host.OpenStorage = func(o storage.Options) (*storage.Storage, error) {
		s, err := storage.Open(o)
		if err == nil {
			s.Values = filepath.Join(nowhere, "values")
		}
		return s, err
	}
	config := diskConfig(t)
	if _, err := backup.Restore(backup.Restoration{From: path}, config, host, nodetest.Logger(t)); err == nil || !strings.Contains(err.Error(), "store values on disk: ") {
		t.Errorf("got %v", err)
	}
	if left, err := os.ReadDir(config.DataDir); len(left) > 0 || err != nil {
		t.Errorf("it leaves %v, %v", left, err)
	}
}

// The lengths of what backups consist of.
const (
	frameHeader  = 12
	framePayload = 64 << 10
)

// TestASurvivorsBackupHasItsLog restarts one node of three, which then cannot apply its log.
func TestASurvivorsBackupHasItsLog(t *testing.T) {
	for _, snapshot := range []bool{false, true} {
		c := newCluster(t, 3, nil)
		c.must("n3", "PUT", "/v1/kv/city", "Paris")
		c.must("n3", "GET", "/v1/kv/city", "")
		if snapshot {
			c.must("n3", "POST", "/v1/snapshot", "")
		}
		c.must("n3", "PUT", "/v1/kv/city", "Rome")
		c.must("n3", "GET", "/v1/kv/city", "")
		was := c.statusOf("n3")
		for _, id := range c.ids {
			c.crash(id)
		}
		c.start("n3")
		path := filepath.Join(t.TempDir(), "kv.backup")
		if err := os.WriteFile(path, []byte(c.must("n3", "GET", "/v1/backup?consistency=serializable", "").body), 0o600); err != nil {
			t.Fatal(err)
		}
		if about, err := VerifyBackup(path); err != nil || about.Cluster != was.Cluster || about.StateHash != was.StateHash {
			t.Errorf("with snapshot=%t: %+v, %v; want revision %d", snapshot, about, err, was.Revision)
		}
		if is := c.statusOf("n3"); is.Revision == was.Revision {
			t.Error("the node serves entries that it does not know to be committed")
		}
		c.start("n2")
		c.awaitReady("n3")
		if is := c.statusOf("n3"); is.StateHash != was.StateHash {
			t.Errorf("the backup has changed the node's state: %+v", is)
		}
	}
}
