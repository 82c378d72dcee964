package secret

import (
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"
)

// MaxFileSize is the size up to which a file is searched for secrets that are not known yet.
const MaxFileSize = 8 << 20

// A fileVersion identifies the content of a file.
type fileVersion struct {
	path, real     string
	mode           fs.FileMode
	size, modified int64
}

// scanned caches the results of OfPath by fileVersion, since most runs read the same files.
var scanned sync.Map

// OfPath is like [OfFile] for a file that it reads. path is where a program has it, and real where
// this machine does. The caller must not change the result.
func OfPath(path, real string, mode fs.FileMode) Set {
	info, err := os.Stat(real)
	if err != nil || !info.Mode().IsRegular() || info.Size() > MaxFileSize {
		return nil
	}
	version := fileVersion{path, real, mode, info.Size(), info.ModTime().UnixNano()}
	found, ok := scanned.Load(version)
	if !ok {
		content, _ := os.ReadFile(real) // the program cannot read it either
		found = OfFile(path, string(content), mode)
		scanned.Store(version, found)
	}
	return found.(Set)
}

// OfPaths returns the [Set.Certain] secrets in some files of this machine. Their names may repeat.
func OfPaths(paths []string) (all Set) {
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil && !strings.HasPrefix(path, "/proc/") {
			all = append(all, OfPath(path, path, info.Mode()).Certain()...)
		}
	}
	return all
}

// Certain returns those secrets of a file that are no ordinary data wherever they occur. They look
// random, or they have the name of a secret and are neither invented by a test nor a way to log in.
func (s Set) Certain() Set {
	return slices.DeleteFunc(slices.Clone(s), func(one Secret) bool {
		ordinary := strengthOf(one.Value) == weak || madeUp.MatchString(one.Value) || strings.HasSuffix(one.Name, "AUTH")
		return !isGenerated(one.Value) && (ordinary || !IsName(one.Name))
	})
}
