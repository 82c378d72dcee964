package main

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rift/node/certs"
	"rift/node/rpc"
)

// configure appends lines to the configuration.
func (c testCluster) configure(t *testing.T, format string, args ...any) {
	t.Helper()
	write(t, c.path, read(t, c.path)+fmt.Sprintf(format, args...))
}

// issue returns a certificate of a new CA.
func issue(t *testing.T, name string, hosts ...string) certs.Files {
	t.Helper()
	ca, err := certs.NewAuthority("CA of " + name)
	if err != nil {
		t.Fatal(err)
	}
	files, err := ca.Issue(t.TempDir(), certs.Holder{Name: name, Hosts: hosts, Until: time.Now().Add(time.Hour)})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// testClientCertificate uses a cluster that asks its clients for certificates.
func testClientCertificate(t *testing.T, c testCluster) {
	ip, _, _ := strings.Cut(c.replicas[0].http, ":")
	nodes, own := issue(t, "nodes", ip), issue(t, "operator")
	c.configure(t, "ca_file: %s\ncert_file: %s\nkey_file: %s\nclient_ca_file: %s\n", nodes.CA, nodes.Cert, nodes.Key, own.CA)
	c.call(t, "start").want(t, exitUsage, "client_cert_file and client_key_file are required")
	c.configure(t, "client_cert_file: %s\n", own.Cert)
	c.call(t, "start").want(t, exitUsage, "client_key_file: missing")
	c.configure(t, "client_key_file: %s\n", own.Key)
	c.start(t).want(t, exitDone, "node2: ready at https://")
	c.await(t, exitDone, "revision ", "put", "k", "v")

	config, err := loadConfig(c.path)
	if err != nil {
		t.Fatal(err)
	}
	watcher, err := config.nodeClient()
	if err != nil {
		t.Fatal(err)
	}
	defer watcher.Close()
	ctx, cancel := context.WithTimeout(t.Context(), maxWait)
	defer cancel()
	err = watcher.Watch(ctx, &rpc.WatchRequest{Key: "k"}, cancel, func(*rpc.Event) error { return nil })
	if ctx.Err() != context.Canceled {
		t.Errorf("the watch has not begun: %v", err)
	}
	config.tls.GetClientCertificate = nil
	if config.client(probeTimeout).ready(t.Context(), c.replicas[0]) == nil {
		t.Error("the node answers a client without a certificate")
	}
}

// testMissingJoinToken starts a node without the token that the cluster asks for.
func testMissingJoinToken(t *testing.T, c testCluster) {
	without := filepath.Join(t.TempDir(), "without.yaml")
	write(t, without, read(t, c.path))
	c.addJoinToken(t)
	c.start(t, "node1").want(t, exitDone)
	ctlProcess(t, "start", "-c", without, "node2").want(t, exitFailed, "a join token is needed")
}

// testRemovedNode removes a node while it is supervised.
func testRemovedNode(t *testing.T, c testCluster) {
	c.start(t).want(t, exitDone)
	ctx, cancel := context.WithTimeout(t.Context(), maxWait)
	defer cancel()
	var out strings.Builder
	ended := make(chan error, 1)
	go func() { ended <- (&app{out: &out}).supervise(ctx, c.config, []string{"node3"}) }()
	c.await(t, exitDone, "node2", "members", "remove", "node3")
	if err := <-ended; err != nil || !strings.Contains(out.String(), "node3: removed from the cluster") {
		t.Errorf("supervise: %v\n%s", err, &out)
	}
	c.start(t, "node3").want(t, exitFailed, "this node was removed from its cluster")
}

func TestLogExcerpt(t *testing.T) {
	for log, want := range map[string]string{
		"level=INFO a\nlevel=INFO b\n\n":                                   ":2: level=INFO b",
		"level=WARN a\nlevel=INFO b\n":                                     ":1: level=WARN a",
		"level=WARN a\nnode: a join token is needed\nlevel=ERROR b\n":      ":2: node: a join",
		"level=INFO msg=\"could not join yet\"\nlevel=WARN no known peers": ":1: level=INFO",
	} {
		l := launch{replica: replica{dir: t.TempDir()}}
		write(t, l.logFile(), log)
		if got := l.logExcerpt(); !strings.Contains(got, want) {
			t.Errorf("%q: got %q, want %q", log, got, want)
		}
	}
}
