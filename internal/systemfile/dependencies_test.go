package systemfile

import (
	"slices"
	"strings"
	"testing"
)

func TestMistakesWithTheS3Service(t *testing.T) {
	const file = "roles:\n  s3: {service: s3, buckets: [data]}\n  db: {program: ./kv}\nredis: {}\n"
	if f, err := Read(write(t, "kv.yaml", file, "kv", "")); err != nil || !slices.Equal(f.Dependencies, []string{"s3"}) {
		t.Fatalf("got the dependencies %v, and %v", f.Dependencies, err)
	}
	for _, c := range []struct{ old, new, want string }{
		{"[data]", "[Data]", "must be 3 to 63 lowercase letters"},
		{"[data]", "[data], nodes: 3", "not allowed with service"},
		{"  db:", "  more: {service: s3}\n  db:", "s3 is already the S3 service"},
		{"redis:", "clients: s3\nredis:", "clients cannot connect to this role"},
		{"redis:", "dependencies: [db]\nredis:", "must leave at least one role"},
		{"redis:", "dependencies: [s3]\nexempt: [s3]\nredis:", "s3 is also exempt"},
	} {
		if _, err := Read(write(t, "kv.yaml", strings.Replace(file, c.old, c.new, 1), "kv", "")); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: got %v, want %s", c.new, err, c.want)
		}
	}
}

func TestMaxNodesDoesNotCountTheS3Service(t *testing.T) {
	const file = "roles:\n  s3: {service: s3}\n  db: {program: ./kv, nodes: 1}\nredis: {}\nmax-nodes: 1\nvary: {nodes: [2]}\n"
	if f, err := Read(write(t, "kv.yaml", file, "kv", "")); err != nil || f.NodeLimit() != 2 {
		t.Errorf("got the limit %d, and %v", f.NodeLimit(), err)
	}
}
