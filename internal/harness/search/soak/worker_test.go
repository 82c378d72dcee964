package soak

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/reports"
)

// TestMain plays a worker if a test has started this program as one. Its runs have no directory,
// and their names say how they end.
func TestMain(m *testing.M) {
	if !slices.Contains(os.Args, "--"+WorkerFlag) {
		os.Exit(m.Run())
	}
	_ = Serve(context.Background(), os.Stdin, os.Stdout, func(r Request) (string, error) {
		switch r.Args[slices.Index(r.Args, "--name")+1] {
		case "crash":
			os.Exit(7)
		case "hang":
			time.Sleep(time.Hour)
		}
		return "", fmt.Errorf("refused\nby process %d", os.Getpid())
	})
}

func TestAWorkerIsReplacedOnlyIfItCrashesOrHangs(t *testing.T) {
	todo, exits := make(chan job), make(chan exit)
	defer close(todo)
	go serveSlot(t.Context(), anyCore, todo, exits)
	run := func(name string, maxTime time.Duration) exit {
		todo <- job{Request: Request{Args: []string{"--name", name}}, simulated: true, maxTime: maxTime}
		return <-exits
	}
	first := run("refuse", time.Hour)
	if again := run("refuse", time.Hour); !errors.Is(first.err, errUnmade) || !strings.HasPrefix(first.reason, "refused by") || again != first {
		t.Errorf("got %+v, and then %+v", first, again)
	}
	if e := run("crash", time.Hour); !strings.Contains(e.reason, "exit status 7") {
		t.Errorf("after a crash: %+v", e)
	}
	if e := run("hang", time.Millisecond); !errors.Is(e.err, errTimeout) {
		t.Errorf("after a hang: %+v", e)
	}
	if last := run("refuse", time.Hour); !errors.Is(last.err, errUnmade) || last.reason == first.reason {
		t.Errorf("got %+v, and at the end %+v", first, last)
	}
}

type unwatched struct{}

func (unwatched) Began(*reports.SoakRun)                           {}
func (unwatched) Shrinking(*reports.SoakRun)                       {}
func (unwatched) Shrunk(*reports.SoakRun, reports.SoakGroup, bool) {}
func (unwatched) Ended(*reports.SoakRun)                           {}

func TestASearchRunsTheSeedsThatItsRecordLacks(t *testing.T) {
	s := &Soak{
		Dir: t.TempDir(), Limits: Limits{Jobs: 2, Time: time.Hour},
		Record: &reports.Soak{Seeds: "1..5", Wanted: 5, Runs: []reports.SoakRun{
			{Number: 2, Seed: 2, Outcome: reports.OutcomeValid}, {Number: 3, Seed: 3, Outcome: reports.OutcomeValid}, {Number: 5, Seed: 5, Outcome: reports.OutcomeValid},
		}},
		Draw: func(n int) (Run, error) {
			return Run{Test: history.Test{Name: "refuse", Seed: int64(n), Cluster: history.Simulated}}, nil
		},
	}
	if err := s.Work(t.Context(), unwatched{}); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, r := range s.Record.Runs {
		got = append(got, fmt.Sprint(r.Seed, " ", r.Outcome))
	}
	if want := []string{"1 unmade", "2 valid", "3 valid", "4 unmade", "5 valid"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if files, _ := os.ReadDir(s.Dir); len(files) > 0 || !strings.Contains(s.Record.Reason, "2 seeds did not run to the end") {
		t.Errorf("it has left %v, and says: %s", files, s.Record.Reason)
	}
}
