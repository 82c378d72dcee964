//go:build linux

package network_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/internal/base/sched"
	"rift/nemesis"
	"rift/nemesis/internal/faulttest"
	"rift/nemesis/internal/network"
	"rift/nemesis/netfilter"
)

// steps is a recorder that passes on the evidence.
type steps struct {
	start    time.Time
	evidence chan history.Evidence
}

func (s steps) Now() time.Duration          { return time.Since(s.start) }
func (s steps) Event(history.Op)            {}
func (s steps) Evidence(e history.Evidence) { s.evidence <- e }

// start runs a plan until heal is called.
func start(t *testing.T, c nemesis.Cluster, text string) (evidence <-chan history.Evidence, heal func()) {
	t.Helper()
	netfilter.NoBridges.Store(true) // only the test's own thread sees the bridge
	t.Cleanup(func() { netfilter.NoBridges.Store(false) })
	plan, err := nemesis.Expand(text, 1, time.Hour)
	faulttest.Check(t, err)
	s := steps{time.Now(), make(chan history.Evidence, 8)}
	r := &nemesis.Runner{Cluster: c, Record: s, Log: slog.New(slog.DiscardHandler)}
	return s.evidence, sched.Start(t.Context(), func(ctx context.Context) {
		if err := r.Run(ctx, plan); err != nil {
			t.Error(err)
		}
	})
}

// talk sends numbered messages, each when the previous one has arrived. It returns the evidence of
// the injection, and a channel that is closed when the last message has arrived.
func talk(t *testing.T, from, to net.Conn, evidence <-chan history.Evidence) (history.Evidence, <-chan struct{}) {
	t.Helper()
	for i := 0; ; i++ {
		sent := fmt.Sprintf("vote %05d", i)
		_, err := io.WriteString(from, sent)
		faulttest.Check(t, err)
		arrived := make(chan struct{})
		go func() {
			defer close(arrived)
			got := make([]byte, len(sent))
			if _, err := io.ReadFull(to, got); err != nil || string(got) != sent {
				t.Errorf("received %q, error %v; want %q", got, err, sent)
			}
		}()
		select {
		case <-arrived:
		case e := <-evidence:
			return e, arrived
		}
	}
}

func TestAMessageDoesNotPassBeforeItsFault(t *testing.T) {
	for plan, want := range map[string]string{
		"on send:vote to n2 nth 3 partition isolate-one for 1h":             `n1 when n1 sent a message of 10 bytes with "vote" to n2`,
		"on send hold-traffic one mode=message for 1h":                      "n1 when n1 sent a message of 10 bytes to n2",
		"on receive:0x766f from n1 hold-traffic leader mode=message for 1h": `n2 when n2 was about to receive a message of 10 bytes with "0x766f" from n1`,
	} {
		t.Run(plan, func(t *testing.T) {
			c, n1, n2 := network.NewConnectedCluster(t)
			evidence, heal := start(t, c, plan)
			defer heal()
			e, arrived := talk(t, n1, n2, evidence)
			if !e.Proven || e.Event == nil || strings.Join(e.Nodes, ",")+" "+e.Event.Text != want || e.Event.Passed {
				t.Errorf("inject: %+v, want %s", e, want)
			}
			select {
			case <-arrived:
				t.Error("the message arrived during the fault")
			default:
			}
			heal()
			if e := <-evidence; !e.Proven {
				t.Errorf("heal: %+v", e)
			}
			<-arrived
		})
	}
}

func TestProbesAreNoMessages(t *testing.T) {
	c, _, _ := network.NewConnectedCluster(t)
	evidence, heal := start(t, c, "on send hold-traffic one mode=message for 1h\nlane a loss all share=0.5 for 1ms\nlane a at 1ms loss all share=0.5 for 1h")
	var steps []string
	for range 3 {
		e := <-evidence
		steps = append(steps, e.Kind+" "+e.Step)
	}
	heal()
	if want := []string{"loss inject", "loss heal", "loss inject"}; !slices.Equal(steps, want) {
		t.Fatalf("the steps are %q, want %q", steps, want)
	}
	e := <-evidence
	if e.Kind == "loss" {
		e = <-evidence
	}
	if want := "to inject at a message to another node"; !e.Unfired || !strings.Contains(e.Summary, want) {
		t.Errorf("the trigger: %+v, want it unfired, and %q", e, want)
	}
}
