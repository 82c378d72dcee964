package starter

import (
	"bufio"
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"rift/internal/base/cli/usage"
	"rift/internal/systemfile"
)

// folder makes a folder called kv with the given files. All are executable if they have no ending.
func folder(t *testing.T, files ...string) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "kv")
	for i := 0; i < len(files); i += 2 {
		path := filepath.Join(dir, files[i])
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		mode := os.FileMode(0o644)
		if filepath.Ext(path) == "" && files[i] != "Dockerfile" {
			mode = 0o755
		}
		if err := os.WriteFile(path, []byte(files[i+1]), mode); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

const program = `package main

import "flag"

var (
	id        = flag.String("id", "", "")
	api       = flag.String("http", ":8080", "")
	raft      = flag.String("raft-addr", "localhost:9000", "")
	join      = flag.String("join", "", "")
	data      = flag.String("data", "/tmp", "")
	verbose   = flag.Bool("verbose", false, "")
	bootstrap = flag.Bool("bootstrap", false, "")
)
`

func TestLookProposesWhatTheFolderTells(t *testing.T) {
	common := []string{"-id", "$NAME", "-http", "$IP:8080", "-raft-addr", "$IP:9000", "-data", "$DATA"}
	for _, c := range []struct {
		files []string
		want  Plan
	}{
		{[]string{".github/x.yml", "", "notes.md", ""}, Plan{Name: "kv", Workflow: true}},
		{[]string{"server", "", "notes.md", ""}, Plan{Name: "kv", Field: "program", Value: "./server", Port: 8080}},
		{[]string{"Dockerfile", "FROM x\nexpose 7000/tcp\n"}, Plan{Name: "kv", Field: "dockerfile", Value: ".", Port: 7000}},
		{[]string{"cmd/store/main.go", program, "cmd/store/main_test.go", "package main"}, Plan{
			Name: "store", Field: "program", Value: "./store", Build: "go build -o store ./cmd/store", Port: 8080,
			Run: slices.Concat(common, []string{"-join", "$FIRST:8080"}), First: slices.Concat(common, []string{"-bootstrap"}),
		}},
		{
			[]string{"compose.yml", "services:\n  web: {image: nginx}\n  db: {image: 'postgres:16'}\n"},
			Plan{
				Name: "kv", Field: "compose", Value: "compose.yml", Service: "db", Client: "postgres",
				Database: systemfile.Service{Name: "db", Nodes: []string{"db"}, Client: "postgres"},
			},
		},
	} {
		if c.want.Client == "" {
			c.want.Client = "http"
		}
		if got := Look(folder(t, c.files...)); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%q:\ngot  %+v\nwant %+v", c.files, got, c.want)
		}
	}
}

// TestFilesCanBeRead reads the system's file of each kind of client, and of each kind of node.
func TestFilesCanBeRead(t *testing.T) {
	for _, client := range Clients() {
		for _, source := range [][2]string{{"program", "./kv"}, {"image", "kv:1"}, {"dockerfile", "."}, {"compose", "compose.yml"}, {"debian", "a1,b2 c3"}} {
			dir := folder(t, "kv", "", "client/client", "", "Dockerfile", "FROM x", "compose.yml", "services: {kv: {image: x}}")
			p := Plan{Name: "test", Field: source[0], Value: source[1], Port: 7000, Client: client, Workflow: true}
			if source[0] == "program" || source[0] == "debian" {
				p.Run = []string{"-a", "$IP:1", "{x: y}", "no", "-", "a b", `"`}
			}
			files, err := p.Files()
			if err != nil {
				t.Fatal(err)
			}
			if err := Write(dir, files); err != nil {
				t.Fatal(err)
			}
			f, err := systemfile.Read(filepath.Join(dir, "test.yaml"))
			switch {
			case err != nil && strings.Contains(err.Error(), "no such program in $PATH"): // java, where there is none
			case err != nil:
				t.Errorf("%s, %s: %v", client, source, err)
			case f.Roles[0].Ports.Client != 7000 || !slices.Equal(f.Roles[0].Run.Args, p.Run):
				t.Errorf("%s, %s: got %+v", client, source, f.Roles[0])
			}
			if err := Write(dir, files); !usage.Is(err) || !strings.Contains(err.Error(), "test.yaml") {
				t.Errorf("written over what is there: %v", err)
			}
		}
	}
}

func TestQuestions(t *testing.T) {
	dir := folder(t, "docker-compose.yml", "services: {kv: {build: .}, web: {image: nginx}}", "Dockerfile", "FROM x")
	for _, c := range []struct {
		answers string
		want    Plan
	}{
		{"\n\n\n\n\n", Plan{Field: "compose", Value: "docker-compose.yml", Service: "kv", Port: 8080, Client: "http"}},
		{"\nwebb\nweb\npython\n0\n80\nyes\n", Plan{Field: "compose", Value: "docker-compose.yml", Service: "web", Port: 80, Client: "python", Workflow: true}},
		{"redis:7\nredis\nno\n", Plan{Field: "image", Value: "redis:7", Client: "redis"}},
		{"./server\n-a $IP\nhttp\n\n\n", Plan{Name: "server", Field: "program", Value: "./server", Run: []string{"-a", "$IP"}, Port: 8080, Client: "http"}},
	} {
		p := Look(dir)
		var out bytes.Buffer
		q := Questions{In: bufio.NewReader(strings.NewReader(c.answers)), Out: &out, Dir: dir, Given: func(string) bool { return false }}
		if err := q.Ask(&p); err != nil {
			t.Errorf("%q: %v\n%s", c.answers, err, out.String())
		}
		if c.want.Name == "" {
			c.want.Name = "kv"
		}
		if !reflect.DeepEqual(p, c.want) {
			t.Errorf("%q:\ngot  %+v\nwant %+v\n%s", c.answers, p, c.want, out.String())
		}
	}
	q := Questions{In: bufio.NewReader(strings.NewReader("")), Out: new(bytes.Buffer), Dir: dir, Given: func(string) bool { return false }}
	if err := q.Ask(new(Plan)); err == nil {
		t.Error("no error at the end of the input")
	}
}

// TestTheStoreOfAComposeFile has a store of two services, and one that only uses it and is built,
// too.
func TestTheStoreOfAComposeFile(t *testing.T) {
	dir := folder(t, "compose.yml", `services:
  web: {build: ./web, ports: ["8000:8000"], depends_on: [kv1]}
  kv1: {image: kv, ports: ["18080:8080"], volumes: ["data1:/data"]}
  kv2: {image: kv, volumes: ["data2:/data"]}
volumes: {data1: , data2: }
`)
	p := Look(dir)
	if p.Service != "kv" || p.Port != 8080 {
		t.Errorf("proposed %+v", p)
	}
	if err := p.ChooseService(dir, "web"); err != nil || p.Service != "web" || p.Port != 8000 {
		t.Errorf("chose %+v, %v", p, err)
	}
	if err := p.ChooseService(dir, "kv1"); err != nil || p.Service != "kv" || p.Port != 8080 {
		t.Errorf("chose %+v, %v", p, err)
	}
	if err := p.ChooseService(dir, "kw"); err == nil {
		t.Error("a service that does not exist was chosen")
	}
}

func TestGuessedPathsAreCalledGuesses(t *testing.T) {
	for client, want := range map[string]int{"http": 2, "redis": 0} {
		files, err := Plan{Name: "kv", Field: "image", Value: "kv", Client: client}.Files()
		if err != nil || strings.Count(fmt.Sprint(files[0]), "are guesses") != want {
			t.Errorf("%s: %v, %v", client, files, err)
		}
	}
}

func TestAnApplicationBesideADatabaseIsSuggested(t *testing.T) {
	dir := folder(t, "compose.yml", "services:\n  web: {image: shop, expose: [80]}\n  cache: {image: redis}\n  db: {image: postgres}\n")
	p := Look(dir)
	if got, want := strings.Join(p.Application(dir), " "), "--service web --client operations"; !strings.Contains(got, want) {
		t.Fatalf("got %q, want %q", got, want)
	}
	if err := p.ChooseService(dir, "web"); err != nil {
		t.Fatal(err)
	}
	p.Speak(ownOperations)
	files, err := p.Files()
	if err == nil {
		err = Write(dir, files)
	}
	if err != nil {
		t.Fatal(err)
	}
	f, err := systemfile.Read(filepath.Join(dir, files[0].Path))
	if err != nil || f.Clients != "web" || f.Checks[0].Role != "db" || p.Application(dir) != nil {
		t.Errorf("%v:\n%s", err, files[0].Text)
	}
}

func TestAnApplicationThatIsBuiltIsTheDefault(t *testing.T) {
	for web, want := range map[string]string{"build: .": "web operations", "image: shop": "db postgres"} {
		dir := folder(t, "compose.yml", "services:\n  web: {"+web+", expose: [80]}\n  db: {image: postgres}\n", "Dockerfile", "FROM scratch\n")
		p := Look(dir)
		if p.PreferOwnService(dir); p.Service+" "+p.Client != want {
			t.Errorf("with %s, the service is %s and the client %s; want %s", web, p.Service, p.Client, want)
		}
	}
}
