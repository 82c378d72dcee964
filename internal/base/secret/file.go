package secret

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"unicode"
	"unicode/utf8"

	"rift/internal/base/lists"
)

// secretPath matches the usual places of credentials.
var secretPath = regexp.MustCompile(`^/(var/)?run/secrets/|^/etc/g?shadow|/\.ssh/id_[^./]*$|/\.gnupg/|/\.kube/config$|/\.docker/config\.json$`)

// IsFile reports whether a file's name suggests that the whole file is a secret.
func IsFile(path string) bool {
	if declaresFile(SecretsVariable, path) || IsPublic(path) {
		return !IsPublic(path)
	}
	name, ext := filepath.Base(path), filepath.Ext(path)
	if slices.Contains(strings.Fields(".key .p12 .pfx .jks .keystore .keytab .env .envrc .netrc .pgpass .npmrc .pypirc .htpasswd"), ext) || secretPath.MatchString(path) {
		return true
	}
	return !isCode(path) && (IsName(name) || IsName(strings.TrimSuffix(name, ext)) || strings.HasPrefix(name, ".env.") || strings.HasSuffix(name, "keyfile"))
}

// isCode reports whether a file is the source of a program, in which a bare word is not a value.
func isCode(path string) bool {
	return slices.Contains([]string{".py", ".pyc", ".js", ".mjs", ".ts", ".go", ".rb", ".lua", ".java", ".rs", ".c", ".h", ".php", ".sql", ".cjs", ".jsx", ".tsx", ".pl", ".pm", ".t", ".cc", ".cpp"}, filepath.Ext(path))
}

// umask is read before the program creates any file, since reading it changes it for a moment.
var umask = func() int {
	mask := syscall.Umask(0o077)
	syscall.Umask(mask)
	return mask
}()

// IsPrivate reports whether only its owner may read a file that is not a program. That means
// nothing if the umask makes all files so.
func IsPrivate(path string, mode fs.FileMode) bool {
	return mode&0o144 == 0 && umask&0o044 != 0o044 && !isCode(path) && !IsPublic(path)
}

// InFile reports whether a file has one of the set's secrets, or seems to have another. In the
// source of a program, a default such as password="postgres" does not count.
func (s Set) InFile(path, content string) bool {
	if IsPublic(path) {
		return false
	} else if IsFile(path) || strings.Contains(content, "kind: Secret") && isText(content) {
		return true
	}
	all := slices.Clone(s)
	if isText(content) {
		all.Scan(path, content)
	}
	return slices.ContainsFunc(find(all.forms(), content, plainWord), func(found span) bool {
		return found.form.strength != weak || !isSource(path, content) && isText(content)
	})
}

// InLargeFile reports whether a file of any size has one of the set's distinctive values, or cannot
// be read. A plain word does not count, since a large program has most of those.
func (s Set) InLargeFile(path string) bool {
	const block = 64 << 10
	forms := slices.DeleteFunc(s.forms(), func(f form) bool { return f.strength != distinctive })
	if len(forms) == 0 {
		return false
	}
	file, err := os.Open(path)
	if err != nil {
		return true
	}
	defer file.Close()
	buffer := make([]byte, block+len(forms[0].text)) // blocks overlap by the longest
	for at := int64(0); err == nil; at += block {
		var n int
		n, err = file.ReadAt(buffer, at)
		if slices.ContainsFunc(forms, func(f form) bool { return bytes.Contains(buffer[:n], []byte(f.text)) }) {
			return true
		}
	}
	return !errors.Is(err, io.EOF)
}

// isText reports whether some content is text, in UTF-8 or in an older encoding.
func isText(content string) bool {
	return !strings.Contains(content, "\x00") || utf8.ValidString(content)
}

var (
	// settingLine matches a line with a setting: all before its value, its name, and its value.
	settingLine = regexp.MustCompile(`^(\s*(?:export )?"?([A-Za-z_][\w.-]*)"?(?:\s*=\s*|:\s+))([^=\s].*?),?\s*$`)
	// frameLine matches the lines between settings, such as the heading of a section.
	frameLine = regexp.MustCompile(`^\s*(\[[\w ."/-]+\]|"?[\w.-]+"?:( \{)?|[A-Z_]+=|[{}],?|---)?\s*$`)
	// loginLine matches the password in a line of .netrc or .pgpass.
	loginLine = regexp.MustCompile(`(?:\bpassword\s+|^(?:[^:\s]*:){4})(\S+)`)
)

// OfFile returns the secrets in a file, as a program that has read it might print them.
func OfFile(path, content string, mode fs.FileMode) (s Set) {
	if !isText(content) || IsPublic(path) {
		return nil
	}
	if s.Scan(path, content); isCode(path) && !IsFile(path) { // in which token = "number" is not a secret
		return slices.DeleteFunc(s, func(one Secret) bool { return strengthOf(one.Value) != distinctive })
	}
	named := IsFile(path)
	if words := strings.Fields(content); named && len(words) == 1 && !settingLine.MatchString(words[0]) && !loginLine.MatchString(words[0]) {
		s.Add(path, words[0])
	}
	for line := range strings.Lines(content) {
		if !named && !IsPrivate(path, mode) || len(s) >= maxScanned {
			break
		}
		name, value := "", strings.TrimSpace(line)
		if m := settingLine.FindStringSubmatch(line); m != nil {
			name, value = m[2], strings.Trim(m[3], `"'`)
		} else if m := loginLine.FindStringSubmatch(line); m != nil {
			name, value = "password", m[1]
		}
		if IsPlain(name, value) {
			continue
		}
		if Is(name, value) || isUnusual(value) && (name != "" || !strings.Contains(value, " ") && !frameLine.MatchString(value)) {
			s.Add(name, value)
		}
		words := generatedIn(value)
		if named && name == "" && !commentOut.MatchString(line) {
			words = append(words, fieldsOfAccount(value)...)
		}
		for _, word := range words {
			if len(s) < maxScanned {
				s.Add(name, word)
			}
		}
	}
	return s
}

// fieldsOfAccount returns the fields that may be the password in a line of a table of accounts.
func fieldsOfAccount(line string) []string {
	const shortest = 8
	fields := strings.FieldsFunc(line, func(c rune) bool { return c == ':' || unicode.IsSpace(c) })
	if len(fields) > maxJoined || sentence.MatchString(line) {
		return nil
	}
	fields = lists.Map(fields, func(field string) string { return strings.Trim(field, `"'`) })
	return lists.Filter(fields, func(field string) bool {
		return len(field) >= shortest && (isPasswordLike(field) || onlyLettersOrDigits.MatchString(field) && len(fields) > 1)
	})
}

// StandIn returns what a replay uses in place of a value of some length that it lacks. A program
// that does not examine the value then makes the same calls with the same addresses.
func StandIn(length int) string { return strings.Repeat("x", length) }

// StandInFile returns a small file of settings with a [StandIn] for each comment, and for each
// value other than a switch or a digit. In a source file, it replaces only what may be a secret. It
// returns "" for any other file.
func (s Set) StandInFile(path, content string) string {
	const maxSize = 16 << 10
	if isSource(path, content) && !IsFile(path) {
		return s.standInSource(path, content)
	}
	if len(content) > maxSize {
		return ""
	}
	lines := strings.Split(content, "\n")
	for i, line := range lines {
		switch m := settingLine.FindStringSubmatch(line); {
		case commentOut.MatchString(line):
			marker := commentOut.FindStringSubmatchIndex(line)[3]
			lines[i] = line[:marker] + StandIn(len(line)-marker)
		case m != nil:
			if value := m[3]; IsName(m[2]) || len(value) > 1 && !switchValue.MatchString(value) {
				lines[i] = m[1] + quotedStandIn(value) + line[len(m[1])+len(value):]
			}
		case !frameLine.MatchString(line):
			return ""
		}
	}
	content = strings.Join(lines, "\n")
	if s.In(content) || slices.ContainsFunc(generatedIn(content), func(word string) bool { return word != StandIn(len(word)) }) {
		return "" // a name or a heading has a secret
	}
	return content
}

// quotedStandIn returns the [StandIn] for a value, within the same quotes if it has any.
func quotedStandIn(value string) string {
	if quote := value[:1]; len(value) > 1 && strings.Contains(`"'`, quote) && strings.HasSuffix(value, quote) {
		return quote + StandIn(len(value)-2) + quote
	}
	return StandIn(len(value))
}
