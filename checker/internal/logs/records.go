package logs

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"rift/checker/internal/decode"
	"rift/harness/history"
)

// noOffset is the offset of a record whose place is not known.
const noOffset = -1

// message is a value in the log of a key.
type message struct{ key, value string }

// A record is a message as one operation sent or polled it.
type record struct {
	message
	offset int64
	op     *operation
	poll   int // which of the operation's steps polled it
}

// operation is an operation with the records that it sent and polled, in order.
type operation struct {
	history.Operation
	sent, polled []record
	offsets      map[string]int64 // of a commit, or of a list of committed offsets
	keys         []string         // of an assign
	from         int64            // where a poll with a key starts
	// it succeeded, or it is indeterminate and a poll returned one of its records
	happened bool
}

// parse parses the operations that concern logs, in invocation order.
func parse(h history.History) ([]*operation, error) {
	all, err := h.Operations()
	if err != nil {
		return nil, err
	}
	ops := make([]*operation, len(all))
	for i := range all {
		o := &operation{Operation: all[i], happened: all[i].Type == history.OK}
		if err := o.parse(); err != nil {
			return nil, decode.BadValue(o.Operation, err)
		}
		ops[i] = o
	}
	return ops, nil
}

func (o *operation) parse() error {
	if o.Key != "" {
		return o.parseKeyed()
	}
	switch o.F {
	case "send", "poll", "txn":
		return o.parseSteps()
	case "commit":
		return o.parseOffsets(o.Input)
	case "committed":
		if o.Type == history.OK {
			return o.parseOffsets(o.Output)
		}
	case "assign":
		var keys []json.RawMessage
		_ = json.Unmarshal(o.Input, &keys) // without a list, no key is known to stay assigned
		for _, key := range keys {
			o.keys = append(o.keys, keyName(key))
		}
	case "subscribe", "crash", "debug-topic-partitions":
	default:
		return decode.UnknownFunction(o.F, "send", "poll", "txn", "assign", "subscribe", "commit", "committed", "crash")
	}
	return nil
}

func (o *operation) parseOffsets(v json.RawMessage) error {
	if json.Unmarshal([]byte(decode.Text(v)), &o.offsets) != nil {
		return fmt.Errorf("invalid value %.80s: must be {key: offset}", v)
	}
	return nil
}

// parseSteps parses a list of sends and polls. An operation that did not succeed may have results
// too.
func (o *operation) parseSteps() error {
	var asked, results [][]json.RawMessage
	if json.Unmarshal(o.Input, &asked) != nil {
		return fmt.Errorf(`invalid value %.80s: must be a list of ["send", key, value] and ["poll"]`, o.Input)
	}
	if json.Unmarshal(o.Output, &results) != nil || len(results) != len(asked) {
		if o.Type == history.OK {
			return fmt.Errorf("invalid result %.80s: must have one element for each send and poll", o.Output)
		}
		results = asked
	}
	for i, step := range asked {
		var err error
		switch result := results[i]; {
		case len(step) == 3 && decode.Text(step[0]) == `"send"` && len(result) == 3:
			err = o.parseSend(step, result[2])
		case len(step) == 0 || decode.Text(step[0]) != `"poll"` || len(result) > 2:
			err = fmt.Errorf(`invalid step %d of %.80s: must be ["send", key, value] or ["poll"], also in the result`, i+1, o.Input)
		case len(result) == 2:
			err = o.parsePoll(i, result[1])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// keyName returns a key as it appears in the object that a poll returns.
func keyName(key json.RawMessage) string {
	if name := ""; json.Unmarshal(key, &name) == nil {
		return name
	}
	return decode.Text(key)
}

func (o *operation) parseSend(step []json.RawMessage, result json.RawMessage) error {
	r := record{message: message{keyName(step[1]), decode.Text(step[2])}, offset: noOffset, op: o}
	if decode.Text(result) != r.value {
		offset, value, err := parseRecord(result)
		if err != nil || value != r.value {
			return fmt.Errorf("invalid result %.80s of a send: must be [offset, %.80s]", result, r.value)
		}
		r.offset = offset
	}
	o.sent = append(o.sent, r)
	return nil
}

func (o *operation) parsePoll(step int, result json.RawMessage) error {
	var logs map[string][]json.RawMessage
	if json.Unmarshal(result, &logs) != nil {
		return fmt.Errorf("invalid result %.80s of a poll: must be {key: [[offset, value], ...]}", result)
	}
	for _, key := range slices.Sorted(maps.Keys(logs)) {
		for _, pair := range logs[key] {
			offset, value, err := parseRecord(pair)
			if err != nil {
				return err
			}
			o.polled = append(o.polled, record{message{key, value}, offset, o, step})
		}
	}
	return nil
}

// parseRecord parses [offset, value]. Kafka's clients report an unknown offset as null or -1.
func parseRecord(pair json.RawMessage) (offset int64, value string, err error) {
	first, value, err := decode.Pair(pair)
	offset = noOffset
	if err != nil || json.Unmarshal([]byte(first), &offset) != nil || offset < noOffset {
		return 0, "", fmt.Errorf("invalid record %.80s: must be [offset, value], with an offset of 0 or more", pair)
	}
	return offset, value, nil
}
