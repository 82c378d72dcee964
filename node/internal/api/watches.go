//go:build !wasip1

package api

import (
	"net/http"

	"rift/node/internal/cluster"
	"rift/node/internal/kv"
)

// maxWatched is the max number of ranges that GET /v1/watches lists for a member.
const maxWatched = 1000

// memberWatches is a member's entry in the answer to GET /v1/watches.
type memberWatches struct {
	ID      string         `json:"id"`
	Watches []watchedRange `json:"watches"`
	More    bool           `json:"more"`
	Error   string         `json:"error,omitempty"`
}

type watchedRange struct {
	From         string `json:"from"`
	FromEncoding string `json:"from_encoding,omitempty"`
	To           string `json:"to"` // excluded; empty for no end
	ToEncoding   string `json:"to_encoding,omitempty"`
	Watchers     int    `json:"watchers"`
}

// watches serves GET /v1/watches: the ranges that clients watch on each member.
func (f *fanOut) watches(w http.ResponseWriter, r *http.Request) error {
	ranges, err := f.srv.node.Watched(r.Context())
	if err != nil {
		return err
	}
	own := memberWatches{ID: f.srv.config.ID, Watches: []watchedRange{}, More: len(ranges) > maxWatched}
	for _, keys := range ranges[:min(len(ranges), maxWatched)] {
		shown := watchedRange{Watchers: keys.Watchers}
		shown.From, shown.FromEncoding = kv.TextOf(keys.From)
		shown.To, shown.ToEncoding = kv.TextOf(keys.To)
		own.Watches = append(own.Watches, shown)
	}
	return answerForMembers(f.srv, w, r, func(m cluster.Member) memberWatches {
		if m.ID == own.ID {
			return own
		}
		entry, err := remoteEntry[memberWatches](f, r, m)
		if err != nil {
			return memberWatches{ID: m.ID, Watches: []watchedRange{}, Error: err.Error()}
		}
		return entry
	})
}
