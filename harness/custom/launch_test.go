package custom

import (
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/systemfile"
)

// systemOf returns the system of kv.yaml, which is among some files.
func systemOf(t *testing.T, files map[string]string) *System {
	t.Helper()
	dir := t.TempDir()
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	f, err := systemfile.Read(filepath.Join(dir, "kv.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	s, err := New(f)
	if err != nil {
		t.Fatal(err)
	}
	return s.(*System)
}

// read returns the system of a file's text, and three nodes. The file's folder has a program.
func read(t *testing.T, text string) (s *System, nodes []harness.Node) {
	t.Helper()
	for i, name := range harness.NodeNames(3) {
		nodes = append(nodes, harness.Node{Name: name, IP: netip.AddrFrom4([4]byte{10, 0, 0, byte(i + 2)}), Data: "/data"})
	}
	return systemOf(t, map[string]string{"kv.yaml": text, "kv": "#!/bin/sh\n"}), nodes
}

func TestTheFirstNodeStartsInAWayOfItsOwn(t *testing.T) {
	s, nodes := read(t, `
program: ./kv
run: [-id, $NAME, -join, "$FIRST:80"]
first: [-id, $NAME, -bootstrap]
redis: {}
`)
	test := history.Test{Nodes: 3}
	for i, want := range []string{"-id n1 -join 10.0.0.3:80", "-id n2 -join 10.0.0.2:80", "-id n3 -join 10.0.0.2:80"} {
		l, err := s.Launch(nodes[i], nodes, test)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(l.Args, " "); got != want {
			t.Errorf("%s is started with %q, want %q", nodes[i].Name, got, want)
		}
		if first := l.First != nil; first != (i == 0) || first && (strings.Join(l.First.Args, " ") != "-id n1 -bootstrap" || l.FirstAgain) {
			t.Errorf("%s is first started with %+v, again after a wipe: %t", nodes[i].Name, l.First, l.FirstAgain)
		}
	}
}

func TestServicesOfAComposeFileAreNodes(t *testing.T) {
	s, nodes := read(t, `
services:
  redis1: {image: redis, entrypoint: [/bin/run, -a], command: -b}
  redis2: {image: redis, command: $$HOME}
`)
	s.images = map[string]string{"redis": "sha256:1"}
	test := history.Test{Nodes: 2, Cluster: "docker"}
	for i, want := range []harness.Launch{
		{Program: "image:/bin/run", Args: []string{"-a", "-b"}, Names: []string{"redis1"}},
		{Args: []string{"$HOME"}, Names: []string{"redis2"}},
	} {
		l, err := s.Launch(nodes[i], nodes[:2], test)
		if err != nil {
			t.Fatal(err)
		}
		if l.Image != "sha256:1" || l.Program != want.Program || !slices.Equal(l.Args, want.Args) || !slices.Equal(l.Names, want.Names) {
			t.Errorf("%s: got %+v, want %+v", nodes[i].Name, l, want)
		}
	}
}

func TestAScriptTakesTheProgramsPlace(t *testing.T) {
	s, nodes := read(t, `
program: ./kv
run: exec $PROGRAM --level $LEVEL
options: {level: {default: weak}}
redis: {}
`)
	l, err := s.Launch(nodes[0], nodes, history.Test{Nodes: 3, Cluster: "docker", Options: map[string]string{"level": "strong"}})
	if err != nil {
		t.Fatal(err)
	}
	if l.Program != "image:/bin/sh" || !slices.Equal(l.Args, []string{"-c", "exec $PROGRAM --level $LEVEL"}) || l.Files["/kv"] == "" {
		t.Errorf("in Docker the script is started so: %+v", l)
	}
	for _, want := range []string{"PROGRAM=/kv", "LEVEL=strong", "NAME=n1", "IPS=10.0.0.2,10.0.0.3,10.0.0.4"} {
		if !slices.Contains(l.Env, want) {
			t.Errorf("the script's environment lacks %s: %q", want, l.Env)
		}
	}
}

func TestTheNumberOfNodesChangesThatOfTheClients(t *testing.T) {
	s, _ := read(t, `
roles:
  config: {nodes: 2, program: ./kv, port: 70}
  store: {nodes: 3, program: ./kv, port: 80}
redis: {}
`)
	for nodes, want := range map[int]string{5: "config config store store store", 3: "config config store"} {
		if got := strings.Join(s.Roles(history.Test{Nodes: nodes}), " "); got != want {
			t.Errorf("%d nodes are %s, want %s", nodes, got, want)
		}
	}
	if s.LeastNodes() != 3 {
		t.Errorf("there must be %d nodes", s.LeastNodes())
	}
}

func TestTheEnvironmentOfTheFileWins(t *testing.T) {
	s, nodes := read(t, "program: ./kv\nrun: [$PEERS]\nport: 80\nenv: {PEERS: kv2, ALL: $PEERS}\nredis: {}\n")
	l, err := s.Launch(nodes[0], nodes, history.Test{Nodes: 3})
	if err != nil || !slices.Contains(l.Env, "PEERS=kv2") || l.Args[0] != "kv2" {
		t.Errorf("got %v and the arguments %v, %v", l.Env, l.Args, err)
	}
}
