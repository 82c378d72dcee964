package runspec

import "rift/internal/systemfile/modelarg"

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
