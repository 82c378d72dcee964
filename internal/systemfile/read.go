package systemfile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"rift/internal/base/cli/nearest"
	"rift/internal/base/cli/usage"
	"rift/internal/base/secret"
	"rift/internal/base/textfile"
	"rift/internal/base/yamlconf"
	"rift/internal/systemfile/builtin"
)

// maxSize is the size limit of a system file or a template, in bytes.
const maxSize = 1 << 20

// Read reads a system file or a Docker Compose file, and fills in the defaults. If the file is
// invalid, the error wraps [yamlconf.Errors], which lists every problem.
func Read(path string) (File, error) { return ReadWith(path, "") }

// ReadWith is like [Read]. If program is not empty, it replaces the local program of the nodes that
// serve clients, which then need not exist.
func ReadWith(path, program string) (File, error) {
	if name, ok := strings.CutSuffix(path, ".yaml"); ok && IsReady(name) {
		if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
			return ReadyWith(name, program)
		}
	}
	text, err := readText(path)
	if err != nil {
		return File{}, usage.Wrap(err)
	}
	r := newReader(path)
	r.program = program
	return r.parse(path, text)
}

// IsReady reports whether name is that of a ready system: one whose file is part of Rift.
func IsReady(name string) bool { return slices.Contains(builtin.Names(), name) }

// ReadyWith reads the file of a ready system, even if the working directory has one of the same
// name. The program is as in [ReadWith].
func ReadyWith(name, program string) (File, error) {
	path, err := builtin.Unpack(name)
	if err != nil {
		return File{}, err
	}
	return ReadWith(path, program)
}

// ReadyDoc returns the description of a ready system. Unlike [ReadyWith], it needs no programs.
func ReadyDoc(name string) string {
	var file struct{ Doc string }
	text, _ := builtin.Systems.ReadFile("systems/" + name + ".yaml")
	_ = yaml.Unmarshal(text, &file) // the file is part of this program
	return file.Doc
}

// Builtin is like [ReadyWith] for a system that needs no other files. It writes nothing.
func Builtin(name string) (File, error) {
	text, err := builtin.Systems.ReadFile("systems/" + name + ".yaml")
	if err != nil {
		return File{}, err
	}
	return parse(name+".yaml", text)
}

// Missing reports whether path names neither an existing file nor a built-in one.
func Missing(path string) bool {
	_, own := os.Stat(path)
	_, unknown := fs.Stat(builtin.Systems, "systems/"+path)
	return errors.Is(own, fs.ErrNotExist) && unknown != nil
}

// Incomplete reports whether an error from [Read] means that a Compose file is valid, but does not
// say which service is the store or how to talk to it. `rift init` can ask for what is missing.
func Incomplete(err error) bool {
	_, ok := errors.AsType[incompleteError](err)
	return ok
}

type incompleteError struct{ error }

func (e incompleteError) Unwrap() error { return e.error }

// A reader reads one system file.
type reader struct {
	*yamlconf.Reader
	files      map[string]string // the path of each template, by field
	incomplete bool              // see Incomplete
	program    string            // see ReadWith
	imported   secret.Set        // the variables that the file takes from the environment
}

func newReader(path string) *reader {
	return &reader{Reader: yamlconf.NewReader(path), files: make(map[string]string)}
}

// parse reads the text of a system file.
func parse(path string, text []byte) (File, error) { return newReader(path).parse(path, text) }

func (r *reader) parse(path string, text []byte) (File, error) {
	var f File
	root, rest := r.Parse(text)
	switch {
	case root == nil:
	case rest.IsDocument:
		r.ErrorAt(rest.Line, "", "unexpected second document after ---: a file describes one system")
	case yamlconf.IsNull(root):
		r.ErrorAt(1, "", "the file is empty; start with what a node runs, such as program: ./kv")
	case !yamlconf.IsMapping(root):
		r.Invalid("", root, documentType.What)
	case isCompose(root):
		f = r.complete(&document{compose: path})
	case r.describesSystem(root):
		d := documentType.Read(r.Reader, "", root)
		f = r.complete(&d)
	}
	if rest.Line > 0 {
		const text = "ignored from here on, since it is not part of the first YAML document; check the indentation"
		f.Warnings = append(f.Warnings, yamlconf.Error{Path: path, Line: rest.Line, Text: text}.Error())
	}
	err := r.Err()
	if err == nil {
		return f, nil
	}
	if all, _ := errors.AsType[yamlconf.Errors](err); r.incomplete && len(all) == 1 {
		err = incompleteError{err}
	}
	return File{}, usage.Wrap(err)
}

// isCompose reports whether a document is a Docker Compose file.
func isCompose(root *yamlconf.Node) bool {
	return slices.ContainsFunc(yamlconf.Entries(root), func(e yamlconf.Entry) bool { return e.Name == "services" })
}

// describesSystem reports whether at least one field resembles a field of a system file. If none
// does, it reports a single error, since the file is probably meant for another program.
func (r *reader) describesSystem(root *yamlconf.Node) bool {
	known := yamlconf.Names(systemFields)
	var given []string
	for _, e := range yamlconf.Entries(root) {
		if slices.Contains(known, e.Name) || nearest.Name(e.Name, known) != "" {
			return true
		}
		given = append(given, strconv.Quote(e.Name))
	}
	r.ErrorAt(root.Line, "", "not a system file: expected fields such as program, port and http, but found %s", cmp.Or(strings.Join(given, ", "), "none"))
	return false
}

// readText reads a small text file, in any encoding that package textfile supports.
func readText(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if info, err := f.Stat(); err == nil && info.IsDir() {
		return nil, fmt.Errorf("%s is a directory: must be a file, such as %s", path, filepath.Join(path, "kv.yaml"))
	}
	text, err := textfile.NewReader(f)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	b, err := io.ReadAll(io.LimitReader(text, maxSize+1))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if len(b) > maxSize {
		return nil, fmt.Errorf("%s is too large: must be at most %d bytes", path, maxSize)
	}
	return b, nil
}

// defaultName derives a system's name from the file name, or for a Compose file from its directory.
func defaultName(path string) string {
	name, _, _ := strings.Cut(strings.TrimLeft(filepath.Base(path), "."), ".")
	if strings.HasSuffix(name, "compose") {
		if absolute, err := filepath.Abs(path); err == nil {
			name = filepath.Base(filepath.Dir(absolute))
		}
	}
	return NameFor(name)
}

// NameFor turns any string into a valid system name, by replacing characters that are not allowed.
func NameFor(text string) string {
	name := strings.Trim(strings.Map(func(c rune) rune {
		if c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '_' {
			return c
		}
		return '-'
	}, text), "-_")
	return cmp.Or(name, "system")
}
