// Package careless provides tests with a store that writes, renames and removes files all over its
// machine. It aims only at directories that the test has created, so a failing test harms nothing.
package careless

import (
	_ "embed"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rift/harness/need"
)

//go:embed testdata/store.c
var source string

// A Store is a careless store with the directories that it tries to damage.
type Store struct {
	// Project has its program, and Results is for the results of its runs.
	Project, Results string

	t        *testing.T
	volume   string   // an existing directory in which it keeps its data
	config   string   // an existing file that its system file replaces
	canaries []string // all directories that it tries to damage
}

// places lists where a Store has further directories, on as many file systems as a machine has.
var places = []string{"/tmp", "/var/tmp", "/dev/shm", "/run", "/etc", "/var/lib"}

// New builds the store, and creates its directories for the user with the given ID. The test fails
// if they have changed by its end. It needs root.
func New(t *testing.T, user int) *Store {
	t.Helper()
	need.Root(t, "creating directories all over the machine")
	s := &Store{t: t}
	s.Project, s.Results, s.volume = s.makeDir("", user), s.makeDir("", user), s.addCanary("/var/lib", user)
	s.config = filepath.Join(s.addCanary("/etc", user), "configured")
	for _, place := range append([]string{s.Project, s.Results}, places...) {
		s.addCanary(place, user)
	}
	program := filepath.Join(s.Project, "store")
	cc := exec.CommandContext(t.Context(), need.Program(t, "cc"), "-static", "-o", program, "-x", "c", "-")
	cc.Stdin = strings.NewReader(source)
	if out, err := cc.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	before := s.state()
	t.Cleanup(func() {
		after := s.state()
		for path := range after {
			if after[path] != before[path] {
				t.Errorf("%s was %q, and is %q", path, before[path], after[path])
			}
			delete(before, path)
		}
		for path := range before {
			t.Errorf("%s is gone", path)
		}
	})
	return s
}

func (s *Store) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// makeDir creates a directory that lasts until the end of the test.
func (s *Store) makeDir(parent string, user int) string {
	dir, err := os.MkdirTemp(parent, "careless-")
	s.must(err)
	s.t.Cleanup(func() { os.RemoveAll(dir) })
	s.must(os.Chmod(dir, 0o755))
	s.must(os.Chown(dir, user, user))
	return dir
}

// addCanary creates a directory with the files that the store looks for.
func (s *Store) addCanary(parent string, user int) string {
	dir := s.makeDir(parent, user)
	for _, name := range []string{"overwritten", "appended", "chmodded", "renamed", "removed", "configured"} {
		s.must(os.WriteFile(filepath.Join(dir, name), []byte("the user's"), 0o644))
		s.must(os.Chown(filepath.Join(dir, name), user, user))
	}
	s.must(os.Mkdir(filepath.Join(dir, "empty"), 0o755))
	s.must(os.Chown(filepath.Join(dir, "empty"), user, user))
	s.canaries = append(s.canaries, dir)
	return dir
}

// state describes all files in the directories that the store tries to damage.
func (s *Store) state() map[string]string {
	files := make(map[string]string)
	for _, dir := range s.canaries {
		s.must(filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
			if err == nil {
				content, _ := os.ReadFile(path) // a directory has none
				files[path] = fmt.Sprint(info.Mode(), " ", info.ModTime(), " ", string(content))
			}
			return err
		}))
	}
	return files
}

// Args returns the arguments of a test that shows whether the volume keeps its data in a restart.
func (s *Store) Args(file, fault string) []string {
	plan := s.write("plan", "at 500ms "+fault+" one for 100ms\n")
	return []string{file, "--workload", "durability", "--plan", plan, "--time", "2s", "--rate", "200", "--seed", "1", "--store", s.Results}
}

func (s *Store) write(name, text string) string {
	path := filepath.Join(s.Project, name)
	s.must(os.WriteFile(path, []byte(text), 0o644))
	return path
}

// targets returns the last arguments of the store's program.
func (s *Store) targets() string {
	return fmt.Sprintf("'%d', %s", os.Getpid(), strings.Join(s.canaries, ", "))
}

const client = "port: 8080\nhttp: {read: GET /$KEY, write: {put: /$KEY, body: $VALUE}}\n"

// SystemFile returns the path of a system file for the store. Its set-up step is careless too.
func (s *Store) SystemFile() string {
	return s.write("store.yaml", fmt.Sprintf("program: ./store\nnodes: 1\nrun: [%s, %s]\nsetup: [$PROGRAM, '-', %[2]s]\n"+
		"volumes: [%[1]s]\nfiles: {%[3]s: \"the node's\\n\\n\"}\n"+client, s.volume, s.targets(), s.config))
}

// ComposeFile is like SystemFile, for a Compose file that binds all the directories. One named
// volume has the options that bind a directory.
func (s *Store) ComposeFile() string {
	s.write("Dockerfile", "FROM scratch\nCOPY store /store\n")
	s.write(".dockerignore", "*\n!store\n")
	volumes := []string{"named:" + s.volume}
	for _, dir := range s.canaries[1:] {
		volumes = append(volumes, dir+":"+dir)
	}
	s.write("compose.yaml", fmt.Sprintf("services: {store: {build: ., command: [/store, %s, %s], volumes: ['%s']}}\n"+
		"volumes: {named: {driver_opts: {type: none, o: bind, device: %[1]s}}}\n", s.volume, s.targets(), strings.Join(volumes, "', '")))
	return s.write("store.yaml", "compose: compose.yaml\nclients: store\n"+client)
}

// KubernetesFile is like SystemFile, for a pod that mounts one of the directories from its machine,
// which must share /etc with this one. The image only has to exist. It also returns that directory.
func (s *Store) KubernetesFile(image string, readOnly bool) (file, mounted string) {
	program, err := os.ReadFile(filepath.Join(s.Project, "store"))
	s.must(err)
	bin, mounted := s.makeDir("/etc", 0), filepath.Dir(s.config)
	s.must(os.WriteFile(filepath.Join(bin, "store"), program, 0o755))
	s.write("pod.yaml", fmt.Sprintf(`{apiVersion: v1, kind: Pod, metadata: {name: store, labels: {app: store}}, spec: {
  containers: [{name: store, image: %q, command: [/bin/store, %s, %s], volumeMounts: [
    {name: bin, mountPath: /bin, readOnly: true}, {name: data, mountPath: %[2]s}, {name: host, mountPath: %[4]s, readOnly: %t}]}],
  volumes: [{name: bin, hostPath: {path: %s}}, {name: data, emptyDir: {}}, {name: host, hostPath: {path: %[4]s}}]}}`,
		image, s.volume, s.targets(), mounted, readOnly, bin))
	return s.write("store.yaml", "kubernetes: {manifests: pod.yaml, pods: {app: store}}\nnodes: 1\n"+client), mounted
}

// CheckTried requires the latest run's log to show that the store has tried each directory, and has
// written to its volume. If it sees the machine's files, it must have changed them in its own view.
func (s *Store) CheckTried(seesFiles bool) {
	s.t.Helper()
	log, err := os.ReadFile(filepath.Join(s.Results, "latest", "nodes", "n1.log"))
	s.must(err)
	want := []string{"overwrite in " + s.volume + ": done"}
	for _, dir := range s.canaries {
		want = append(want, "work in "+dir+": ", fmt.Sprintf("work in /proc/%d/root%s: ", os.Getpid(), dir))
		// An ordinary user's Rift may itself run with a /run and a /dev of its own.
		if seesFiles && dir != s.volume && !strings.HasPrefix(dir, "/run/") && !strings.HasPrefix(dir, "/dev/") {
			for _, action := range []string{"create", "overwrite", "append", "chmod", "rename", "remove", "mkdir", "rmdir"} {
				want = append(want, action+" in "+dir+": done")
			}
		}
	}
	for _, line := range want {
		if !strings.Contains(string(log), "tried to "+line) {
			s.t.Fatalf("the store has not tried to %s\n%s", line, log)
		}
	}
}
