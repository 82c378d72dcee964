package history

// StorageFile holds the [Storage] of a run whose test has roles that faults spare.
const StorageFile = "storage.json"

// Storage says where the nodes that faults can hit have kept their data.
type Storage struct {
	// Stateless means that none of them had any file at the end, and HasFiles that one had.
	Stateless bool `json:"stateless,omitempty"`
	HasFiles  bool `json:"has_files,omitempty"`
	// Requests has the kinds of request that the S3 service got while faults were waiting for one.
	// For each, it lists the faults that have given it each of the failures on a checklist.
	Requests map[string]map[string][]int `json:"requests,omitempty"`
	// Unsupported describes the requests that the service does not implement.
	Unsupported []string `json:"unsupported,omitempty"`
	// ServiceLost means that the service did not respond at the end.
	ServiceLost bool `json:"service_lost,omitempty"`
}

// MeasureApplies is 1 in the evidence of a failed request that the S3 service applies anyway.
const MeasureApplies = "applies"
