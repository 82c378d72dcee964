package harness

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/harness/internal/hosttest"
	"rift/nemesis"
)

// mute is a system whose nodes end at their start, since echo wants an argument.
type mute struct {
	System
	program string
}

func (s mute) Launch(Node, []Node, history.Test) (Launch, error) {
	return Launch{Program: s.program}, nil
}

// Form waits for what never comes.
func (mute) Form(ctx context.Context, _ []Node) error {
	<-ctx.Done()
	return ctx.Err()
}

func TestWhatEndsAtItsStartIsQuoted(t *testing.T) {
	for _, kind := range []string{"docker", "local"} {
		t.Run(kind, func(t *testing.T) {
			hosts, o := newHosts(t, kind)
			err := Scratch(t.Context(), Spec{Test: history.Test{Nodes: 2}, System: mute{program: hosttest.Echo(t)}, Hosts: hosts, Dir: o.Dir, Log: o.Log}, func(*Cluster) error { return nil })
			if err == nil || !strings.Contains(err.Error(), "index out of range") {
				t.Errorf("the error is %v; want what the node wrote at its end", err)
			}
		})
	}
}

// allUp are hosts whose nodes are all running.
type allUp struct{ Hosts }

func (allUp) Host(string) (nemesis.Host, bool) { return nemesis.Host{}, true }

// withLeaders is a system whose nodes know the given leaders. The others do not respond.
type withLeaders struct {
	System
	leaders map[string]string
}

func (s withLeaders) View(_ context.Context, n Node) (history.View, error) {
	if leader, ok := s.leaders[n.Name]; ok {
		return history.View{State: "follower", Leader: leader}, nil
	}
	return history.View{}, errors.New("connection refused")
}

func TestSetupErrorQuotesTheNodeAtFault(t *testing.T) {
	dir := t.TempDir()
	nodes := []Node{{Name: "n1"}, {Name: "n2"}, {Name: "n3"}}
	if err := os.Mkdir(filepath.Join(dir, history.NodesDir), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, n := range nodes {
		if err := os.WriteFile(host.LogPath(dir, n.Name), []byte("from "+n.Name+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	healthy := map[string]string{"n1": "n1", "n2": "n1", "n3": "n1"}
	for _, tc := range []struct {
		name    string
		err     error
		leaders map[string]string
		want    string
	}{
		{"blamed", fmt.Errorf("n1 waits: %w", host.Blame("n2", errors.New("not ready"))), healthy, "n2"},
		{"only named", errors.New("n1 is not ready"), nil, ""},
		{"unreachable", context.DeadlineExceeded, map[string]string{"n1": "", "n2": ""}, "n3"},
		{"leaderless", context.DeadlineExceeded, map[string]string{"n1": "n1", "n2": "", "n3": ""}, "n2"},
		{"healthy", context.DeadlineExceeded, healthy, ""},
	} {
		c := &Cluster{Roster: NewRoster(nodes, nil), hosts: allUp{}, system: withLeaders{leaders: tc.leaders}, dir: dir}
		want := ""
		if tc.want != "" {
			want = fmt.Sprintf("; %s is running, and its log ends with:\n    from %[1]s", tc.want)
		}
		if got := c.lastWords(t.Context(), tc.err); got != want {
			t.Errorf("%s: got %q, want %q", tc.name, got, want)
		}
	}
}

func TestTheStartOfAFailureIsQuoted(t *testing.T) {
	frames := strings.Repeat("\tat frame\n", 50)
	const short = "\tat frame\n\tat frame\n\t...\n\tat frame\n\tat frame\n"
	for name, tc := range map[string]struct{ log, want string }{
		"empty": {"\n", ""},
		"plain": {strings.Repeat("line\n", 20) + "bad flag\n", "its log ends with:\n" + strings.Repeat("line\n", 11) + "bad flag"},
		"dump": {
			strings.Repeat("line\n", 20) + "SIGSEGV: segmentation violation\n" + strings.Repeat("goroutine\n", 5000),
			"its failure begins with:\nline\nline\nline\nSIGSEGV: segmentation violation" + strings.Repeat("\ngoroutine", 8),
		},
		"logged exception": {
			"cannot start\n" + frames + "Caused by: no mount\n" + frames,
			"its log ends with:\ncannot start\n" + short + "Caused by: no mount\n" + strings.TrimSuffix(short, "\n"),
		},
	} {
		path := filepath.Join(t.TempDir(), "log")
		if err := os.WriteFile(path, []byte(tc.log), 0o644); err != nil {
			t.Fatal(err)
		}
		if got := strings.ReplaceAll(quoteLog(path), "\n    ", "\n"); got != tc.want {
			t.Errorf("%s: got\n%s\nwant\n%s", name, got, tc.want)
		}
	}
}
