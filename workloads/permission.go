package workloads

import (
	"encoding/json"
	"fmt"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

// The shape of the permission workload. Each user has one permission, with few enough operations to
// check exactly.
const (
	opsPerRight = 200
	rightSets   = 8 // one operation in 8 grants or revokes the permission
)

// permission grants and revokes the permissions of users who read and write. A permission behaves
// like a register, which each use reads. Guarded writes have unique values, so that a denied one
// shows if it takes effect.
var permission = Workload{
	Name:  "permission",
	Doc:   "grants and revokes permissions while users read and write; an acknowledged change applies at once, and a denied write never",
	Needs: []string{"set-right", "use-right"}, Optional: []string{"guarded-write", "guarded-read"},
	OtherWrites: []string{"set-right", "guarded-write"},
	Feature:     "permissions",
	Tests:       []history.Guarantee{history.OtherResults},
	Main: func(p Params) gen.Generator {
		return gen.PerKey(max(1, p.Concurrency/workersPerKey), func(i int) gen.Generator {
			seed, key := int64(gen.Draw(p.Seed, i)), fmt.Sprintf("user%d", i)
			return gen.Limit(opsPerRight, gen.Func(func(j int) gen.Op {
				draw := gen.Draw(seed, j)
				if draw%rightSets == 0 {
					return gen.Op{F: "set-right", Key: key, Value: json.RawMessage([]string{"true", "false"}[draw>>8%2])}
				}
				if what := draw >> 16 % 4; what < 2 && p.has("guarded-write") && p.has("guarded-read") {
					return []gen.Op{{F: "guarded-write", Key: key, Value: number(j)}, {F: "guarded-read", Key: key}}[what]
				}
				return gen.Op{F: "use-right", Key: key, Value: json.RawMessage([]string{`"read"`, `"write"`}[draw>>8%2])}
			}))
		})
	},
	Checkers: only("linearizable", checker.Permissions{}),
}
