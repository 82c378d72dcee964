package history

import "strings"

// The lanes of a storm; see rift/nemesis.Storm. The names of all of them begin with StormLanes.
const (
	StormLanes = "storm:"
	// MajorityLane has a fault that follows the storm, and lasts until the other nodes serve.
	MajorityLane = StormLanes + "majority"
	// TourLane has the faults with which each node then leads and restarts.
	TourLane = StormLanes + "tour"
)

// InStorm reports whether the fault is in one of the lanes of a storm.
func (f PlannedFault) InStorm() bool { return strings.HasPrefix(f.Lane, StormLanes) }

// MeasureNoProgress is a measure of the heal of a fault in [MajorityLane]. It says for how many
// milliseconds the fault waited in vain.
const MeasureNoProgress = "no_progress_ms"
