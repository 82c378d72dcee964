package gitsync

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"unicode/utf8"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"rift/internal/gitsync/gitrepo"
)

// A Conflict is an entry in the conflict log: a change that lost to the other side.
type Conflict struct {
	Key      string `json:"key"`
	Revision int64  `json:"revision"` // of the store when the conflict was found
	Loser    string `json:"loser"`    // Git or Store
	Deleted  bool   `json:"deleted"`  // the change was a deletion
	Value    string `json:"value"`
	Entry    string `json:"entry"` // the key that has the value
	// Secret means that the value looks secret. Show it only to a user who asks for this entry.
	Secret bool `json:"secret,omitempty"`

	// JSON strings cannot hold invalid UTF-8, so such a key or value is repeated here.
	BinaryKey   []byte `json:"key_base64,omitempty"`
	BinaryValue []byte `json:"value_base64,omitempty"`
}

// ifBinary returns the bytes of s, or nil if s is valid UTF-8.
func ifBinary(s string) []byte {
	if utf8.ValidString(s) {
		return nil
	}
	return []byte(s)
}

// logEntry returns the operation that logs a change's loser. All but the value is in the entry's
// key, so that the largest value fits.
func (c *Change) logEntry() clientv3.Op {
	id, value := c.stored.id, c.stored.value
	if c.Loser == Git {
		id, value = c.id, c.content
	}
	name := c.name
	if len(c.Key) > maxKey { // a stray key in an area that Git owns
		name = fmt.Sprintf("%.64s...%.10s", name, gitrepo.SHA1.BlobID([]byte(name)))
	}
	key := fmt.Sprintf("%s%s@%d-%s", c.area.logPrefix(), name, c.area.revision, c.Loser)
	if id == "" {
		key += "-deleted"
	}
	return clientv3.OpPut(key, value)
}

var logName = regexp.MustCompile(`(?s)^(.*)@(\d+)-(git|store)(-deleted)?$`)

// shortened matches a name that logEntry has cut. The rest of the name may have looked secret.
var shortened = regexp.MustCompile(`\.\.\.[0-9a-f]{10}$`)

// Conflicts returns the log, oldest first.
func (s *Syncer) Conflicts(ctx context.Context) ([]Conflict, error) {
	log := []Conflict{}
	for _, a := range s.areas {
		_, err := list(ctx, s.store, a.logPrefix(), func(kv *mvccpb.KeyValue) {
			if m := logName.FindStringSubmatch(string(kv.Key[len(a.logPrefix()):])); m != nil {
				revision, _ := strconv.ParseInt(m[2], 10, 64)
				key, value := a.Prefix+m[1], string(kv.Value)
				log = append(log, Conflict{
					Key: key, Revision: revision, Loser: m[3], Deleted: m[4] != "", Value: value, Entry: string(kv.Key),
					Secret:    value != "" && (a.secret(m[1]) || looksSecret(key, value) || shortened.MatchString(key)),
					BinaryKey: ifBinary(key), BinaryValue: ifBinary(value),
				})
			}
		})
		if err != nil {
			return nil, err
		}
	}
	slices.SortStableFunc(log, func(a, b Conflict) int { return cmp.Compare(a.Revision, b.Revision) })
	return log, nil
}

// Forget removes entries from the log.
func (s *Syncer) Forget(ctx context.Context, log []Conflict) error {
	for some := range slices.Chunk(log, maxOps) {
		var ops []clientv3.Op
		for _, c := range some {
			ops = append(ops, clientv3.OpDelete(c.Entry))
		}
		if _, err := s.txn(ctx, nil, ops...); err != nil {
			return err
		}
	}
	return nil
}
