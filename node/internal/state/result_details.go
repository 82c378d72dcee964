package state

import (
	"encoding/binary"

	"rift/node/internal/codec"
	"rift/node/internal/kv"
)

// appendDetails appends what log format 2 adds to a result: leases, previous items, ranges and
// nested transactions. It follows what appendResult has written.
func appendDetails(b []byte, r *Result) []byte {
	before, _ := r.before.copy()
	b = binary.AppendUvarint(b, before.lease)
	if r.Txn != nil && r.Txn.Refused == nil {
		b = appendStepDetails(b, r.Txn.Steps)
	}
	return b
}

func readDetails(d *codec.Decoder, r *Result) {
	if lease := d.Uvarint(); r.before != nil {
		r.before.lease = lease
	}
	if r.Txn != nil {
		readStepDetails(d, r.Txn.Steps)
	}
}

func appendStepDetails(b []byte, steps []StepAnswer) []byte {
	for _, s := range steps {
		b = codec.AppendString(b, s.Lease)
		if b = codec.AppendBool(b, s.Previous != nil); s.Previous != nil {
			b = appendShown(b, s.Previous)
		}
		if b = codec.AppendBool(b, s.Range != nil); s.Range != nil {
			b = codec.AppendBool(binary.AppendUvarint(b, uint64(s.Range.Count)), s.Range.More)
			b = binary.AppendUvarint(b, uint64(len(s.Range.Items)))
			for i := range s.Range.Items {
				b = appendShown(b, &s.Range.Items[i])
			}
		}
		if b = codec.AppendBool(b, s.Txn != nil); s.Txn != nil {
			b = appendSteps(codec.AppendBool(b, s.Txn.Succeeded), s.Txn.Steps)
			b = appendStepDetails(b, s.Txn.Steps)
		}
	}
	return b
}

func readStepDetails(d *codec.Decoder, steps []StepAnswer) {
	for i := range steps {
		s := &steps[i]
		s.Lease = d.String()
		if d.Bool() {
			s.Previous = new(readShown(d))
		}
		if d.Bool() {
			s.Range = &RangeAnswer{Items: []kv.Item{}, Count: int(d.Uvarint()), More: d.Bool()}
			for n := d.Uvarint(); n > 0 && !d.Failed(); n-- {
				s.Range.Items = append(s.Range.Items, readShown(d))
			}
		}
		if d.Bool() {
			s.Txn = &Outcome{Succeeded: d.Bool(), Steps: readSteps(d)}
			readStepDetails(d, s.Txn.Steps)
		}
	}
}

func appendShown(b []byte, it *kv.Item) []byte {
	for _, s := range [...]string{it.Key, it.KeyEncoding, it.Value, it.Encoding, it.ContentType, it.Lease} {
		b = codec.AppendString(b, s)
	}
	for _, n := range [...]uint64{it.Created, it.Revision, it.Version} {
		b = binary.AppendUvarint(b, n)
	}
	return b
}

func readShown(d *codec.Decoder) kv.Item {
	return kv.Item{
		Key: d.String(), KeyEncoding: d.String(), Value: d.String(), Encoding: d.String(), ContentType: d.String(), Lease: d.String(),
		Created: d.Uvarint(), Revision: d.Uvarint(), Version: d.Uvarint(),
	}
}
