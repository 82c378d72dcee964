package router

import (
	"slices"
	"testing"

	"rift/node/internal/gateway/upstream"
	"rift/node/internal/kv"
	"rift/node/internal/shard"
)

func TestRequestFindsItsShardWithAStaleMap(t *testing.T) {
	for name, test := range map[string]struct {
		redirect *kv.Redirect
		want     []string
	}{
		"the refusal names the owner": {&kv.Redirect{Group: "g3"}, []string{"g1", "g3"}},
		"the refusal names no group":  {nil, []string{"g1", "g2", "g3"}},
	} {
		redirects := 0
		r := &Router{
			Controller: fixedMap{&shard.Map{Shards: []shard.Shard{{ID: 1, Group: "g1"}}}},
			Groups:     []*upstream.Group{{Name: "g1"}, {Name: "g2"}, {Name: "g3"}},
			Redirected: func() { redirects++ },
		}
		var asked []string
		err := r.Do(t.Context(), []kv.Range{kv.OneKey("k")}, func(g *upstream.Group) error {
			if asked = append(asked, g.Name); g.Name == "g3" || len(asked) > len(test.want) {
				return nil
			}
			return &kv.Error{Code: kv.CodeWrongShard, Definite: true, Shard: test.redirect}
		})
		if err != nil || !slices.Equal(asked, test.want) || redirects != len(test.want)-1 {
			t.Errorf("%s: asked %v with %d redirects and error %v, want %v", name, asked, redirects, err, test.want)
		}
	}
}
