package hostfiles

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/lists"
)

// MaxSize is the most bytes that [Save] keeps for a run.
const MaxSize = 512 << 20

// recordFile is the saved record, among the copies.
const recordFile = "machine.json"

func copyPath(dir, name string) string { return filepath.Join(dir, history.ProgramsDir, name) }

var (
	// hashPrefix matches what the name of a copy has before that of its file.
	hashPrefix = regexp.MustCompile(`^[0-9a-f]{12}-`)
	// testName matches the end of a name by which a test runner would collect a copy.
	testName = regexp.MustCompile(`([._-](?:test|spec))(\.\w+)$`)
	// unportable matches the characters that a name may not have in a CI artifact, among others.
	unportable = regexp.MustCompile(`[^\w.+-]`)
)

// Load returns the record that a run directory has, or nil if it has none.
func Load(dir string) (r Record, err error) {
	b, err := os.ReadFile(copyPath(dir, recordFile))
	if dir == "" || errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err == nil {
		err = json.Unmarshal(b, &r)
	}
	for path, f := range r {
		if err == nil && !f.valid() {
			err = fmt.Errorf("invalid entry %q", path)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w; remove it to use this machine's files", copyPath(dir, recordFile), err)
	}
	return r, nil
}

func (f *File) valid() bool {
	const longestName = 255
	isName := func(s string) bool {
		return s != "" && s != "." && s != ".." && len(s) <= longestName && !strings.ContainsAny(s, "/\x00")
	}
	if f == nil || f.Size < 0 || f.SHA256 != "" && !isName(f.From) {
		return false
	}
	for name := range cmp.Or(f.Listing, new(Listing)).All {
		if !isName(name) {
			return false
		}
	}
	return true
}

// Unsaved returns the sorted paths of the files that were read, but whose content was not saved.
func (r Record) Unsaved() []string {
	return lists.Filter(slices.Sorted(maps.Keys(r)), func(path string) bool { return r[path].Read && r[path].SHA256 == "" })
}

// Edited returns the sorted paths of this machine's files that differ from their saved copies.
func (r Record) Edited() (paths []string) {
	for path, f := range r {
		if f.Original == "" || f.SHA256 == "" || path == loaderCache {
			continue
		}
		if sum, err := hashFile(f.Original, io.Discard); err == nil && sum != f.SHA256 {
			paths = append(paths, f.Original)
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// Save keeps a record in a run directory, with a copy of each file that was read. It leaves out
// those that private rejects or that have changed since, and the largest ones beyond [MaxSize].
// Runs in the same parent directory share their copies as hard links.
func Save(dir string, r Record, private func(path, real string) bool) error {
	return save(dir, r, private, MaxSize)
}

func save(dir string, r Record, private func(path, real string) bool, room int64) error {
	if err := os.MkdirAll(copyPath(dir, ""), 0o755); err != nil {
		return err
	}
	saved, sibling := make(Record), latestSibling(dir)
	for _, path := range slices.SortedFunc(maps.Keys(r), func(a, b string) int { return cmp.Or(cmp.Compare(r[a].Size, r[b].Size), cmp.Compare(a, b)) }) {
		f := *r[path]
		saved[path], f.From, f.SHA256 = &f, "", ""
		if !f.Read || f.Size > room || !r[path].unchanged() || private(path, r[path].From) {
			continue
		}
		if err := f.keep(r[path].From, dir, sibling); err != nil && !errors.Is(err, fs.ErrPermission) {
			return fmt.Errorf("save %s: %w", path, err)
		}
		if room -= f.Size; r[path].SHA256 == "" {
			f.Original = r[path].From
		}
	}
	return history.WriteJSON(copyPath(dir, recordFile), saved)
}

// unchanged reports whether a file still seems to be as the run saw it.
func (f *File) unchanged() bool {
	info, err := os.Stat(f.From)
	return err == nil && info.Size() == f.Size
}

// keep saves the content of a file in a run directory.
func (f *File) keep(from, dir, sibling string) error {
	sum, err := hashFile(from, io.Discard)
	if err != nil {
		return err
	}
	name := fmt.Sprintf("%.12s-%.200s", sum, unportable.ReplaceAllString(hashPrefix.ReplaceAllString(filepath.Base(from), ""), "_"))
	name = testName.ReplaceAllString(name, "$1.saved$2")
	to := copyPath(dir, name)
	if !sameFile(from, to) || !hashPrefix.MatchString(filepath.Base(from)) {
		_ = os.Remove(to) // it may be a link to the user's program, which a build can overwrite
	}
	if sibling != "" {
		_ = os.Link(copyPath(sibling, name), to) // or it is copied
	}
	if has, _ := hashFile(to, io.Discard); has != sum {
		_ = os.Remove(to) // it may be a link to a file that has changed
		if sum, err = copyFile(from, to, f.Mode.Perm()|0o600); err != nil {
			return err
		}
	}
	f.From, f.SHA256 = name, sum
	return nil
}

func sameFile(a, b string) bool {
	first, firstErr := os.Stat(a)
	second, secondErr := os.Stat(b)
	return firstErr == nil && secondErr == nil && os.SameFile(first, second)
}

// latestSibling returns the last other run directory beside one that has a record, or "".
func latestSibling(dir string) string {
	entries, _ := os.ReadDir(filepath.Dir(dir)) // then nothing is shared
	for _, e := range slices.Backward(entries) {
		other := filepath.Join(filepath.Dir(dir), e.Name())
		if _, err := os.Stat(copyPath(other, recordFile)); err == nil {
			return other
		}
	}
	return ""
}

// hashFile returns the SHA-256 of a file, and also writes its content.
func hashFile(path string, to io.Writer) (string, error) {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() { // it might never end
		return "", fmt.Errorf("%s is not a regular file", path)
	}
	in, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer in.Close()
	sum := sha256.New()
	_, err = io.Copy(io.MultiWriter(sum, to), in)
	return fmt.Sprintf("%x", sum.Sum(nil)), err
}

// copyFile creates a copy of a file, and returns its SHA-256.
func copyFile(from, to string, mode fs.FileMode) (string, error) {
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return "", err
	}
	sum, err := hashFile(from, out)
	return sum, errors.Join(err, out.Chmod(mode), out.Close())
}
