package runspec

import (
	"cmp"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/secret"
	"rift/internal/systemfile"
)

// A source is a system file as the user has it.
type source struct {
	Name   string `json:"name"`             // as the user gave it
	SHA256 string `json:"sha256,omitempty"` // empty if the file has a secret, or comes with Rift
	// Secrets has a placeholder for each secret option that the user has set. A run's copy of the
	// file has those as its defaults.
	Secrets map[string]string `json:"secrets,omitempty"`
}

// sourceOf returns the source of a test's system file, which may be a run's copy.
func sourceOf(systemFile string, f systemfile.File, secrets secret.Set) source {
	if filepath.Base(systemFile) == history.SystemFile {
		k := keptBy(&history.Run{Dir: filepath.Dir(systemFile)})
		k.Source.Name = cmp.Or(k.Source.Name, k.File.Path)
		return k.Source
	}
	s := source{Name: systemFile}
	if IsSystemFile(systemFile) && !hasSecret(systemFile, secrets) {
		s.SHA256, _ = digestOf(systemFile) // a ready system has no file
	}
	for _, o := range f.Options {
		if name := secret.OptionName(o.Name); f.Given.Get(name) != "" {
			s.Secrets = merged(s.Secrets, map[string]string{o.Name: secret.Placeholder(name)})
		}
	}
	return s
}

// Sources describes the user's own files from which a run was made, where the run may use copies.
type Sources struct {
	SystemFile string            // empty for a built-in system
	Program    string            // --bin
	Secrets    map[string]string // placeholders for the secret options that the user has set
	Sums       []string          // the checksums of those, and of the programs and files that they need
}

// Sources returns those of a store's run, once [KeepSystem] has saved its system in a directory.
// The checksums leave out the built-in program of WebAssembly nodes.
func (s Spec) Sources(dir string) Sources {
	k := keptBy(&history.Run{Dir: dir})
	all := Sources{SystemFile: k.Source.Name, Program: originalProgram(s.Program), Sums: []string{k.Source.SHA256}}
	all.Secrets = k.Source.Secrets
	for _, p := range slices.AppendSeq(k.Programs, maps.Values(s.Test.Versions)) {
		all.Sums = append(all.Sums, p.SHA256)
	}
	if k.Inputs != nil {
		all.Sums = slices.AppendSeq(all.Sums, maps.Values(k.Inputs.Files))
	}
	if len(k.File.Roles) == 0 && !s.Test.OnWasm() {
		for _, path := range FilesOf(s.System, Options{Program: s.Program}) {
			sum, _ := digestOf(path) // starting the nodes reports the error
			all.Sums = append(all.Sums, sum)
		}
	}
	return all
}

// ofTools matches the paths in which other tools keep their state.
var ofTools = regexp.MustCompile(`/(\.git|\.config|\.local/(share|state)|\.\w*cache|go-build|__pycache__)/`)

// IsOfTools reports whether a path has the state of another tool, and so is no part of a build.
func IsOfTools(path string) bool { return ofTools.MatchString(path) }

// ProjectFiles returns the paths of the user's project among those that a simulated test has read.
func ProjectFiles(t history.Test, depends map[string]string) (paths []string) {
	project := guestHome
	if e := t.Exec; e != nil {
		project = cmp.Or(e.TypedIn, e.Dir)
	}
	for path := range depends {
		if below, ok := strings.CutPrefix(path, project+"/"); ok && !IsOfTools("/"+below) {
			paths = append(paths, path)
		}
	}
	return paths
}

// originalProgram returns the path that a program had when a run saved it, if path is that copy.
func originalProgram(path string) string {
	if filepath.Base(path) == history.ProgramFile {
		if p := history.LoadRecords(filepath.Dir(path)).Test.Program; p != nil {
			return p.Path
		}
	}
	return path
}
