package wire

import (
	"regexp"
)

var (
	// identifier matches the part of a path or key that tells one object from another.
	identifier = regexp.MustCompile(`[\w%+=.~-]*\d[\w%+=.~-]*|[\w%+=~-]{24,}`)
	version    = regexp.MustCompile(`^v\d{1,2}$`)
	// The words before and after the number in a name such as wal-0012.idx say what it is.
	leadingWords  = regexp.MustCompile(`^(?:(?:[a-z]{2,16}|[A-Z]{3,16})[-_.=]){1,3}`)
	trailingWords = regexp.MustCompile(`(?:[-_][a-z]{3,16})?(?:\.[a-z]{1,12}){0,2}$`)
	// hexadecimal matches words that may be a part of a random ID.
	hexadecimal = regexp.MustCompile(`(?i)(?:^|[-_])[a-f]{4,}\b`)
)

// pattern returns a path or a key with # for each ID.
func pattern(path string) string { return replaceIDs(path, func(string) string { return "#" }) }

func replaceIDs(path string, with func(id string) string) string {
	return identifier.ReplaceAllStringFunc(path, func(id string) string {
		if version.MatchString(id) {
			return id
		}
		return with(id)
	})
}

// HTTPName returns the name of a request with a method and a path: "PUT /data/part-#.rows".
func HTTPName(method, path string) string {
	words := func(at *regexp.Regexp, id string) string {
		if found := at.FindString(id); !hexadecimal.MatchString(found) {
			return found
		}
		return ""
	}
	return shorten(method + " " + replaceIDs(path, func(id string) string {
		before := words(leadingWords, id)
		return before + "#" + words(trailingWords, id[len(before):])
	}))
}
