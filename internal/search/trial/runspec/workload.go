package runspec

import (
	"slices"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/systemfile/modelarg"
	"rift/workloads"
)

// WithWorkload returns the options for another workload, without the guarantees that do not apply
// to it.
func (o Options) WithWorkload(name string) Options {
	o.Workload, o.Model = name, ModelOf(name, o.Model)
	if !HasTransactions(name) {
		o.Promises = ""
	}
	return o
}

// ModelOf returns those of the model's arguments that a workload takes.
func ModelOf(workload string, args map[string]string) map[string]string {
	w, err := FindWorkload(workload)
	if err != nil {
		return nil
	}
	return modelarg.Select(w, args)
}

// HasTransactions reports whether a workload has transactions, and so an isolation level.
func HasTransactions(workload string) bool {
	w, err := FindWorkload(workload)
	return err == nil && hasTransactions(w)
}

// IsOwn reports whether a workload is one that a system file defines.
func IsOwn(workload string) bool {
	return workload == history.OwnWorkload || workload == history.TemplatesWorkload
}

// FunctionNames returns the functions that a user can call on a system, with its file's own
// operations.
func FunctionNames(s harness.System) []string {
	return append(slices.DeleteFunc(slices.Clone(s.Functions()), IsOwn), fileOf(s).OperationNames()...)
}

// FeatureOf returns the feature that a workload uses.
func FeatureOf(workload string) history.Feature {
	w, _ := FindWorkload(workload) // New reports an unknown one
	return w.Uses()
}

// Testing returns a workload for each of some features that tests a guarantee with it, as far as
// the allowed ones have any. Of several, it takes the one that [workloads.All] lists first.
func Testing(allowed []string, g history.Guarantee, features ...history.Feature) (names []string) {
	for _, f := range features {
		if w, ok := lists.Find(workloads.All, func(w workloads.Workload) bool {
			return w.Uses() == f && slices.Contains(w.Guarantees(), g) && slices.Contains(allowed, w.Name)
		}); ok {
			names = append(names, w.Name)
		}
	}
	return names
}
