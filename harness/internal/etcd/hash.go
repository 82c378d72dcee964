package etcd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"net/http"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/attempt"
)

// hashPath is the path at which members ask each other for hashes, to detect corruption.
const hashPath = "/members/hashkv"

// StateHash returns a member's hash of all keys at a revision, with their history. It uses the port
// for peers, as members do. The gateway for clients only has a hash of the whole file, which
// differs between members.
func (d Driver) StateHash(ctx context.Context, n harness.Node, revision uint64) (string, error) {
	if d.API.onlyGRPC() { // other stores have no such port
		return "", errors.ErrUnsupported
	}
	c := attempt.Connect(n, d.Peer)
	defer c.Close()
	return hashAt(ctx, c, revision)
}

func hashAt(ctx context.Context, c attempt.Connection, revision uint64) (string, error) {
	status, body, err := c.Send(ctx, attempt.Request{Method: http.MethodGet, Path: hashPath, Body: fmt.Appendf(nil, `{"revision":%d}`, revision)})
	if err != nil {
		return "", err
	}
	if status != http.StatusOK {
		return "", fmt.Errorf("HTTP %d %s: %.200s", status, http.StatusText(status), body)
	}
	var got struct {
		Hash      *uint32 `json:"hash"`
		Compacted int64   `json:"compact_revision"` // -1 or 0: nothing was compacted
	}
	if err := json.Unmarshal(body, &got); err != nil {
		return "", fmt.Errorf("unexpected JSON in the response: %w", err)
	}
	switch {
	case got.Hash == nil:
		return "", errors.New("the response has no hash")
	case got.Compacted > 0:
		// a member that has not removed the old revisions yet has a different hash
		return "", fmt.Errorf("revisions up to %d are compacted, and hashes differ until every member has removed them: %w", got.Compacted, errors.ErrUnsupported)
	}
	return fmt.Sprintf("%08x", *got.Hash), nil
}

// digestRevisions is how many of the newest revisions a digest covers.
const digestRevisions = 100

// Digest returns a hash of the number of a member's keys at a revision, and of the names, revisions
// and versions of those that were written last. A write that a member has skipped or applied twice
// shifts all later revisions, so it shows here. Unlike StateHash, this works after a compaction.
func (d Driver) Digest(ctx context.Context, n harness.Node, revision uint64) (string, error) {
	c := d.client(n, history.Test{})
	defer c.Close()
	return c.digest(ctx, revision)
}

func (c *client) digest(ctx context.Context, revision uint64) (string, error) {
	query := struct {
		rangeRequest
		KeysOnly bool   `json:"keys_only"`
		Oldest   uint64 `json:"min_mod_revision,string"`
	}{rangeRequest{Key: []byte{0}, End: []byte{0}, Revision: revision, Serializable: true}, true, revision - min(revision, digestRevisions)}
	var got struct {
		Count int64 `json:"count,string"`
		KVs   []keyValue
	}
	if err := c.call(ctx, "kv/range", query, &got); err != nil {
		return "", err
	}
	return fmt.Sprintf("%08x", crc32.ChecksumIEEE(fmt.Append(nil, got))), nil
}
