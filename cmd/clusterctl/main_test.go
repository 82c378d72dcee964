package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"rift/harness/built"
)

// roleVariable is an environment variable that makes the test's program run as another one.
const roleVariable = "RIFT_CLUSTERCTL_TEST_ROLE"

// noRaceSleep is an environment variable for such a program. Without it, the race detector would
// wait for a second when the program ends.
const noRaceSleep = "GORACE=atexit_sleep_ms=0"

func TestMain(m *testing.M) {
	switch os.Getenv(roleVariable) {
	case "clusterctl":
		main()
	case "obedient": // ends after SIGTERM
		c := make(chan os.Signal, 1)
		signal.Notify(c, syscall.SIGTERM)
		fmt.Println("ready")
		<-c
	case "stubborn": // ignores SIGTERM
		signal.Ignore(syscall.SIGTERM)
		fmt.Println("ready")
		<-time.After(time.Minute) // in case the test does not kill it
	default:
		os.Exit(built.Main(m))
	}
}

// A call has the output and the exit code of one run of clusterctl.
type call struct {
	out, err string
	code     int
}

// ctl runs clusterctl in the process of the test.
func ctl(t *testing.T, args ...string) call {
	t.Helper()
	var out, errOut bytes.Buffer
	code := run(t.Context(), args, &out, &errOut)
	t.Logf("clusterctl %s: exit %d\n%s%s", strings.Join(args, " "), code, &out, &errOut)
	return call{out.String(), errOut.String(), code}
}

// ctlProcess runs clusterctl in a new process, and waits until it has ended.
func ctlProcess(t *testing.T, args ...string) call {
	t.Helper()
	var out, errOut bytes.Buffer
	c := exec.CommandContext(t.Context(), os.Args[0], args...)
	c.Env = append(os.Environ(), roleVariable+"=clusterctl", noRaceSleep)
	c.Stdout, c.Stderr = &out, &errOut
	if err := c.Run(); c.ProcessState == nil {
		t.Fatal(err)
	}
	code := c.ProcessState.ExitCode()
	t.Logf("clusterctl %s: exit %d\n%s%s", strings.Join(args, " "), code, &out, &errOut)
	return call{out.String(), errOut.String(), code}
}

// want fails the test unless the call has the given exit code and has printed all texts.
func (c call) want(t *testing.T, code int, texts ...string) {
	t.Helper()
	if c.code != code {
		t.Fatalf("exit code %d, want %d\n%s%s", c.code, code, c.out, c.err)
	}
	for _, text := range texts {
		if !strings.Contains(c.out+c.err, text) {
			t.Fatalf("%q is missing in\n%s%s", text, c.out, c.err)
		}
	}
}

// writeConfig writes a configuration with the given number of nodes to a temporary directory. The
// nodes have a loopback address that no other test uses, with the ports of the original store.
func writeConfig(t testing.TB, nodes int, binPath string) (path string, c *config) {
	t.Helper()
	dir := t.TempDir()
	text := fmt.Sprintf("data_dir: %s\nbin_path: %s\nleader: node1\ncluster:\n", filepath.Join(dir, "var"), binPath)
	ip := ownAddress()
	for i := range nodes {
		text += fmt.Sprintf("  - alias: node%d\n    http_address: %q\n    rpc_address: %q\n", i+1, fmt.Sprintf("%s:%d", ip, 8080+i), fmt.Sprintf("%s:%d", ip, 9000+i))
	}
	path = filepath.Join(dir, "config.yaml")
	return path, saveConfig(t, path, text)
}

// saveConfig writes a configuration, and loads it.
func saveConfig(t testing.TB, path, text string) *config {
	t.Helper()
	write(t, path, text)
	c, err := loadConfig(path)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func write(t testing.TB, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func read(t testing.TB, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// clusters is the number of clusters that this test process has configured.
var clusters atomic.Int32

// ownAddress returns a new address in 127.0.0.0/8 each time. Other test processes get other ones.
func ownAddress() string {
	pid := os.Getpid()
	return fmt.Sprintf("127.%d.%d.%d", 100+clusters.Add(1)%100, pid>>8&0xff, pid&0xff)
}
