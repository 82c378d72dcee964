package systemfile

import (
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"rift/internal/base/container/containerspec"
)

func TestComposeFileOfAKnownStoreNeedsNothingMore(t *testing.T) {
	path := write(t, "docker-compose.yml", `
services:
  db:
    image: registry.example/library/postgres:16
    dns: 192.0.2.1
    entrypoint: [/entry, -x]
    command: -c fsync=$$on
    environment: {POSTGRES_USER: me, POSTGRES_PASSWORD: "a$$b"}
    stop_signal: SIGINT
    healthcheck: {test: pg_isready}
    volumes: [data:/var/lib/postgresql/data, ./init.sql:/init/a.sql:ro]
  adminer: {image: adminer, depends_on: [db]}
volumes: {data: }
`, "init.sql", "select $1")
	f, err := Read(path)
	if err != nil {
		t.Fatal(err)
	}
	script, err := containerspec.ReadFiles(filepath.Join(filepath.Dir(path), "init.sql"))
	if err != nil {
		t.Fatal(err)
	}
	want := Role{
		Nodes: 1, Image: "registry.example/library/postgres:16", Entrypoint: "/entry",
		Run: Command{Args: []string{"-x", "-c", "fsync=$$on"}}, Ready: Command{Script: "pg_isready"},
		Env: map[string]string{"POSTGRES_USER": "me", "POSTGRES_PASSWORD": "a$$b"}, Files: map[string]string{},
		Container: containerspec.Options{Mounts: []containerspec.Mount{
			{Target: "/var/lib/postgresql/data", Volume: "data"},
			{Target: "/init/a.sql", Place: containerspec.Aside, ReadOnly: true, Files: script},
		}},
		Names: []string{"db"}, Ports: Ports{5432, 5432}, Address: "$IP:5432", Stop: "SIGINT",
	}
	if len(f.Roles) != 1 || !reflect.DeepEqual(f.Roles[0], want) {
		t.Errorf("got  %+v\nwant %+v", f.Roles, want)
	}
	if want := (&SQL{Protocol: "postgres", User: "me", Password: "a$b", Database: "me"}); !reflect.DeepEqual(f.Client.SQL, want) {
		t.Errorf("client: %+v", f.Client.SQL)
	}
	if w := strings.Join(f.Warnings, "\n"); len(f.Warnings) != 2 ||
		!strings.Contains(w, "docker-compose.yml:5: services.db.dns: ignored") || !strings.Contains(w, "services.adminer: ignored: db does not depend on it") {
		t.Errorf("warnings: %q", w)
	}
}

func TestServicesWithNumbersAreOneRole(t *testing.T) {
	f, err := Read(write(t, "compose.yaml", `
x-etcd: &etcd {image: quay.io/coreos/etcd, depends_on: [meta]}
services:
  etcd2: {<<: *etcd, command: --name=b}
  etcd1: {<<: *etcd, command: --name=a}
  meta: {image: meta, ports: ["7000:7001"]}
`))
	if err != nil {
		t.Fatal(err)
	}
	if len(f.Roles) != 2 || f.Roles[0].Name != "meta" || f.Roles[0].Ports.Client != 7001 || f.Clients != "etcd" {
		t.Fatalf("got %+v", f)
	}
	r := f.Roles[1]
	if r.Name != "etcd" || r.Nodes != 2 || r.Node(0).Run.Args[0] != "--name=a" || r.Node(1).Run.Args[0] != "--name=b" || r.Node(1).Names[0] != "etcd2" || r.Node(1).Ports != (Ports{2379, 2380}) {
		t.Errorf("got %+v", r)
	}
}

const ownStore = `services:
  web: {image: nginx, depends_on: [kv]}
  kv: {build: ., expose: [8080, 9000]}
`

func TestWhatAComposeFileDoesNotTellIsAsked(t *testing.T) {
	path := write(t, "docker-compose.yml", ownStore, "Dockerfile", "FROM scratch")
	_, err := Read(path)
	if err == nil {
		t.Fatal("no error")
	}
	said, lines, _ := strings.Cut(err.Error(), "\n\n")
	if !strings.Contains(said, "does not say which service is the store or how clients talk to it") {
		t.Errorf("got %s", said)
	}
	// The lines that it tells to write are a file that can be read.
	store := filepath.Join(filepath.Dir(path), "store.yaml")
	writeFile(t, store, strings.ReplaceAll(lines, "\n    ", "\n")[4:])
	f, err := Read(store)
	if err != nil {
		t.Fatal(err)
	}
	r := f.Roles[0]
	if len(f.Roles) != 1 || r.Dockerfile != filepath.Join(filepath.Dir(path), "Dockerfile") || r.Ports.Client != 8080 {
		t.Errorf("got %+v", f.Roles)
	}
	if got := slices.Sorted(maps.Keys(f.Client.HTTP)); !slices.Equal(got, []string{"read", "write"}) {
		t.Errorf("got %q", got)
	}
}

func TestMistakesInComposeFiles(t *testing.T) {
	for text, want := range map[string]string{
		"services:\n  a: {}":                               `:2: service "a" has neither an image nor a build context`,
		"services:\n  a:\n    imagee: x":                   ":3: services.a.imagee: unknown attribute",
		"services:\n  a: {image: x, depends_on: [b]}":      `:2: service "a" depends on undefined service "b"`,
		"services: {}":                                     ":1: services: must define at least one service",
		"services: 5":                                      ":1: services must be a mapping",
		"services:\n  a: {image: redis, scale: 0}":         ":2: services.a: invalid number of replicas 0",
		"services:\n  a:\n\timage: x":                      ":3: invalid YAML: the line is indented with a tab",
		"services:\n  a:\n    image: \"${NOT_THERE:?no}\"": ":3: error while interpolating services.a.image: required variable NOT_THERE is missing a value: no",
		"compose: none.yml":                                `:1: compose: open `,
	} {
		_, err := Read(write(t, "a.yml", text))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s:\ngot  %v\nwant %s", text, err, want)
		}
	}
}

func TestAnIncompleteComposeFileIsToldFromAWrongOne(t *testing.T) {
	for text, want := range map[string]bool{
		"services: {kv: {image: kv}}":                                  true,
		"services: {kv: {image: redis}}":                               false,
		"services: {kv: {imaeg: kv}}":                                  false,
		"image: have rift init ask\nredis: {}\nnodes: run `rift init`": false,
	} {
		if _, err := Read(write(t, "compose.yaml", text)); Incomplete(err) != want {
			t.Errorf("%s: %v", text, err)
		}
	}
}
