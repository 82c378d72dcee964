package interrupt

import (
	"context"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

func init() {
	programs["frozen"] = func(context.Context) int {
		defer abortAfter(100 * time.Millisecond)()
		for spins := 1; spins != 0; spins++ {
		}
		return 0
	}
}

func TestAFrozenProgramAborts(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, os.Args[0])
	cmd.Env = append(os.Environ(), programVariable+"=frozen", "GOMAXPROCS=1", "GODEBUG=asyncpreemptoff=1")
	if out, err := cmd.CombinedOutput(); !strings.Contains(string(out), "SIGABRT") {
		t.Errorf("%v\n%s", err, out)
	}
}
