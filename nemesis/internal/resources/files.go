package resources

import (
	"fmt"
	"math/rand/v2"
	"strconv"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
)

// argSpare is how many more files and connections a node may open.
const argSpare = "spare"

// Files exhausts the file descriptors of nodes.
var Files = fault.Kind{
	Name:    "files",
	Doc:     "Exhausts nodes' file descriptors, or leaves only a few, so that they cannot accept a connection or open a file.",
	Targets: fault.NodeTargets,
	Class:   faultclass.Crashes,
	Effects: []history.Effect{history.EffectStarve},
	How:     "prlimit(2) lowers RLIMIT_NOFILE of the node's processes to the number they have open",
	Needs:   "",
	Proof: "every descriptor below the limit is in use, and a connection to the node waits in the accept queue; " +
		"after the heal the kernel reports the original limits",
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		p := fault.DrawAimed(r, allowed)
		p.Args = map[string]string{argSpare: fmt.Sprint(r.IntN(5))}
		return p
	},
	New: func(p history.PlannedFault) (fault.Fault, error) {
		if err := fault.Check(p, fault.NodeTargets, []string{argSpare}); err != nil {
			return nil, err
		}
		spare, err := strconv.Atoi(p.Args[argSpare])
		if err != nil || spare < 0 || spare > maxSpare {
			return nil, fmt.Errorf("invalid %s argument %s %q: must be an integer from 0 to %d", p.Kind, argSpare, p.Args[argSpare], maxSpare)
		}
		did := fmt.Sprintf("left %d spare file descriptors on", spare)
		return newLimitFault(p, did, limitSpec{SpareFiles: spare}), nil
	},
	Able: ableToLimitFiles,
}

// maxSpare bounds the spare descriptors: the proof takes them all with connections, and those that
// are refused wait in the node's backlog.
const maxSpare = 64
