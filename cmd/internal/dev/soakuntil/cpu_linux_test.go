package soakuntil

import (
	"bufio"
	"os/exec"
	"strconv"
	"testing"
	"time"
)

// A soak's workers outlive its runs, so their time must count before they exit.
func TestALivingChildCounts(t *testing.T) {
	// The child computes until it has used five ticks, and then waits for its input to end.
	const child = `until read -a s </proc/$$/stat && ((s[13] + s[14] >= 5)); do :; done; echo done; read`
	cmd := exec.CommandContext(t.Context(), "bash", "-c", `bash -c "$0"; true`, child)
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer cmd.Wait()
	defer in.Close()
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	if got := processCPU(strconv.Itoa(cmd.Process.Pid)); got < 50*time.Millisecond {
		t.Errorf("got %s, want at least the child's 50ms", got)
	}
}
