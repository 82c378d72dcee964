package wire

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"rift/node/internal/idle"
)

// layer is plain TCP.
type layer struct{ net.Listener }

// Dial connects.
func (layer) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	return net.DialTimeout("tcp", string(to), timeout)
}

func open(t *testing.T, at string, timeout time.Duration) *Transport {
	t.Helper()
	l, err := net.Listen("tcp", at)
	if err != nil {
		t.Fatal(err)
	}
	w := New(layer{l}, timeout, slog.New(slog.DiscardHandler))
	t.Cleanup(func() { w.Close() })
	return w
}

// answer answers requests until the transport's test ends.
func answer(t *testing.T, w *Transport, how func(raft.RPC)) {
	go func() {
		for {
			select {
			case request := <-w.Consumer():
				how(request)
			case <-t.Context().Done():
				return
			}
		}
	}()
}

const patience = 10 * time.Second

func TestExchanges(t *testing.T) {
	near, far := open(t, "127.0.0.1:0", patience), open(t, "127.0.0.1:0", patience)
	answer(t, far, func(request raft.RPC) {
		switch m := request.Command.(type) {
		case *raft.AppendEntriesRequest:
			request.Respond(&raft.AppendEntriesResponse{Term: m.Term, LastLog: uint64(len(m.Entries))}, nil)
		case *raft.RequestVoteRequest:
			request.Respond(&raft.RequestVoteResponse{Granted: true}, nil)
		case *raft.RequestPreVoteRequest:
			request.Respond(&raft.RequestPreVoteResponse{}, errors.New("not now"))
		case *raft.InstallSnapshotRequest:
			b, err := io.ReadAll(request.Reader)
			request.Respond(&raft.InstallSnapshotResponse{Success: len(b) == int(m.Size)}, err)
		case *raft.TimeoutNowRequest:
			request.Respond(&raft.TimeoutNowResponse{}, nil)
		}
	})
	to := far.LocalAddr()
	var appended raft.AppendEntriesResponse
	large := &raft.AppendEntriesRequest{Term: 3, Entries: []*raft.Log{{Data: make([]byte, 3*atOnce)}, {}}}
	if err := near.AppendEntries("", to, large, &appended); err != nil || appended.Term != 3 || appended.LastLog != 2 {
		t.Errorf("%+v, %v", appended, err)
	}
	var vote raft.RequestVoteResponse
	if err := near.RequestVote("", to, &raft.RequestVoteRequest{}, &vote); err != nil || !vote.Granted {
		t.Errorf("%+v, %v", vote, err)
	}
	if err := near.RequestPreVote("", to, &raft.RequestPreVoteRequest{}, &raft.RequestPreVoteResponse{}); err == nil || err.Error() != "not now" {
		t.Error(err)
	}
	if err := near.TimeoutNow("", to, &raft.TimeoutNowRequest{}, &raft.TimeoutNowResponse{}); err != nil {
		t.Error(err)
	}
	if _, err := near.Ask(to, []byte("who")); err == nil {
		t.Error("a question was answered by nobody")
	}
	far.Answer(func(question []byte) ([]byte, error) { return append(question, " is it?"...), nil })
	if b, err := near.Ask(to, []byte("who")); err != nil || string(b) != "who is it?" {
		t.Errorf("%q, %v", b, err)
	}
	if near.mu.Lock(); len(near.open) != 1 {
		t.Errorf("%d connections were dialled for exchanges that came one after the other", len(near.open))
	}
	near.mu.Unlock()
	content := bytes.Repeat([]byte("snapshot"), 100_000)
	var installed raft.InstallSnapshotResponse
	if err := near.InstallSnapshot("", to, &raft.InstallSnapshotRequest{Size: int64(len(content))}, &installed, bytes.NewReader(content)); err != nil || !installed.Success {
		t.Errorf("%+v, %v", installed, err)
	}
}

// A peer that was restarted has closed the connections that are idle here. That must cost nobody a
// vote.
func TestAPeerThatCameBackIsReached(t *testing.T) {
	near, far := open(t, "127.0.0.1:0", patience), open(t, "127.0.0.1:0", patience)
	granting := func(request raft.RPC) { request.Respond(&raft.RequestVoteResponse{Granted: true}, nil) }
	answer(t, far, granting)
	to := far.LocalAddr()
	for range 2 {
		if err := near.RequestVote("", to, &raft.RequestVoteRequest{}, &raft.RequestVoteResponse{}); err != nil {
			t.Fatal(err)
		}
		far.Close()
		far = open(t, string(to), patience)
		answer(t, far, granting)
	}
}

// Closing ends exchanges that wait, on both sides.
func TestCloseEndsWhatIsUnderWay(t *testing.T) {
	for _, side := range []string{"who asks", "who is asked"} {
		near, far := open(t, "127.0.0.1:0", time.Hour), open(t, "127.0.0.1:0", time.Hour)
		done := make(chan error, 1)
		go func() {
			done <- near.TimeoutNow("", far.LocalAddr(), &raft.TimeoutNowRequest{}, &raft.TimeoutNowResponse{})
		}()
		<-far.Consumer() // and no answer
		closing := near
		if strings.HasSuffix(side, "is asked") {
			closing = far
		}
		go closing.Close()
		select {
		case err := <-done:
			if err == nil {
				t.Errorf("%s closed: there was an answer", side)
			}
		case <-time.After(patience):
			t.Fatalf("%s closed, and the exchange goes on", side)
		}
		near.Close()
		far.Close()
	}
}

func TestASilentPeerTakesNoLongerThanTheTimeout(t *testing.T) {
	near, far := open(t, "127.0.0.1:0", 50*time.Millisecond), open(t, "127.0.0.1:0", patience)
	began := time.Now()
	if err := near.TimeoutNow("", far.LocalAddr(), &raft.TimeoutNowRequest{}, &raft.TimeoutNowResponse{}); err == nil || time.Since(began) > patience {
		t.Errorf("after %s: %v", time.Since(began), err)
	}
}

func TestNonsenseEndsTheConnection(t *testing.T) {
	w := open(t, "127.0.0.1:0", patience)
	for _, nonsense := range [][]byte{encode(99, &raft.TimeoutNowRequest{}), head(appendEntries, append(make([]byte, frameHead), 1, 2, 3)), bytes.Repeat([]byte{255}, 9)} {
		conn, err := net.Dial("tcp", string(w.LocalAddr()))
		if err != nil {
			t.Fatal(err)
		}
		conn.SetDeadline(time.Now().Add(patience))
		if _, err := conn.Write(nonsense); err != nil {
			t.Error(err)
		}
		if n, err := conn.Read(make([]byte, 1)); n != 0 || errors.Is(err, io.ErrNoProgress) || err == nil {
			t.Errorf("%d bytes, %v", n, err)
		}
		conn.Close()
	}
}

// awaitEnd waits until a node has heard that the idle connections to a peer are ended, which may
// take a moment on a busy machine. Until then a question is sent on them, and is lost, and the node
// says that it may have arrived.
func awaitEnd(t *testing.T, w *Transport, to raft.ServerAddress) {
	t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	alive := func(c *connection) bool { return idle.Alive(c.Conn) }
	for deadline := time.Now().Add(patience); slices.ContainsFunc(w.idle[to], alive); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("an idle connection to a closed node goes on")
		}
	}
}

// TestAQuestionThatIsAskedOnceArrivesOnce has the far node restarted while connections to it are
// idle: nothing is sent on them, since it might be lost there, and nobody could say so.
func TestAQuestionThatIsAskedOnceArrivesOnce(t *testing.T) {
	near, far := open(t, "127.0.0.1:0", time.Second), open(t, "127.0.0.1:0", time.Second)
	to := far.LocalAddr()
	if _, sent, err := near.AskOnce(to, []byte("x"), time.Second); err == nil || sent {
		t.Errorf("asked of a node that is starting: %v, sent: %v", err, sent)
	}
	for range 20 {
		asked := 0
		far.Answer(func(q []byte) ([]byte, error) { asked++; return q, nil })
		b, sent, err := near.AskOnce(to, []byte("x"), time.Second)
		if err != nil || !sent || string(b) != "x" || asked != 1 {
			t.Fatalf("%q, sent: %v, %v; it arrived %d times", b, sent, err, asked)
		}
		far.Close()
		awaitEnd(t, near, to)
		far = open(t, string(to), time.Second)
	}
	far.Close()
	awaitEnd(t, near, to)
	if _, sent, err := near.AskOnce(to, []byte("x"), time.Second); err == nil || sent {
		t.Errorf("asked of a node that is gone: %v, sent: %v", err, sent)
	}
}
