package secret

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOfFile(t *testing.T) {
	for _, c := range []struct{ path, content, want string }{
		{".env", "PORT=80\nSTAGE=production\nMAILER='s3nd-it!'\n", "s3nd-it!"},
		{".netrc", "machine db login me password swordfish\n", "swordfish"},
		{".pgpass", "db:5432:*:me:swordfish\n", "swordfish"},
		{"/run/secrets/db", "swordfish\n", "swordfish"},
		{"app.ini", "name = caf\xe9\npassword = swordfish\n", "swordfish"},
		{"lexer.py", `token = "number"`, ""},
		{"expected.txt", "--- PASS: TestLogin (0.00s)\n", ""},
	} {
		if got := strings.Join(OfFile(c.path, c.content, 0o644).Values(), "|"); got != c.want {
			t.Errorf("%s: got %q, want %q", c.path, got, c.want)
		}
	}
}

func TestAStandInHasOnlyTheNamesOfSettings(t *testing.T) {
	for content, want := range map[string]string{
		"# was abc\n[db]\nexport A=\"b c\"\n  pin: 4711\ndebug = true\n": "#xxxxxxxx\n[db]\nexport A=\"xxx\"\n  pin: xxxx\ndebug = true\n",
		"swordfish\n": "", "c3dvcmQ=\n": "", "me:swordfish\n": "", "q8Zr2LmX0pTb: admin\n": "",
	} {
		if got := Of().StandInFile("settings", content); got != want {
			t.Errorf("%q: got %q, want %q", content, got, want)
		}
	}
}

func TestASecretIsFoundAcrossTheBlocksOfAFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "large")
	if err := os.WriteFile(path, append(make([]byte, 1<<20-3), "t0ken-9"...), 0o644); err != nil {
		t.Fatal(err)
	}
	if with, without := Of("t0ken-9").InLargeFile(path), Of("t0ken-8").InLargeFile(path); !with || without {
		t.Errorf("got %t for its secret, and %t for another", with, without)
	}
}

func TestOrdinarySettingsOfAFileAreNotCertainSecrets(t *testing.T) {
	const settings = "auth: required\npassword: swordfish\ndb_password: postgres\ntoken: testtoken\nmaps_key: q8Zr2LmX0pTb\n"
	if got := strings.Join(OfFile("kv.conf", settings, 0o644).Certain().Values(), " "); got != "swordfish q8Zr2LmX0pTb" {
		t.Errorf("got %q", got)
	}
}
