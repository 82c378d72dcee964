package secret

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rift/harness/need"
)

func writeSource(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "a.py")
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestAnEditedSourceSuppliesOnlyItsSecrets(t *testing.T) {
	const old = "x = 1\nlogin(password=\"s3nd-it!\")\nSIGN = 'q8Zr2LmX0pTb'\n"
	standIn := Of().StandInFile("a.py", old)
	if want := "x = 1\nlogin(password=\"xxxxxxxx\")\nSIGN = 'xxxxxxxxxxxx'\n"; standIn != want {
		t.Fatalf("got %q", standIn)
	}
	for now, want := range map[string]string{old: old, "import os\ny" + old[1:]: old, "x = 2\n": standIn} {
		if got := Restore("a.py", standIn, now); got != want {
			t.Errorf("%q: got %q, want %q", now, got, want)
		}
	}
}

func TestAWordOfTheProgramIsMaskedOnlyAsAPassword(t *testing.T) {
	for source, want := range map[string]string{
		"import oauth2client":         "oauth2client: password=************",
		`login("me", "oauth2client")`: "************: password=************",
	} {
		if got := Of("oauth2client").Beside([]string{writeSource(t, source)}).Redactor().Text("oauth2client: password=oauth2client"); got != want {
			t.Errorf("%s: got %q", source, got)
		}
	}
}

func TestOnlyWhatGitHasIsCommitted(t *testing.T) {
	const content = `password = "s3nd-it!"`
	path := writeSource(t, content)
	check := func(when, content string, want bool) {
		if IsCommitted(path, content) != want {
			t.Errorf("%s: want %t", when, want)
		}
	}
	check("without a repository", content, false)
	for _, args := range [][]string{{"init"}, {"add", "."}} {
		if out, err := exec.CommandContext(t.Context(), need.Program(t, "git"), append([]string{"-C", filepath.Dir(path)}, args...)...).CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	check("as tracked", content, true)
	check("after an edit", content+"\n", false)
	t.Setenv("DB_PASSWORD", "s3nd-it!")
	check("with a real password", content, false)
}

func TestDeclaredFiles(t *testing.T) {
	t.Setenv(SecretsVariable, "*.lic,./conf/prod.py, vault/")
	t.Setenv(PublicVariable, "testdata/")
	for path, want := range map[string]bool{
		"/p/a.lic": true, "/p/conf/prod.py": true, "/p/vault/a/b": true, "/p/server.key": true, "/p/prod.py": false, "/p/testdata/server.key": false,
	} {
		if got := Of().InFile(path, "text"); got != want {
			t.Errorf("%s: got %t", path, got)
		}
	}
}

func TestDefinitionsInManyLanguages(t *testing.T) {
	for path, content := range map[string]string{
		"a.py": `DB_PASSWORD: str = "@"`, "b.py": `os.environ.get("DB_PASSWORD", "@")`, "c.py": "API_TOKEN = (\n  '@'\n)",
		"Makefile": "DB_PASSWORD ?= @", "a.sh": "export A=${DB_PASSWORD:-@}", "a.js": `process.env.DB_PASSWORD || "@"`,
		"a.rs": `const API_TOKEN: &str = "@"`, "a.go": `var dbPassword string = "@"`, "a.c": `#define DB_PASSWORD "@"`, "b.c": `char password[] = "@"`,
		"CMakeLists.txt": `set(DB_PASSWORD "@")`, "a.json": `{"api_keys": ["@"]}`, "a.csv": "name,password\nme,@\n",
	} {
		const value = "q8Zr2LmX0pTb"
		if content = strings.Replace(content, "@", value, 1); !Of().InFile(path, content) || strings.Contains(Of().StandInFile(path, content), value) {
			t.Errorf("%s is stored with %s", path, content)
		}
	}
}
