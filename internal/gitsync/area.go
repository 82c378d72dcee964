package gitsync

import (
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"rift/internal/base/secret"
	"rift/internal/base/yamlconf"
	"rift/internal/gitsync/gitrepo"
)

// The two sides.
const (
	Git   = "git"
	Store = "store"
)

// StatePrefix, followed by an area's prefix, starts the keys that hold the area's sync state.
const StatePrefix = ".sync/"

const (
	maxValue = 1 << 20
	maxKey   = 960 // leaves room for what the conflict log adds, within the node's 1024
)

// An Area pairs a directory of the repository with the key prefix that mirrors it. The rest of a
// path or key is called its name.
type Area struct {
	Folder  string
	Prefix  string
	Owner   string   // Git, or the name of a recorder
	Winner  string   // of conflicts: Git or Store
	Secrets []string // patterns of names that stay in the store, besides those that look secret
}

func (a Area) path(name string) string { return a.Folder + "/" + name }
func (a Area) cursorKey() string       { return StatePrefix + a.Prefix + "cursor" }
func (a Area) reportKey() string       { return StatePrefix + a.Prefix + "report" }
func (a Area) logPrefix() string       { return StatePrefix + a.Prefix + "conflicts/" }

// nameOf returns the name of a path, and reports whether it is in the area.
func (a Area) nameOf(path string) (string, bool) { return strings.CutPrefix(path, a.Folder+"/") }

// secret reports whether a pattern matches any element of a name's key.
func (a Area) secret(name string) bool {
	return slices.ContainsFunc(a.Secrets, func(pattern string) bool {
		for element := range strings.SplitSeq(a.Prefix+name, "/") {
			if ok, _ := path.Match(pattern, element); ok {
				return true
			}
		}
		return false
	})
}

// looksSecret reports whether a key seems to hold a secret, by its name, the name of a directory
// above it, or its value.
func looksSecret(key, value string) bool {
	if secret.IsPublic(key) {
		return false
	}
	return slices.ContainsFunc(strings.Split(path.Dir(key), "/"), secret.IsFile) || secret.Set{}.InFile(key, value)
}

// checkPath returns an error unless git can check a path out.
func checkPath(p string) error {
	if !utf8.ValidString(p) || strings.ContainsFunc(p, func(r rune) bool { return r == '\\' || !unicode.IsGraphic(r) }) {
		return errors.New("the path must be printable UTF-8 without backslashes")
	}
	for element := range strings.SplitSeq(p, "/") {
		if element == "" || element == "." || element == ".." || len(element) > 255 || reserved(element) {
			return errors.New("each path element must be 1 to 255 bytes long, and must not be ., .. or .git*")
		}
	}
	return nil
}

// reserved reports whether a file's name has a meaning for Git, as .gitignore has.
func reserved(element string) bool {
	element = strings.ToLower(element)
	return strings.HasPrefix(element, ".git") || strings.HasPrefix(element, "git~1")
}

// checkName returns an error unless a name suits both a file and a key.
func (a Area) checkName(name string) error {
	if n := len(a.Prefix) + len(name); n > maxKey {
		return fmt.Errorf("the key is %d bytes long, but the limit is %d", n, maxKey)
	}
	return checkPath(name)
}

// checkFile returns an error unless a file may become a key.
func (a Area) checkFile(name string, f gitrepo.File) error {
	switch {
	case !f.Regular:
		return errors.New("links and submodules cannot be values")
	case a.secret(name):
		return errors.New("it matches a pattern in secrets, so it must not be in Git; remove it and rotate the secret")
	}
	return a.checkName(name)
}

// checkValue returns an error unless content may become a value. Only areas that Git owns must have
// valid syntax: whatever was recorded must be recoverable.
func (a Area) checkValue(name string, b gitrepo.Blob) error {
	if b.Size > maxValue {
		return fmt.Errorf("it is %d bytes long, but the limit for a value is %d", b.Size, maxValue)
	}
	if a.Owner != Git {
		return nil
	}
	switch path.Ext(name) {
	case ".json":
		if err := json.Unmarshal([]byte(b.Content), new(json.RawMessage)); err != nil {
			return fmt.Errorf("invalid JSON: %w", err)
		}
	case ".yaml", ".yml":
		return yamlconf.CheckSyntax([]byte(b.Content))
	}
	return nil
}
