package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strings"

	"rift/cmd/internal/dev/consensus/mutate"
)

// serversDir is the module of the servers, from the root of the repository.
const serversDir = "cmd/internal/dev/consensus/servers"

// A class says what kind of code a mutant is in.
type class string

const (
	core    class = "core"    // the library's elections, replication, commitment and configuration
	library class = "library" // the rest of the library
	storage class = "storage" // the server's log, vote and snapshots
)

var classes = []class{core, library, storage}

// A server is a program with mutants.
type server struct {
	name   string
	module string // of its library
	// files lists those that are mutated: the storage from serversDir, and the others from module.
	// The rest of a library is for tests, logs, metrics or features that the server does not use.
	files map[class]string

	// These are set by build.
	system  string // the path of its system file
	hash    string // of that file and the program
	mutants []mutant
}

func servers() []*server {
	return []*server{{
		name: "hashicorp", module: "github.com/hashicorp/raft",
		files: map[class]string{
			core:    "raft.go replication.go commitment.go configuration.go state.go",
			library: "api.go fsm.go snapshot.go future.go net_transport.go tcp_transport.go util.go",
			storage: "hashicorp/store.go hashicorp/snapshots.go internal/record/record.go",
		},
	}, {
		name: "etcdraft", module: "go.etcd.io/raft/v3",
		files: map[class]string{
			core: "raft.go log.go log_unstable.go read_only.go quorum/majority.go quorum/joint.go tracker/tracker.go " +
				"tracker/progress.go tracker/inflights.go confchange/confchange.go confchange/restore.go",
			library: "rawnode.go node.go storage.go util.go",
			storage: "etcdraft/storage.go internal/record/record.go",
		},
	}}
}

// A mutant is a mistake in a server.
type mutant struct {
	mutate.Mutant
	server *server
	class  class
}

func (m mutant) String() string {
	return fmt.Sprintf("%s %s %s:%d in %s: %s `%.70s`", m.ID, m.class, m.File, m.Line, m.Function, m.Operator, m.Code)
}

var programField = regexp.MustCompile(`(?m)^program: .*`)

// build writes the server's program, with all its mutants, and its system file into dir.
func (s *server) build(ctx context.Context, dir string) error {
	source := filepath.Join(dir, "source", s.name)
	if err := s.copySource(ctx, source); err != nil {
		return err
	}
	all, err := s.mutate(source)
	if err != nil {
		return err
	}
	// With a build ID, even a change to a comment would discard the saved results.
	_, err = goCommand(ctx, source, "build", "-trimpath", "-buildvcs=false", "-ldflags=-buildid=", "-o", filepath.Join(dir, s.name), "./"+s.name)
	if err != nil {
		return err
	}
	program, err := os.ReadFile(filepath.Join(dir, s.name))
	if err != nil {
		return err
	}
	for _, m := range all {
		if bytes.Contains(program, []byte(m.ID)) { // the linker removes the functions that nothing calls
			s.mutants = append(s.mutants, m)
		}
	}
	system, err := os.ReadFile(filepath.Join(source, s.name+".yaml"))
	if err != nil {
		return err
	}
	system = programField.ReplaceAll(system, []byte("program: ./"+s.name))
	s.system, s.hash = filepath.Join(dir, s.name+".yaml"), fmt.Sprintf("%.6x", sha256.Sum256(append(program, system...)))
	return os.WriteFile(s.system, system, 0o644)
}

// copySource copies the servers' module to source, and makes it use a copy of the library.
func (s *server) copySource(ctx context.Context, source string) error {
	if _, err := goCommand(ctx, serversDir, "mod", "download", s.module); err != nil {
		return err
	}
	cached, err := goCommand(ctx, serversDir, "list", "-m", "-f", "{{.Dir}}", s.module)
	if err != nil {
		return err
	}
	if err := os.RemoveAll(source); err != nil {
		return err
	}
	if err := os.CopyFS(source, os.DirFS(serversDir)); err != nil {
		return err
	}
	if err := os.CopyFS(filepath.Join(source, s.module), os.DirFS(cached)); err != nil {
		return err
	}
	if err := mutate.WriteSupport(filepath.Join(source, "mutant")); err != nil {
		return err
	}
	_, err = goCommand(ctx, source, "mod", "edit", "-replace", s.module+"=./"+s.module, "-require", "mutant@v0.0.0", "-replace", "mutant=./mutant")
	return err
}

// mutate rewrites the files in source.
func (s *server) mutate(source string) (all []mutant, err error) {
	for _, class := range classes {
		for name := range strings.FieldsSeq(s.files[class]) {
			if class != storage {
				name = path.Join(s.module, name)
			}
			original, err := os.ReadFile(filepath.Join(source, name))
			if err != nil {
				return nil, err
			}
			rewritten, mutants, err := mutate.File(name, original)
			if err != nil {
				return nil, err
			}
			if err := os.WriteFile(filepath.Join(source, name), rewritten, 0o644); err != nil {
				return nil, err
			}
			for _, m := range mutants {
				all = append(all, mutant{m, s, class})
			}
		}
	}
	return all, nil
}

// goCommand runs go in dir, and returns what it prints.
func goCommand(ctx context.Context, dir string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir, cmd.Env, cmd.Stderr = dir, append(os.Environ(), "CGO_ENABLED=0"), os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("go %s in %s: %w", args[0], dir, err)
	}
	return strings.TrimSpace(string(out)), nil
}
