package secret

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

var (
	secretName = regexp.MustCompile(`(PASSWORD|PASSWD|PASSPHRASE|SECRET|TOKEN|CREDENTIAL|COOKIE|APIKEY|REQUIREPASS|MASTERAUTH|AUTHORIZATION)S?(_|$)` +
		`|(^|_)(PASS|PW|AUTH|SALT)$|._PWD$|(API|ACCESS|SECRET|PRIVATE|MASTER|LICENSE|ENCRYPT|ENCRYPTION|SIGNING|AUTH|ADMIN|APP|SHARED|JWT|TLS|SSL|ACCOUNT|SUBSCRIPTION)_?KEY$`)
	// plainName matches the names of settings that are about a secret at most.
	plainName = regexp.MustCompile(`(^|_)(FILE|PATH|DIR|METHOD|MODE|TYPE|TTL|TIMEOUT|ENABLED?|ENCRYPTION|PLUGIN|POLICY|LENGTH|USER|USERNAME|NAME|DB|DATABASE` +
		`|HOST|HOSTNAME|PORT|VERSION|TAG|IMAGE|TZ|LANG|LEVEL)$|(^|_)(ALLOW|RANDOM|SHOW|USE|SKIP|ENABLE|DISABLE)_|CLUSTER_TOKEN$|^(NUM|INITIAL)_TOKENS?$|_NUM_TOKENS$|^(PWD|HOME)$`)
	switchValue = regexp.MustCompile(`(?i)^(true|false|yes|no|on|off|none|null|enabled|disabled)$`)
	pathValue   = regexp.MustCompile(`^(/|(\.{0,2}/[a-z0-9_.-]+)+/?|[\w./-]+\.(key|pem|crt|txt|json))$`)
	// numberValue matches numbers, sizes, durations, versions and addresses.
	numberValue = regexp.MustCompile(`^v?\d{1,6}([.:]\d+)*[a-zA-Z]{0,3}$`)
)

// IsName reports whether a variable, a flag, an option or a header of this name holds a secret.
func IsName(name string) bool {
	name = normalize(name)
	return secretName.MatchString(name) && !plainName.MatchString(name)
}

// Is reports whether a setting's value is a secret, judging by its name. Booleans and paths are
// not.
func Is(name, value string) bool {
	return IsName(name) && value != "" && !switchValue.MatchString(value) && !pathValue.MatchString(value)
}

// IsPlain reports whether a setting is clearly not a secret, such as a port or a user name.
func IsPlain(name, value string) bool {
	return !Is(name, value) && (plainName.MatchString(normalize(name)) || switchValue.MatchString(value) || pathValue.MatchString(value) || numberValue.MatchString(value))
}

// IsFile reports whether a file's name suggests that the whole file is a secret.
func IsFile(path string) bool {
	name, ext := filepath.Base(path), filepath.Ext(path)
	if slices.Contains([]string{".key", ".p12", ".pfx", ".jks", ".keystore", ".keytab", ".env", ".netrc", ".pgpass", ".npmrc", ".htpasswd"}, ext) {
		return true
	}
	return !isCode(path) && (IsName(name) || IsName(strings.TrimSuffix(name, ext)) || strings.HasPrefix(name, ".env.") || strings.HasSuffix(name, "keyfile"))
}

// isCode reports whether a file is the source of a program, in which a bare word is not a value.
func isCode(path string) bool {
	return slices.Contains([]string{".py", ".js", ".mjs", ".ts", ".go", ".rb", ".lua", ".java", ".rs", ".c", ".h", ".php", ".sql"}, filepath.Ext(path))
}

const (
	word   = `([A-Za-z][\w.-]*)`
	quoted = `"([^"\n]+)"|'([^'\n]+)'`
	bare   = `([^\s"'$(){}\[\]<>|&;,*=-][^\s"'(){}\[\]<>|&;,]*)(?:$|[\s"'&;,}])`
	value  = `(?:` + quoted + `|` + bare + `)`
)

var (
	privateKey = regexp.MustCompile(`(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----.*?-----END [A-Z ]*PRIVATE KEY-----`)
	commentOut = regexp.MustCompile(`(?m)^[ \t]*(#|//|;|-- ).*$`)
	variable   = regexp.MustCompile(`^\$[A-Za-z_{(]|\$\{|\$\(|\{\{|\$[A-Z][A-Z_]+\b`)
	// Each of these matches a name and then a value.
	settings = []*regexp.Regexp{
		regexp.MustCompile(word + `["']?[ \t]*[=:][ \t]*` + value),
		regexp.MustCompile(`(?:^|\s)--?` + word + `[ \t]+` + value),
		regexp.MustCompile(`(?im)\b(requirepass|masterauth|sentinel-pass|auth-pass)(?:[ \t]+[\w.-]+)??[ \t]+(?:` + quoted + `|([^\s"'$]\S*?))["']?[ \t\r]*$`),
		regexp.MustCompile(`(?i)\b(password|identified by)[ \t]+'([^'\n]+)'`),
		regexp.MustCompile(`<([\w.-]+)>([^<\s]+)</`),
	}
	// Each of these matches a password or a token.
	credentials = []*regexp.Regexp{
		regexp.MustCompile(`://[^/\s:@]*:([^/\s@]+)@`),
		regexp.MustCompile(`\b(?:Bearer|Basic) ([\w.~+/-]{8,}=*)`),
		regexp.MustCompile(`\bcurl\b[^\n|;&]*\s(?:-u|--user)\s+["']?[^\s:"']+:([^\s"']+)`),
		regexp.MustCompile(`\b(?:redis|valkey)-cli\b[^\n|;&]*\s-a\s+["']?([^\s"']+)`),
		regexp.MustCompile(`\b(?:mysql|mariadb)[\w-]*(?:\s[^\n|;&]*?)?\s-p["']?([^\s"'-][^\s"']*)`),
		regexp.MustCompile(`(?m)\buser\s+\S+\s+on\s[^\n]*?>(\S+)`),
	}
)

// Scan adds the secrets in a command or in the text of a file: private keys, passwords in URLs, and
// the values of settings whose names say so. Source is the name of the file or the field.
func (s *Set) Scan(source, text string) {
	for _, key := range privateKey.FindAllString(text, -1) {
		s.Add(filepath.Base(source), key)
	}
	text = commentOut.ReplaceAllString(text, "")
	for _, pattern := range settings {
		// A setting may begin inside the value of another, as in OPTS="-Dpassword=x".
		for rest := text; ; {
			at := pattern.FindStringSubmatchIndex(rest)
			if at == nil {
				break
			}
			name := rest[at[2]:at[3]]
			for group := 2; 2*group < len(at); group++ {
				if from, to := at[2*group], at[2*group+1]; from >= 0 && (group < 4 || !isCode(source)) {
					s.addSetting(name, rest[from:to])
				}
			}
			rest = rest[at[3]:]
		}
	}
	for _, pattern := range credentials {
		for _, m := range pattern.FindAllStringSubmatch(text, -1) {
			s.addSetting("password", m[1])
		}
	}
}

// addSetting adds a value that was found in a text, unless it only refers to a variable.
func (s *Set) addSetting(name, value string) {
	if strings.EqualFold(name, "identified by") {
		name = "password"
	}
	if value = Credential(value); Is(name, value) && !variable.MatchString(value) {
		s.Add(name, value)
	}
}

var scheme = regexp.MustCompile(`(?i)^(bearer|basic|token|apikey)(\s+|$)`)

// Credential returns the value of an authorization header without its scheme.
func Credential(header string) string { return scheme.ReplaceAllString(header, "") }

// In reports whether some content has one of the set's distinctive values.
func (s Set) In(content string) bool {
	return slices.ContainsFunc(find(s.forms(), content, plainWord), func(found span) bool { return found.form.strength != weak })
}

// InFile reports whether a file has one of the set's secrets, or seems to have another. In the
// source of a program, a default such as password="postgres" does not count.
func (s Set) InFile(path, content string) bool {
	if IsFile(path) || strings.Contains(content, "kind: Secret") {
		return true
	}
	all := slices.Clone(s)
	if utf8.ValidString(content) {
		all.Scan(path, content)
	}
	return slices.ContainsFunc(find(all.forms(), content, plainWord), func(found span) bool {
		return found.form.strength != weak || !isCode(path) && !strings.HasPrefix(content, "#!") && utf8.ValidString(content)
	})
}
