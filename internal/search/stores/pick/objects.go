package pick

import (
	"slices"
	"time"

	"rift/internal/history/faultclass"
	"rift/nemesis"
)

// objectErrors makes requests to the S3 service fail. Contended keys show a write that is applied
// twice, but hide a lost one, so its workloads alternate.
var objectErrors = staged(30*time.Second, style{
	name: "S3 errors", faults: choice.objectErrors, opening: thrice, loads: weights[load]{{1, fewAtOnce}}, patient: true,
	workloads: [][]use{{currentRegisters, lastingSets, lastingRegisters, appends, logs, queues}},
})

// objectCrashes makes the nodes recover from what each failed write has left in the S3 service.
// Most of its time passes in the backoff of their SDK.
var objectCrashes = staged(2*time.Minute, style{
	name: "S3 errors before crashes", faults: choice.objectCrashes, loads: crashLoad, patient: true,
	workloads: [][]use{{lastingSets, lastingRegisters, appends, logs, queues}},
})

func (c choice) objectCrashes() []string {
	if !slices.ContainsFunc(c.candidates, needsObjects) || !slices.Contains(c.promised(), "kill") {
		return nil
	}
	return []string{nemesis.ObjectSweep + ":" + nemesis.BeforeCrashes}
}

// moreObjectErrors returns a second item of objectErrors. A node that handles one request at a
// time gets through few failures in a run.
func (l lister) moreObjectErrors() []Item {
	items := l.scenarios(objectErrors)
	for i := range items {
		items[i].Name = "more " + items[i].Name
	}
	return items
}

// sdkTime is how long clients wait in such a run. What matters is how a store responds once its SDK
// has given up.
const sdkTime = 16 * time.Second

// firstWithKills is the first turn of objectErrors with kills. A store may fail over those alone.
const firstWithKills = 2

// objectErrors leaves the kills out of every third run.
func (c choice) objectErrors() []string {
	switch {
	case !slices.ContainsFunc(c.candidates, needsObjects):
		return nil
	case c.turn < firstWithKills || c.turn%3 == 1 || !slices.Contains(c.promised(), "kill"):
		return []string{nemesis.ObjectSweep + ":" + nemesis.WithoutKills}
	}
	return []string{nemesis.ObjectSweep}
}

func needsObjects(candidate string) bool { return nemesis.ClassOf(candidate) == faultclass.Objects }

// needsFiles reports whether a fault can affect only nodes that write files.
func needsFiles(candidate string) bool {
	return faultclass.OfFiles.Has(nemesis.ClassOf(nameOf(candidate)))
}
