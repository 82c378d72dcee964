package systemfile

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"rift/internal/base/cli/usage"
	"rift/internal/base/yamlconf"
)

// write makes a folder with the given files, and returns the path of the first.
func write(t *testing.T, files ...string) string {
	t.Helper()
	dir := t.TempDir()
	for i := 0; i < len(files); i += 2 {
		writeFile(t, filepath.Join(dir, files[i]), files[i+1])
	}
	return filepath.Join(dir, files[0])
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
}

const kv = `program: ./kv
run: [-id, $NAME, -http, "$IP:8080", -raft, "$IP:9000", -join, "$FIRST:8080", -data, $DATA]
first: [-id, $NAME, -http, "$IP:8080", -raft, "$IP:9000", -bootstrap, -data, $DATA]
port: 8080
http:
  read: GET /key/$KEY
  write: {put: /key/$KEY, body: $VALUE}
`

func TestReadFillsInDefaults(t *testing.T) {
	path := write(t, "kv.yaml", kv, "kv", "")
	f, err := Read(path)
	if err != nil {
		t.Fatal(err)
	}
	role := f.Roles[0]
	role.Run, role.First = Command{}, Command{}
	want := Role{Nodes: 3, Program: filepath.Join(filepath.Dir(path), "kv"), Ports: Ports{8080, 8080}, Stop: "SIGTERM", Address: "$IP:8080"}
	if f.Name != "kv" || f.Path != path || !reflect.DeepEqual(role, want) {
		t.Errorf("got %q, %q, %+v", f.Name, f.Path, role)
	}
	if got := f.Roles[0].First.Args; len(got) != 9 || got[1] != "$NAME" {
		t.Errorf("first: got %q", got)
	}
	requests := map[string]Request{
		"read":  {Method: "GET", Path: "/key/$KEY"},
		"write": {Method: "PUT", Path: "/key/$KEY", Body: "$VALUE"},
	}
	if !reflect.DeepEqual(f.Client.HTTP, requests) || !reflect.DeepEqual(f.Client.Functions, []string{"read", "write"}) {
		t.Errorf("got %+v", f.Client)
	}
}

const patroni = `roles:
  etcd:
    debian: [etcd-server]
    run: etcd --name $NAME
    port: 2379
    address: $NAME=http://$IP:2380
  postgres:
    debian: [patroni, postgresql-15]
    user: postgres
    run: [patroni, /tmp/p.yml]
    files: {/tmp/p.yml: p.tmpl, /tmp/q: "a\nb\n"}
    stop: SIGINT
sql: postgres
op-timeout: 3s
options: {mode: {default: "off", allowed: ["off", "on"]}, size: 3}
`

func TestReadRoles(t *testing.T) {
	path := write(t, "patroni.yaml", patroni, "p.tmpl", "etcd3: $ETCD $MODE\n")
	f, err := Read(path)
	if err != nil {
		t.Fatal(err)
	}
	if f.Clients != "postgres" || f.Client.SQL.Protocol != "postgres" || f.OpTimeout != 3*time.Second {
		t.Errorf("got %+v", f)
	}
	if r := f.Roles[1]; r.Ports.Client != 5432 || r.Stop != "SIGINT" || r.Files["/tmp/p.yml"] != "etcd3: $ETCD $MODE\n" || r.Files["/tmp/q"] != "a\nb\n" {
		t.Errorf("got %+v", r)
	}
	if r := f.Roles[0]; r.Name != "etcd" || r.Run.Script != "etcd --name $NAME" {
		t.Errorf("got %+v", r)
	}
	if want := []Option{
		{Name: "mode", Default: "off", Allowed: []string{"off", "on"}},
		{Name: "size", Default: "3"},
		{Name: "isolation", Allowed: isolations, Doc: "the isolation level of transactions"},
		{Name: "access", Allowed: accesses, Doc: "how transactions find their rows; by default the seed picks"},
	}; !reflect.DeepEqual(f.Options, want) {
		t.Errorf("got %+v", f.Options)
	}
}

func TestRedisWaitComesFromAnOption(t *testing.T) {
	const file = "image: redis\noptions: {copies: 1}\nredis: {wait: %s}\n"
	f, err := Read(write(t, "r.yaml", fmt.Sprintf(file, "$COPIES")))
	if err != nil {
		t.Fatal(err)
	}
	if n, err := f.RedisWait(map[string]string{"copies": "2"}); n != 2 || err != nil {
		t.Errorf("got %d, %v", n, err)
	}
	for wait, want := range map[string]string{"-1": `redis.wait: invalid wait "-1": must be`, "$COPY": "unknown variable $COPY"} {
		if _, err := Read(write(t, "r.yaml", fmt.Sprintf(file, wait))); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", wait, err, want)
		}
	}
}

// TestEachMistakeHasOneLine has files with a mistake each, and what is said about it.
func TestEachMistakeHasOneLine(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{"port: 8080", "prot: 8080", `kv.yaml:4: unknown field "prot" (did you mean "port"?)`},
		{"port: 8080", "port: http", `kv.yaml:4: port: invalid value "http": must be a number from 1 to 65535`},
		{"port: 8080", "port: 80800", `kv.yaml:4: port: invalid value "80800": must be a number from 1 to 65535`},
		{"port: 8080", "port: {a: 1}", `kv.yaml:4: port: unexpected mapping: must be a number from 1 to 65535`},
		{"port: 8080", "port:", `kv.yaml:4: port: missing value: must be a number from 1 to 65535`},
		{"port: 8080", "port: 1\nport: 2", `kv.yaml:5: port: already set on line 4`},
		{"port: 8080", "port: 1\nimage: kv", `kv.yaml:5: image: conflicts with program: set only one of program, image, dockerfile, debian`},
		{"port: 8080", "port: 1\nredis:", `kv.yaml:6: http: conflicts with redis: set only one of client, http, grpc, sql, redis, etcd`},
		{"port: 8080", "port: 1\nname: my store", `kv.yaml:5: name: invalid value "my store": must be letters, digits, - and _`},
		{"port: 8080", "port: 1\nclients: db", `kv.yaml:5: clients: invalid value "db": the file has no roles`},
		{"port: 8080", "port: 1\nname: a: b", `kv.yaml:5: invalid YAML: the line is indented too far, or`},
		{"port: 8080", "port: 1\nname: *a", `kv.yaml:5: invalid YAML: *a refers to no anchor`},
		{"port: 8080", "port: 1\n---\nname: a", `kv.yaml:5: unexpected second document`},
		{"port: 8080", "port: 1\n\tname: a", `kv.yaml:5: invalid YAML: the line is indented with a tab`},
		{"port: 8080", "port: 1\nfiles: {/etc/kv: kv.conf}", `kv.yaml:5: files./etc/kv: cannot find "kv.conf": there is no file`},
		{"port: 8080", "port: 1\noptions: {name: x}", `kv.yaml:5: options.name: its variable $NAME already exists`},
		{"port: 8080", "port: 1\nrecovery: 30", `kv.yaml:5: recovery: invalid value "30": must be a duration, such as 30s or 2m`},
		{"port: 8080", "port: 1\nsurvives: [kil]\nrecovery: 3s", `kv.yaml:5: survives: invalid value "kil" (did you mean "kill"?)`},
		{"port: 8080", "port: 1\nfunctions: [read]", `kv.yaml:5: functions: only allowed with client, redis, etcd: the functions of http are already known`},
		{"port: 8080", "", `kv.yaml:1: port: missing: must be the TCP port that the nodes listen on`},
		{"program: ./kv", "program: ./vk", `kv.yaml:1: program: cannot find "./vk": there is no file `},
		{"program: ./kv", "program: .", `kv.yaml:1: program: "." is a directory`},
		{"program: ./kv", "", `kv.yaml:1: nothing to run: set one of program, image`},
		{"$NAME", "$NAEM", `kv.yaml:2: run: unknown variable $NAEM (did you mean "NAME"?)`},
		{"$VALUE", "$VALEU", `kv.yaml:7: http.write: unknown variable $VALEU (did you mean "VALUE"?)`},
		{"read:", "raed:", `kv.yaml:6: http: invalid value "raed" (did you mean "read"?)`},
		{"GET ", "", `kv.yaml:6: http.read: invalid value "/key/$KEY": must be a method and a path, such as GET /key/$KEY`},
		{"put:", "body: a, put:", `kv.yaml:7: http.write.body: already set on line 7`},
		{"put: /key/$KEY, ", "", `kv.yaml:7: http.write: no path: set one of get, put`},
		{"http:", "http: 5\nx-http:", `kv.yaml:5: http: invalid value "5": must be a mapping from functions to requests`},
		{"http:", "client: python3 clint.py\nx-http:", `kv.yaml:5: client: cannot find "clint.py": there is no file`},
		{"http:", "client: ./none\nx-http:", `kv.yaml:5: client: cannot find "./none": there is no file`},
		{"http:", "client: no-such-program-at-all\nx-http:", `kv.yaml:5: client: cannot find "no-such-program-at-all" in $PATH`},
		{"http:", "x-http:", `kv.yaml:1: no client: set one of client, http, grpc, sql`},
	} {
		_, err := Read(write(t, "kv.yaml", strings.Replace(kv, c.old, c.new, 1), "kv", "", "client.py", ""))
		var all yamlconf.Errors
		if !errors.As(err, &all) || !usage.Is(err) || len(all) != 1 {
			t.Errorf("%s: got %v", c.new, err)
			continue
		}
		all[0].Path = filepath.Base(all[0].Path)
		if got := all.Error(); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s:\ngot  %s\nwant %s", c.new, got, c.want)
		}
	}
}

// YAML ends a document at a line that is indented less than the first one.
func TestTextAfterTheDocumentIsNotDroppedSilently(t *testing.T) {
	f, err := parse("kv.yaml", []byte("  image: kv\n  redis: {}\nnodes: 5\n"))
	if err != nil || len(f.Warnings) != 1 || !strings.HasPrefix(f.Warnings[0], "kv.yaml:3: ignored from here on") {
		t.Errorf("got %q, %v", f.Warnings, err)
	}
}

func TestDurableNamesAnOption(t *testing.T) {
	const file = "image: kv\nredis: {}\noptions: {sync: {default: never, allowed: [never, always]}}\n"
	for lines, want := range map[string]string{
		"recovery: 1s\ndurable: sync=always": "<nil>",
		"recovery: 1s\ndurable: synk=always": `durable: unknown option "synk": must be sync`,
		"recovery: 1s\ndurable: sync=alway":  `did you mean "always"`,
		"recovery: 1s\ndurable: sync":        "OPTION=VALUE",
		"durable: true":                      "recovery: missing",
	} {
		if _, err := parse("kv.yaml", []byte(file+lines)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: %v, want %s", lines, err, want)
		}
	}
}

func TestCreateRunsBeforeTheFirstStart(t *testing.T) {
	const rest = "image: db\nport: 8080\nredis: {}\n"
	for create, want := range map[string]string{"cd /; echo created; exit # early": "created\nrunning in test\n", "echo failed; exit 3": "failed\n"} {
		f, err := Read(write(t, "db.yaml", rest+"run: echo running in ${PWD##*/}\ncreate: '"+create+"'\n"))
		if err != nil {
			t.Fatal(err)
		}
		first := exec.Command("sh", "-c", f.Roles[0].First.Script)
		first.Dir = filepath.Join(t.TempDir(), "test")
		if err := os.Mkdir(first.Dir, 0o755); err != nil {
			t.Fatal(err)
		}
		if got, err := first.Output(); string(got) != want || (err != nil) != strings.Contains(create, "failed") {
			t.Errorf("%s: got %q, %v; want %q", create, got, err, want)
		}
	}
	for lines, want := range map[string]string{"run: [db]\n": "requires that run is a script", "run: db\nfirst: db -new\n": "conflicts with first"} {
		if _, err := Read(write(t, "db.yaml", rest+lines+"create: mkdb\n")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", lines, err, want)
		}
	}
}

func TestAnotherProgramReplacesOneThatIsMissing(t *testing.T) {
	path := write(t, "kv.yaml", kv)
	if _, err := Read(path); err == nil {
		t.Error("the file is valid without its program")
	}
	if f, err := ReadWith(path, "/opt/kv-2"); err != nil || f.Roles[0].Program != "/opt/kv-2" {
		t.Errorf("with another program, it has the roles %+v: %v", f.Roles, err)
	}
}
