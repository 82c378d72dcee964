package command

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"rift/node/internal/codec"
)

// entryVersion is the first byte of a log entry.
const entryVersion = 1

// errEntry is what decodeEntry answers for bytes that no version of this program wrote.
var errEntry = errors.New("malformed log entry")

// EncodeEntry encodes an entry: a version byte, the term, and the commands. Numbers are unsigned
// varints.
func EncodeEntry(e Entry) []byte {
	size := 1 + 2*binary.MaxVarintLen64
	for i := range e.Commands {
		size += e.Commands[i].Size()
	}
	b := make([]byte, 0, size)
	b = append(b, entryVersion)
	b = binary.AppendUvarint(b, e.Term)
	return appendCommands(b, e.Commands)
}

// Size returns an upper bound on the length of the encoded command.
func (c *Command) Size() int {
	size := 6 + 4*binary.MaxVarintLen32 + len(c.Key) + len(c.Value) + len(c.PrevValue) + len(c.ContentType) + 3*binary.MaxVarintLen64
	if c.Owner != "" {
		size += binary.MaxVarintLen32 + len(c.Owner)
	}
	if c.Range != nil {
		size += c.Range.size()
	}
	if c.Txn != nil {
		for _, list := range c.Txn.Lists() {
			for i := range *list {
				size += (*list)[i].Size()
			}
		}
	}
	return size
}

// appendCommands appends the number of the commands, and of each its op, its condition and its
// length-prefixed fields; of a transaction instead its three lists.
func appendCommands(b []byte, commands []Command) []byte {
	b = binary.AppendUvarint(b, uint64(len(commands)))
	for i := range commands {
		c := &commands[i]
		extensions := c.extensions()
		if extensions != 0 {
			b = binary.AppendUvarint(append(b, byte(opExtended)), extensions)
		}
		written := c.Op
		if c.Op == OpPut && c.Span > 0 {
			written = opExpiringPut
		}
		b = append(b, byte(written))
		if c.Op == OpTxn {
			for _, list := range c.Txn.Lists() {
				b = appendCommands(b, *list)
			}
			continue
		}
		b = append(b, byte(c.Condition))
		b = codec.AppendString(b, c.Key)
		b = codec.AppendString(b, c.Value)
		switch c.Condition {
		case IfValue:
			b = codec.AppendString(b, c.PrevValue)
		case IfRevision:
			b = binary.AppendUvarint(b, c.PrevRevision)
		case IfRelation:
			b = codec.AppendString(append(b, byte(c.Target), byte(c.Relation)), c.PrevValue)
			b = binary.AppendUvarint(b, c.PrevRevision)
		}
		if written.hasSpan() {
			b = binary.AppendUvarint(b, uint64(c.Span))
		}
		if extensions&hasContentType != 0 {
			b = codec.AppendString(b, c.ContentType)
		}
		if extensions&hasLease != 0 {
			b = binary.AppendUvarint(b, c.Lease)
		}
		if extensions&hasFlags != 0 {
			b = append(b, byte(c.Flags))
		}
		if extensions&hasRange != 0 {
			b = c.Range.appendTo(b)
		}
		if extensions&hasOwner != 0 {
			b = codec.AppendString(b, c.Owner)
		}
	}
	return b
}

// DecodeEntry is the inverse of EncodeEntry. For any input, it does not panic, and allocates at
// most a small multiple of len(b).
func DecodeEntry(b []byte) (Entry, error) {
	if len(b) == 0 || b[0] != entryVersion {
		return Entry{}, fmt.Errorf("%w: unknown version", errEntry)
	}
	d := codec.NewDecoder(b[1:])
	e := Entry{Term: d.Uvarint()}
	var err error
	if e.Commands, err = decodeCommands(d, 0, func(o Op) bool { return o.known() || o == opExpiringPut }); err != nil {
		return Entry{}, err
	}
	if d.Failed() || len(d.Rest()) != 0 {
		return Entry{}, fmt.Errorf("%w: wrong length", errEntry)
	}
	return e, nil
}

// MaxDepth is the maximum nesting depth of transactions.
const MaxDepth = 128

// decodeCommands is the inverse of appendCommands, for commands whose ops are allowed. Depth is the
// number of transactions that enclose them.
func decodeCommands(d *codec.Decoder, depth int, allowed func(Op) bool) ([]Command, error) {
	count := d.Uvarint()
	if count > uint64(len(d.Rest())) { // a command takes several bytes
		return nil, fmt.Errorf("%w: %d commands in %d bytes", errEntry, count, len(d.Rest()))
	}
	commands := make([]Command, 0, min(count, 1024)) // each level of nesting may claim the same bytes
	for range count {
		c, err := decodeCommand(d, depth, allowed)
		if err != nil {
			return nil, err
		}
		commands = append(commands, c)
	}
	return commands, nil
}

func decodeCommand(d *codec.Decoder, depth int, allowed func(Op) bool) (c Command, err error) {
	var extensions uint64
	if c.Op = Op(d.Byte()); c.Op == opExtended {
		if extensions = d.Uvarint(); extensions == 0 || extensions > allExtensions {
			return Command{}, fmt.Errorf("%w: extensions %x", errEntry, extensions)
		}
		c.Op = Op(d.Byte())
	}
	if !allowed(c.Op) || c.Op == OpTxn && (extensions != 0 || depth > MaxDepth) {
		return Command{}, fmt.Errorf("%w: op %d", errEntry, c.Op)
	}
	if c.Op == OpTxn {
		c.Txn = &Transaction{}
		for _, list := range c.Txn.Lists() {
			if *list, err = decodeCommands(d, depth+1, inTransaction); err != nil {
				return Command{}, err
			}
		}
		return c, nil
	}
	c.Condition, c.Key, c.Value = Condition(d.Byte()), d.String(), d.String()
	switch c.Condition {
	case Always, IfExists:
	case IfValue:
		c.PrevValue = d.String()
	case IfRevision:
		c.PrevRevision = d.Uvarint()
	case IfRelation:
		c.Target, c.Relation, c.PrevValue, c.PrevRevision = Target(d.Byte()), Relation(d.Byte()), d.String(), d.Uvarint()
	default:
		return Command{}, fmt.Errorf("%w: condition %d", errEntry, c.Condition)
	}
	if c.Op.hasSpan() {
		if c.Span = time.Duration(d.Uvarint()); c.Span <= 0 && !d.Failed() {
			return Command{}, fmt.Errorf("%w: a span of %d", errEntry, c.Span)
		}
	}
	if c.Op == opExpiringPut {
		c.Op = OpPut
	}
	if extensions&hasContentType != 0 {
		if c.ContentType = d.String(); c.ContentType == "" && !d.Failed() {
			return Command{}, fmt.Errorf("%w: an empty content type", errEntry)
		}
	}
	if extensions&hasLease != 0 {
		if c.Lease = d.Uvarint(); c.Lease == 0 && !d.Failed() {
			return Command{}, fmt.Errorf("%w: the lease 0", errEntry)
		}
	}
	if extensions&hasFlags != 0 {
		c.Flags = Flags(d.Byte())
	}
	if extensions&hasRange != 0 {
		c.Range = decodeRange(d)
	}
	if extensions&hasOwner != 0 {
		c.Owner = d.String()
	}
	return c, nil
}

// Extensions are fields that few commands have. A bit marks each one that is present, and the
// fields follow the command in the order of their bits.
const (
	hasContentType uint64 = 1 << iota
	hasLease
	hasFlags
	hasRange
	hasOwner
	allExtensions = 1<<iota - 1
)

func (c *Command) extensions() (bits uint64) {
	if c.ContentType != "" {
		bits |= hasContentType
	}
	if c.Lease != 0 {
		bits |= hasLease
	}
	if c.Flags != 0 {
		bits |= hasFlags
	}
	if c.Range != nil {
		bits |= hasRange
	}
	if c.Owner != "" {
		bits |= hasOwner
	}
	return bits
}

// hasSpan reports whether a command with this op on disk has a span.
func (o Op) hasSpan() bool { return o == opExpiringPut || o == OpElapse }

// inTransaction reports whether an op may stand in a transaction.
func inTransaction(o Op) bool { return o == OpPut || o == OpDelete || o >= OpTxn && o <= OpAdd }
