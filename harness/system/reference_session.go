package system

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"rift/harness"
	"rift/harness/internal/attempt"
	"rift/internal/base/sched"
)

// clientSession lets a client retry a write after a lost answer. The cluster does each write of a
// session once, and repeats its answer. So the client learns the outcome, if there is enough time.
type clientSession struct {
	id       string        // from the cluster; empty: no session is open
	sequence uint64        // number of the latest write
	patience time.Duration // timeout of an attempt; 0: that of the transport
}

const (
	sessionTries = 6                      // max attempts of one write
	sessionPause = 100 * time.Millisecond // between two attempts
)

// decided lists the refusals that come from the state machine. After them, the write has not
// happened, and never will.
var decided = []string{"compare_failed", "operation_refused", "too_large", "lease_not_found"}

// isWrite reports whether the request is a write that a session can repeat.
func isWrite(r attempt.Request) bool {
	return strings.HasPrefix(r.Path, "/v1/kv/") && r.Method != http.MethodGet || r.Path == "/v1/txn"
}

// doInSession makes one write, with up to sessionTries attempts.
func (c *referenceClient) doInSession(ctx context.Context, r attempt.Request) ([]byte, error) {
	if err := c.openSession(ctx); err != nil {
		return nil, fmt.Errorf("open a session: %w (%w)", err, harness.ErrDidNotHappen)
	}
	c.session.sequence++
	r.Header = http.Header{"Rift-Session": {c.session.id}, "Rift-Sequence": {strconv.FormatUint(c.session.sequence, 10)}}
	for try := 1; ; try++ {
		answer, err := c.attempt(ctx, r)
		expired := refusedWith(err, "session_expired")
		if expired {
			c.session.id = ""
		}
		switch {
		case err == nil, refusedWith(err, decided...):
			return answer, err
		case try == 1 && errors.Is(err, harness.ErrDidNotHappen): // the only attempt
			return nil, err
		case expired || try == sessionTries || !sched.Sleep(ctx, sessionPause):
			return nil, fmt.Errorf("gave up after %d attempts: %v", try, err) //nolint:errorlint // an earlier attempt may have happened
		}
	}
}

// attempt makes a request with the session's timeout, which leaves time for a retry.
func (c *referenceClient) attempt(ctx context.Context, r attempt.Request) ([]byte, error) {
	if c.session.patience > 0 {
		var cancel context.CancelFunc
		ctx, cancel = sched.WithTimeout(ctx, c.session.patience)
		defer cancel()
	}
	return c.call(ctx, r)
}

func (c *referenceClient) openSession(ctx context.Context) error {
	if c.session.id != "" {
		return nil
	}
	got, err := c.call(ctx, attempt.Request{Method: http.MethodPost, Path: "/v1/sessions"})
	if err != nil {
		return err
	}
	var opened struct{ Session string }
	if err := json.Unmarshal(got, &opened); err != nil || opened.Session == "" {
		return fmt.Errorf("unexpected response %q", got)
	}
	c.session.id, c.session.sequence = opened.Session, 0
	return nil
}
