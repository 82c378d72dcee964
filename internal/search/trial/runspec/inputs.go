package runspec

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/container/dockerfile"
	"rift/internal/base/secret"
	"rift/internal/systemfile"
)

// inputs are the local files that a run needed besides its programs: the imports of its client and
// scripts, the build contexts of its images, and its manifests. The run directory has a copy with
// the same layout.
type inputs struct {
	Root string `json:"root"` // common parent of the files and the system file
	// Files maps each path relative to Root to its SHA-256. The hash is empty for a file with a
	// secret, which is not copied.
	Files map[string]string `json:"files"`
}

// inputsDir returns where a run's directory has the copy of its inputs.
func inputsDir(dir string) string { return filepath.Join(dir, history.ProgramsDir, "inputs") }

// keepInputs copies the inputs of a system into a run's directory. It returns nil for none.
func keepInputs(dir string, f systemfile.File, secrets secret.Set) (*inputs, error) {
	files, dirs := inputsOf(f)
	if len(files) == 0 && len(f.Client.Command) == 0 {
		return nil, nil
	}
	in := &inputs{Root: commonParent(filepath.Dir(f.Path), slices.Concat(files, dirs)), Files: make(map[string]string)}
	for _, path := range append(dirs, filepath.Dir(f.Path)) {
		below, _ := in.below(path)
		if err := os.MkdirAll(filepath.Join(inputsDir(dir), below), 0o755); err != nil {
			return nil, err
		}
	}
	for _, path := range files {
		if err := in.keep(dir, path, secrets); err != nil {
			return nil, err
		}
	}
	return in, nil
}

// commonParent returns dir, or its closest parent that has all the paths below it. If none has, as
// with a relative path, it returns the topmost one.
func commonParent(dir string, paths []string) string {
	in := inputs{Root: dir}
	for _, path := range paths {
		for _, ok := in.below(path); !ok && in.Root != filepath.Dir(in.Root); _, ok = in.below(path) {
			in.Root = filepath.Dir(in.Root)
		}
	}
	return in.Root
}

func (in *inputs) below(path string) (string, bool) {
	below, err := filepath.Rel(in.Root, path)
	return below, err == nil && filepath.IsLocal(below)
}

// keep copies one file, unless it is private or has a secret.
func (in *inputs) keep(dir, path string, secrets secret.Set) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	below, _ := in.below(path)
	if in.Files[below] = ""; secret.IsPrivate(path, info.Mode()) || secrets.InFile(path, string(content)) && !secret.IsCommitted(path, string(content)) {
		return nil
	}
	in.Files[below] = fmt.Sprintf("%x", sha256.Sum256(content))
	to := filepath.Join(inputsDir(dir), below)
	return errors.Join(os.MkdirAll(filepath.Dir(to), 0o755), os.WriteFile(to, content, info.Mode().Perm()|0o600))
}

// inputsOf returns the absolute paths of a system's inputs, and of directories that must exist.
func inputsOf(f systemfile.File) (files, dirs []string) {
	home := filepath.Dir(f.Path)
	code := imports{dirs: []string{home}}
	if len(f.Client.Command) > 0 {
		code.scan(home, strings.Join(f.Client.Command, " "))
	}
	for _, a := range f.Actions() {
		if !a.OnNode && !a.Run.IsZero() {
			code.scan(home, strings.Join(append(a.Run.Args, a.Run.Script), " "))
		}
	}
	if dir := f.LocalTemplates(); dir != "" {
		commands, _ := collect(walkTree(dir))
		for _, path := range commands {
			code.add(path)
		}
	}
	for _, path := range programsOf(&f) {
		if info, err := os.Stat(*path); err == nil && info.Size() <= maxScript && !isInstalled(*path, home) {
			code.add(*path)
		}
	}
	files = code.files
	for _, r := range f.Containers() {
		if d, err := dockerfile.Read(r.Dockerfile, r.Build); r.Dockerfile != "" && err == nil {
			if context, ok := collect(d.Walk); ok {
				files, dirs = append(files, context...), append(dirs, d.Context)
				files = append(files, slices.DeleteFunc([]string{d.Path, d.IgnoreFile}, func(path string) bool { return !isFile(path) })...)
			}
		}
	}
	for _, root := range manifestsOf(&f) {
		manifests, _ := collect(walkTree(*root))
		files = append(files, manifests...)
	}
	slices.Sort(files)
	return slices.Compact(files), dirs
}

// LikelyInputs returns the files that a system's programs may read on real nodes, where Rift cannot
// observe that: its inputs, the files beside its system file, and those that its nodes are given.
func (s Spec) LikelyInputs() []string {
	if !IsSystemFile(s.Test.SystemFile) {
		return nil
	}
	return likelyInputs(fileOf(s.System))
}

func likelyInputs(f systemfile.File) []string {
	f.Path = absolute(f.Path)
	files, _ := inputsOf(f)
	entries, _ := os.ReadDir(filepath.Dir(f.Path)) // then its programs cannot list it either
	for _, e := range entries {
		if info, err := e.Info(); err == nil && info.Size() <= maxScript {
			files = append(files, filepath.Join(filepath.Dir(f.Path), e.Name()))
		}
	}
	for _, r := range f.Roles {
		words := slices.Concat(r.Run.Args, []string{r.Run.Script}, slices.Sorted(maps.Values(r.Env)))
		files = append(files, absolutePath.FindAllString(strings.Join(words, " "), -1)...)
	}
	return slices.DeleteFunc(files, func(path string) bool { return strings.HasPrefix(path, "/proc/") || !isFile(path) })
}

var absolutePath = regexp.MustCompile(`\B(/[\w.+-]+)+`)

// walkTree returns a walk of all files below a directory.
func walkTree(root string) func(visit func(string, fs.DirEntry) error) error {
	return func(visit func(string, fs.DirEntry) error) error {
		return filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			return visit(path, e)
		})
	}
}

// collect returns the files of a walk. It returns none if they are too large or cannot be read.
func collect(walk func(visit func(string, fs.DirEntry) error) error) (files []string, ok bool) {
	var size int64
	err := walk(func(path string, e fs.DirEntry) error {
		if e.IsDir() && isGenerated(path) {
			return fs.SkipDir
		}
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
			const block = 4096
			if files, size = append(files, path), size+max(info.Size(), block); size > maxInputs {
				return errors.New("too large")
			}
		}
		return nil
	})
	if err != nil {
		return nil, false
	}
	return files, true
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// manifestsOf returns pointers to the paths in f that are installed on Kubernetes.
func manifestsOf(f *systemfile.File) (paths []*string) {
	k := f.Kubernetes
	if k == nil {
		return nil
	}
	for _, list := range [][]string{k.Manifests, k.Values} {
		for i := range list {
			paths = append(paths, &list[i])
		}
	}
	if k.Chart != "" {
		paths = append(paths, &k.Chart)
	}
	return paths
}

// locate returns the directory that replaces Root in a replay, and a warning if it differs. It
// prefers the user's own directory, which also has installed packages and secrets.
func (in *inputs) locate(dir, systemFile string) (root, warning string) {
	up, _ := filepath.Rel(filepath.Dir(systemFile), in.Root) // both are absolute
	var roots []string
	for _, home := range append([]string{filepath.Dir(systemFile)}, homes(dir, systemFile)...) {
		if isFile(filepath.Join(home, filepath.Base(systemFile))) {
			roots = append(roots, filepath.Join(home, up))
		}
	}
	copied, _ := filepath.Abs(inputsDir(dir)) // homes has shown that the current directory is known
	for _, root := range append(roots, copied) {
		if missing, changed := in.compare(root); len(missing)+len(changed) == 0 {
			return root, ""
		}
	}
	for _, root := range roots {
		if missing, changed := in.compare(root); len(missing) == 0 {
			return root, fmt.Sprintf("these files in %s have changed since the run: %s", root, strings.Join(changed, ", "))
		}
	}
	missing, _ := in.compare(copied)
	if len(missing) == 0 {
		return copied, ""
	}
	return copied, fmt.Sprintf("files with secrets are not saved with a run; if the replay needs them, copy these into %s: %s", copied, strings.Join(missing, ", "))
}

// compare returns the files that a directory lacks, and those with other content.
func (in *inputs) compare(root string) (missing, changed []string) {
	for _, below := range slices.Sorted(maps.Keys(in.Files)) {
		switch sum, err := digestOf(filepath.Join(root, below)); {
		case err != nil:
			missing = append(missing, below)
		case in.Files[below] != "" && in.Files[below] != sum:
			changed = append(changed, below)
		}
	}
	return missing, changed
}

// relocate updates a saved system file to where its inputs are now. It returns the function that
// maps old paths to new ones.
func (k *kept) relocate(dir string) (moved func(string) string) {
	if k.Inputs == nil {
		if _, err := os.Stat(filepath.Dir(k.File.Path)); err != nil {
			k.File.Path, _ = filepath.Abs(filepath.Join(dir, filepath.Base(k.File.Path))) // commands need a working directory
		}
		return func(path string) string { return path }
	}
	root, warning := k.Inputs.locate(dir, k.File.Path)
	if warning != "" {
		k.File.Warnings = append(k.File.Warnings, warning)
	}
	moved = func(path string) string {
		if below, ok := k.Inputs.below(path); ok {
			if _, err := os.Stat(filepath.Join(root, below)); err == nil {
				return filepath.Join(root, below)
			}
		}
		return path
	}
	home, _ := k.Inputs.below(k.File.Path)
	k.File.Path = filepath.Join(root, home)
	for _, path := range manifestsOf(&k.File) {
		*path = moved(*path)
	}
	k.File.EachContainer(func(r *systemfile.Role) {
		digest, recorded := k.Images[r.ImageName()]
		if r.Dockerfile = moved(r.Dockerfile); r.Build != nil {
			r.Build.Context = moved(r.Build.Context)
		}
		if recorded {
			k.Images[r.ImageName()] = digest
		}
		for i, m := range r.Container.Mounts {
			r.Container.Mounts[i].Source = moved(m.Source)
		}
	})
	return moved
}
