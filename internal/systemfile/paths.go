package systemfile

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// beside returns the absolute path of a file that the system's file names.
func (r *reader) beside(given string) string {
	if filepath.IsAbs(given) {
		return given
	}
	path := filepath.Join(filepath.Dir(r.path), given)
	if absolute, err := filepath.Abs(path); err == nil {
		return absolute
	}
	return path
}

// findFile returns the path of a file that stands beside the system's file.
func (r *reader) findFile(field, given string) string {
	path := r.beside(given)
	if _, err := os.Stat(path); err != nil {
		r.wrong(r.line(field), field, "%q given, but there is no file %s", given, path)
	}
	return path
}

// findProgram returns the path of a program: a file beside the system's file, or, if the name has
// no slash, one that the shell finds. The name rift means this program.
func (r *reader) findProgram(field, given string) string {
	if self, err := os.Executable(); err == nil && given == "rift" {
		return self
	}
	beside := r.beside(given)
	info, err := os.Stat(beside)
	if err != nil && !strings.Contains(given, "/") {
		if found, err := exec.LookPath(given); err == nil {
			return found
		}
		r.wrong(r.line(field), field, "%q given, but there is no file %s, and no such program in $PATH", given, beside)
		return given
	}
	switch {
	case err != nil:
		r.wrong(r.line(field), field, "%q given, but there is no file %s; build it first", given, beside)
	case info.IsDir():
		r.wrong(r.line(field), field, "%q given, which is a folder; an executable file wanted", given)
	case info.Mode()&0o111 == 0:
		r.wrong(r.line(field), field, "%q given, which is not executable; chmod +x %s", given, beside)
	}
	return beside
}

// templates reads the templates of a role. A text of several lines is one itself.
func (r *reader) templates(role *Role, at string) {
	for _, to := range slices.Sorted(maps.Keys(role.Files)) {
		given, field := role.Files[to], join(at, to)
		if strings.Contains(given, "\n") || r.unusable[field] {
			continue
		}
		path := r.findFile(field, given)
		if r.unusable[field] {
			continue
		}
		text, err := readText(path)
		if err != nil {
			r.wrong(r.line(field), field, "%v", err)
		}
		role.Files[to], r.files[field] = string(text), path
	}
}
