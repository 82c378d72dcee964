package process

import (
	"fmt"
	"io"
	"os/exec"
	"sync"
	"syscall"
)

// guardScript tracks the client process groups. Its input closes when this program exits, even on
// SIGKILL, and it then kills the remaining groups.
const guardScript = `
groups=' '
while read -r what id; do
  case $what in
  begin) groups="$groups$id " ;;
  end) groups="${groups%% $id *} ${groups#* $id }" ;;
  esac
done
for id in $groups; do kill -s KILL -- -"$id"; done 2>/dev/null
`

// guard is a small process that outlives this program and kills what the clients started. A nil
// guard does nothing.
type guard struct {
	mu  sync.Mutex
	cmd *exec.Cmd
	to  io.WriteCloser
}

func newGuard() (*guard, error) {
	cmd := exec.Command("/bin/sh", "-c", guardScript)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	to, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("start the watchdog for client processes: %w", err)
	}
	return &guard{cmd: cmd, to: to}, nil
}

// begin registers a process group to be killed if this program dies.
func (g *guard) begin(id int) { g.tell("begin", id) }

// end unregisters a process group. It must be called before the group's ID can be reused.
func (g *guard) end(id int) { g.tell("end", id) }

func (g *guard) tell(what string, id int) {
	if g == nil {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	fmt.Fprintln(g.to, what, id) // fails only if the guard was killed
}

// close stops the guard.
func (g *guard) close() error {
	if g == nil {
		return nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.to.Close()
	_ = g.cmd.Wait() // the groups are gone
	return nil
}
