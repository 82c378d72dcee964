package secret

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"rift/internal/base/lists"
)

// encodings are the forms in which a value may occur, by their names in placeholders.
var encodings = map[string]func(string) string{
	"":           func(v string) string { return v },
	":template":  func(v string) string { return strings.ReplaceAll(v, "$", "$$") },
	":url":       url.QueryEscape,
	":xml":       strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace,
	":attribute": strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", `"`, "&quot;").Replace,
	":base64":    func(v string) string { return base64.StdEncoding.EncodeToString([]byte(v)) },
	":json": func(v string) string {
		b, _ := json.Marshal(v) // a string always can be
		return string(b[1 : len(b)-1])
	},
}

// strength says how distinctive a value is.
type strength int

const (
	weak        strength = iota // a secret only after a word such as "password"
	plainWord                   // a secret wherever it is a word of free text
	distinctive                 // a secret wherever it occurs
)

// common are default passwords that are also the names of programs, users and things, and the
// words by which the results of tests and operations are read.
var common = strings.Fields(`postgres postgresql mariadb mongodb rabbitmq elastic valkey cassandra clickhouse bitnami
	password secret default example docker cluster master primary replica replicator replication
	leader database server client testing localhost
	passed failed failure failures ignored skipped running should stdout version subtest
	testcase testsuite testsuites classname message encoding
	mismatch system rejected backup traceback recent exception thread panicked assertion assertionerror
	syntax unbound variable`)

var (
	onlyLettersOrDigits = regexp.MustCompile(`^([A-Za-z]{1,15}|\d{1,15})$`)
	// before matches the end of what announces a secret.
	before = regexp.MustCompile(`(?i)((pass|pwd?|secret|token|auth|cookie|salt|[_-]key|apikey|credential)\w*|identified by|bearer|basic)["']?` +
		`([ \t]*[=:>][ \t]*|[ \t]+|", ?")["']?$|auth-pass \S+ $|(^|\s)["']?(-a["']?[ \t]+|-p)["']?$|(://|(-u|user)[ =]["']?)[^/\s:@]*:$| >$`)
)

func strengthOf(value string) strength {
	switch {
	case len(value) < 6 || slices.Contains(common, strings.ToLower(value)):
		return weak
	case onlyLettersOrDigits.MatchString(value):
		return plainWord
	}
	return distinctive
}

// form is a secret in one of its encodings.
type form struct {
	text, placeholder string
	name              string
	strength          strength
	head              string // if not empty, the form also counts when it is cut off after this
	elided            bool   // it counts only before an ellipsis
}

// forms returns the forms of all secrets, the longest first.
func (s Set) forms() (all []form) {
	for _, one := range s {
		strength := strengthOf(one.Value)
		if one.ordinary {
			strength = weak
		}
		for _, encoding := range slices.Sorted(maps.Keys(encodings)) {
			text := encodings[encoding](one.Value)
			if encoding == "" || text != one.Value && (strength != weak || encoding != ":base64") {
				all = append(all, form{text: text, placeholder: "{secret:" + one.Name + encoding + "}", name: one.Name, strength: strength})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b form) int { return len(b.text) - len(a.text) })
	return all
}

// span is where a form occurs in a text.
type span struct {
	from, to int
	form     form
}

// find returns where forms are secrets in a text. Those below the given strength need the context
// of a secret.
func find(forms []form, text string, anywhere strength) (found []span) {
	var covered []bool // by those found so far
	for _, f := range forms {
		for at := 0; ; {
			i := strings.Index(text[at:], cmp.Or(f.head, f.text))
			if i < 0 {
				break
			}
			s := span{at + i, at + i, f}
			for s.to < min(len(text), s.from+len(f.text)) && text[s.to] == f.text[s.to-s.from] {
				s.to++
			}
			at = s.to
			if covered == nil {
				covered = make([]bool, len(text))
			}
			if !slices.Contains(covered[s.from:s.to], true) && s.isSecret(text, anywhere) {
				for found = append(found, s); s.from < s.to; s.from++ {
					covered[s.from] = true
				}
			}
		}
	}
	slices.SortFunc(found, func(a, b span) int { return a.from - b.from })
	return found
}

// ellipsis matches what follows a text that was cut off, and perhaps quoted.
var ellipsis = regexp.MustCompile(`^\\*["']?(\.\.\.|…)`)

func (s span) isSecret(text string, anywhere strength) bool {
	switch {
	case s.form.elided:
		return ellipsis.MatchString(text[s.to:]) && !inWord(text, s.from-1)
	case s.form.strength == distinctive:
		return true
	case inWord(text, s.to):
		return false
	case s.form.strength >= anywhere && !inWord(text, s.from-1):
		return true
	}
	return s.isAnnounced(text)
}

// isAnnounced reports whether a span follows a word such as "password".
func (s span) isAnnounced(text string) bool {
	const context = 80
	return before.MatchString(text[max(0, s.from-context):s.from])
}

// inWord reports whether a text has a letter, a digit or _ at an index.
func inWord(text string, i int) bool {
	if i < 0 || i >= len(text) {
		return false
	}
	c := text[i]
	return c == '_' || '0' <= c && c <= '9' || 'a' <= c|0x20 && c|0x20 <= 'z'
}

// replace replaces the spans of a text.
func replace(text string, spans []span, with func(span) string) string {
	if len(spans) == 0 {
		return text
	}
	var b strings.Builder
	at := 0
	for _, s := range spans {
		b.WriteString(text[at:s.from] + with(s))
		at = s.to
	}
	return b.String() + text[at:]
}

// Conceal replaces the secrets in a string with placeholders. Key is the name of the setting whose
// value the string is, or the argument before it; it may be empty.
func (s Set) Conceal(key, text string) string {
	forms := s.forms()
	announced := IsName(key) || IsFile(key) || key == "-a" || key == "-p"
	for _, f := range forms {
		value := strings.TrimSpace(text)
		if value == f.text && (announced || normalize(key) == f.name) {
			return strings.Replace(text, value, f.placeholder, 1)
		}
	}
	return replace(text, find(forms, text, plainWord), func(s span) string { return s.form.placeholder })
}

// ConcealArgs returns a copy of a command's arguments with placeholders for their secrets.
func (s Set) ConcealArgs(args []string) []string {
	concealed, previous := slices.Clone(args), ""
	for i, arg := range args {
		concealed[i], previous = s.Conceal(previous, arg), arg
	}
	return concealed
}

// RevealArgs is the inverse of [Set.ConcealArgs].
func (s Set) RevealArgs(args []string) []string {
	revealed := slices.Clone(args)
	for i, arg := range args {
		revealed[i] = s.Reveal(arg)
	}
	return revealed
}

// placeholder matches what Conceal writes.
var placeholder = regexp.MustCompile(`\{secret:([A-Z0-9_]+)(:[a-z0-9]+)?\}`)

// Placeholder returns the placeholder for the named secret.
func Placeholder(name string) string { return "{secret:" + normalize(name) + "}" }

// Names returns the names of the secrets whose placeholders occur in a string.
func Names(text string) []string {
	return lists.Map(placeholder.FindAllStringSubmatch(text, -1), func(m []string) string { return m[1] })
}

// Reveal replaces the placeholders of the set's secrets with their values.
func (s Set) Reveal(text string) string {
	return placeholder.ReplaceAllStringFunc(text, func(found string) string {
		m := placeholder.FindStringSubmatch(found)
		i := slices.IndexFunc(s, func(one Secret) bool { return one.Name == m[1] })
		if encode := encodings[m[2]]; i >= 0 && encode != nil {
			return encode(s[i].Value)
		}
		return found
	})
}
