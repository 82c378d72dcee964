package commands

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/base/secret"
)

// These tests run rift as a process, since it adds a command's secrets to its environment. Each of
// their secrets has "hush" and a digit in it.

func checkNoSecrets(t *testing.T, store string) {
	t.Helper()
	planted, files := regexp.MustCompile(`hush\d\w*`), 0
	err := filepath.WalkDir(store, func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			if files++; planted.MatchString(e2e.Read(t, path)) {
				t.Errorf("%s has %q", path, planted.FindAllString(e2e.Read(t, path), 5))
			}
		}
		return err
	})
	if err != nil || files == 0 {
		t.Errorf("%s has %d files (%v)", store, files, err)
	}
}

func TestASoakStoresNoSecretOfItsCommand(t *testing.T) {
	need.Full(t)
	store := e2e.InProject(t, map[string]string{
		".env": "SMTP_LOGIN=hush1dotenv\n", "settings": "header = Authorization: token hush2header\n",
		"tool.yaml": `command: [sh, -c, 'cat .env settings; env; echo "$@"; echo >f && echo done $LONG', sh, --passphrase, hush3;argument]`,
	})
	for name, value := range map[string]string{
		"QUEUE": "amqp://me:hush4url@mq", "WIDGET": "hush5unnamed", "GOFLAGS": "-ldflags=-X=main.k=hush5unnamed", "LONG": strings.Repeat("hush6long", 40),
	} {
		t.Setenv(name, value)
	}
	const check = `echo --token hush7check; test -s f || ! grep ^done`
	e2e.Expect(t, e2e.ExitInvalid, "done ****", soakOf(store, "--name", "red", "--runs", "3", "--check", check, "tool.yaml")...)
	e2e.Expect(t, e2e.ExitValid, "", soakOf(store, "--name", "green", "--runs", "1", "--", "echo", "--api-key=hush8green")...)
	resume := []string{"soak", "--store", store, "--name", "green", "--resume", "--runs", "2"}
	e2e.Expect(t, e2e.ExitUsage, "set $RIFT_SECRET_ARG_API_KEY", resume...)
	e2e.Expect(t, e2e.ExitValid, "2 schedules", append(resume, "--", "echo", "--api-key=hush8green")...)
	checkNoSecrets(t, store)
}

func TestAReplayNeedsOnlyTheSecretsThatItsFailureDependsOn(t *testing.T) {
	need.Full(t)
	store := e2e.InProject(t, map[string]string{})
	for name, mode := range map[string]fs.FileMode{".env": 0o644, "own": 0o600, "shared": 0o640} {
		content := map[string]string{".env": "export DB_PASSWORD='hush1file'\n", "own": "pin=4711\n", "shared": "colour=red\n"}[name]
		if err := os.WriteFile(name, []byte(content), mode); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("API_TOKEN", "hush2"+strings.Repeat("z", 500))
	t.Setenv("FLAVOUR", "sour")
	t.Setenv(secret.SecretsVariable, "FLAVOUR")
	e2e.Expect(t, e2e.ExitInvalid, "", "sim", "--store", store, "--", "sh", "-c", `. ./.env; . ./own; . ./shared; env test ${FLAVOUR#s} != our`, "sh", "--password", "hush3flag")
	dir, _ := filepath.EvalSymlinks(filepath.Join(store, "latest"))
	for _, name := range []string{".env", "own", "shared"} {
		copies, _ := filepath.Glob(filepath.Join(dir, history.ProgramsDir, "*-"+name))
		if saved := name == "shared" || name == "own" && !secret.IsPrivate(name, 0o600); saved != (len(copies) == 1) {
			t.Errorf("the copies of %s are %q", name, copies)
		} else if info, err := os.Stat(strings.Join(copies, "")); err == nil && info.Mode()&0o004 != 0 {
			t.Errorf("anyone may read the copy of %s", name)
		}
		if err := os.Remove(name); err != nil {
			t.Fatal(err)
		}
	}
	replay := []string{"replay", "--store", store, dir}
	t.Setenv("API_TOKEN", "hush4other")
	e2e.Match(t, e2e.ExitInvalid, replay, `byte-identical; reproduced`, `different: API_TOKEN, RIFT_SECRET_ARG_PASSWORD\.`)
	t.Setenv("FLAVOUR", "")
	e2e.Match(t, e2e.ExitFailed, replay, `(?s)did not occur.*different: API_TOKEN, FLAVOUR`)
	checkNoSecrets(t, store)
}

func TestMaskingKeepsTheResultsOfTests(t *testing.T) {
	store := e2e.InProject(t, map[string]string{})
	t.Setenv("A_PASSWORD", "FAILED")
	t.Setenv("B_PASSWORD", "checkout")
	const script = `echo running 2 tests; echo test cart::add ... ok; echo test cart::$B_PASSWORD ... $A_PASSWORD; echo sent $B_PASSWORD`
	e2e.Expect(t, e2e.ExitInvalid, "cart::checkout failed", "sim", "--store", store, "--", "sh", "-c", script)
	if log := e2e.Read(t, filepath.Join(store, "latest", history.NodesDir, history.CommandLog)); !strings.HasSuffix(log, "sent ********\n") {
		t.Errorf("the log is\n%s", log)
	}
}

func TestAStoreMayPrintTheSecretsOfItsFiles(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := e2e.TutorialStore(t, "\nclass ", "\nprint('refused', open(__file__[:-2] + 'conf').read().split()[1], flush=True)\nclass ", "\nport:", "\nfatal: ['refused \\w+$']\nport:")
	if err := os.WriteFile(filepath.Join(filepath.Dir(file), "kv.conf"), []byte("password: hush1store\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	store := t.TempDir()
	e2e.Expect(t, e2e.ExitInvalid, "refused aaaa0aaaaa", "sim", file, "--time", "1s", "--seed", "1", "--store", store)
	checkNoSecrets(t, store)
}
