package secret

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"rift/internal/base/lists"
)

// This file has the rule for settings, which knows no format: a word that is the name of a secret
// is followed by its value. Formats differ only in the punctuation between the two, and in how they
// mark the end of the value. The looser the link between name and value is, the more the value must
// look like a password.

// settingName matches a word that may be the name of a setting.
var settingName = regexp.MustCompile(`[A-Za-z][\w.-]*`)

// A link is the kind of punctuation between a name and a value.
type link int

const (
	assigned link = iota // the value is the setting's beyond doubt
	enclosed             // the value is the content of an element, whose tag has the name
	listed               // the two may also be unrelated items of a list
	spaced               // the two may also be words of a sentence
)

// links has what may stand between a name and its value. The first match counts.
var links = []struct {
	link
	pattern *regexp.Regexp
}{
	// The value has a label of its own, as in {name: token, value: x} or <key>token</key><string>x.
	{assigned, regexp.MustCompile(`^(?:\\?["']?,?\s+\\?["']?(?i:value)\\?["']?\s*[=:]\s*|</[\w:.-]+>\s*<(?i:value|string)>\s*)`)},
	{enclosed, regexp.MustCompile(`^["']?(?:\s+[\w:.-]+="[^"<>]*")*>\s*`)},
	{assigned, regexp.MustCompile(`^(?:\\?["']?\]?|\[\d*\])[ \t]*(?:=>|[:?+]?=|:)[ \t]*(?:\\\r?\n\s*)?`)},
	{listed, regexp.MustCompile(`^\\?["']?[ \t]*,\s*`)},
	{spaced, regexp.MustCompile(`^(?:["']?[ \t]+(?:\\\r?\n\s*)?|\()`)},
}

var (
	// openingQuote matches the quote that opens a value, with the brackets and tags before it.
	openingQuote = regexp.MustCompile("^(?:[\\[({<]\\s*|!!?\\w+ |[A-Za-z@]\\b)*?(\"\"\"|'''|\\\\?[\"']|`|<!\\[CDATA\\[|\\[\\[)")
	// block matches a value that begins on the next line: a here-document, or an indented scalar.
	block = regexp.MustCompile(`^(?:<<[-~]?["']?\w+["']?\r?\n\s*|[|>][+-]?\d?[ \t]*\r?\n[ \t]+|\r?\n(?:[ \t]*- |[ \t]+))`)
	// nested matches a line of an indented block that is a setting, and not a value.
	nested = regexp.MustCompile(`^(?:"[\w.-]+":|["']?[\w.-]+["']?(?::(?:\s|$)|\s+=)|[#{}\[\]])`)
	// bareValue matches a value without quotes, if what follows it ends a value in most formats.
	bareValue = regexp.MustCompile(`^([^\s"'(){}\[\]<>|&;,*=-][^\s"'(){}\[\]<>|&;,]*)(?:$|[\s"'&|;,}]|</|\)\s*(?:$|\)))`)
	// lineValue matches a value that has the rest of its line, apart from a comment.
	lineValue = regexp.MustCompile(`^(\S.*?)[,;]?(?:\s+[#;].*|\s+//.*|\s*</[\w:.-]+>.*)?\s*$`)
	// statementStart matches what may precede the first word of a statement.
	statementStart = regexp.MustCompile(`(?:^[\s-]*(?:export |set |<)?|[;{]\s*|(?:^|\s)["']|\\n)$`)
	// sentence matches the words that a sentence has, and a setting does not.
	sentence = regexp.MustCompile(`(?i)(?:^|\s)(?:the|an?|is|are|was|be|to|of|for|and|or|not|if|your|this|that|must|should|will)\s`)
	// definition matches what may lie between a name and its value or its default in a program.
	definition = regexp.MustCompile(`^["']?(?:[\w \t:=&|?,.()\[\]]{0,40}(?:[(=\\]\r?\n\s*)?["']([^\s"']+)["']|[ \t]*:-[ \t]*([^\s}"']+))`)
	// variable matches a value that refers to another.
	variable = regexp.MustCompile(`^\$(?:[a-z_][a-z0-9_]*|[A-Z_][A-Z0-9_]*|\w+_\w+)(?:$|[/.\[{: -])|^%[sdvq]\W*$|[$%]\{|\$\(|\{\{|\$[A-Z][A-Z_]+\b`)
	// inTag matches what precedes the name that a tag gives to its content.
	inTag = regexp.MustCompile(`(?:<|<\w+:|\b(?:name|key|id)=["'])$`)
	// constantName matches the name of an environment variable.
	constantName = regexp.MustCompile(`^[A-Z]+(_[A-Z]+)+$`)
)

// Limits on the work for one text.
const (
	maxQuoted   = 8 << 10 // bytes of a value in quotes
	maxLine     = 1 << 10 // bytes of a line without quotes, from the name on
	maxMentions = 10_000  // different ones
)

// A mention is an occurrence of the name of a secret.
type mention struct {
	name   string
	before string // on its line
	after  string // including the following lines
}

// A settingScanner finds the values of the settings in a text that are named as secrets.
type settingScanner struct {
	source   string // the name of the file or the field
	text     string
	isCode   bool            // a word without quotes is not a value
	isScript bool            // a line may have several statements
	names    map[string]bool // caches mayBeName
	ordinary map[string]bool // the words of the lines that name no secret; nil until it is needed
}

// scanSettings returns the secrets that the settings in a text have. They may repeat.
func scanSettings(source, text string) (found []Secret) {
	s := &settingScanner{source: source, text: text, isCode: isCode(source), isScript: isSource(source, text), names: make(map[string]bool)}
	offset, seen := 0, make(map[mention]bool)
	for line := range strings.Lines(text) {
		for _, m := range s.mentions(offset, line) {
			start := mention{m.name, m.before, m.after[:min(len(m.after), maxLine)]}
			if seen[start] || len(seen) == maxMentions {
				continue
			}
			seen[start] = true
			for _, value := range s.values(m) {
				if value = Credential(strings.TrimSpace(value)); s.accepts(m, value) && (!isComment(line) || isFormer(value)) {
					found = append(found, Secret{Name: m.name, Value: value})
				}
			}
		}
		offset += len(line)
	}
	return found
}

// mentions returns the names of secrets in the line at an offset.
func (s *settingScanner) mentions(offset int, line string) (all []mention) {
	const context = 200
	if !hasHint(line) {
		return nil
	}
	for _, at := range settingName.FindAllStringIndex(line, -1) {
		if name := strings.TrimRight(line[at[0]:at[1]], ".-"); s.mayBeName(name) {
			end := offset + at[0] + len(name)
			all = append(all, mention{name, line[max(0, at[0]-context):at[0]], s.text[end:min(len(s.text), end+maxQuoted)]})
		}
	}
	return all
}

// mayBeName reports whether a setting of this name holds a secret, at least with some values.
func (s *settingScanner) mayBeName(name string) bool {
	is, known := s.names[name]
	if !known {
		is = hasHint(name) && (IsName(name) || isKeyName(normalize(name)))
		s.names[name] = is
	}
	return is
}

// accepts reports whether what follows a name is a secret.
func (s *settingScanner) accepts(m mention, value string) bool {
	isTestResult := m.name == "PASS" && !strings.HasPrefix(m.after, "=") && (testName.MatchString(value) || !isPasswordLike(value))
	hasText := strings.ContainsFunc(value, unicode.IsLetter) || strings.ContainsFunc(value, unicode.IsDigit) || len(value) > 2
	return isValue(s.source, m.name, value) && hasText && !isTestResult
}

// values returns what may be the value of a setting. Where formats would read a line differently,
// it returns each reading.
func (s *settingScanner) values(m mention) (values []string) {
	for _, l := range links {
		if at := l.pattern.FindStringIndex(m.after); at != nil {
			values = s.linked(m, l.link, m.after[at[1]:])
			break
		}
	}
	if d := definition.FindStringSubmatch(m.after); d != nil {
		if value := d[1] + d[2]; isGenerated(value) && !isWords(value) {
			values = append(values, value)
		}
	}
	return values
}

// linked returns the values at the start of a text that follows a name and a link.
func (s *settingScanner) linked(m mention, l link, text string) []string {
	isFlag := strings.HasSuffix(m.before, "-")
	onNextLine := false
	if at := block.FindStringIndex(text); at != nil && l == assigned && !s.isCode {
		if text, onNextLine = text[at[1]:], true; nested.MatchString(text) {
			return nil
		}
	}
	line, _, _ := strings.Cut(text[:min(len(text), maxLine)], "\n")
	value, isQuoted := unquote(text)
	if strings.HasPrefix(text, "{") && nested.MatchString(strings.TrimSpace(text[1:])) { // a mapping
		return nil
	}
	isPair := l == listed && !s.isCode && strings.HasSuffix(strings.TrimRight(m.before, `"' `), "{")
	isArgument := l == spaced && !strings.HasPrefix(m.after, "(") && !(s.isCode && strings.Contains(value, " "))
	switch {
	case l == enclosed && !inTag.MatchString(m.before), l != assigned && strings.HasPrefix(text, "`"):
		return nil
	case isQuoted && (l == assigned || l == enclosed || isFlag || isPair || isPasswordLike(value)):
		return []string{value}
	case isQuoted && isArgument && (!isEnglish(m.name) || statementStart.MatchString(m.before)):
		return []string{value}
	case isQuoted, s.isCode && !isFlag:
		return nil
	case l == spaced:
		return s.words(m, line)
	case l == listed:
		return lists.Filter(bare(line), func(value string) bool { return isFlag || isPasswordLike(value) })
	}
	values := bare(line)
	if whole := lineValue.FindStringSubmatch(line); whole != nil && s.hasLine(m, onNextLine || l == enclosed, whole[1]) {
		values = append(values, whole[1])
	}
	return values
}

// hasLine reports whether the rest of a line may be the value of a setting, punctuation included.
// isApart says that the value cannot be followed by another setting.
func (s *settingScanner) hasLine(m mention, isApart bool, rest string) bool {
	isAlone := strings.Trim(strings.TrimPrefix(strings.TrimSpace(m.before), "export"), " \t-") == ""
	isCommand := strings.Contains(rest, " ") && (s.isScript || strings.ContainsAny(rest, `"'=$`) || strings.Contains(rest, " -"))
	isStructure := strings.ContainsAny(rest[:1], `{[<|>&*="'`) && !isPasswordLike(strings.TrimLeft(rest, `{[<|>&*=`)) || strings.HasPrefix(rest, "<") && strings.HasSuffix(rest, ">")
	return (isApart || isAlone || strings.HasPrefix(m.after, "</")) && !isCommand && !isStructure
}

// words returns the values among the words that follow a name and a space. The password need not be
// the first, since a user's name or a method may come before it.
func (s *settingScanner) words(m mention, line string) (values []string) {
	const maxWords = 4
	if strings.HasSuffix(m.before, "-") { // a flag has one value
		return bare(line)
	}
	whole := lineValue.FindStringSubmatch(line)
	isReference := strings.HasSuffix(m.before, "/") || strings.HasSuffix(m.before, "$") || strings.ContainsAny(m.after[:1], `"'(`)
	if whole == nil || isReference {
		return nil
	}
	isFirst := statementStart.MatchString(m.before)
	statement := whole[1]
	if quote := strings.LastIndexAny(m.before, `"'`); quote >= 0 { // the statement is itself in a string
		statement, _, _ = strings.Cut(statement, m.before[quote:quote+1])
		statement, _, _ = strings.Cut(statement, `\n`)
	}
	words := strings.Fields(statement)
	if end := slices.IndexFunc(words, func(word string) bool { return strings.Trim(word, "=:|&<>{}[]$") == "" }); end >= 0 {
		if words[end] == "=" || words[end] == "{" { // the words continue the name, or name a section
			return nil
		}
		words = words[:end]
	}
	isProse := sentence.MatchString(m.before+" "+statement+" ") || strings.Contains(m.before, " # ")
	isSetting := !isProse && (isFirst || !isEnglish(m.name) && !s.isScript)
	for i, word := range words[:min(len(words), maxWords)] {
		if quoted, ok := unquote(word); ok {
			word = quoted
		}
		word = strings.TrimRight(word, ";,")
		isPlace := i == 0 || len(words) == 2
		if isPasswordLike(word) && (isSetting || i == 0) || isSetting && isPlace && !constantName.MatchString(word) && !strings.HasPrefix(word, "-") {
			values = append(values, word)
		}
	}
	if own := slices.DeleteFunc(slices.Clone(values), s.isOrdinary); len(own) > 0 {
		return own
	}
	return values[:min(len(values), 1)]
}

// isEnglish reports whether a name is a word that is common in messages, where no secret follows.
func isEnglish(name string) bool {
	return slices.Contains(strings.Fields("token tokens auth authorization cookie cookies credential credentials pass passwords salt secrets"), strings.ToLower(name))
}

// isOrdinary reports whether a word also occurs on a line that names no secret. Such a word is
// usually the name of something that the text defines.
func (s *settingScanner) isOrdinary(word string) bool {
	if s.ordinary == nil {
		s.ordinary = make(map[string]bool)
		for line := range strings.Lines(s.text) {
			if !hasHint(line) {
				for word := range strings.FieldsSeq(line) {
					s.ordinary[word] = true
				}
			}
		}
	}
	return s.ordinary[word] && !isPasswordLike(word)
}

// bare returns the value without quotes at the start of a line, if there is one.
func bare(line string) []string {
	if m := bareValue.FindStringSubmatch(line); m != nil {
		return []string{strings.TrimSuffix(m[1], `\n`)}
	}
	return nil
}

// unquote returns the quoted value at the start of a text, with any escapes as they are written.
func unquote(text string) (value string, ok bool) {
	m := openingQuote.FindStringSubmatch(text)
	if m == nil {
		return "", false
	}
	text, quote := text[len(m[0]):], m[1]
	if strings.HasSuffix(quote, "[") {
		quote = "]]"
	}
	if len(quote) > 1 {
		value, _, ok = strings.Cut(text, quote)
		return value, ok
	}
	line, _, _ := strings.Cut(text, "\n")
	for i := 0; i < len(line); i++ {
		if line[i] == '\\' || strings.HasPrefix(line[i:], quote+quote) && i > 0 {
			i++
		} else if line[i] == quote[0] {
			return line[:i], true
		}
	}
	value, _, ok = strings.Cut(line, quote) // in this format, a backslash escapes nothing
	return value, ok
}
