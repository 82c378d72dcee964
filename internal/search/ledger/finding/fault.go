package finding

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/diskmodel"
	"rift/internal/history/faultclass"
)

// A Fault is a class of faults that a failure had, with the place where they hit.
type Fault struct {
	// Class stands for the kinds of fault that can replace each other, such as crash for kill and
	// crash-loop. A kind that has no such class is its own.
	Class string `json:"class"`
	// During is the work that the fault interrupted: start, recovery, rare for a shutdown or for
	// anything else that a node seldom does, or empty for its ordinary work.
	During string `json:"during,omitempty"`
	// Point is the crash point of the first such fault, in words, if it waited for one.
	Point string `json:"point,omitempty"`
	// Lost lists the files to which that fault, if it was a power failure, undid writes. A #
	// stands for a number.
	Lost []string `json:"lost,omitempty"`
}

// The classes of faults. They are part of the IDs of findings, and must not change.
const (
	crash      = "crash"      // also a power failure that lost nothing
	power      = "power"      // a power failure that lost data
	tornWrite  = "torn-write" // a power failure that kept only parts of it
	failedSync = "failed-sync"
	diskError  = "disk-error"
	s3Error    = "s3-error" // without any effect
	s3Write    = "s3-write" // one that was applied, although it seemed to fail
	damage     = "damage"
	restart    = "restart"
	stall      = "stall" // a pause, or a slow processor or disk
	network    = "network"
)

// rare is the During of a crash in a shutdown, a compaction or the like.
const rare = "rare"

// classNames describes the classes for titles.
var classNames = map[string]string{
	crash: "a crash", power: "a power failure", tornWrite: "a torn write", failedSync: "a failed sync", diskError: "a disk error",
	damage: "corruption on disk", restart: "a restart", stall: "a pause", network: "a network fault", "clock": "clock skew",
	s3Error: "an S3 error", s3Write: "an S3 write that seemed to fail",
}

// name describes the fault's class: "a crash during recovery".
func (f Fault) name() string {
	name := cmp.Or(classNames[f.Class], f.Class)
	switch f.During {
	case history.StageStart:
		return name + " during the first start"
	case history.StageRecovery:
		return name + " during recovery"
	}
	return name
}

// kills reports whether the fault kills a node.
func (f Fault) kills() bool { return f.Class == crash || f.losesData() }

func (f Fault) losesData() bool { return f.Class == power || f.Class == tornWrite }

func (f Fault) failsCall() bool { return f.Class == failedSync || f.Class == diskError }

func (f Fault) damages() bool { return f.Class == damage }

// harmsFiles reports whether the fault can leave a file other than the node wrote it.
func (f Fault) harmsFiles() bool { return f.losesData() || f.failsCall() || f.damages() }

// covers reports whether a fault may have done all that another one does.
func (f Fault) covers(other Fault) bool {
	switch {
	case other.failsCall():
		return f.failsCall()
	case other.During != "" && other.During != f.During:
		return false
	case other.Class == crash:
		return f.kills() || f.failsCall() // the node may have exited
	case other.Class == power:
		return f.losesData()
	}
	return f.Class == other.Class
}

// classOf returns the class of an injected fault with some arguments.
func classOf(e history.Evidence, args map[string]string) string {
	switch bytes, measured := e.Measures["lost_bytes"]; {
	case e.Has(history.EffectAdmin), e.BaseKind() == "wipe":
		return e.BaseKind()
	case e.FaultClass() == faultclass.Power && bytes > 0 && diskmodel.Loss(args["loss"]).Tears():
		return tornWrite
	case e.FaultClass() == faultclass.Power && (!measured || bytes+e.Measures["lost_names"] > 0):
		return power
	case e.FaultClass() == faultclass.Objects && e.Measures[history.MeasureApplies] > 0:
		return s3Write
	case e.FaultClass() == faultclass.Objects:
		return s3Error
	case e.Has(history.EffectDamage):
		return damage
	case e.Has(history.EffectKill):
		return crash
	case e.Has(history.EffectDiskError) && (args["op"] == "fsync" || e.Event != nil && e.Event.Point.Call == "sync"):
		return failedSync
	case e.Has(history.EffectDiskError):
		return diskError
	case e.Has(history.EffectPause), e.Has(history.EffectSlow), e.BaseKind() == "hold-thread":
		return stall
	case e.Has(history.EffectCut), len(e.Links) > 0:
		return network
	}
	return e.BaseKind()
}

// injected returns the evidence of the faults that were injected in a run, in order.
func injected(run *history.Run) []history.Evidence {
	all := slices.DeleteFunc(slices.Clone(run.Evidence), func(e history.Evidence) bool { return e.Step != history.StepInject || e.Skipped })
	slices.SortStableFunc(all, func(a, b history.Evidence) int { return cmp.Compare(a.Time, b.Time) })
	return all
}

// Planned returns the fault in a run's plan that some evidence belongs to, or the zero fault.
func Planned(run *history.Run, e history.Evidence) history.PlannedFault {
	return lists.First(run.Plan.Faults, func(f history.PlannedFault) bool { return f.ID == e.Fault })
}

// faultsOf returns the classes of a run's faults up to some time. points says which crash points
// are rare.
func faultsOf(run *history.Run, points history.CrashPoints, until time.Duration) (all []Fault) {
	for _, e := range injected(run) {
		if e.Time <= until {
			all = addFault(all, faultOf(run, e, points))
		}
	}
	return all
}

func faultOf(run *history.Run, e history.Evidence, points history.CrashPoints) Fault {
	f := Fault{Class: classOf(e, Planned(run, e).Args), Lost: e.LostFiles}
	if event := e.Event; event != nil && !event.Nearest && event.Point.Call != "" && (f.kills() || f.failsCall()) {
		f.Point, f.During = event.Point.String(), during(event.Point, points)
	}
	return f
}

func lostWrite(c history.FileCall) bool { return c.Call == "write" && c.Fate != "" && c.Fate != "kept" }

func addFault(all []Fault, f Fault) []Fault {
	if slices.ContainsFunc(all, func(other Fault) bool { return other.Class == f.Class && other.During == f.During }) {
		return all
	}
	return append(all, f)
}

// during returns the work to which a crash point belongs. A bug in a compaction shows at each of a
// dozen points in a row, so the point itself would split it.
func during(p history.CrashPoint, points history.CrashPoints) string {
	switch {
	case p.Stage == history.StageStart, p.Stage == history.StageRecovery:
		return p.Stage
	case Ordinary(p, points):
		return ""
	}
	return rare
}

// Ordinary reports whether a crash point is among those that the nodes of a run passed all the
// time, given the run's points.
func Ordinary(p history.CrashPoint, points history.CrashPoints) bool {
	const countRatio, secondsRatio = 20, 2
	var own, most history.PointCount
	for _, c := range points {
		if c.Stage != history.StageServing {
			continue
		}
		if most.Count, most.Seconds = max(most.Count, c.Count), max(most.Seconds, c.Seconds); c.CrashPoint == p {
			own = c
		}
	}
	return own.Count > 0 && own.Count*countRatio >= most.Count && own.Seconds*secondsRatio >= most.Seconds
}

// offset matches the end of a held place, which changes with every build.
var offset = regexp.MustCompile(`\+(0x)?[0-9a-f]+$`)

// heldIn returns the functions in which a test holds threads, if it names them.
func heldIn(t history.Test) (functions []string) {
	if !t.NamesHolds() {
		return nil
	}
	for _, place := range t.Holds {
		functions = append(functions, strings.TrimSpace(offset.ReplaceAllString(place, "")))
	}
	slices.Sort(functions)
	return slices.Compact(functions)
}
