package shard

import (
	"iter"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"
	"unicode/utf8"
)

// A Usage is the size and the load of a shard.
type Usage struct {
	Keys  uint64  `json:"keys"`
	Bytes uint64  `json:"bytes"` // of the current keys and values
	Rate  float64 `json:"rate"`  // operations a second, on the group's leader
	// Middle and LoadMiddle are the positions that halve the keys and the operations. They are
	// empty if a split would not divide them.
	Middle     string `json:"middle,omitempty"`
	LoadMiddle string `json:"load_middle,omitempty"`
}

// Measure returns Keys, Bytes and Middle of each span, given the position and the size of each key.
// The spans must be in order.
func Measure(spans []Span, keys iter.Seq2[string, int]) []Usage {
	usage, samples := make([]Usage, len(spans)), make([]sample, len(spans))
	for position, size := range keys {
		i := sort.Search(len(spans), func(i int) bool { return spans[i].endsAfter(position) })
		if i < len(spans) && spans[i].Has(position) {
			usage[i].Keys++
			usage[i].Bytes += uint64(size)
			samples[i].add(position)
		}
	}
	for i := range usage {
		usage[i].Middle = samples[i].middle()
	}
	return usage
}

// A sample keeps every 2^shift-th position of a sequence.
type sample struct {
	kept        []string
	seen, shift uint64
}

// maxSample has room for all of a Meter, since every other operation may be on the same key.
const maxSample = 2 * meterSize

func (s *sample) add(position string) {
	if s.seen%(1<<s.shift) == 0 {
		s.kept = append(s.kept, position)
	}
	s.seen++
	if len(s.kept) == maxSample {
		for i := range maxSample / 2 {
			s.kept[i] = s.kept[2*i]
		}
		s.kept, s.shift = s.kept[:maxSample/2], s.shift+1
	}
}

// middle returns a boundary near the median that has positions on both sides, or "".
func (s *sample) middle() string {
	slices.Sort(s.kept)
	for _, at := range s.kept[len(s.kept)/2:] {
		for at = at[:min(len(at), maxBoundary)]; !utf8.ValidString(at); {
			at = at[:len(at)-1]
		}
		if at > s.kept[0] {
			return at
		}
	}
	return ""
}

// A Meter remembers the positions of a node's latest operations. The zero value is ready for use.
type Meter struct {
	mu     sync.Mutex
	ring   []operation
	oldest int
}

type operation struct {
	position string
	at       time.Time
}

// Rates are taken from the last meterWindow, or the last meterSize operations if that is shorter.
const (
	meterWindow = 5 * time.Second
	meterSize   = 4096
)

// Add records an operation.
func (m *Meter) Add(position string, now time.Time) {
	if len(position) > maxBoundary {
		position = strings.Clone(position[:maxBoundary])
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.ring) < meterSize {
		m.ring = append(m.ring, operation{position, now})
		return
	}
	m.ring[m.oldest] = operation{position, now}
	m.oldest = (m.oldest + 1) % meterSize
}

// Fill sets Rate and LoadMiddle in the usage of each span.
func (m *Meter) Fill(usage []Usage, spans []Span, now time.Time) {
	m.mu.Lock()
	recent, window := slices.Clone(m.ring), meterWindow
	if len(recent) == meterSize {
		window = min(window, max(now.Sub(recent[m.oldest].at), time.Millisecond))
	}
	m.mu.Unlock()
	load := Measure(spans, func(yield func(string, int) bool) {
		for _, op := range recent {
			if now.Sub(op.at) <= window && !yield(op.position, 0) {
				return
			}
		}
	})
	for i, l := range load {
		usage[i].Rate, usage[i].LoadMiddle = float64(l.Keys)/window.Seconds(), l.Middle
	}
}
