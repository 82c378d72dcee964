package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"testing"

	"rift/harness/built"
	"rift/harness/need"
)

// This version can use the data and the backups of released versions. All keys must have the same
// values and revisions as in the old version.
func TestReleasedData(t *testing.T) {
	const between = "a4442b2" // its formats are those of the versions before and after it
	for _, archive := range append(need.Released(t, "cluster-*.tar.gz"), need.Released(t, "sharded.tar.gz")...) {
		version := filepath.Base(filepath.Dir(archive))
		t.Run(filepath.Join(version, filepath.Base(archive)), func(t *testing.T) {
			if version == between {
				need.Full(t)
			}
			dir := need.Unpack(t, archive)
			t.Chdir(dir) // the configuration has relative paths
			cluster := releasedCluster(t, dir)
			want := parseListing(t, read(t, onlyFile(t, dir, "*listing.json")))
			check := func(restored bool) {
				t.Helper()
				cluster.call(t, "start").want(t, 0, "ready")
				got := cluster.call(t, "list", "--json")
				got.want(t, 0)
				listed := parseListing(t, got.out)
				listed.compare(t, want)
				if listed.Revision < want.Revision || listed.Revision > want.Revision != restored {
					t.Fatalf("revision %d after revision %d; only a restore must skip revisions", listed.Revision, want.Revision)
				}
				cluster.call(t, "put", "written", "by this version").want(t, 0)
				cluster.call(t, "stop").want(t, 0)
			}
			check(false)
			backups, err := filepath.Glob(filepath.Join(dir, "*.backup"))
			if err != nil {
				t.Fatal(err)
			}
			for _, backup := range backups {
				if err := os.RemoveAll(cluster.dataDir); err != nil {
					t.Fatal(err)
				}
				cluster.call(t, "restore", backup).want(t, 0)
				check(true)
			}
		})
	}
}

// releasedCluster returns the cluster of the configuration in a directory, with the current
// programs. The addresses must not change, since they are in the data.
func releasedCluster(t *testing.T, dir string) testCluster {
	t.Helper()
	path := onlyFile(t, dir, "*.yaml")
	bin := regexp.MustCompile(`(?m)^bin_path: .*$`)
	text := bin.ReplaceAllLiteralString(read(t, path), "bin_path: "+built.Dir(t))
	return adopt(t, path, saveConfig(t, path, text))
}

// onlyFile returns the file in a directory that matches a pattern. There must be exactly one.
func onlyFile(t *testing.T, dir, pattern string) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, pattern))
	if err != nil || len(files) != 1 {
		t.Fatalf("%s in %s: %v, %v; want one", pattern, dir, files, err)
	}
	return files[0]
}

// A listing is the output of `clusterctl list --json`.
type listing struct {
	Items    []map[string]any
	Count    int
	Revision uint64
}

func parseListing(t *testing.T, text string) listing {
	t.Helper()
	var l listing
	if err := json.Unmarshal([]byte(text), &l); err != nil {
		t.Fatal(err)
	}
	return l
}

// compare fails the test at the first difference.
func (l listing) compare(t *testing.T, want listing) {
	t.Helper()
	if l.Count != want.Count || len(l.Items) != len(want.Items) {
		t.Fatalf("%d keys, %d listed; want %d, %d listed", l.Count, len(l.Items), want.Count, len(want.Items))
	}
	for i, item := range l.Items {
		if !reflect.DeepEqual(item, want.Items[i]) {
			t.Fatalf("listed: %.200v\nwant:   %.200v", item, want.Items[i])
		}
	}
}
