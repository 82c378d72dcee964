package harness

import (
	"slices"
	"time"

	"rift/harness/history"
)

// How many keys a run with [history.Brief.Sampled] reads back.
const (
	keysAtFault = 6  // that were used last before each injection and each heal
	otherKeys   = 6  // at even distances among all
	maxDistance = 16 // between those
)

// sampledPatience is how long such a run waits for the operations that are pending after its load.
const sampledPatience = 100 * time.Millisecond

// A keySample picks the keys that faults are most likely to have harmed.
type keySample struct {
	applies bool
	recent  []string
	picked  map[string]bool
}

// note takes the next event of the history.
func (s *keySample) note(op history.Op) {
	switch {
	case op.Type != history.Invoke:
	case op.Nemesis():
		for _, key := range s.recent {
			s.picked[key] = true
		}
	case op.Key != "":
		s.recent = append(s.recent[max(0, len(s.recent)+1-keysAtFault):], op.Key)
	}
}

// isUsed reports whether the run reads back only the sample. s may be nil.
func (s *keySample) isUsed() bool { return s != nil && s.applies }

// of returns the sample of all keys, or all of them unless it applies. s may be nil.
func (s *keySample) of(keys []string) []string {
	if !s.isUsed() {
		return keys
	}
	step := min(len(keys)/otherKeys+1, maxDistance)
	for i := len(keys) % step; i < len(keys); i += step { // so that runs differ
		s.picked[keys[i]] = true
	}
	return slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !s.picked[key] })
}
