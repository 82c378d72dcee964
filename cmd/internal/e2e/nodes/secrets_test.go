package nodes

import (
	"bytes"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/need"
	"rift/harness/sim/native"
)

// planted matches the secrets of talkativeStore.
var planted = regexp.MustCompile(`Hush\d\w*`)

// talkativeStore returns the directory of a store that prints its secrets all the time, in pieces.
// They come from its system file, from the environment, from its settings, and from a file beside
// it.
func talkativeStore(t *testing.T) (dir string) {
	t.Helper()
	dir = e2e.Shared(t, "talkative store", func(dir string) {
		e2e.Rebuild(t, filepath.Join(dir, "kv"), "\twhile (!stopping) {\n", `	while (!stopping) {
		char *names[] = {getenv("SETTINGS"), getenv("BESIDE")}, text[1000];
		for (int i = 0, fd, n; i < 2; i++)
			if ((fd = open(names[i], O_RDONLY)) >= 0 && (n = read(fd, text, sizeof text)) > 0)
				write(1, text, n - 8), write(1, text + n - 8, 8), close(fd);
		dprintf(2, "tokens %s and %s\n", getenv("OWN_TOKEN"), getenv("API_TOKEN"));
`)
	})
	for name, text := range map[string]string{
		"beside.conf": "bind_pw Hush1Beside4Zq\n",
		"kv.conf":     "remote_password Hush2Spaced4Zq\n{default_pass, <<\"Hush3Tuple4Zq\">>}.\npassword = \"\"\"Hush4Quoted4Zq\"\"\"\n",
		"kv.yaml": fmt.Sprintf(`program: ./kv
run: [$DATA, log, none]
env: {OWN_TOKEN: Hush5Own4Zq, API_TOKEN: $CI_TOKEN, SETTINGS: $DATA/kv.conf, BESIDE: %s/beside.conf}
files: {$DATA/kv.conf: kv.conf}
port: 8080
nodes: 1
http: {read: {get: /$KEY, headers: {X-Job: $CI_TOKEN}}, write: {put: /$KEY, body: $VALUE}}
`, dir),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// leaks returns the secrets in the files below a directory, and whether a log has masked ones.
func leaks(dir string) (found []string, masked bool) {
	_ = filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() { // files come and go while rift runs
			return nil
		}
		content, _ := os.ReadFile(path)
		if bytes.Contains(content, []byte("Hush")) && planted.Match(content) {
			found = append(found, fmt.Sprintf("%s has %s", path, planted.Find(content)))
		}
		masked = masked || filepath.Ext(path) == ".log" && bytes.Contains(content, []byte("remote_password *****"))
		return nil
	})
	return found, masked
}

// killAtRandom runs rift once to its end, and then kills it at random moments of that time. It
// searches the results, the temporary files and the cache while rift runs, and afterwards.
func killAtRandom(t *testing.T, rounds int, args ...string) {
	project, draws := talkativeStore(t), killDraws(t)
	whole := time.Hour
	for round := range 1 + rounds {
		dir := t.TempDir()
		moment := time.Duration(draws.Int64N(int64(whole)))
		if round == 0 {
			moment = whole
		}
		began, store := time.Now(), filepath.Join(dir, "store")
		run := e2e.Start(t, slices.Concat([]string{
			"env", "-C", project, "CI_TOKEN=Hush6Job4Zq", "TMPDIR=" + dir, "XDG_CACHE_HOME=" + dir,
			built.Program(t, "rift"), args[0], "--store", store, "--seed", strconv.Itoa(round + 1),
		}, args[1:])...)
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			run.KillAfter(moment)
		}()
		var found []string
		var masked bool
		for running := true; running && found == nil; found, masked = leaks(dir) {
			select {
			case <-ended:
				running = false
			case <-time.After(20 * time.Millisecond):
			}
		}
		if <-ended; found != nil || planted.MatchString(run.Output()) {
			t.Fatalf("round %d, with a kill after %s:\n%s\n%s", round, moment, strings.Join(found, "\n"), run.Output())
		}
		if round == 0 {
			if whole = time.Since(began); !masked {
				t.Fatalf("no log has the store's settings:\n%s", run.Output())
			}
		}
	}
}

// shortRun has the arguments of a test of talkativeStore.
var shortRun = []string{"kv.yaml", "--workload", "durability", "--time", "1s", "--rate", "50"}

func TestAKilledSimulationLeavesNoSecret(t *testing.T) {
	need.Machine(t, native.Able(t.Context()))
	t.Parallel()
	t.Run("store", func(t *testing.T) { killAtRandom(t, need.Rounds(5), append([]string{"sim"}, shortRun...)...) })
	t.Run("command", func(t *testing.T) {
		need.Full(t)
		killAtRandom(t, 3, "soak", "--runs", "1", "--", "sh", "-c", "cat kv.conf beside.conf; echo $CI_TOKEN; exit 1")
	})
}

func TestAKilledRunLeavesNoSecret(t *testing.T) {
	need.Full(t)
	if os.Getenv(sandboxed) != "" {
		furnishSandbox(t)
		killAtRandom(t, 4, append([]string{"run", "--cluster", "local"}, shortRun...)...)
		return
	}
	e2e.NeedCluster(t)
	inSandbox(t)
}

func TestAKilledRunInContainersLeavesNoSecret(t *testing.T) {
	need.Full(t)
	e2e.NeedCluster(t)
	defer e2e.Expect(t, e2e.ExitValid, "", "cleanup")
	killAtRandom(t, 1, append([]string{"run", "--cluster", "docker"}, shortRun...)...)
}

func TestTheClientAndTheListPrintNoSecret(t *testing.T) {
	const token = "Hush7Option4Zq"
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "cannot log in with "+token, http.StatusServiceUnavailable)
	}))
	defer server.Close()
	file := e2e.File(t, "kv.yaml", "program: /bin/true\nport: 1\noptions: {admin-password: "+token+"}\nhttp: {read: GET /$KEY, write: {put: /$KEY, body: $VALUE}}\n")
	printed := e2e.Expect(t, e2e.ExitInvalid, "cannot log in with ***", "client", file, "--check", "--at", server.Listener.Addr().String()) +
		e2e.Expect(t, e2e.ExitValid, "admin-password", "list", file)
	if planted.MatchString(printed) {
		t.Errorf("rift has printed a secret:\n%s", printed)
	}
}
