package custom

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"rift/harness"
	"rift/harness/history"
)

// composeSystem returns the system of a Compose file whose service db speaks HTTP, and its nodes.
func composeSystem(t *testing.T, services string) (*System, []harness.Node, history.Test) {
	t.Helper()
	s := systemOf(t, map[string]string{"kv.yaml": "compose: c.yaml\nclients: db\nhttp: {read: GET /$KEY}\n", "c.yaml": "services:" + services})
	var nodes []harness.Node
	for i, name := range harness.NodeNames(s.Nodes()) {
		nodes = append(nodes, harness.Node{Name: name, IP: netip.AddrFrom4([4]byte{198, 18, 0, byte(11 + i)})})
	}
	return s, nodes, history.Test{Nodes: s.Nodes()}
}

// engineWith answers as an engine that has these images, each with what inspecting it returns.
func engineWith(t *testing.T, images map[string]string) {
	t.Helper()
	engine := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Api-Version", "1.41")
		_, name, isImage := strings.Cut(strings.TrimSuffix(r.URL.Path, "/json"), "/images/")
		switch {
		case !isImage:
			fmt.Fprint(w, "{}")
		case images[name] == "":
			http.NotFound(w, r)
		default:
			fmt.Fprint(w, images[name])
		}
	}))
	t.Cleanup(engine.Close)
	t.Setenv("DOCKER_HOST", "tcp://"+engine.Listener.Addr().String())
	t.Setenv("DOCKER_CONFIG", t.TempDir())
}

func TestPortsComeFromTheImage(t *testing.T) {
	engineWith(t, map[string]string{
		"one": `{"Id": "sha256:1", "Config": {"ExposedPorts": {"7000/tcp": {}, "53/udp": {}}}}`,
		"two": `{"Id": "sha256:2", "Config": {"ExposedPorts": {"1/tcp": {}, "2/tcp": {}}}}`,
	})
	s, _, _ := composeSystem(t, `
  plain: {image: one}
  moved: {image: one, environment: {LISTENERS: ":9093"}}
  vague: {image: two}
  db: {image: one, depends_on: [plain, moved, vague]}`)
	if err := s.Provide(t.Context(), "docker", t.Output()); err != nil {
		t.Fatal(err)
	}
	var ports []uint16
	for _, r := range s.File().Roles {
		ports = append(ports, r.Ports.Client)
	}
	if want := []uint16{7000, 0, 0, 7000}; !slices.Equal(ports, want) {
		t.Errorf("got %v, want %v", ports, want)
	}
	s, _, _ = composeSystem(t, " {db: {image: two}}")
	if err := s.Provide(t.Context(), "docker", t.Output()); err == nil || !strings.Contains(err.Error(), "port is required") {
		t.Errorf("a store with two ports: %v", err)
	}
}

func TestAReplayGetsItsImageAgain(t *testing.T) {
	engineWith(t, map[string]string{"kv": `{"Id": "sha256:old", "RepoDigests": ["kv@pinned"]}`})
	s, _, _ := composeSystem(t, " {db: {image: kv, expose: [1]}}")
	if err := s.Provide(t.Context(), "docker", t.Output()); err != nil {
		t.Fatal(err)
	}
	for want, images := range map[string]map[string]string{
		"sha256:old": {"kv": `{"Id": "sha256:new"}`, "kv@pinned": `{"Id": "sha256:old"}`},
		"sha256:new": {"kv": `{"Id": "sha256:new"}`},
	} {
		engineWith(t, images)
		replay := &System{file: s.File()}
		replay.UseImages(s.Images())
		err := replay.Provide(t.Context(), "docker", t.Output())
		if warned := len(replay.Warnings()) > 0; err != nil || replay.Images()["kv"] != want || warned != (want == "sha256:new") {
			t.Errorf("want %s: got %v, %q, %v", want, replay.Images(), replay.Warnings(), err)
		}
	}
}

func TestLaunchesHaveAddressesAndJobs(t *testing.T) {
	s, nodes, test := composeSystem(t, `
  keys: {image: sh, environment: {A: $$b}}
  db1: {image: kv, expose: [1], depends_on: {keys: {condition: service_completed_successfully}}}
  db2: {image: kv, networks: {default: {ipv4_address: 10.0.0.2}}}
  db-init: {image: kv, depends_on: [db1]}
networks: {default: {ipam: {config: [{subnet: 10.0.0.0/8}]}}}`)
	first, err := s.Launch(nodes[0], nodes, test)
	if err != nil || len(first.Before) != 1 || !slices.Equal(first.Before[0].Launch.Env, []string{"A=$b"}) || len(first.After) > 0 {
		t.Errorf("n1 has the jobs %+v and %+v, %v", first.Before, first.After, err)
	}
	if got := first.Addresses.Replace("10.0.0.2 10.0.0.0/8"); got != "198.18.0.12 198.18.0.0/24" {
		t.Errorf("got %s", got)
	}
	if last, err := s.Launch(nodes[1], nodes, test); err != nil || len(last.After) != 1 || last.After[0].Name != "db-init" {
		t.Errorf("n2 has the jobs %+v, %v", last.After, err)
	}
}

func TestSecretOptionsReachAChildProcessByItsEnvironment(t *testing.T) {
	s, nodes := read(t, imageFile+"options: {token: ''}\n")
	t.Setenv("RIFT_SECRET_SET_TOKEN", "")
	placeholder := history.Test{Options: map[string]string{"token": "{secret:SET_TOKEN}"}}
	if _, err := s.TakeSecrets(&placeholder, nil); err == nil || !strings.Contains(err.Error(), "$RIFT_SECRET_SET_TOKEN") {
		t.Errorf("without the variable: %v", err)
	}
	test := history.Test{Nodes: 3, Options: map[string]string{"token": "hush"}}
	if got := s.Secrets(test); !slices.Equal(got, []string{"hush"}) {
		t.Errorf("secrets: %q", got)
	}
	if err := s.ExportSecrets(test.Options, nil); err != nil || test.Options["token"] == "hush" {
		t.Fatalf("exported as %v, %v", test.Options, err)
	}
	if _, err := s.TakeSecrets(&test, nil); err != nil || len(test.Options) > 0 {
		t.Fatalf("the test keeps %v, %v", test.Options, err)
	}
	if l, err := s.Launch(nodes[0], nodes, test); err != nil || !slices.Contains(l.Env, "TOKEN=hush") || !slices.Contains(s.Secrets(test), "hush") {
		t.Errorf("a node gets %q, %v; secrets: %q", l.Env, err, s.Secrets(test))
	}
}
