// Package dockerfile parses enough of a Dockerfile to find the images and files that its build
// needs.
package dockerfile

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/template"
	"github.com/moby/patternmatcher"
	"github.com/moby/patternmatcher/ignorefile"

	"rift/internal/base/container/containerspec"
)

// File is a Dockerfile with its build settings. Its paths are absolute.
type File struct {
	containerspec.Build
	Path       string
	Text       string
	IgnoreFile string   // the .dockerignore that applies; empty if there is none
	Ignored    []string // its patterns
}

// Read reads a Dockerfile, which may be named by its directory. The build may be nil.
func Read(path string, b *containerspec.Build) (f File, err error) {
	if b != nil {
		f.Build = *b
	}
	info, err := os.Stat(path)
	if err != nil {
		return f, err
	}
	if info.IsDir() {
		path = filepath.Join(path, "Dockerfile")
	}
	if f.Path, err = filepath.Abs(path); err != nil {
		return f, err
	}
	f.Context, f.Text = cmp.Or(f.Context, filepath.Dir(f.Path)), f.Inline
	if f.Inline == "" {
		text, err := os.ReadFile(f.Path)
		if err != nil {
			return f, err
		}
		f.Text = string(text)
	}
	for _, path := range []string{f.Path + ".dockerignore", filepath.Join(f.Context, ".dockerignore")} {
		text, err := os.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return f, err
		}
		f.IgnoreFile = path
		f.Ignored, err = ignorefile.ReadAll(strings.NewReader(string(text)))
		return f, err
	}
	return f, nil
}

var (
	syntax       = regexp.MustCompile(`(?i)\A(?:#\s*(?:escape|check)\s*=.*\n)*(#\s*syntax\s*=\s*(\S+))`)
	comment      = regexp.MustCompile(`(?m)^\s*#.*\n`)
	continuation = regexp.MustCompile(`\\[ \t\r]*\n`)
	from         = regexp.MustCompile(`(?:^--|,)from=([^,]+)`)
)

// Frontend returns the image that the syntax directive names; empty if there is none.
func (f File) Frontend() string {
	if m := syntax.FindStringSubmatch(f.Text); m != nil {
		return m[2]
	}
	return ""
}

// WithoutFrontend returns the file without its syntax directive.
func (f File) WithoutFrontend() File {
	if m := syntax.FindStringSubmatch(f.Text); m != nil {
		f.Text = strings.Replace(f.Text, m[1], "#", 1)
	}
	return f
}

// instruction is a line of a Dockerfile, with the variables of ARG replaced.
type instruction struct {
	name        string // in capitals
	flags, args []string
}

func (f File) instructions() (all []instruction) {
	variables := make(map[string]string)
	lookUp := func(name string) (string, bool) { return variables[name], true }
	for line := range strings.Lines(continuation.ReplaceAllString(comment.ReplaceAllString(f.Text, ""), " ")) {
		if expanded, err := template.Substitute(line, lookUp); err == nil {
			line = expanded
		}
		words := strings.Fields(line)
		if len(words) < 2 {
			continue
		}
		in := instruction{name: strings.ToUpper(words[0]), args: words[1:]}
		for len(in.args) > 0 && strings.HasPrefix(in.args[0], "--") {
			in.flags, in.args = append(in.flags, in.args[0]), in.args[1:]
		}
		var list []string
		if json.Unmarshal([]byte(strings.Join(in.args, " ")), &list) == nil {
			in.args = list
		}
		for _, arg := range in.args {
			if name, value, _ := strings.Cut(arg, "="); in.name == "ARG" {
				variables[name] = cmp.Or(f.Args[name], strings.Trim(value, `"'`), variables[name])
			}
		}
		if len(in.args) > 0 {
			all = append(all, in)
		}
	}
	return all
}

// BaseImages returns the images that stages start from or copy from.
func (f File) BaseImages() (images []string) {
	stages := []string{"scratch"}
	add := func(name string) {
		if _, err := strconv.Atoi(name); err != nil && !slices.Contains(stages, strings.ToLower(name)) && !slices.Contains(images, name) {
			images = append(images, name)
		}
	}
	for _, in := range f.instructions() {
		for _, flag := range in.flags {
			if m := from.FindStringSubmatch(flag); m != nil {
				add(m[1])
			}
		}
		named := len(in.args) == 3 && strings.EqualFold(in.args[1], "as")
		if in.name != "FROM" || len(in.args) > 1 && !named { // such as SQL or Python in a here-document
			continue
		}
		if add(in.args[0]); named {
			stages = append(stages, strings.ToLower(in.args[2]))
		}
	}
	return images
}

// Walk calls visit for each file and directory of the context that the build copies or mounts.
// Visit may return fs.SkipDir and fs.SkipAll.
func (f File) Walk(visit func(path string, e fs.DirEntry) error) error {
	ignored, err := patternmatcher.New(f.Ignored)
	if err != nil {
		return err
	}
	for _, source := range f.sources() {
		matches, _ := filepath.Glob(filepath.Join(f.Context, filepath.Join("/", source))) // the build reports a bad pattern
		for _, match := range matches {
			if err := filepath.WalkDir(match, func(path string, e fs.DirEntry, err error) error {
				below, _ := filepath.Rel(f.Context, path) // it is below
				switch skip, _ := ignored.MatchesOrParentMatches(below); {
				case skip && e != nil && e.IsDir() && !ignored.Exclusions():
					return fs.SkipDir
				case skip:
					return nil
				case err != nil:
					return err
				}
				return visit(path, e)
			}); err != nil {
				return err
			}
		}
	}
	return nil
}

// sources returns the patterns of the context's files that instructions name.
func (f File) sources() (patterns []string) {
	for _, in := range f.instructions() {
		if (in.name == "COPY" || in.name == "ADD") && !slices.ContainsFunc(in.flags, from.MatchString) {
			patterns = append(patterns, in.args[:len(in.args)-1]...)
		}
		for _, flag := range in.flags {
			mount, ok := strings.CutPrefix(flag, "--mount=")
			fields := map[string]string{"type": "bind"}
			for field := range strings.SplitSeq(mount, ",") {
				name, value, _ := strings.Cut(field, "=")
				fields[name] = value
			}
			if ok && fields["type"] == "bind" && fields["from"] == "" {
				patterns = append(patterns, cmp.Or(fields["source"], fields["src"], "."))
			}
		}
	}
	return patterns
}
