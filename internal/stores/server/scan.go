package server

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"slices"
)

// scanned is the result of a scan.
type scanned struct {
	Items []item `json:"items"`
	More  bool   `json:"more"` // the limit cut it short
}

type item struct {
	Key   string          `json:"key"`
	Value json.RawMessage `json:"value"`
}

// parseScan parses a range such as {"from": "a", "to": "b", "limit": 5}.
func parseScan(text []byte) (call, error) {
	var want struct {
		From, To string
		Limit    int
	}
	if err := json.Unmarshal(text, &want); err != nil {
		return call{}, err
	}
	return call{run: func(t Txn) ([]byte, error) {
		it, ok := t.(Iterator)
		if !ok {
			return nil, errors.New("the store has no iterator")
		}
		r := Range{From: want.From, To: cmp.Or(want.To, Only(want.From).To)}
		found, err := scan(it, r, want.Limit)
		if _, backwards := t.(iterating); backwards && err == nil {
			found.Items, err = rescan(it, r, found)
		}
		if err != nil {
			return nil, err
		}
		return json.Marshal(found)
	}}, nil
}

// scan reads up to limit keys of a range, or all if limit is 0.
func scan(it Iterator, r Range, limit int) (scanned, error) {
	found := scanned{Items: []item{}}
	err := it.Iterate(r, func(key, value []byte) bool {
		if found.More = limit > 0 && len(found.Items) == limit; !found.More {
			found.Items = append(found.Items, item{string(key), asJSON(bytes.Clone(value))})
		}
		return !found.More
	})
	return found, err
}

// rescan reads backwards the part of a range that a scan has covered.
func rescan(it Iterator, r Range, first scanned) ([]item, error) {
	if r.Reverse = true; first.More {
		r.To = Only(first.Items[len(first.Items)-1].Key).To
	}
	found, err := scan(it, r, 0)
	slices.Reverse(found.Items)
	return found.Items, err
}
