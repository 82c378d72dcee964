package harness

import (
	"testing"

	"rift/internal/base/secret"
)

func TestACommandLineHasNoSecrets(t *testing.T) {
	l := Launch{
		Program: "/opt/store/kv", Env: []string{"DB_PASSWORD=postgres", "EMPTY=", "URL=db://u:hunter2hunter2@n1", "MODE=a b"},
		Args: []string{"--requirepass", "abc123", "--api-token=xyz", "--password-file", "/p", "--motd", "it's hunter2hunter2"},
	}
	const want = `DB_PASSWORD='[redacted]' URL='db://u:**************@n1' MODE='a b' ` +
		`kv --requirepass '[redacted]' '--api-token=[redacted]' --password-file /p --motd 'it'\''s **************'`
	if got := commandLine(l, secret.Of("hunter2hunter2").Redactor()); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
