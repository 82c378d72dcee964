package nodecmd

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"rift/node"
)

// A syncBuffer is a bytes.Buffer for several goroutines.
type syncBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (s *syncBuffer) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.Write(p)
}

func (s *syncBuffer) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.String()
}

// try runs the program to its end.
func try(args ...string) (code int, stdout, stderr string) {
	var out, errs syncBuffer
	ctx, cancel := context.WithCancel(context.Background())
	cancel() // whatever starts, stops
	code = Run(ctx, node.LocalHost(), args, &out, &errs)
	return code, out.String(), errs.String()
}

func TestBadUsageIsExplained(t *testing.T) {
	good := []string{"-id", "n1", "-haddr", "127.0.0.1:0", "--raddr", "127.0.0.1:0"}
	with := func(more ...string) []string { return append(append([]string{}, good...), more...) }
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	for _, test := range []struct {
		args []string
		says string
	}{
		{nil, `invalid -id ""`},
		{with(), "a data directory is required"},
		{with("-frobnicate", "d"), "frobnicate"},
		{with("-learnr", "d"), "did you mean -learner?"},
		{with("d", "e"), "one data directory"},
		{with("d", "-inmem"), "flags must come before it"},
		{with("-bug", "stale-read,none-such", "d"), "none-such"},
		{with("-log-format", "xml", "d"), "xml"},
		{with("-heartbeat-timeout", "soon", "d"), "soon"},
		{with("-lease-timeout", "1h", "d"), "lease-timeout"},
		{with("-haddr", "localhost", "d"), "haddr"},
		{with("-haddr", taken.Addr().String(), "-inmem"), "in use"},
		{with(file), "data directory"},
	} {
		code, stdout, stderr := try(test.args...)
		if code != 1 || stdout != "" || !strings.Contains(stderr, test.says) || !strings.HasPrefix(stderr, "node: ") {
			t.Errorf("%q: exit %d, %s%s, want %q", test.args, code, stdout, stderr, test.says)
		}
	}
}

func TestHelpAndVersion(t *testing.T) {
	code, stdout, _ := try("--help")
	if code != 0 || !strings.Contains(stdout, "Examples:") {
		t.Errorf("exit %d, %s", code, stdout)
	}
	for _, b := range node.Bugs() {
		if !strings.Contains(strings.Join(strings.Fields(stdout), " "), b.Name+" "+b.Description) {
			t.Errorf("the help does not explain the bug %s", b.Name)
		}
	}
	if strings.Contains(stdout, "%!") {
		t.Errorf("the help is garbled: %s", stdout)
	}
	if code, stdout, _ := try("-version"); code != 0 || !strings.HasPrefix(stdout, "node ") {
		t.Errorf("exit %d, %s", code, stdout)
	}
}

func TestHelpShowsDefaultsAndFitsATerminal(t *testing.T) {
	t.Setenv(node.JoinTokenVariable, "classified")
	for command, want := range map[string][]string{
		"":        {"-trailing-logs N", "(default 10240)", "(default 500ms)", "(default 128MiB)", "(default info)"},
		"gateway": {"-cache-age D", "-peer-ca-file FILE", "-move-rate SIZE"},
		"restore": {"-skip-revisions N"},
		"verify":  {"-json"},
	} {
		_, stdout, _ := try(strings.Fields(command + " -help")...)
		for _, text := range want {
			if !strings.Contains(strings.Join(strings.Fields(stdout), " "), text) {
				t.Errorf("node %s -help lacks %q", command, text)
			}
		}
		if strings.Contains(stdout, "classified") || strings.Contains(stdout, "%!") {
			t.Errorf("node %s -help is garbled or shows the join token:\n%s", command, stdout)
		}
		flags, _, _ := strings.Cut(stdout, "Examples:")
		for line := range strings.Lines(flags) {
			if len(line) > helpWidth+1 {
				t.Errorf("node %s -help has a long line: %s", command, line)
			}
		}
	}
}

// A node serves until it is told to stop, and then ends with exit code 0; a second start finds the
// data, and a second init keeps it.
func TestANodeRunsUntilItIsStopped(t *testing.T) {
	dir, started := t.TempDir(), regexp.MustCompile(`"msg":"started".*"http":"([^"]+)"`)
	client := http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	for _, request := range []struct{ init, method, body, want string }{
		{"founded the cluster ", "PUT", "kept", `"revision":1`},
		{"the cluster exists already", "GET", "", `"value":"kept"`},
	} {
		ctx, stop := context.WithCancel(context.Background())
		var errs syncBuffer
		ended := make(chan int, 1)
		args := []string{"-id=n1", "-haddr=127.0.0.1:0", "-raddr=127.0.0.1:0", "-heartbeat-timeout=100ms", "-election-timeout=100ms", "-lease-timeout=100ms", "-log-format=json", dir}
		go func() { ended <- Run(ctx, node.LocalHost(), args, io.Discard, &errs) }()
		var answer string
		var founded strings.Builder
		for deadline := time.Now().Add(30 * time.Second); !strings.Contains(answer, request.want); time.Sleep(10 * time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatalf("%s answers %s\n%s", request.method, answer, errs.String())
			}
			logged := started.FindStringSubmatch(errs.String())
			if logged == nil {
				continue
			}
			if founded.Len() == 0 {
				if code := Run(ctx, node.LocalHost(), []string{"init", logged[1]}, &founded, &founded); code != 0 || !strings.HasPrefix(founded.String(), request.init) {
					t.Errorf("init: exit %d: %s", code, &founded)
				}
			}
			r, err := http.NewRequest(request.method, fmt.Sprintf("http://%s/v1/kv/x", logged[1]), strings.NewReader(request.body))
			if err != nil {
				t.Fatal(err)
			}
			if response, err := client.Do(r); err == nil {
				b, _ := io.ReadAll(response.Body)
				response.Body.Close()
				answer = string(b)
			}
		}
		stop()
		if code := <-ended; code != 0 || !strings.Contains(errs.String(), `"msg":"stopped"`) {
			t.Errorf("exit %d\n%s", code, errs.String())
		}
	}
}
