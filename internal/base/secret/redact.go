package secret

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"html"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"rift/internal/base/lists"
)

// A Redactor replaces each byte of a secret with an asterisk, so that offsets in a log stay valid.
// It is safe for concurrent use. A nil Redactor masks nothing.
type Redactor struct {
	forms    []form
	patterns []*regexp.Regexp // see Preserving
	names    []string         // likewise
}

// Redactor returns a Redactor for the set's secrets, or nil if there are none. It also redacts the
// individual lines of multi-line secrets, secrets with and without escapes or within base64, a
// password that is joined to a user's name, both ends of a token that was shortened, and the start
// of any secret before an ellipsis.
func (s Set) Redactor() *Redactor {
	if len(s) == 0 {
		return nil
	}
	all := slices.Clone(s)
	for _, one := range s {
		for line := range strings.Lines(one.Value) {
			if strengthOf(strings.TrimSpace(line)) == distinctive && !strings.HasPrefix(line, "-----") {
				all.Add(one.Name, line)
			}
		}
		if strings.Contains(one.Value, "\n") {
			for _, inside := range OfFile(one.Name, one.Value, 0o644) {
				all.Add(inside.Name, inside.Value)
			}
		}
		for _, decoded := range unescaped(one.Value) {
			all.Add(one.Name, decoded)
		}
		if parts := joined.Split(one.Value, -1); IsName(one.Name) && len(parts) <= maxJoined {
			for _, part := range lists.Filter(parts, isPasswordLike) {
				all.Add(one.Name, part)
			}
		}
		if decoded, err := base64.StdEncoding.DecodeString(one.Value); err == nil && utf8.Valid(decoded) {
			_, password, _ := strings.Cut(string(decoded), ":")
			all.Add(one.Name, password)
		}
	}
	for _, one := range all { // an error quotes a response, which may itself have quoted the secret
		for range 2 {
			quoted := strconv.Quote(one.Value)
			one.Value = quoted[1 : len(quoted)-1]
			all.Add(one.Name, one.Value)
		}
	}
	const partLength, elidedLength = 12, 4
	forms := all.forms()
	for _, f := range forms { // the parts come last, so that a whole secret goes first
		if f.strength == weak || len(f.text) <= partLength || !isGenerated(f.text) || isProse(f.text) || isWords(f.text) {
			continue
		}
		if f.head = f.text[:partLength]; !phrase.MatchString(f.head) || isGenerated(f.head) {
			forms = append(forms, f)
		}
		if f.head, f.text = "", f.text[len(f.text)-partLength:]; isGenerated(f.text) && !isWords(f.text) {
			forms = append(forms, f)
		}
	}
	for _, f := range all.forms() {
		if f.strength != weak {
			f.head, f.elided = f.text[:elidedLength], true
			forms = append(forms, f)
		}
	}
	for _, one := range s {
		if strengthOf(one.Value) != weak && !one.ordinary {
			forms = append(forms, withinBase64(one.Value)...)
		}
	}
	return &Redactor{forms: forms}
}

// withinBase64 returns the forms of a value in the base64 encoding of a longer text, such as the
// header of basic authentication. They lack the characters that also depend on that text.
func withinBase64(value string) (forms []form) {
	const shortest = 8
	for before := range 3 {
		encoded := base64.RawStdEncoding.EncodeToString([]byte(strings.Repeat(" ", before) + value))
		if own := encoded[(8*before+5)/6 : 8*(before+len(value))/6]; len(own) >= shortest {
			forms = append(forms, form{text: own, strength: distinctive})
		}
	}
	return forms
}

// joined matches what separates a password from a user's name or permissions in the same value.
var joined = regexp.MustCompile(`[:/@,;| ]`)

// maxJoined is the most parts that such a value has.
const maxJoined = 6

// unescaped returns what a value may stand for in a URL, in XML, or between quotes.
func unescaped(value string) []string {
	inURL, _ := url.PathUnescape(value)               // or it is empty
	inQuotes, _ := strconv.Unquote(`"` + value + `"`) // likewise
	return []string{inURL, inQuotes, html.UnescapeString(value), escaped.ReplaceAllString(value, "$1$2$3$4")}
}

// escaped matches a character after a backslash, and a quote or a dollar sign that is doubled.
var escaped = regexp.MustCompile(`\\(.)|'(')|"(")|\$(\$)`)

// Preserving returns a Redactor that does not change what a checker reads in a line: which of some
// patterns it matches, and the names of tests. Where asterisks would change a match, it writes
// letters and zeros. It keeps a value only if a pattern spells it out, or if it is part of a name
// and does not look random.
func (r *Redactor) Preserving(patterns []*regexp.Regexp, names []string) *Redactor {
	if r == nil {
		return nil
	}
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return !slices.ContainsFunc(r.forms, func(f form) bool { return strings.Contains(name, f.text) })
	})
	return &Redactor{r.forms, patterns, names}
}

// Text redacts free text.
func (r *Redactor) Text(text string) string {
	if r == nil {
		return text
	}
	return r.redact(text, plainWord)
}

// Setting redacts the value of a variable or a flag, whose name may say that all of it is a secret.
func (r *Redactor) Setting(name, value string) string {
	if Is(name, value) {
		return asterisks(value)
	}
	return r.Text(value)
}

// Args returns a redacted copy of a command's arguments.
func (r *Redactor) Args(args []string) []string {
	redacted := make([]string, len(args))
	for i, arg := range args {
		redacted[i] = r.Text(arg)
		if m := flagWithValue.FindStringSubmatch(arg); m != nil {
			redacted[i] = redacted[i][:len(m[1])+1] + r.Setting(m[1], m[2])
		} else if i > 0 && loneFlag.MatchString(args[i-1]) && !strings.HasPrefix(arg, "-") {
			redacted[i] = r.Setting(args[i-1], arg)
		}
	}
	return redacted
}

var (
	loneFlag      = regexp.MustCompile(`^-[\w.-]+$`)
	flagWithValue = regexp.MustCompile(`^([\w.-]+)=(\S+)$`)
)

func (r *Redactor) redact(text string, anywhere strength) string {
	spans := slices.DeleteFunc(find(r.forms, text, anywhere), func(s span) bool { return r.inName(text, s) })
	if len(spans) == 0 {
		return text
	}
	if masked := replace(text, spans, func(s span) string { return asterisks(text[s.from:s.to]) }); r.matchAlike(text, masked) {
		return masked
	}
	const maxTried = 16 // each try reads the whole text
	tried := min(len(spans), maxTried)
	text = replace(text, spans[tried:], func(s span) string { return outline(text[s.from:s.to]) })
	for _, s := range spans[:tried] {
		for _, mask := range []func(string) string{asterisks, outline} {
			if masked := text[:s.from] + mask(text[s.from:s.to]) + text[s.to:]; r.matchAlike(text, masked) {
				text = masked
				break
			}
		}
	}
	return text
}

func asterisks(value string) string { return strings.Repeat("*", len(value)) }

// IsMasked reports whether a [Redactor] seems to have changed a string.
func IsMasked(text string) bool { return strings.Contains(text, "****") }

// outline returns a value with only the kinds of its characters.
func outline(value string) string {
	b := []byte(value)
	for i, c := range b {
		switch c := rune(c); {
		case c >= utf8.RuneSelf || unicode.IsLower(c):
			b[i] = 'a'
		case unicode.IsUpper(c):
			b[i] = 'A'
		case unicode.IsDigit(c):
			b[i] = '0'
		}
	}
	return string(b)
}

func (r *Redactor) matchAlike(a, b string) bool {
	a, b = strings.TrimRight(a, "\r\n"), strings.TrimRight(b, "\r\n")
	return !slices.ContainsFunc(r.patterns, func(p *regexp.Regexp) bool { return p.MatchString(a) != p.MatchString(b) })
}

// inName reports whether a span is an ordinary part of one of the names to preserve.
func (r *Redactor) inName(text string, s span) bool {
	return slices.ContainsFunc(r.names, func(name string) bool {
		return strings.Contains(text[max(0, min(s.from, s.to-len(name))):min(len(text), s.from+len(name))], name) &&
			strings.Contains(name, s.form.text) && (isProse(s.form.text) || isWords(s.form.text) && !isGenerated(s.form.text)) && !strings.HasPrefix(text[s.to:], "@")
	})
}

// MayChange reports quickly whether some lines may have a secret. JSON may escape one in any way.
func (r *Redactor) MayChange(lines string) bool {
	if r == nil {
		return false
	}
	escapes := strings.Contains(lines, `\`)
	return slices.ContainsFunc(r.forms, func(f form) bool {
		part := cmp.Or(f.head, f.text)
		if end := strings.IndexFunc(part, func(c rune) bool { return c < ' ' || c > '~' || strings.ContainsRune(`"\/<>&`, c) }); escapes && end >= 0 {
			part = part[:end]
		}
		return strings.Contains(lines, part)
	})
}

var (
	jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"(\s*:)?`)
	// structural are the members of records that checkers go by, and that have no free text.
	structural = []string{"type", "f", "key", "node", "nodes", "kind", "step", "name", "state", "leader", "target", "phase", "process", "path", "function"}
	// freeText are the members that are redacted like a log. In others, a plain word may be data.
	freeText = []string{"error", "note", "request", "response", "printed", "output", "summary", "missing", "violation"}
)

// Record redacts a line of JSON. It changes only string values, and leaves alone those that
// identify the record, such as its type.
func (r *Redactor) Record(line string) string {
	if !r.MayChange(line) {
		return line
	}
	member := ""
	return jsonString.ReplaceAllStringFunc(line, func(token string) string {
		var text string
		if strings.HasSuffix(token, ":") {
			member = strings.Trim(token, `": `)
			return token
		}
		if slices.Contains(structural, member) || json.Unmarshal([]byte(token), &text) != nil {
			return token
		}
		anywhere := distinctive
		if slices.Contains(freeText, member) || member == "line" && strings.Contains(text, " ") { // not a line number
			anywhere = plainWord
		}
		redacted := r.redact(text, anywhere)
		if redacted == text {
			return token
		}
		return `"` + encodings[":json"](redacted) + `"`
	})
}

// Error returns an error that wraps err, and whose message is redacted. It returns nil for nil.
func (r *Redactor) Error(err error) error {
	if err == nil || r == nil {
		return err
	}
	return redactedError{r.Text(err.Error()), err}
}

type redactedError struct {
	message string
	err     error
}

func (e redactedError) Error() string { return e.message }
func (e redactedError) Unwrap() error { return e.err }
