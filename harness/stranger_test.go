//go:build linux

package harness

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/docker/docker/client"

	"rift/harness/history"
	"rift/harness/internal/docker"
	"rift/harness/internal/hosttest"
	"rift/harness/need"
	"rift/nemesis"
)

// TestAStrangersProcessIsLeftAlone has an engine that numbers processes otherwise than this machine
// does, so that a container's PID is that of a bystander here, and tries every kind of fault.
func TestAStrangersProcessIsLeftAlone(t *testing.T) {
	need.Full(t)
	need.Root(t, "faults on any process")
	tag, dir := newDockerTag(t), t.TempDir()
	b := startBystander(t)
	before := b.look(t)

	engine, err := DockerEngine(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	d := docker.On(misnumberingEngine(t, engine, b.pid), hosttest.Options(t, tag, dir))
	t.Cleanup(func() { // before the engine's proxy, which waits for the request that watches the node
		if err := d.Close(context.Background()); err != nil {
			t.Error(err)
		}
	})
	nodes, err := d.Create(t.Context(), []string{"n1"})
	if err != nil {
		t.Fatal(err)
	}
	if err := d.Prepare(t.Context(), map[string]Launch{"n1": {Program: hosttest.Echo(t), Args: []string{"n1"}}}); err != nil {
		t.Fatal(err)
	}
	if err := d.Start(t.Context(), "n1"); !errors.Is(err, docker.ErrElsewhere) {
		t.Errorf("start with another machine's PID: %v", err)
	}
	c := &Cluster{hosts: d, system: echoSystem{}, tag: tag, log: slog.New(slog.DiscardHandler), Roster: NewRoster(nodes, nil)}
	for _, kind := range nemesis.Kinds {
		target := kind.Targets[:1]
		if slices.Contains(kind.Targets, nemesis.All) {
			target = []string{nemesis.All}
		}
		fault := kind.Draw(rand.New(rand.NewPCG(1, 1)), target)
		fault.Kind, fault.At, fault.For = kind.Name, 0, history.Duration(20*time.Millisecond)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		faults := &nemesis.Runner{Cluster: c, Record: &trialRecord{start: time.Now()}, Log: c.log, HealTime: time.Second}
		_ = nemesis.Able([]history.PlannedFault{fault}, c) // what it says is of no matter here
		_ = faults.Run(ctx, []history.PlannedFault{fault})
		cancel()
		if after := b.look(t); after != before {
			t.Fatalf("%s: the bystander was\n%s\nand is\n%s", fault, before, after)
		}
	}
}

// bystander is a process that tells when it gets a signal.
type bystander struct {
	pid  int
	said *os.File
}

func startBystander(t *testing.T) bystander {
	t.Helper()
	said, err := os.Create(filepath.Join(t.TempDir(), "said"))
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("sh", "-c", `trap "echo signalled" CONT TERM; echo ready; while :; do read line; done`)
	cmd.Stdout = said
	stdin, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // it was killed
		stdin.Close()
		said.Close()
	})
	for deadline := time.Now().Add(10 * time.Second); ; time.Sleep(time.Millisecond) {
		if text, err := os.ReadFile(said.Name()); err != nil || time.Now().After(deadline) {
			t.Fatalf("the bystander does not start: %v", err)
		} else if len(text) > 0 {
			return bystander{cmd.Process.Pid, said}
		}
	}
}

// look is all that a fault could have changed: whether the process runs and is traced, its limits
// and control groups, the code of its clock functions, and what it said of signals.
func (b bystander) look(t *testing.T) string {
	t.Helper()
	read := func(name string) string {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", b.pid, name))
		if err != nil {
			t.Fatalf("the bystander has ended: %v", err)
		}
		return string(text)
	}
	said, err := os.ReadFile(b.said.Name())
	if err != nil {
		t.Fatal(err)
	}
	state := regexp.MustCompile(`(?m)^(State:\s+[TtZX]|TracerPid:).*$`).FindAllString(read("status"), -1)
	return fmt.Sprint(string(said), state, read("limits"), read("cgroup"), read("oom_score_adj"), b.clockCode(t, read("maps")))
}

func (b bystander) clockCode(t *testing.T, maps string) uint32 {
	t.Helper()
	for line := range strings.Lines(maps) {
		if !strings.HasSuffix(line, "[vdso]\n") {
			continue
		}
		var from, to int64
		if _, err := fmt.Sscanf(line, "%x-%x", &from, &to); err != nil {
			t.Fatal(err)
		}
		mem, err := os.Open(fmt.Sprintf("/proc/%d/mem", b.pid))
		if err != nil {
			t.Fatal(err)
		}
		defer mem.Close()
		code := make([]byte, to-from)
		if _, err := mem.ReadAt(code, from); err != nil {
			t.Fatal(err)
		}
		return crc32.ChecksumIEEE(code)
	}
	return 0
}

// misnumberingEngine is an engine, but for its containers' process numbers, all of which are the
// given one.
func misnumberingEngine(t *testing.T, engine *client.Client, pid int) *client.Client {
	t.Helper()
	number := regexp.MustCompile(`"Pid":[1-9][0-9]*`)
	proxy := &httputil.ReverseProxy{
		Rewrite:       func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "http", client.DummyHost },
		Transport:     &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return engine.Dialer()(ctx) }},
		FlushInterval: -1,
		ModifyResponse: func(r *http.Response) error {
			if r.Request.Method != http.MethodGet || !strings.HasSuffix(r.Request.URL.Path, "/json") {
				return nil
			}
			body, err := io.ReadAll(r.Body)
			body = number.ReplaceAll(body, []byte(`"Pid":`+strconv.Itoa(pid)))
			r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
			r.Header.Set("Content-Length", strconv.Itoa(len(body)))
			return err
		},
	}
	server := httptest.NewServer(proxy)
	t.Cleanup(func() { server.Close(); engine.Close() })
	lying, err := client.NewClientWithOpts(client.WithHost("tcp://"+server.Listener.Addr().String()), client.WithAPIVersionNegotiation())
	if err != nil {
		t.Fatal(err)
	}
	return lying
}
