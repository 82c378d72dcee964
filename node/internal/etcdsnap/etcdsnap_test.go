package etcdsnap

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/authpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"rift/node/auth"
	"rift/node/internal/backup"
	"rift/node/internal/state"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newPath(t *testing.T) string { return filepath.Join(t.TempDir(), "file") }

func newFile(t *testing.T, content []byte) string {
	path := newPath(t)
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// realSnapshot returns what etcd saved after testdata/fill.sh.
func realSnapshot() []byte {
	return must(io.ReadAll(must(gzip.NewReader(bytes.NewReader(must(os.ReadFile("testdata/etcd.db.gz")))))))
}

// newSnapshot returns the path of a snapshot with what fill writes.
func newSnapshot(t *testing.T, fill func(*writer)) string {
	path := newPath(t)
	w := must(newWriter(path))
	fill(w)
	must(w.close())
	content := must(os.ReadFile(path))
	sum := sha256.Sum256(content)
	return newFile(t, append(content, sum[:]...))
}

func imported(t *testing.T, snapshot string) (*state.State, Summary) {
	path := newPath(t)
	summary := must(Import(snapshot, path))
	_, s, err := backup.Read(path, nil)
	return must(s, err), summary
}

func exported(t *testing.T, s *state.State) (string, Summary) {
	var b bytes.Buffer
	if err := backup.Write(&b, backup.Info{}, s); err != nil {
		t.Fatal(err)
	}
	path := newPath(t)
	return path, must(Export(newFile(t, b.Bytes()), path))
}

func versions(s *state.State) string {
	var all []string
	for v := range s.KeyVersions(s.HistoryBase()) {
		all = append(all, fmt.Sprintf("%d:%s=%s,c%d,v%d", v.Revision, v.Key, v.Value, v.Created, v.Version))
	}
	return strings.Join(all, " ")
}

func may(p *auth.Policy, user string, access auth.Access, key string) bool {
	who, _ := p.Read(p.Token(user, time.Hour))
	return p.AllowKey(who, access, key) == nil
}

func TestImport(t *testing.T) {
	s, summary := imported(t, newFile(t, realSnapshot()))
	const want = "1:old=kept,c1,v1 5:a=2,c2,v2 6:z=1,c6,v1 6:b=1,c6,v1 6:a=,c0,v0 7:a=3,c7,v1 " +
		"8:\xffkey=\x00\xfe,c8,v1 9:lock=held,c9,v1 10:z=,c0,v0"
	if got := versions(s); got != want {
		t.Errorf("got  %q\nwant %q", got, want)
	}
	if s.Revision != 10 || s.Compacted() != 5 || s.HistoryBase() != 4 {
		t.Errorf("revision %d, compacted at %d, changes after %d", s.Revision, s.Compacted(), s.HistoryBase())
	}
	if got := fmt.Sprint(summary); !strings.HasPrefix(got, `{11 5 1 3 2 true [user "cert" has no password`) {
		t.Errorf("summary %s", got)
	}
	var leases []state.LeaseStatus
	s.EachLease(func(id uint64, _ state.Lease) { leases = append(leases, must(s.Lease(id))) })
	if len(leases) != 1 || leases[0].Left != time.Hour || !slices.Equal(leases[0].Keys, []string{"lock"}) {
		t.Errorf("leases %v", leases)
	}
	if s.Auth.Login("ann", "annpw") != nil || s.Auth.Login("cert", "") == nil || s.Auth.Login("cert", noPassword) == nil {
		t.Error("ann must be able to log in, and cert must not")
	}
	for key, want := range map[string]auth.Access{"a": auth.ReadWrite, "aa": 0, "c": auth.Read, "d": 0, "p/1": auth.Write, "\xff": auth.Read} {
		for _, access := range []auth.Access{auth.Read, auth.Write} {
			if got := may(s.Auth, "ann", access, key); got != (want&access != 0) {
				t.Errorf("ann may %s %q: %t", access, key, got)
			}
		}
	}
}

// records returns the records of a snapshot that do not depend on its cluster.
func records(path string) (all []string) {
	db := must(bolt.Open(path, 0, &bolt.Options{ReadOnly: true}))
	defer db.Close()
	tx := must(db.Begin(false))
	defer tx.Rollback()
	for _, name := range []string{keyBucket, leaseBucket, userBucket, roleBucket, metaBucket, authBucket} {
		c := tx.Bucket([]byte(name)).Cursor()
		for key, value := c.First(); key != nil; key, value = c.Next() {
			if string(key) != authRevisionKey && (name != metaBucket || slices.Contains(compactionKeys, string(key))) {
				all = append(all, fmt.Sprintf("%s %q %q\n", name, key, value))
			}
		}
	}
	return all
}

func TestExportWritesWhatEtcdWrote(t *testing.T) {
	original := newFile(t, realSnapshot())
	s, _ := imported(t, original)
	back, _ := exported(t, s)
	if got, want := records(back), records(original); !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if mode := must(os.Stat(back)).Mode(); mode != 0o600 {
		t.Errorf("the file has mode %s", mode)
	}
}

func TestRevisionNeverGoesBack(t *testing.T) {
	full, _ := imported(t, newFile(t, realSnapshot()))
	for name, s := range map[string]*state.State{
		"empty":             state.NewBuilder().Finish(0, nil),
		"all compacted":     state.NewBuilder().Finish(7, nil),
		"skipped revisions": must(full.Transplanted("c", 1000)),
	} {
		path, _ := exported(t, s)
		if got, _ := imported(t, path); got.Revision != s.Revision || got.Len() != s.Len() {
			t.Errorf("%s: %d keys at %d, want %d at %d", name, got.Len(), got.Revision, s.Len(), s.Revision)
		}
	}
}

func TestSkippedRevisionsKeepTheHistory(t *testing.T) {
	full, _ := imported(t, newFile(t, realSnapshot()))
	path, _ := exported(t, must(full.Transplanted("c", 1000)))
	if got, _ := imported(t, path); versions(got) != versions(full) {
		t.Errorf("got %s, want %s", versions(got), versions(full))
	}
}

// etcd has begun to compact at revision 5, and has removed the value that revision 5 deletes.
func TestUnfinishedCompaction(t *testing.T) {
	s, _ := imported(t, newSnapshot(t, func(w *writer) {
		w.put(metaBucket, []byte("scheduledCompactRev"), position{revision: 5}.encode())
		for _, n := range []int64{3, 4} {
			w.putMessage(keyBucket, position{revision: n}.encode(), &mvccpb.KeyValue{Key: []byte("k"), CreateRevision: 3, Version: n - 2})
		}
		w.putMessage(keyBucket, position{revision: 5, tombstone: true}.encode(), &mvccpb.KeyValue{Key: []byte("gone")})
	}))
	if got := versions(s); got != "3:k=,c2,v2" || s.Revision != 4 || s.HistoryBase() != 4 {
		t.Errorf("%s at %d, changes after %d", got, s.Revision, s.HistoryBase())
	}
}

func TestExportCompactsIncompleteRevision(t *testing.T) {
	b := state.NewBuilder()
	for _, v := range []state.KeyVersion{{Key: "gone", Revision: 4}, {Key: "k", Created: 5, Revision: 5, Version: 1}} {
		if err := b.Add(v); err != nil {
			t.Fatal(err)
		}
	}
	path, _ := exported(t, b.Finish(4, nil))
	if s, _ := imported(t, path); s.Compacted() != 5 {
		t.Errorf("a watch may start at revision %d, but the removal at 4 is lost", s.Compacted())
	}
}

func TestImportGrantsNothingNew(t *testing.T) {
	s, summary := imported(t, newSnapshot(t, func(w *writer) {
		w.putMessage(roleBucket, []byte("r"), &authpb.Role{KeyPermission: []*authpb.Permission{
			{Key: []byte("{user}")}, {Key: []byte("\xff")}, {Key: []byte("b"), RangeEnd: []byte("a")}, {Key: []byte("kept")},
		}})
		w.putMessage(roleBucket, []byte("odd name"), &authpb.Role{Name: []byte("odd name")})
		w.putMessage(userBucket, []byte("u"), &authpb.User{Password: []byte("x"), Roles: []string{"odd name", "r"}})
	}))
	if len(summary.Warnings) != 4 || len(s.Auth.Roles["r"].Permissions) != 1 || len(s.Auth.Users["u"].Roles) != 1 {
		t.Errorf("%s with warnings %q", s.Auth.Marshal(), summary.Warnings)
	}
}

func TestExportExpandsUser(t *testing.T) {
	hash := must(auth.HashPassword("pw", 4))
	path, _ := exported(t, state.NewBuilder().Finish(0, &auth.Policy{
		Enabled: true,
		Roles: map[string]auth.Role{
			"home":     {Permissions: []auth.Permission{{Prefix: new("{user}/"), Access: auth.Read}}},
			"home.ann": {},
		},
		Users: map[string]auth.User{
			"root": {Hash: hash, Roles: []string{"root"}},
			"ann":  {Hash: hash, Roles: []string{"home"}},
			"bob":  {Hash: hash, Roles: []string{"home", "home.ann"}},
		},
	}))
	s, _ := imported(t, path)
	for _, user := range []string{"ann", "bob"} {
		for _, owner := range []string{"ann", "bob"} {
			if got := may(s.Auth, user, auth.Read, owner+"/k"); got != (user == owner) {
				t.Errorf("%s may read the key of %s: %t", user, owner, got)
			}
		}
	}
}

func TestBadFiles(t *testing.T) {
	good, damaged := newFile(t, realSnapshot()), realSnapshot()
	damaged[len(damaged)/2]++
	ours := newPath(t)
	must(Import(good, ours))
	lockedOut := newSnapshot(t, func(w *writer) {
		w.put(authBucket, []byte(authEnabledKey), []byte{1})
		w.putMessage(userBucket, []byte("root"), &authpb.User{Roles: []string{"root"}})
	})
	for _, test := range []struct {
		convert    func(from, to string) (Summary, error)
		from, want string
	}{
		{Import, newFile(t, nil), "not an etcd snapshot"},
		{Import, newFile(t, damaged), "damaged"},
		{Import, newFile(t, realSnapshot()[:8192]), "truncated"},
		{Import, ours, "already a backup"},
		{Import, lockedOut, "nobody could manage"},
		{Import, newSnapshot(t, func(w *writer) { w.put(keyBucket, []byte("x"), nil) }), "not a revision"},
		{Export, good, "looks like an etcd snapshot"},
	} {
		dir := t.TempDir()
		_, err := test.convert(test.from, filepath.Join(dir, "out"))
		if left := must(os.ReadDir(dir)); err == nil || !strings.Contains(err.Error(), test.want) || len(left) > 0 {
			t.Errorf("got %v and the files %v, want %q", err, left, test.want)
		}
	}
	if _, err := Export(ours, good); err == nil {
		t.Error("an existing file was replaced")
	}
}
