package nemesis

import (
	"math"
	"strings"

	"rift/harness/history"
	"rift/nemesis/internal/disks"
	"rift/nemesis/internal/network"
	"rift/nemesis/internal/processes"
)

// A rotation is a series of faults in a storm. Each keeps one node away until the others have
// exchanged a few messages. Then one of those is taken away, and the first returns. So no node is
// idle, and each majority gets only part of the way through an election or a commit. Most
// counterexamples to consensus protocols have that shape, and faults at random times seldom do.
const (
	rotationLane = history.StormLanes + "rotation"
	// rotationChance is the share of the storms that have a rotation, where that is possible.
	rotationChance = 0.65
	// roundsPerFailover is about how many faults of a rotation fit into the time of a failover.
	roundsPerFailover = 0.8
	// roundWait is the longest wait for the messages of a round, in failovers.
	roundWait = 8.0
)

// A rotor is a way to take a node away.
type rotor struct {
	kind   Kind
	target string
	args   map[string]string
	weight int
}

// A partition drops the messages that are under way, whereas a hold or a pause delivers them late.
var rotors = []rotor{
	{network.Partition, IsolateOne, nil, 3},
	{network.Hold, One, map[string]string{"direction": "both"}, 2},
	{processes.Pause, One, nil, 1},
	{disks.Power, One, nil, 1},
}

// pickRotor returns the way in which a storm rotates, and reports whether it does.
func (s storm) pickRotor() (rotor, bool) {
	var urn []rotor
	for _, r := range rotors {
		if f, ok := s.fault(r.kind, r.target); ok && f.Target == r.target {
			for range r.weight {
				urn = append(urn, r)
			}
		}
	}
	if !s.native || len(s.nodes) <= SmallCluster || len(urn) == 0 || s.Float64() >= rotationChance {
		return rotor{}, false
	}
	return urn[s.IntN(len(urn))], true
}

// rotate generates a rotation that begins at one time, and probably ends near another.
func (s storm) rotate(r rotor, from, to history.Duration) []history.PlannedFault {
	faults := make([]history.PlannedFault, max(2, int(roundsPerFailover*float64(to-from)/float64(s.pace))))
	for i := range faults {
		f, _ := s.fault(r.kind, r.target)
		if r.args != nil {
			f.Args = r.args
		}
		f.Lane, f.At, f.For, f.UntilNext = rotationLane, from, s.failovers(roundWait+0.5), true
		f.Trigger = &history.Trigger{
			On: s.oneOf(history.OnSend, history.OnSend, history.OnSend, history.OnReceive), Nth: s.messages(),
			Within: s.failovers(roundWait), Anyway: true, Then: i > 0, Others: i > 0,
		}
		if i == len(faults)-1 {
			f.For, f.UntilNext = s.failovers(1), false
		}
		faults[i] = f
	}
	return faults
}

// messages returns the length of a round. The first few messages are the steps of an election, or
// of a node's return. A longer round lets the majority commit something that can be lost.
func (s storm) messages() int {
	const few, many = 6, 90
	if s.Float64() < 0.65 {
		return 1 + s.IntN(few)
	}
	return int(few * math.Pow(many/few, s.Float64()))
}

// restarts returns a lane that restarts several nodes as a rotation moves on, so that they forget
// whatever they have not stored of the election.
func (s storm) restarts(r rotor) stormLane {
	aim := func(s storm, f *history.PlannedFault) {
		if s.retarget(f, All); f.Target == All && s.IntN(len(s.nodes)+1) > 0 {
			spared := s.IntN(len(s.nodes))
			f.Target = strings.Join(append(s.nodes[:spared:spared], s.nodes[spared+1:]...), ",")
		}
		f.Trigger = &history.Trigger{On: history.OnFault, Match: r.kind.Name, Within: s.failovers(eventWait)}
	}
	return stormLane{"restarts", s.available([]Kind{processes.Kill, disks.Power}), 0.6, span{0.002, 0.1}, span{0.7, 3}, aim}
}
