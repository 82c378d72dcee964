package harness

import (
	"math/rand/v2"
	"strings"
	"testing"

	"rift/internal/base/secret"
	"rift/internal/base/secret/secrettest"
)

func TestACommandLineHasNoSecrets(t *testing.T) {
	l := Launch{
		Program: "/opt/store/kv", Env: []string{"DB_PASSWORD=postgres", "EMPTY=", "URL=db://u:hunter2hunter2@n1", "MODE=a b"},
		Args: []string{"--requirepass", "abc123", "--api-token=xyz", "--password-file", "/p", "--motd", "it's hunter2hunter2"},
	}
	const want = `DB_PASSWORD='********' URL='db://u:**************@n1' MODE='a b' ` +
		`kv --requirepass '******' '--api-token=***' --password-file /p --motd 'it'\''s **************'`
	if got := commandLine(l, secret.Of("hunter2hunter2")); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

// A script is one argument, in which anything may come before and after a secret.
func TestACommandLineHasNoSecretOfAGeneratedScript(t *testing.T) {
	for seed := range uint64(500) {
		g := secrettest.New(rand.New(rand.NewPCG(seed, 0)))
		known := g.Value()
		l := Launch{Args: []string{"-c", g.Command() + " " + known + "\n" + g.Command()}, Env: []string{"MOTD=" + strings.Join(g.Values, " ")}}
		if found := g.In(commandLine(l, secret.Of(known))); found != "" {
			t.Errorf("seed %d: %s", seed, found)
		}
	}
}
