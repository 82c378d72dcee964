package riftcmd

import (
	"bufio"
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"rift/cmd/internal/command/resultcmd"
	"rift/cmd/internal/command/root"
	"rift/cmd/internal/e2e"
)

func TestServeAnswersUntilItIsStopped(t *testing.T) {
	t.Setenv("RIFT_TOKEN", "correct-horse-battery")
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	said, out := io.Pipe()
	code := make(chan int, 1)
	go func() {
		code <- root.Run(ctx, []string{"serve", "--store", t.TempDir(), "--listen", "127.0.0.1:0"}, out, io.Discard)
	}()
	line, err := bufio.NewReader(said).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	_, address, _ := strings.Cut(strings.TrimSpace(line), " at ")
	bare, _, asked := strings.Cut(address, "?token=")
	if !asked {
		t.Fatalf("the printed address has no token: %s", line)
	}
	for _, c := range []struct {
		address string
		want    int
	}{{bare, http.StatusUnauthorized}, {address, http.StatusSeeOther}} {
		client := http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
		answer, err := client.Get(c.address)
		if err != nil {
			t.Fatal(err)
		}
		if answer.Body.Close(); answer.StatusCode != c.want {
			t.Errorf("%s is answered with %d, want %d", c.address, answer.StatusCode, c.want)
		}
	}
	stop()
	select {
	case got := <-code:
		if got != e2e.ExitValid {
			t.Errorf("a server that was stopped exits with %d", got)
		}
	case <-time.After(30 * time.Second):
		t.Error("a server that was stopped goes on")
	}
}

func TestOtherMachinesNeedAToken(t *testing.T) {
	for host, wanted := range map[string]bool{"127.0.0.1": false, "::1": false, "localhost": false, "0.0.0.0": true, "": true, "192.0.2.1": true, "ci.example": true} {
		token, err := resultcmd.ServeToken(host)
		if err != nil || (token != "") != wanted || wanted && len(token) < 16 {
			t.Errorf("on %q the token is %q, %v", host, token, err)
		}
	}
}

func TestServeNamesWhatIsWrongWithItsArguments(t *testing.T) {
	for args, mention := range map[string]string{
		"--listen 7070": `invalid --listen "7070": must be an address and a port`,
		"--store " + e2e.File(t, "a-file", "text"): "must be a directory, not a file",
		"store": `unexpected argument "store"`,
	} {
		if code, _, errOut := rift(t, append([]string{"serve"}, strings.Fields(args)...)...); code != e2e.ExitUsage || !strings.Contains(errOut, mention) {
			t.Errorf("serve %s: exit %d, %s", args, code, errOut)
		}
	}
	t.Setenv("RIFT_TOKEN", "short")
	if code, _, errOut := rift(t, "serve"); code != e2e.ExitUsage || !strings.Contains(errOut, "must have at least 16 characters, but has 5") {
		t.Errorf("a short token: exit %d, %s", code, errOut)
	}
}
