package interrupt

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"syscall"
	"testing"
	"time"

	"rift/internal/base/bubble"
)

const (
	forced          = 3
	programVariable = "INTERRUPT_TEST_PROGRAM"
)

// programs print a line when they are ready for the signal.
var programs = map[string]func(context.Context) int{
	"stuck": func(context.Context) int {
		fmt.Println("ready")
		time.Sleep(time.Hour)
		return 0
	},
	"cleaning": func(ctx context.Context) int {
		defer Allow(ctx, time.Hour)()
		fmt.Println("ready")
		<-ctx.Done()
		for {
			fmt.Println("cleaning")
			time.Sleep(duplicateWithin)
		}
	},
	"hung up": func(ctx context.Context) int {
		out, _ := exec.Command("sh", "-c", "kill -HUP $PPID $$; echo survived").Output()
		if string(out) != "survived\n" || !signal.Ignored(syscall.SIGHUP) || ctx.Err() != nil {
			return 1
		}
		return 0
	},
	"building": func(ctx context.Context) int {
		build := exec.CommandContext(ctx, "sh", "-c", "sleep 3600 & echo ready; wait")
		build.Stdout = os.Stdout
		_ = build.Run() // it is killed, but its child is not
		return 1
	},
}

func TestMain(m *testing.M) {
	if main := programs[os.Getenv(programVariable)]; main != nil {
		Program{Name: "test", Signals: []os.Signal{syscall.SIGTERM, syscall.SIGHUP}, Forced: forced}.Run(main)
	}
	m.Run()
}

// TestProgramsExit sends a signal for each line of output. The output ends when the program and all
// its descendants have exited.
func TestProgramsExit(t *testing.T) {
	codes := map[string]int{"stuck": forced, "cleaning": 128 + int(syscall.SIGTERM)}
	if runtime.GOOS == "linux" {
		codes["building"] = 1
	}
	for name, want := range codes {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cmd := exec.CommandContext(t.Context(), os.Args[0])
			cmd.Env = append(os.Environ(), programVariable+"="+name)
			out, err := cmd.StdoutPipe()
			if err == nil {
				err = cmd.Start()
			}
			if err == nil {
				err = out.(*os.File).SetReadDeadline(time.Now().Add(time.Minute))
			}
			for lines := bufio.NewReader(out); err == nil; {
				if _, err = lines.ReadString('\n'); err == nil {
					err = cmd.Process.Signal(syscall.SIGTERM)
				}
			}
			if err != io.EOF {
				t.Fatal(err)
			}
			if err := cmd.Wait(); cmd.ProcessState.ExitCode() != want {
				t.Errorf("%v, want exit code %d", err, want)
			}
		})
	}
}

// TestAnIgnoredSignalStaysIgnored starts a program as nohup does, and signals it and its child.
func TestAnIgnoredSignalStaysIgnored(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "sh", "-c", `trap "" HUP; exec "$0"`, os.Args[0])
	cmd.Env = append(os.Environ(), programVariable+"=hung up")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}

func TestOnlyALaterSignalEndsTheCleanup(t *testing.T) {
	for delay, want := range map[time.Duration]int{time.Millisecond: 0, time.Second: 128 + int(syscall.SIGTERM)} {
		bubble.Test(t, func(t *testing.T) {
			signals, exit := make(chan os.Signal, 1), make(chan int, 1)
			time.AfterFunc(delay, func() { signals <- syscall.SIGTERM })
			time.AfterFunc(2*time.Second, func() { exit <- 0 })
			if code := (Program{Forced: forced}).await(newLimits(time.Minute), signals, exit); code != want {
				t.Errorf("with a signal after %s: exit code %d, want %d", delay, code, want)
			}
			time.Sleep(time.Hour) // for the timers
		})
	}
}

func TestTimeLimits(t *testing.T) {
	const s, total = time.Second, time.Minute
	for name, c := range map[string]struct {
		work func(*limits) // starts 100 s before the signal
		want time.Duration
	}{
		"no allowance":         {func(*limits) {}, 2 * s},
		"ended before":         {func(l *limits) { l.allow(30 * s)() }, 2 * s},
		"never ends":           {func(l *limits) { l.allow(30 * s) }, 30 * s},
		"the longest applies":  {func(l *limits) { l.allow(30 * s); l.allow(10 * s) }, 30 * s},
		"ends early":           {func(l *limits) { defer l.allow(30 * s)(); time.Sleep(105 * s) }, 7 * s},
		"begins after":         {func(l *limits) { time.Sleep(101 * s); l.allow(10 * s) }, 11 * s},
		"longer than in total": {func(l *limits) { l.allow(time.Hour) }, total},
	} {
		bubble.Test(t, func(t *testing.T) {
			l := newLimits(2 * s)
			go c.work(l)
			time.Sleep(100 * s)
			signalled := time.Now()
			<-l.expired(total)
			if got := time.Since(signalled); got != c.want {
				t.Errorf("%s: expired after %s, want %s", name, got, c.want)
			}
		})
	}
}
