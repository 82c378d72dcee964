package behaviour

import (
	"regexp"
	"strings"
	"unicode"
)

// maxPrefix is how many bytes of a line its template depends on.
const maxPrefix = 1024

// maxWords is the length of a template. The end of a long line is mostly data.
const maxWords = 12

// message matches the message of a structured log line, in JSON or logfmt.
var message = regexp.MustCompile(`\b(?:msg|message)"?[:=] ?("(?:[^"\\]|\\.)*|\S+)`)

// data matches the parts of a message that are quoted or in brackets.
var data = regexp.MustCompile(`\\?"[^"]*"|\B'[^']*'|\[[^\]]*\]|\{[^}]*\}`)

// calendar has the words of timestamps that contain no digit.
const calendar = " Mon Tue Wed Thu Fri Sat Sun Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec UTC "

// Template returns the constant part of a log line or an error, so that lines from one statement of
// a program have the same template. An ellipsis stands for data: words with digits, paths, and text
// in quotes or brackets. Of a structured line, only the message counts.
func Template(line string) string {
	line = line[:min(len(line), maxPrefix)]
	if m := message.FindStringSubmatch(line); m != nil {
		line = strings.TrimPrefix(m[1], `"`)
	}
	var words []string
	gap := false
	for word := range strings.FieldsSeq(strings.ToValidUTF8(data.ReplaceAllString(line, " 0 "), "0")) {
		switch {
		case isData(word):
			gap = len(words) > 0
		case !strings.ContainsFunc(word, unicode.IsLetter):
		case len(words) >= maxWords:
			return strings.Join(words, " ")
		case gap:
			words, gap = append(words, "…", word), false
		default:
			words = append(words, word)
		}
	}
	return strings.Join(words, " ")
}

func isData(word string) bool {
	return strings.Contains(calendar, " "+word+" ") || strings.Contains(word, "******") || // a masked secret
		strings.ContainsFunc(word, func(r rune) bool { return unicode.IsDigit(r) || unicode.IsControl(r) || r == '/' })
}
