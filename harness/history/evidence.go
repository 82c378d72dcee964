package history

import (
	"cmp"
	"slices"
	"time"

	"rift/internal/history/faultclass"
)

// The steps of a fault, as recorded in [Evidence].
const (
	StepInject  = "inject"  // the fault was injected
	StepReapply = "reapply" // it was injected again after a restart had undone it
	StepChange  = "change"  // it changed while active, as planned
	StepHeal    = "heal"    // it was healed
)

// Evidence records what was measured during one step of a fault. It is one line of evidence.jsonl.
type Evidence struct {
	Fault int    `json:"fault"` // the planned fault's ID
	Kind  string `json:"kind"`
	Step  string `json:"step"` // inject, reapply, change or heal
	// what this kind of fault does to the nodes it hits: exit, kill, pause, cut, ...
	Effects []Effect `json:"effects,omitempty"`
	// the class of this kind of fault, in the table of guarantees; see FaultClass
	Class FaultClass `json:"class,omitempty"`
	// the built-in kind that this one is a copy of, if any
	Base string `json:"base,omitempty"`
	// when the step began, in nanoseconds since the start of the run
	Time time.Duration `json:"time"`
	// duration of the step, including measurement, in nanoseconds
	Took time.Duration `json:"took"`
	// the part of Took until the fault was active (or healed), excluding measurement; 0 if it was
	// not measured separately
	Applied time.Duration `json:"applied,omitempty"`
	Nodes   []string      `json:"nodes,omitempty"`
	// directed links that were cut or disturbed: from, to
	Links [][2]string `json:"links,omitempty"`
	// inject: the fault was observed to take effect; heal: the effect was observed to be gone
	Proven bool `json:"proven"`
	// the fault had no possible target; Summary says why
	Skipped bool `json:"skipped,omitempty"`
	// inject: the event that the fault waited for did not occur; Skipped is set too
	Unfired bool `json:"unfired,omitempty"`
	// inject: what the fault fell on, if that is known; Summary has it in words
	Event *Event `json:"event,omitempty"`
	// inject, of a power failure: the last file calls of the nodes that lost something
	Calls []FileCall `json:"calls,omitempty"`
	// inject, of a power failure: the files that lost data, with paths like those of crash points
	LostFiles []string `json:"lost_files,omitempty"`
	// likewise, the paths at which it undid a directory change
	LostNames []string `json:"lost_names,omitempty"`
	// inject: the fault is active, but nothing has run into it yet; heal: nothing ever did
	Unmet   bool   `json:"unmet,omitempty"`
	Summary string `json:"summary"` // what was observed, in a sentence
	// the numbers in Summary; each name ends with its unit: "rtt_ms"
	Measures map[string]float64 `json:"measures,omitempty"`
	Error    string             `json:"error,omitempty"` // why the step failed
}

// A FaultClass is a column in a soak's table of guarantees. A kind of fault belongs to "crashes",
// "network", "clocks", "power", "disk-errors", "damage" or "admin".
type FaultClass = faultclass.Class

// FaultClass returns the class of the fault, even if an earlier release has recorded it.
func (e Evidence) FaultClass() FaultClass {
	if e.Class == "" {
		return faultclass.OfReleased(e.Kind)
	}
	return e.Class
}

// BaseKind returns the fault's Base, or else its Kind.
func (e Evidence) BaseKind() string { return cmp.Or(e.Base, e.Kind) }

// A FileCall is one or more consecutive calls of a kind on a file, before a power failure.
type FileCall struct {
	Node  string `json:"node"`
	Call  string `json:"call"`         // write, sync, rename, ...
	File  string `json:"file"`         // in the data directory
	To    string `json:"to,omitempty"` // the new path of a rename
	Count int    `json:"count"`
	// whether its change was kept, lost or torn; empty for a sync, or if a later call hides that
	Fate string `json:"fate,omitempty"`
}

// An Effect is something that a kind of fault does to the nodes it hits. Checkers and reports ask
// for effects, not for the names of kinds, so that they also understand custom faults.
type Effect string

// The effects of faults. A kind of fault declares those that it has whatever its arguments.
const (
	// EffectExit means that the node's process exits, gracefully or not, and is started again.
	EffectExit Effect = "exit"
	// EffectKill means that the process gets no chance to shut down. It comes with EffectExit.
	EffectKill Effect = "kill"
	// EffectPause means that the process is suspended, and later resumed.
	EffectPause Effect = "pause"
	// EffectDown means that the node does not run at all from the injection to the heal. It comes
	// with EffectExit or EffectPause.
	EffectDown Effect = "down"
	// EffectCut means that the links in Evidence.Links carry no packets.
	EffectCut Effect = "cut"
	// EffectSlow means that the node is throttled, or has to wait for its disk.
	EffectSlow Effect = "slow"
	// EffectStarve means that the node runs out of memory or file descriptors.
	EffectStarve Effect = "starve"
	// EffectDiskError means that the node's disk, or its object store, returns errors.
	EffectDiskError Effect = "disk-error"
	// EffectDamage means that data which the node has stored is corrupted.
	EffectDamage Effect = "damage"
	// EffectChange means that the fault is an administrative change, such as a leadership transfer.
	// It disturbs the cluster while it is being injected, not afterwards.
	EffectChange Effect = "change"
)

// MeasureOutage is a measure of a heal that had nothing left to undo but a change which the system
// must tolerate, and gave up because the system did not serve. It says for how many milliseconds.
const MeasureOutage = "outage_ms"

// Has reports whether the fault's kind has the effect. It does not report whether this step took
// effect; see Proven. For evidence without Effects, which older versions of Rift wrote, Has uses
// the effects of the built-in kind of that name.
func (e Evidence) Has(effect Effect) bool {
	if len(e.Effects) == 0 {
		return slices.Contains(legacyEffects[e.Kind], effect)
	}
	return slices.Contains(e.Effects, effect)
}

// legacyEffects holds the effects of the kinds that existed before evidence recorded them. It is
// frozen: new kinds need no entry.
var legacyEffects = map[string][]Effect{
	"kill":          {EffectExit, EffectKill, EffectDown},
	"restart":       {EffectExit, EffectChange},
	"upgrade":       {EffectExit},
	"crash-loop":    {EffectExit, EffectKill},
	"kill-snapshot": {EffectExit, EffectKill},
	"leader-kill":   {EffectExit, EffectKill},
	"pause":         {EffectPause, EffectDown},
	"freeze":        {EffectPause, EffectDown},
	"partition":     {EffectCut},
	"cpu":           {EffectSlow},
	"memory":        {EffectStarve},
	"files":         {EffectStarve},
	"power":         {EffectExit, EffectKill, EffectDown},
	"disk-error":    {EffectDiskError},
	"disk-full":     {EffectDiskError},
	"disk-slow":     {EffectSlow},
	"bit-flip":      {EffectDamage},
	"truncate":      {EffectExit, EffectKill, EffectDown, EffectDamage},
	"wipe":          {EffectExit, EffectKill, EffectDown},
	"membership":    {EffectChange},
	"transfer":      {EffectChange},
	"reshard":       {EffectChange},
	"evict":         {EffectExit},
	"delete-pod":    {EffectExit},
	"drain":         {EffectExit},
	"lose-node":     {EffectExit, EffectKill},
}
