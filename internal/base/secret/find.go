package secret

import (
	"encoding/csv"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"rift/internal/base/lists"
)

var (
	secretName = regexp.MustCompile(`(PASSWORD|PASSWD|PASSPHRASE|PASSCODE|SECRET|TOKEN|AUTHTOK|CREDENTIAL|COOKIE|APIKEY|MASTERAUTH|BASICAUTH|AUTHORIZATION)S?\d*(_|$)` +
		`|(PASS|PW|.PWD|(^|_)(AUTH|SALT|CREDS?|PSK))_?\d*$|^(PASS|PWD)_(DB|DATABASE|ADMIN|ROOT)$|(API|ACCESS|SECRET|PRIVATE|MASTER|LICENSE|ENCRYPT|ENCRYPTION|SIGNING|AUTH|ADMIN|APP|SHARED|JWT|TLS|SSL|ACCOUNT|SUBSCRIPTION)_?KEYS?$`)
	// plainName matches the names of settings that are about a secret at most.
	plainName = regexp.MustCompile(`(^|_)(FILE|PATH|DIR|METHOD|MODE|TYPE|TTL|TIMEOUT|ENABLED?|ENCRYPTION|PLUGIN|POLICY|LENGTH|USER|USERNAME|NAME|DB|DATABASE` +
		`|HOST|HOSTNAME|PORT|VERSION|TAG|IMAGE|TZ|LANG|LEVEL|COUNT|SIZE|LIMIT|RATE|QUERY|PROMPT|SCHEME|FORMAT)$|` +
		`(BY|COM|SUR|TRES|OVER|UNDER|LOW|HIGH|BAND|MULTI|RENDER|ASK|GET|PROXY|CGI|UWSGI|GRPC|MEMCACHED)_?PASS$|^(MAX|MIN)_|(^|_)(ALLOW|RANDOM|SHOW|USE|SKIP|ENABLE|DISABLE)_|CLUSTER_TOKEN$|^(NUM|INITIAL)_TOKENS?$|_NUM_TOKENS$|^(PWD|OLDPWD|HOME)$`)
	// ownerName matches those among them that say whose secret it is, as PASSWORD_DB does.
	ownerName = regexp.MustCompile(`(^|_)(PASSWORD|PASSWD|PASS|PWD)_(\w+_)?(DB|DATABASE|USER|HOST)$|^(SECRET|TOKEN)_(DB|DATABASE)$`)
	// keyName matches the names of keys, and dataKey those among them that are keys of data.
	keyName     = regexp.MustCompile(`._KEY$|(^|_)PAT$|WEBHOOK`)
	dataKey     = regexp.MustCompile(`(PUB|PUBLIC|GPG|CACHE|PRIMARY|FOREIGN|PARTITION|SHARD|SORT|ROW|ROUTING|IDEMPOTENCY|START|END|FIRST|LAST)_KEY$`)
	switchValue = regexp.MustCompile(`(?i)^(true|false|yes|no|on|off|none|null|enabled|disabled)$`)
	pathValue   = regexp.MustCompile(`^(/|(\.{0,2}/[a-z0-9_.-]+)+/?|[\w./-]+\.(key|pem|crt|txt|json))$`)
	// numberValue matches numbers, sizes, durations, versions and addresses.
	numberValue = regexp.MustCompile(`^v?\d{1,6}([.:]\d+)*[a-zA-Z]{0,3}$`)
)

// IsName reports whether a variable, a flag, an option or a header of this name holds a secret.
func IsName(name string) bool {
	isPassword := name == "pwd" || name == "Pwd" // PWD is the working directory
	if name = normalize(name); declares(PublicVariable, name) {
		return false
	}
	return isPassword || declares(SecretsVariable, name) || secretName.MatchString(name) && (!plainName.MatchString(name) || ownerName.MatchString(name))
}

// Is reports whether a setting's value is a secret, judging by its name. Booleans and paths are
// not.
func Is(name, value string) bool {
	if declares(PublicVariable, normalize(name)) || declares(SecretsVariable, normalize(name)) {
		return IsName(name) && value != ""
	}
	named := IsName(name) || isKeyName(normalize(name)) && isGenerated(value)
	return named && value != "" && !switchValue.MatchString(value) && !pathValue.MatchString(value)
}

// isKeyName reports whether a setting holds a secret if its value looks random.
func isKeyName(name string) bool { return keyName.MatchString(name) && !dataKey.MatchString(name) }

// IsPlain reports whether a setting is clearly not a secret, such as a port or a user name.
func IsPlain(name, value string) bool {
	return !Is(name, value) && (plainName.MatchString(normalize(name)) || switchValue.MatchString(value) || pathValue.MatchString(value) || numberValue.MatchString(value))
}

var (
	privateKey = regexp.MustCompile(`(?s)-----BEGIN [A-Z ]*PRIVATE KEY(?: BLOCK)?-----.*?-----END [A-Z ]*PRIVATE KEY(?: BLOCK)?-----`)
	commentOut = regexp.MustCompile(`(?m)^[ \t]*(#|//|;|-- ).*$`)
	// directive matches a line that looks like a comment, but is for a preprocessor.
	directive = regexp.MustCompile(`^[ \t]*#(![a-z]|define\s)`)
	// account matches a user's name with a password, in a flag or a variable.
	account = regexp.MustCompile(`(?i)(?:(?:^|\s)-u[ =]|--[\w-]*user |(?:user(?:name|info)?|login|account)=)["']?[A-Za-z][\w.@-]*:([^\s"'/][^\s"']*)`)
	// Each of these matches a password or a token that has no name, but a well-known place.
	credentials = []*regexp.Regexp{
		regexp.MustCompile(`://[^/\s:@]*:([^/\s@]+)@`),
		regexp.MustCompile(`\b(?:Bearer|Basic) ([\w.~+/-]{8,}=*)`),
		regexp.MustCompile(`(?i)\bauthorization["']?[ \t]*[=:][ \t]*["']?(?:bearer|basic|token|apikey)[ \t]+([\w.~+/-]+=*)`),
		regexp.MustCompile(`\bhttps?://([\w-]{20,})(?::[\w-]*)?@`),
		regexp.MustCompile(`\w:([^\s:@]+)@(?:tcp|unix)\(`),
		regexp.MustCompile(`\bcurl\b[^\n|;&]*\s(?:-u|--user)\s+["']?[^\s:"']+:([^\s"']+)`),
		regexp.MustCompile(`\b(?:redis|valkey)-cli\b[^\n|;&]*\s-a\s+["']?([^\s"']+)`),
		regexp.MustCompile(`\b(?:mysql|mariadb)[\w-]*(?:\s[^\n|;&]*?)?\s-p["']?([^\s"'-][^\s"']*)`),
		regexp.MustCompile(`\b(?:sshpass|mongo(?:sh|dump|restore)?|cqlsh|login)\s(?:[^\n|;&]*?\s)??-p\s*["']?([^\s"'-][^\s"']*)`),
		regexp.MustCompile(`\b(?:(?:sqlcmd|mosquitto_\w+)\b[^\n|;&]*\s-P|ldap\w+\b[^\n|;&]*\s-w)\s+["']?([^\s"']+)`),
		regexp.MustCompile(`;\s*PWD=([^\s;"']+)`),
		regexp.MustCompile(`(?i)\bidentified (?:with \w+ )?by[ \t]+'([^'\n]+)'`),
		regexp.MustCompile(`(?:jdbc:oracle:\w+:|\bsqlplus\s+)\w+/([^\s@]+)@`),
		regexp.MustCompile(`(?m)\buser\s+\S+\s+on\s[^\n]*?>(\S+)`),
	}
	// keyInURL matches what a URL has in place of a user with a password.
	keyInURL = regexp.MustCompile(`\bhttps?://([\w-]{8,}):?@`)
	// issued matches the tokens of well-known services, and JSON Web Tokens.
	issued = regexp.MustCompile(`\b(?:(?:` + strings.Join(issuedPrefixes, "|") + `)[\w-]{12,}|eyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]{8,})`)
)

var (
	issuedPrefixes = strings.Fields("ghp_ gho_ ghs_ ghu_ ghr_ github_pat_ glpat- xoxb- xoxp- sk_live_ sk_test_ rk_live_ sk- whsec_ npm_ pypi- AKIA AIza")
	// hints has a lowercase part of whatever Scan can find within a line.
	hints = strings.Fields("pass secret token credential cookie key auth pw salt pat webhook identified @ bearer basic curl -cli mysql mariadb user eyj " +
		"cred psk login account -u mongo cqlsh sqlcmd mosquitto ldap " +
		strings.ToLower(strings.Join(issuedPrefixes, " ")))
)

// hasHint reports quickly whether a text may have a secret, or the name of one.
func hasHint(text string) bool {
	lower := strings.ToLower(text)
	return slices.ContainsFunc(hints, func(hint string) bool { return strings.Contains(lower, hint) }) || os.Getenv(SecretsVariable) != ""
}

// isComment reports whether a line is a comment in the usual formats.
func isComment(line string) bool {
	line = line[:min(len(line), maxLine)]
	return commentOut.MatchString(line) && !directive.MatchString(line)
}

// isFormer reports whether a password in a comment is probably a real one. Most are examples.
func isFormer(value string) bool {
	return !isProse(value) && (isGenerated(value) || isPasswordLike(value) && !madeUp.MatchString(value) && !strings.ContainsAny(value, "<>[]`"))
}

// maxScanned limits the secrets that are taken from one text, since each slows down all redaction.
const maxScanned = 500

// Scan adds the secrets in a command or in the text of a file: private keys, well-known kinds of
// token, passwords in URLs, and the values of settings whose names say so. Source is the name of
// the file or the field.
func (s *Set) Scan(source, text string) {
	for _, key := range privateKey.FindAllString(text, -1) {
		s.Add(filepath.Base(source), key)
	}
	text = placeholder.ReplaceAllLiteralString(text, "${}")
	var active, unquoted, comments strings.Builder
	for line := range strings.Lines(text) {
		switch {
		case !hasHint(line):
		case isComment(line):
			comments.WriteString(line)
		default:
			active.WriteString(line)
			if plain := unquoteWords(line); plain != line && !isCode(source) {
				unquoted.WriteString(plain)
			}
		}
	}
	named := scanSettings(source, text)
	if filepath.Ext(source) == ".csv" {
		named = append(scanColumns(text), named...)
	}
	former := lists.Filter(scanUnnamed(source, comments.String()), func(one Secret) bool { return isFormer(one.Value) })
	limit := len(*s) + maxScanned
	for _, one := range slices.Concat(named, scanUnnamed(source, active.String()), former, scanUnnamed(source, unquoted.String())) {
		if len(*s) < limit {
			s.Add(one.Name, one.Value)
		}
	}
}

var (
	quotedWord = regexp.MustCompile(`(^|\s)["']([\w./-]+)["']`)
	quotedFlag = regexp.MustCompile(`(^|\s)(["'])([\w.-]+=|-p)([^\s"']+["'])`)
)

// unquoteWords returns a line of a script with the same meaning, but without quotes around names
// and flags: 'mysql' '-pa;b' becomes mysql -p'a;b'.
func unquoteWords(line string) string {
	if !strings.ContainsAny(line, `"'`) {
		return line
	}
	return quotedFlag.ReplaceAllString(quotedWord.ReplaceAllString(line, "$1$2"), "$1$3$2$4")
}

// ScanArgs is like [Set.Scan] for the arguments of a command.
func (s *Set) ScanArgs(args []string) {
	for i, arg := range args {
		name, value, joined := strings.Cut(arg, "=")
		if !joined && strings.HasPrefix(arg, "-") && i+1 < len(args) && !strings.HasPrefix(args[i+1], "-") {
			value = args[i+1]
		}
		isScript := !strings.HasPrefix(arg, "-") && strings.ContainsAny(arg, " \n")
		if !isScript && Is(name, value) {
			s.Add(name, Credential(value))
		}
	}
	s.Scan("key", strings.Join(args, " "))
}

// scanUnnamed returns the secrets that are recognized by their place or their form. They may
// repeat.
func scanUnnamed(source, text string) (found []Secret) {
	add := func(name, value string) {
		if isValue(source, name, value) {
			found = append(found, Secret{Name: name, Value: value})
		}
	}
	// In a script, an operator may end a word, or be part of one that is in quotes.
	addWord := func(word string) {
		const operators = ";&|)"
		add("password", strings.TrimRight(word, operators))
		if end := strings.IndexAny(word, operators); end >= 0 && strengthOf(word[:end]) != weak {
			add("password", word[:end])
		}
	}
	for _, pattern := range credentials {
		for _, m := range pattern.FindAllStringSubmatch(text, -1) {
			addWord(m[1])
		}
	}
	for _, m := range account.FindAllStringSubmatch(text, -1) {
		if user := strings.TrimSuffix(m[0], ":"+m[1]); !strings.HasSuffix(user, m[1]) && !groupName.MatchString(m[1]) {
			addWord(m[1])
		}
	}
	for _, m := range keyInURL.FindAllStringSubmatch(text, -1) {
		if !madeUp.MatchString(m[1]) && !strings.Contains(strings.ToLower(m[1]), "user") {
			add("token", m[1])
		}
	}
	for _, token := range issued.FindAllString(text, -1) {
		if isGenerated(token) {
			add("token", token)
		}
	}
	return found
}

// isValue reports whether a file has a secret as the value of a setting, and not a reference to one
// or a test's invention.
func isValue(source, name, value string) bool {
	isInvented := isCode(source) && isWords(value) && madeUp.MatchString(value)
	return Is(name, value) && !variable.MatchString(value) && !isInvented
}

// groupName matches what follows a user's name when that is the owner of a process.
var groupName = regexp.MustCompile(`^(\d{1,5}|root|users|nogroup|staff|wheel|docker)$`)

// scanColumns returns the secrets in a table with a header.
func scanColumns(text string) (found []Secret) {
	rows, _ := csv.NewReader(strings.NewReader(text)).ReadAll() // then it is no table
	for i := 1; i < min(len(rows), maxScanned); i++ {
		for column, value := range rows[i] {
			if Is(rows[0][column], value) {
				found = append(found, Secret{Name: rows[0][column], Value: value})
			}
		}
	}
	return found
}

var scheme = regexp.MustCompile(`(?i)^(bearer|basic|token|apikey)(\s+|$)`)

// Credential returns the value of an authorization header without its scheme.
func Credential(header string) string { return scheme.ReplaceAllString(header, "") }

// In reports whether some content has one of the set's distinctive values.
func (s Set) In(content string) bool {
	return slices.ContainsFunc(find(s.forms(), content, plainWord), func(found span) bool { return found.form.strength != weak })
}
