package riftcmd

import (
	"bufio"
	"bytes"
	"context"
	"html"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
)

var (
	// inText matches a command in rift's output: at the end of a line, or between backquotes.
	inText  = regexp.MustCompile("(?m)(?:^|[ `])((?:bin/)?rift (?:run|sim|soak|replay|shrink|adopt|regress|check|report|help|list|init|client|doctor)\\b[^`\n]*)(?:`|$)")
	inPage  = regexp.MustCompile(`<(?:code|pre)[^>]*>((?:<span>)?(?:bin/)?rift(?:</span>)? .*?)</(?:code|pre)>`)
	inJUnit = regexp.MustCompile(`value="(rift [^"]*)"`)
	markup  = regexp.MustCompile(`<[^>]*>`)
	// begun matches the output that shows that rift has accepted a long-running command.
	begun = regexp.MustCompile(`(?m)^(seed|serving|replaying|shrinking|replay|starting|a candidate) `)
)

// commandsIn returns the commands that a pattern finds in a text or page.
func commandsIn(pattern *regexp.Regexp, text string) (found []string) {
	for _, m := range pattern.FindAllStringSubmatch(text, -1) {
		found = append(found, html.UnescapeString(markup.ReplaceAllString(m[1], "")))
	}
	return found
}

// A desk is a directory in which a user pastes commands.
type desk struct {
	t   *testing.T
	dir string
}

// newDesk creates a directory with rift as bin/rift.
func newDesk(t *testing.T) desk {
	t.Helper()
	d := desk{t, t.TempDir()}
	if err := os.Mkdir(filepath.Join(d.dir, "bin"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(built.Program(t, "rift"), filepath.Join(d.dir, "bin", "rift")); err != nil {
		t.Fatal(err)
	}
	return d
}

// watched is the output of a command. It calls then once the command has been accepted.
type watched struct {
	text bytes.Buffer // not embedded: io.Copy would call its ReadFrom, and never Write
	then func()
}

// Write implements io.Writer.
func (w *watched) Write(p []byte) (int, error) {
	n, err := w.text.Write(p)
	if w.then != nil && begun.Match(w.text.Bytes()) {
		w.then()
		w.then = nil
	}
	return n, err
}

// paste runs a command line in a shell that also has rift in its PATH. If stop is set, it stops the
// command once rift has accepted it.
func (d desk) paste(command string, stop bool) (exit int, out string, stopped bool) {
	d.t.Helper()
	ctx, cancel := context.WithTimeout(d.t.Context(), 5*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-c", "exec "+command)
	cmd.Dir = d.dir
	cmd.Env = append(os.Environ(), "PATH="+built.Dir(d.t)+":"+os.Getenv("PATH"))
	said := &watched{}
	if stop {
		said.then = func() {
			stopped = true
			_ = cmd.Process.Signal(syscall.SIGTERM) // it may have ended
		}
	}
	cmd.Stdout, cmd.Stderr = said, said
	if err := cmd.Run(); cmd.ProcessState == nil || ctx.Err() != nil {
		d.t.Fatalf("%s: %v\n%s", command, err, &said.text)
	}
	return cmd.ProcessState.ExitCode(), said.text.String(), stopped
}

// accepts pastes each command, and fails if one is rejected.
func (d desk) accepts(where string, commands []string) {
	d.t.Helper()
	if len(commands) == 0 {
		d.t.Errorf("%s has no commands", where)
	}
	slices.Sort(commands)
	for _, c := range slices.Compact(commands) {
		if exit, out, stopped := d.paste(c, true); exit < e2e.ExitValid || exit > e2e.ExitUnknown && !stopped || exit > e2e.ExitFailed {
			d.t.Errorf("%s has a command that ends with exit code %d: %s\n%s", where, exit, c, out)
		}
	}
}

// downloaded copies a run directory elsewhere, and pastes the commands in its files there.
func (d desk) downloaded(dir string) {
	d.t.Helper()
	there := desk{d.t, filepath.Join(d.t.TempDir(), "an artifact")}
	if err := os.CopyFS(there.dir, os.DirFS(filepath.Join(d.dir, dir))); err != nil {
		d.t.Fatal(err)
	}
	_, markdown, _ := there.paste("rift report . --format markdown", false)
	var all []string
	for _, found := range [][]string{
		commandsIn(inPage, e2e.Read(d.t, filepath.Join(there.dir, history.ReportFile))),
		commandsIn(inJUnit, e2e.Read(d.t, filepath.Join(there.dir, history.JUnitFile))),
		commandsIn(inText, markdown),
	} {
		if len(found) == 0 {
			d.t.Errorf("a file of %s has no commands", dir)
		}
		all = append(all, found...)
	}
	there.accepts("a file of "+dir, slices.DeleteFunc(all, func(c string) bool { return strings.Contains(c, " --rest ") })) // that needs the checkout
}

// runDir returns the run directory that rift printed.
func runDir(t *testing.T, out string) string {
	t.Helper()
	m := regexp.MustCompile(`(?m)^directory (.*)$`).FindStringSubmatch(out)
	if m == nil {
		t.Fatalf("no directory is printed:\n%s", out)
	}
	return m[1]
}

// TestPrintedCommandsCanBePasted runs simulated tests and checks a history. Then it pastes every
// command in the output, the files and the web pages.
func TestPrintedCommandsCanBePasted(t *testing.T) {
	need.Full(t)
	t.Parallel()
	d := newDesk(t)
	const short = "bin/rift sim --time 300ms --nodes 3 --rate 200 --seed "
	exit, broken := e2e.ExitValid, ""
	for seed := 1; exit != e2e.ExitInvalid && seed <= 20; seed++ {
		exit, broken, _ = d.paste(short+strconv.Itoa(seed)+" --bug stale-read", false)
	}
	_, healthy, _ := d.paste(short+"1", false)
	for _, out := range []string{broken, healthy} {
		d.accepts("the output", commandsIn(inText, out))
		d.downloaded(runDir(t, out))
	}
	if err := os.WriteFile(filepath.Join(d.dir, "h.jsonl"), []byte(stale["jsonl"]), 0o600); err != nil {
		t.Fatal(err)
	}
	_, out, _ := d.paste("bin/rift check --workload register --out judged h.jsonl", false)
	d.accepts("the output", commandsIn(inText, out))
	d.downloaded("judged")

	served := d.serve()
	if n := checkCommands(t, "the pages", strings.Join(commandsIn(inPage, served("/live")+served("/soaks")), "\n")); n != 2 {
		t.Errorf("the pages have %d commands for a first run", n)
	}
	for _, page := range []string{"/", "/runs/" + strings.TrimPrefix(runDir(t, broken), "store/"), "/runs/" + strings.TrimPrefix(runDir(t, healthy), "store/")} {
		d.accepts(page, commandsIn(inPage, served(page)))
	}
	if err := os.Remove(filepath.Join(d.dir, runDir(t, broken), history.ResultsFile)); err != nil {
		t.Fatal(err)
	}
	_, out, _ = d.paste("bin/rift report "+runDir(t, broken), false)
	d.accepts("the error", commandsIn(inText, out))
}

// serve starts rift serve, and returns a function that fetches a page.
func (d desk) serve(flags ...string) func(path string) string {
	d.t.Helper()
	cmd := exec.CommandContext(d.t.Context(), "sh", "-c", "exec bin/rift serve --listen 127.0.0.1:0 "+strings.Join(flags, " "))
	cmd.Dir = d.dir
	out, err := cmd.StdoutPipe()
	if err != nil {
		d.t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		d.t.Fatal(err)
	}
	d.t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM) // fails if it has ended
		_ = cmd.Wait()
	})
	said, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		d.t.Fatal(err)
	}
	_, address, _ := strings.Cut(strings.TrimSpace(said), " at ")
	return func(path string) string {
		answer, err := http.Get(strings.TrimSuffix(address, "/") + path)
		if err != nil {
			d.t.Fatal(err)
		}
		defer answer.Body.Close()
		page, err := io.ReadAll(answer.Body)
		if err != nil {
			d.t.Fatal(err)
		}
		return string(page)
	}
}

// TestCommandsOfRunsOnNodesCanBePasted tests a store defined by a system file. The file is deleted
// before the commands are pasted elsewhere.
func TestCommandsOfRunsOnNodesCanBePasted(t *testing.T) {
	need.Full(t)
	e2e.NeedCluster(t)
	for _, args := range []string{", -stale", ""} {
		d := newDesk(t)
		if err := os.CopyFS(d.dir, os.DirFS(filepath.Dir(e2e.KVFile(t, args)))); err != nil {
			t.Fatal(err)
		}
		_, out, _ := d.paste("bin/rift run kv.yaml --time 2s --cluster local --seed 1", false)
		d.accepts("the output", commandsIn(inText, out))
		if err := os.Remove(filepath.Join(d.dir, "kv.yaml")); err != nil {
			t.Fatal(err)
		}
		d.downloaded(runDir(t, out))
	}
}

// TestCommandsOfASoakCanBePasted stops a soak in a custom results directory, and resumes it with
// the printed command. Its program is deleted before the summaries' commands are pasted elsewhere.
func TestCommandsOfASoakCanBePasted(t *testing.T) {
	need.Full(t)
	d := newDesk(t)
	if err := os.Symlink(built.Program(t, "node.wasm"), filepath.Join(d.dir, "my.wasm")); err != nil {
		t.Fatal(err)
	}
	const store = "--store 'my runs'"
	_, out, _ := d.paste("bin/rift soak --cluster sim --bin my.wasm --bug stale-read --workloads register --nemesis partition "+
		"--runs 2 --run-time 1s --nodes 3 --rate 300 --seed 1 --name night "+store, true)
	printed := commandsIn(inText, out)
	if len(printed) == 0 {
		t.Fatalf("a stopped soak prints no command:\n%s", out)
	}
	resume := printed[len(printed)-1]
	exit, out, _ := d.paste(resume, false)
	if exit != e2e.ExitInvalid {
		t.Fatalf("%s: exit code %d\n%s", resume, exit, out)
	}
	d.accepts("the output", commandsIn(inText, out))
	d.accepts("the served summary", commandsIn(inPage, d.serve(store)("/soaks/night/soak.html")))

	there := desk{t, filepath.Join(t.TempDir(), "an artifact")}
	if err := os.Rename(filepath.Join(d.dir, runDir(t, out)), there.dir); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(d.dir); err != nil {
		t.Fatal(err)
	}
	var all []string
	for file, pattern := range map[string]*regexp.Regexp{"soak.html": inPage, "soak.md": inText, "soak.xml": inText} {
		found := commandsIn(pattern, html.UnescapeString(e2e.Read(t, filepath.Join(there.dir, file))))
		if len(found) == 0 {
			t.Fatalf("%s has no commands", file)
		}
		all = append(all, found[0])
	}
	there.accepts("a summary", all)
}

// TestCommandsOfInitAndDoctorCanBePasted follows the advice that a new user gets, from a missing
// file to the first run.
func TestCommandsOfInitAndDoctorCanBePasted(t *testing.T) {
	need.Full(t)
	e2e.NeedCluster(t)
	d := newDesk(t)
	if err := os.Rename(filepath.Join(filepath.Dir(e2e.KVFile(t, "")), "kv"), filepath.Join(d.dir, "kv")); err != nil {
		t.Fatal(err)
	}
	_, out, _ := d.paste("bin/rift doctor kv.yaml", false)
	d.accepts("the doctor's advice", commandsIn(inText, out))
	if files, _ := filepath.Glob(filepath.Join(d.dir, "*.yaml")); len(files) == 0 {
		t.Errorf("the doctor's advice does not lead to a file:\n%s", out)
	}

	if err := os.Mkdir(filepath.Join(d.dir, "my store"), 0o755); err != nil {
		t.Fatal(err)
	}
	_, out, _ = d.paste("bin/rift init 'my store' --program ../kv --args '-http $IP:8080 -data $DATA' --port 8080 --client http", false)
	next := commandsIn(inText, out)
	if len(next) != 2 {
		t.Fatalf("got the commands %q, want one for the client and one for a run:\n%s", next, out)
	}
	d.accepts("the output of init", next)
}
