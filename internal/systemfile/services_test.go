package systemfile

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"rift/internal/base/container/containerspec"
)

// composed reads a Compose file through a system file with these further lines. More are the names
// and contents of other files.
func composed(t *testing.T, lines, compose string, more ...string) File {
	t.Helper()
	dir := t.TempDir()
	more = append(more, "s.yaml", "compose: compose.yaml\n"+lines, "compose.yaml", compose)
	for pair := range slices.Chunk(more, 2) {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, pair[0])), 0o755); err != nil {
			t.Fatal(err)
		}
		writeFile(t, filepath.Join(dir, pair[0]), pair[1])
	}
	f, err := Read(filepath.Join(dir, "s.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// checkWarnings checks that there is one warning for each of the strings, and no other.
func checkWarnings(t *testing.T, f File, want ...string) {
	t.Helper()
	all := strings.Join(f.Warnings, "\n")
	if len(f.Warnings) != len(want) || slices.ContainsFunc(want, func(w string) bool { return !strings.Contains(all, w) }) {
		t.Errorf("warnings:\n%s\nwant %q", all, want)
	}
}

func TestSettingsOfAServiceAreFollowed(t *testing.T) {
	f := composed(t, "", `
services:
  db:
    image: redis
    platform: linux/arm64
    hostname: one
    working_dir: /srv
    init: true
    restart: on-failure:3
    entrypoint: []
    command: [server, -x]
    tmpfs: ["/run:size=1m"]
    ulimits: {nofile: {soft: 1, hard: 2}, nproc: 3}
    extra_hosts: ["peer:10.5.0.9"]
    cap_add: [IPC_LOCK]
    shm_size: 1k
    networks: {net: {ipv4_address: 10.5.0.9, aliases: [primary]}}
networks: {net: {ipam: {config: [{subnet: 10.5.0.0/16}]}}}
`)
	r := f.Roles[0]
	want := containerspec.Options{
		Hostname: "one", WorkDir: "/srv", Init: true, Restart: true, Tmpfs: map[string]string{"/run": "size=1m"}, ExtraHosts: []string{"peer:10.5.0.9"},
		CapAdd: []string{"IPC_LOCK"}, ShmSize: 1024, Ulimits: []containerspec.Ulimit{{Name: "nofile", Soft: 1, Hard: 2}, {Name: "nproc", Soft: 3, Hard: 3}},
	}
	if !reflect.DeepEqual(r.Container, want) {
		t.Errorf("got  %+v\nwant %+v", r.Container, want)
	}
	if got := fmt.Sprint(r.Platform, r.Names, r.Entrypoint, r.Run.Args, f.FixedIPs); got != "linux/arm64[db one primary]server[-x] [{10.5.0.9 10.5.0.0/16  0}]" {
		t.Errorf("got %s", got)
	}
	checkWarnings(t, f)
}

func TestNothingIsDroppedSilently(t *testing.T) {
	f := composed(t, "", `
services:
  db:
    extends: {file: base.yaml, service: base}
    deploy: {replicas: 2, resources: {limits: {memory: 1g}}}
    networks: {default: {ipv6_address: "fd00::1"}}
    volumes: [/var/run/docker.sock:/engine, old:/old]
    tmpfs: /data
  debug: {image: shell, profiles: [tools]}
volumes: {old: {external: true}}
`, "base.yaml", "services: {base: {image: redis, privileged: true}}", "compose.override.yaml", "services: {db: {read_only: true}}")
	checkWarnings(t, f, "db.privileged: ignored", "db.read_only: ignored", "db.deploy.resources: ignored",
		"db.networks.default.ipv6_address: ignored",
		"/engine is ignored", "volumes.old: nodes get a new volume", "/data is in memory", "services.debug: ignored")
}

func TestWhereMountsGo(t *testing.T) {
	f := composed(t, "clients: db", `
services:
  agent: {image: agent, volumes: [sockets:/out]}
  db:
    image: redis
    depends_on: [agent]
    volumes: [./data:/var/data, ./new:/new, ./conf:/conf:ro, ./a.conf:/a.conf, ./db.bin:/db.bin, ./zone:/etc/localtime:ro, ./big:/big, sockets:/in]
volumes: {sockets: }
`, "data/.gitkeep", "", "conf/a", "a", "a.conf", "a", "db.bin", "\x00", "zone", "\xff", "big/a", strings.Repeat("a", maxSize))
	var got []string
	for _, m := range f.Roles[1].Container.Mounts {
		got = append(got, fmt.Sprintf("%s %q %d %t", m.Target, m.Place, len(m.Files), m.Source != ""))
	}
	want := []string{
		`/var/data "" 2 false`, `/new "" 1 false`, `/conf "aside" 2 false`, `/a.conf "aside" 1 false`, `/db.bin "" 1 false`,
		`/etc/localtime "aside" 1 false`, `/big "" 0 true`, `/in "shared" 0 false`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
	checkWarnings(t, f, "agent, db share sockets")
}

// outline returns the roles of a file with their numbers of nodes, ports and jobs.
func outline(f File) (s string) {
	for _, r := range f.Roles {
		for _, job := range r.Before {
			s += "(" + job.Name + ") "
		}
		s += r.Name
		for i := range r.Nodes {
			s += fmt.Sprint(":", r.Node(i).Ports.Client)
		}
		for _, job := range r.After {
			s += " (" + job.Name + ")"
		}
		s += "; "
	}
	return s
}

func TestWhichServicesRun(t *testing.T) {
	for name, tc := range map[string]struct{ lines, services, want string }{
		"a job and what it needs": {"clients: db", `
  meta: {image: meta, expose: [1]}
  keys: {image: sh}
  format: {image: sh, depends_on: {meta: {condition: service_started}, keys: {condition: service_completed_successfully}}}
  db: {image: redis, depends_on: {format: {condition: service_completed_successfully}}}`, "meta:1; (keys) (format) db:6379; "},
		"a job that is awaited as healthy": {"", `
  setup: {image: sh, healthcheck: {test: ls}}
  db: {image: redis, depends_on: {setup: {condition: service_healthy}}}`, "(setup) :6379; "},
		"a job that forms the cluster": {"", `
  db-a: {image: cockroach}
  db-b: {image: cockroach}
  once: {image: cockroach, command: init --host=db-a, depends_on: [db-a, db-b]}`, ":26257:26257 (once); "},
		"init in its place": {"init: [true]", `
  db: {image: redis}
  db-init: {image: redis, depends_on: [db]}`, ":6379; "},
		"a node that others join is no job": {"clients: db", `
  bootstrap: {image: kv}
  db: {image: redis, command: --join bootstrap}`, "bootstrap:0; db:6379; "},
		"hosts without depends_on": {"clients: db", `
  zk1-node: {image: zk, expose: [2181]}
  zk2-node: {image: zk, expose: [2182]}
  app: {image: app, depends_on: [db]}
  db: {image: postgres, environment: {CONNECT: "zk1-node:2181", POSTGRES_DB: app, HOOK: "http://app:80"}}`, "zk-node:2181:2182; db:5432; "},
		"a name that is a variable": {"clients: db", `
  data: {image: kv}
  db: {image: redis, command: --port 7000, depends_on: [data]}`, "data-service:0; db:7000; "},
		"a profile": {"clients: db", `
  db: {image: redis, profiles: [stores]}`, ":6379; "},
	} {
		t.Run(name, func(t *testing.T) {
			if got := outline(composed(t, tc.lines, "services:"+tc.services)); got != tc.want {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

func TestANodeWaitsForAHealthyPeer(t *testing.T) {
	f := composed(t, "", `
services:
  db1: {image: redis, healthcheck: {test: [CMD, ping]}}
  db2: {image: redis, healthcheck: {test: [CMD, ping]}, depends_on: {db1: {condition: service_healthy}}}
`)
	if r := f.Roles[0]; !slices.Equal(r.Node(0).Container.Healthy, []string{"ping"}) || r.Node(1).Container.Healthy != nil {
		t.Errorf("got %+v", r.Each)
	}
}

func TestPasswordsAreFound(t *testing.T) {
	for _, service := range []string{
		`image: own, command: [redis-server, --requirepass, found]`,
		`image: redis, command: "sh -c 'exec redis-server --requirepass \"$$PW\"'", environment: {PW: found, REDIS_PASSWORD: other}`,
		`image: redis, command: [sh, -c, 'redis-server --requirepass "$$(cat /run/secrets/pw)" --port 6379'], secrets: [pw]`,
		`image: redis, command: /etc/redis.conf, volumes: [./redis.conf:/etc/redis.conf]`,
		`image: redis, environment: {REDIS_ARGS: --requirepass found}`,
		`image: redis, environment: {REDIS_PASSWORD_FILE: /run/secrets/pw}, secrets: [pw]`,
		`image: postgres, environment: {POSTGRES_PASSWORD_FILE: /pw}, volumes: [./pw:/pw]`,
		`image: mysql, environment: {MYSQL_RANDOM_ROOT_PASSWORD: 1, MYSQL_USER: me, MYSQL_PASSWORD: found}`,
	} {
		lines := ""
		if strings.Contains(service, "own") {
			lines = "redis: {}"
		}
		c := composed(t, lines, "services: {db: {"+service+"}}\nsecrets: {pw: {file: pw}}", "pw", "found\n", "redis.conf", "# requirepass no\nrequirepass \"found\"\n").Client
		if (c.Redis == nil || c.Redis.Password != "found") && (c.SQL == nil || c.SQL.Password != "found") {
			t.Errorf("%s: got %+v, %+v", service, c.Redis, c.SQL)
		}
	}
}

func TestBuildsWithArgumentsAndATarget(t *testing.T) {
	f := composed(t, "redis: {}", "services: {db: {build: {context: ., dockerfile: build/db, target: test, args: {V: 2}}}}", "build/db", "FROM scratch")
	dir := filepath.Dir(f.Path)
	want := &containerspec.Build{Name: "db", Context: dir, Target: "test", Args: map[string]string{"V": "2"}}
	if r := f.Roles[0]; r.Dockerfile != filepath.Join(dir, "build/db") || !reflect.DeepEqual(r.Build, want) {
		t.Errorf("got %s, %+v", r.Dockerfile, r.Build)
	}
	checkWarnings(t, f)
}
