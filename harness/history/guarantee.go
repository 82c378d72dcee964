package history

// A Guarantee is something that a store promises, and a row in a soak's table. Workloads declare
// which guarantees they test, and anomalies which ones they break. Each of a system file's own
// checks is a guarantee too, with the name of its checker.
type Guarantee string

// The guarantees that Rift checks by itself.
const (
	WritesSurvive  Guarantee = "writes-survive"
	ReadsCurrent   Guarantee = "reads-current"
	Isolation      Guarantee = "isolation"
	ReplicasAgree  Guarantee = "replicas-agree"
	OtherResults   Guarantee = "other-results" // of locks, watches, counters and the like
	NoCrashes      Guarantee = "no-crashes"
	ServiceReturns Guarantee = "service-returns"
)

// A Feature is the part of a store that a workload uses, as a plural noun such as "locks". A
// guarantee holds only once it has been tested with each feature.
type Feature string

// The features that several workloads share, or that a soak prefers for some faults.
const (
	Registers      Feature = "registers"
	Sets           Feature = "sets"
	LargeValues    Feature = "large values"
	Lists          Feature = "transactions on lists"
	Transactions   Feature = "transactions on registers"
	Queues         Feature = "queues"
	Logs           Feature = "logs"
	Revisions      Feature = "revisions"
	Watches        Feature = "watches"
	Ranges         Feature = "scans and watches of ranges"
	Leases         Feature = "leases"
	RandomRequests Feature = "random requests"
)
