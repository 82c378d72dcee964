package runspec

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rift/harness"
	"rift/harness/custom"
	"rift/harness/history"
	"rift/internal/base/cli/usage"
	"rift/internal/base/lists"
	"rift/internal/base/secret"
	"rift/internal/systemfile"
	"rift/internal/systemfile/builtin"
)

// IsSystemFile reports whether name is the path of a system file rather than a system's name.
func IsSystemFile(name string) bool {
	return strings.ContainsRune(name, filepath.Separator) || slices.Contains([]string{".yaml", ".yml", ".json"}, filepath.Ext(name))
}

// ReadySystems returns the names of the ready systems, apart from the two that package system has.
func ReadySystems() []string {
	return slices.DeleteFunc(builtin.Names(), func(name string) bool { return name == "etcd" || name == "redis" })
}

// hasFile reports whether name is a system file or a ready system.
func hasFile(name string) bool { return IsSystemFile(name) || slices.Contains(ReadySystems(), name) }

// kept is a system file as saved in a run directory, with the paths and checksums of its programs.
type kept struct {
	File     systemfile.File   `json:"file"`
	Programs []history.Program `json:"programs,omitempty"`
	// Images has the digests of the nodes' images, by their names in the file.
	Images map[string]string `json:"images,omitempty"`
	// Secrets names the secrets for which File has placeholders.
	Secrets []string `json:"secrets,omitempty"`
	Inputs  *inputs  `json:"inputs,omitempty"`
	// Source is the user's system file. Earlier releases did not record it.
	Source source `json:"source,omitzero"`
}

// readSystem returns the system defined by a system file, or by the copy in a run directory. If
// program is not empty, its nodes run that program.
func readSystem(path, program string) (harness.System, error) {
	var k kept
	var err error
	recorded := filepath.Base(path) == history.SystemFile
	switch {
	case recorded:
		k, err = readKept(path, program)
	case IsSystemFile(path):
		k.File, err = systemfile.ReadWith(path, program)
	default:
		k.File, err = systemfile.ReadyWith(path, program)
	}
	if err != nil {
		return nil, usage.Wrap(err)
	}
	if k.File.Command != nil {
		return nil, usage.Errorf("%s describes a command, which only `rift soak` and `rift sim` can test", path)
	}
	if program != "" {
		if err := replaceProgram(&k.File, program); err != nil {
			return nil, err
		}
	}
	s, err := custom.New(k.File)
	if err != nil {
		return nil, usage.Errorf("%s: %w", path, err)
	}
	if recorded {
		s.(*custom.System).UseImages(k.Images)
	}
	return s, nil
}

// replaceProgram sets the program of the role that serves clients.
func replaceProgram(f *systemfile.File, program string) error {
	for i, r := range f.Roles {
		switch {
		case r.Name != f.Clients:
		case r.Program == "":
			return usage.Errorf("cannot use --bin %s: the nodes of %s run an image, not a local program", program, f.Name)
		default:
			f.Roles[i].Program = program
		}
	}
	return nil
}

// KeepSystem saves a system file in a run directory, without its secrets, together with the
// programs and files that it needs. It does nothing for a system that has no file.
func KeepSystem(dir string, s harness.System, t *history.Test) error {
	c, ok := s.(*custom.System)
	if !ok {
		return nil
	}
	given := t.SystemFile
	if filepath.Base(given) == history.SystemFile { // from another run, which may be deleted
		t.SystemFile = filepath.Join(dir, history.SystemFile)
	}
	if err := os.MkdirAll(filepath.Join(dir, history.ProgramsDir), 0o755); err != nil {
		return err
	}
	k := kept{File: c.File(), Images: c.Images()}
	var err error
	if k.File.Path, err = filepath.Abs(k.File.Path); err != nil {
		return err
	}
	outside := secretsAround(k.File)
	k.File = k.File.Knowing(outside)
	secrets := slices.Concat(k.File.Secrets(), outside)
	k.Source = sourceOf(given, c.File(), secrets)
	for _, path := range programsOf(&k.File) {
		if *path, err = filepath.Abs(*path); err != nil {
			return err
		}
		sum, err := digestOf(*path)
		if err != nil {
			return fmt.Errorf("save the programs of %s: %w", k.File.Name, err)
		}
		if !slices.ContainsFunc(k.Programs, func(p history.Program) bool { return p.Path == *path }) {
			p := history.Program{Path: *path, SHA256: sum}
			k.Programs = append(k.Programs, p)
			if err := keepFile(dir, p, keptPath(dir, p), secrets); err != nil {
				return fmt.Errorf("save the programs of %s: %w", k.File.Name, err)
			}
		}
	}
	if k.Inputs, err = keepInputs(dir, k.File, secrets); err != nil {
		return fmt.Errorf("save the files of %s: %w", k.File.Name, err)
	}
	k.File, k.Secrets = k.File.Concealed()
	return history.WriteJSON(filepath.Join(dir, history.SystemFile), k)
}

// hasSecret reports whether a program is a script, or another small file, with a secret in it.
func hasSecret(path string, secrets secret.Set) bool {
	if info, err := os.Stat(path); err != nil || info.Size() > maxScript {
		return false
	}
	content, err := os.ReadFile(path)
	return err == nil && secrets.Beside([]string{path}).InFile(path, string(content)) && !secret.IsCommitted(path, string(content))
}

// isInstalled reports whether a program is installed on the machine, rather than part of the
// project in home.
func isInstalled(path, home string) bool {
	under := func(dir string) bool { return strings.HasPrefix(path, dir+"/") }
	return !under(home) && slices.ContainsFunc([]string{"/usr", "/bin", "/snap", "/nix"}, under)
}

// isInterpreter reports whether the client's command starts with an installed interpreter. A copy
// of it would not work on another machine, so it is not saved.
func isInterpreter(f *systemfile.File) bool {
	return len(f.Client.Command) > 1 && isInstalled(f.Client.Command[0], filepath.Dir(f.Path))
}

// keptPath returns the path at which a run directory saves a program.
func keptPath(dir string, p history.Program) string {
	return filepath.Join(dir, history.ProgramsDir, fmt.Sprintf("%.12s-%s", p.SHA256, filepath.Base(p.Path)))
}

// copiesOf returns the files in a run directory that may be copies of a program.
func copiesOf(dir string, p history.Program) (paths []string) {
	entries, _ := os.ReadDir(filepath.Join(dir, history.ProgramsDir)) // not every run has it
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), fmt.Sprintf("%.12s-", p.SHA256)) {
			paths = append(paths, filepath.Join(dir, history.ProgramsDir, e.Name()))
		}
	}
	return paths
}

// executable returns the path of a program. If that is a copy in a run directory, it restores the
// permission to execute it, which a zip file such as a CI artifact loses.
func executable(dir, path string) string {
	info, err := os.Lstat(path)
	if err == nil && info.Mode().IsRegular() && info.Mode()&0o100 == 0 && strings.HasPrefix(absolute(path), absolute(dir)+"/") {
		_ = os.Chmod(path, info.Mode()|0o111) // or starting it reports the error
	}
	return path
}

// programsOf returns pointers to the local paths in f that are executed: the nodes' programs and
// the files in the client's command.
func programsOf(f *systemfile.File) (paths []*string) {
	f.Roles = slices.Clone(f.Roles)
	for i := range f.Roles {
		if f.Roles[i].Program != "" {
			paths = append(paths, &f.Roles[i].Program)
		}
	}
	f.Client.Command = slices.Clone(f.Client.Command)
	for i, word := range f.Client.Command {
		if f.Client.InImage && isInstalled(word, filepath.Dir(f.Path)) {
			continue // it is the image's, even if this machine has one too
		}
		if !filepath.IsAbs(word) {
			word = filepath.Join(filepath.Dir(f.Path), word)
		}
		if info, err := os.Stat(word); err == nil && info.Mode().IsRegular() && (i > 0 || !isInterpreter(f)) {
			f.Client.Command[i] = word
			paths = append(paths, &f.Client.Command[i])
		}
	}
	return paths
}

// readKept reads a system file saved in a run directory, and finds each of its programs by
// checksum, in its original place or in the run directory. If program is not empty, missing
// programs are not an error.
func readKept(path, program string) (k kept, err error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return k, err
	}
	if err := json.Unmarshal(b, &k); err != nil {
		return k, fmt.Errorf("%s: %w", path, err)
	}
	if len(k.File.Roles) == 0 {
		return k, fmt.Errorf("%s does not define a system", path)
	}
	dir := filepath.Dir(path)
	if err := k.reveal(dir); err != nil {
		return k, err
	}
	if isInterpreter(&k.File) && !k.File.Client.InImage && !isFile(k.File.Client.Command[0]) {
		k.File.Client.Command[0] = filepath.Base(k.File.Client.Command[0]) // wherever $PATH has it
	}
	k.File.Client.Saved = OriginOfFile(path).hasFiles()
	moved, places := k.relocate(dir), wordsOf(&k.File)
	for _, p := range k.Programs {
		if !slices.ContainsFunc(places, func(place *string) bool { return *place == p.Path }) || isInterpreter(&k.File) && p.Path == k.File.Client.Command[0] {
			continue // earlier versions kept the interpreter
		}
		found, err := findKept(dir, p, moved(p.Path))
		if err != nil && program == "" {
			return k, err
		}
		for _, place := range places {
			if *place == p.Path && found != "" {
				*place = found
			}
		}
	}
	return k, nil
}

// OriginalFile returns the path of the system file of which a run directory has saved a copy. If
// that is gone, the error is [fs.ErrNotExist].
func OriginalFile(saved string) (string, error) {
	var k kept
	b, err := os.ReadFile(saved)
	if err == nil {
		err = json.Unmarshal(b, &k)
	}
	if err != nil {
		return "", err
	}
	for _, home := range homes(filepath.Dir(saved), k.File.Path) {
		if path := filepath.Join(home, filepath.Base(k.File.Path)); isFile(path) {
			return path, nil
		}
	}
	return "", fmt.Errorf("its system file %s: %w", k.File.Path, fs.ErrNotExist)
}

// FileInCheckout returns the version of a run's system file that is below the current directory, or
// "" if there is none.
func FileInCheckout(run *history.Run) string {
	was := keptBy(run).File.Path
	return lists.First(lists.Map(checkouts(was), func(dir string) string { return filepath.Join(dir, filepath.Base(was)) }), isFile)
}

// wordsOf returns pointers to the strings in f that may name programs.
func wordsOf(f *systemfile.File) (words []*string) {
	for i := range f.Roles {
		words = append(words, &f.Roles[i].Program)
	}
	for i := range f.Client.Command {
		words = append(words, &f.Client.Command[i])
	}
	return words
}

// findKept returns the path of a program that a run used, with the same content. It looks first
// among the run's other inputs.
func findKept(dir string, p history.Program, amongInputs string) (string, error) {
	why := "no longer exists (files with secrets and some large files are not saved with a run)"
	for _, path := range append([]string{amongInputs, p.Path}, copiesOf(dir, p)...) {
		switch sum, err := digestOf(path); {
		case err == nil && sum == p.SHA256:
			return filepath.Abs(executable(dir, path))
		case err == nil:
			why = "has since changed"
		case !errors.Is(err, fs.ErrNotExist):
			return "", err
		}
	}
	return "", fmt.Errorf("%s: the run used %s (SHA-256 %.12s), which %s; restore it, or pass another node program with --bin", dir, p.Path, p.SHA256, why)
}
