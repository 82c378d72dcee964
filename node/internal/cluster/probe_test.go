package cluster

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"rift/internal/base/bubble"
)

func TestReadsAskThePreviousMajorityFirst(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		q := quorum{self: "a", contacts: &contacts{last: map[raft.ServerID]contact{}}}
		for i, round := range []struct {
			voters, answering, asked string // a letter for each server
			wait                     time.Duration
			err                      error
		}{
			{"abc", "b", "abc", 0, nil},
			{"abc", "bc", "ab", 0, nil},
			{"abc", "c", "abc", hedgeDelay, nil},
			{"abc", "bc", "ac", 0, nil},
			{"abd", "cd", "abd", 0, nil},
			{"abcde", "d", "adbce", time.Second, context.DeadlineExceeded},
		} {
			var voters []raft.Server
			for _, id := range round.voters {
				voters = append(voters, raft.Server{ID: raft.ServerID(id)})
			}
			asked, began := "", time.Now()
			q.probe = func(to []raft.Server, term uint64) {
				for _, s := range to {
					asked += string(s.ID)
					if strings.Contains(round.answering, string(s.ID)) {
						q.contacts.note(s.ID, contact{order: q.contacts.order(), term: term})
					}
				}
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			err := q.confirm(ctx, voters, 2, q.contacts.order())
			cancel()
			if wait := time.Since(began); asked != round.asked || wait != round.wait || err != round.err {
				t.Errorf("round %d: asked %s, waited %s, error %v; want %+v", i, asked, wait, err, round)
			}
		}
	})
}
