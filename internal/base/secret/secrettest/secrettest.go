// Package secrettest generates commands and settings with secrets that Rift must recognize, and
// looks for those secrets in what it stores.
package secrettest

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"strings"
)

// A Generator generates text with a new secret each time.
type Generator struct {
	Values []string // the secrets so far

	random *rand.Rand
}

// New returns a generator whose choices come from random.
func New(random *rand.Rand) *Generator { return &Generator{random: random} }

func (g *Generator) pick(choices ...string) string { return choices[g.random.IntN(len(choices))] }

// Value returns a new secret, which looks random or like a word. It needs no quotes in a script.
func (g *Generator) Value() string {
	var word, token string
	for range 5 {
		word += g.pick("b", "d", "g", "l", "m", "n", "r", "v", "z") + g.pick("a", "e", "i", "o", "u")
		token += fmt.Sprintf("%c%c%d", 'A'+g.random.IntN(26), 'a'+g.random.IntN(26), g.random.IntN(10))
	}
	value := g.pick(token, token[:6]+"-"+token[6:], word, word+"42", word[:4]+"-"+word[4:])
	g.Values = append(g.Values, value)
	return value
}

// commands pass a secret in ways that docs/reference/secrets.md lists. Spaces separate their words.
var commands = []string{
	"kv --requirepass %s", "kv --password=%s", "kv -token %s", "env DB_PASSWORD=%s kv", "java -Dkv.secret=%s",
	"psql postgres://kv:%s@db/kv", "curl https://%s@host/path", "curl -u root:%s", "etcdctl --user root:%s",
	"mysql -p%s", "mysql -h db -p%s", "redis-cli -a %s", "sshpass -p %s",
}

// Command returns a line of a script with a new secret. Its words are quoted at random, and others
// may follow them.
func (g *Generator) Command() string {
	line := fmt.Sprintf(g.pick(commands...), g.Value()) + g.pick("", " --listen=0.0.0.0", " --listen 0.0.0.0", " a=b")
	words := strings.Fields(line)
	for i, word := range words {
		quote := g.pick("", "", `"`, "'")
		words[i] = quote + word + quote
	}
	return strings.Join(words, " ") + g.pick("", "", "; true", ";true", "&&true", "|cat")
}

// Setting returns a line of a configuration file with a new secret.
func (g *Generator) Setting() string {
	return fmt.Sprintf(g.pick("password: %s", "auth_token = %s", "requirepass %s", `"secret": "%s",`, "url=amqp://kv:%s@queue"), g.Value())
}

// In returns the surroundings of a secret that occurs in a text, plain or in Base64, or else "".
func (g *Generator) In(text string) string {
	const context = 60
	for _, value := range g.Values {
		for _, form := range []string{value, base64.StdEncoding.EncodeToString([]byte(value))} {
			if i := strings.Index(text, form); i >= 0 {
				return fmt.Sprintf("%s in %q", value, text[max(0, i-context):min(len(text), i+len(form)+context)])
			}
		}
	}
	return ""
}
