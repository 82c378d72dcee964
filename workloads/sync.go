package workloads

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

// The shape of the sync workload. Keys are retired quickly, so that later writes do not hide an
// error.
const (
	syncRate        = 20 // operations per second; a branch accepts only a few pushes per second
	syncOpsPerName  = 60
	syncSettleSteps = 20
)

// gitSync changes the same keys in a Git repository and in a store that are kept in sync.
var gitSync = Workload{
	Name:        "sync",
	Doc:         "writes the same keys in a Git repository and in the store; both sides match at the end",
	Needs:       []string{"git-write", "store-write", "secret-write", "forbidden-write", "apply", "read-both"},
	OtherWrites: []string{"git-write", "store-write", "secret-write", "apply"},
	Feature:     "Git syncs",
	Tests:       []history.Guarantee{history.OtherResults},
	Main: func(p Params) gen.Generator {
		return gen.Stagger(p.Seed, syncRate, gen.Func(func(i int) gen.Op { return syncOp(p, i) }))
	},
	Final: func(Params, []string, int) gen.Generator {
		// Recorders may need longer to catch up than one operation has. An apply with this value
		// also waits for them for a while.
		settle := gen.UntilOK(1, gen.Op{F: "apply", Value: json.RawMessage(`"settle"`)})
		steps := slices.Repeat([]gen.Generator{settle}, syncSettleSteps)
		return gen.Phases(append(steps, gen.UntilOK(finalAttempts, gen.Op{F: "read-both"}))...)
	},
	Checkers: only("sync", checker.Sync{}),
	// Each operation logs in, or runs git.
	OpTimeout: 3 * time.Second,
}

func syncOp(p Params, i int) gen.Op {
	seed := int64(gen.Draw(p.Seed, i))
	draw := func(j, n int) int { return gen.Below(gen.Draw(seed, j), n) }
	name := fmt.Sprintf("k%d", i/syncOpsPerName+draw(0, 4))
	keys := []string{"users/" + name, fmt.Sprintf("status/n%d/%s", 1+draw(1, max(1, p.Nodes)), name), "routes/" + name}
	unique := json.RawMessage(strconv.Itoa(i))
	value := unique
	if draw(2, 4) == 0 {
		value = json.RawMessage("null")
	}
	// The root node is mostly offline. Otherwise slow recorders would rarely win a push.
	online := i/syncOpsPerName%5 == 1
	switch percent := draw(3, 100); {
	case online && percent >= 95:
		return gen.Op{F: "apply"}
	case online && percent >= 80:
		return gen.Op{F: "git-write", Key: keys[draw(4, 3)], Value: value}
	case percent < 5:
		return gen.Op{F: "secret-write", Key: keys[0] + ".token", Value: unique}
	case percent < 12:
		return gen.Op{F: "forbidden-write", Key: keys[draw(4, 3)], Value: unique}
	}
	return gen.Op{F: "store-write", Key: keys[draw(4, 2)], Value: value}
}
