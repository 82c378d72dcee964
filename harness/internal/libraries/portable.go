package libraries

import (
	"maps"
	"path/filepath"
	"regexp"
)

// cLibrary matches the parts of the C library, which work only with their own loader.
var cLibrary = regexp.MustCompile(`^(ld-|lib(c|m|mvec|dl|rt|pthread|util|anl|resolv|nss_\w+)\.)`)

// Portable returns the libraries that a program takes along to another machine: all but the C
// library. A script takes none, since it uses that machine's interpreter.
func Portable(program, root string) (Set, error) {
	if len(scriptLine(program)) > 0 {
		return nil, nil
	}
	s, err := OfFile(program, root)
	maps.DeleteFunc(s, func(there, _ string) bool { return cLibrary.MatchString(filepath.Base(there)) })
	return s, err
}
