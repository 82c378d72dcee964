package command

import (
	"encoding/binary"

	"rift/node/internal/codec"
)

// A Range selects the keys from a command's key up to To. The other fields apply to gets only.
type Range struct {
	To string // not included; empty means no end

	Past     bool // read at Revision, not now
	Revision uint64

	Limit     uint64 // 0 means no limit
	KeysOnly  bool
	CountOnly bool
	// Inclusive bounds on when a key was last changed and created. A max of 0 means no bound.
	MinRevision, MaxRevision, MinCreated, MaxCreated uint64

	Sort       string // as in state.Query
	Descending bool
}

// numbers and options list the fields in their order on disk.
func (r *Range) numbers() [6]*uint64 {
	return [...]*uint64{&r.Revision, &r.Limit, &r.MinRevision, &r.MaxRevision, &r.MinCreated, &r.MaxCreated}
}

func (r *Range) options() [4]*bool {
	return [...]*bool{&r.Past, &r.KeysOnly, &r.CountOnly, &r.Descending}
}

// size returns an upper bound on the encoded length.
func (r *Range) size() int { return len(r.To) + len(r.Sort) + 8*binary.MaxVarintLen64 }

func (r *Range) appendTo(b []byte) []byte {
	b = codec.AppendString(codec.AppendString(b, r.To), r.Sort)
	for _, n := range r.numbers() {
		b = binary.AppendUvarint(b, *n)
	}
	for _, option := range r.options() {
		b = codec.AppendBool(b, *option)
	}
	return b
}

func decodeRange(d *codec.Decoder) *Range {
	r := &Range{To: d.String(), Sort: d.String()}
	for _, n := range r.numbers() {
		*n = d.Uvarint()
	}
	for _, option := range r.options() {
		*option = d.Bool()
	}
	return r
}
