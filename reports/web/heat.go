package web

import (
	"fmt"
	"maps"
	"slices"

	"rift/checker"
	"rift/reports"
	"rift/reports/store"
)

// heatMap counts runs and failures for each workload and kind of fault.
type heatMap struct {
	Faults []string
	Rows   []heatRow
}

// heatRow is the row of a workload.
type heatRow struct {
	Workload string
	Cells    []heatCell
}

// heatCell is a workload under one kind of fault.
type heatCell struct {
	Runs, Failed int
	Level        int    // 0: never run, 1: nothing failed, 2 to 5: few to many failures
	Text         string // in words
	Address      string // of a list of these runs
}

// heatMap counts the runs that match the query and in which a fault took effect. Other runs
// do not test the fault.
func (q query) heatMap(runs []store.Run) heatMap {
	type pair struct{ workload, fault string }
	count := make(map[pair]heatCell)
	workloads, faults := make(map[string]bool), make(map[string]bool)
	for r := range q.among(runs) {
		workloads[r.Workload] = true
		for _, k := range r.Faults {
			faults[k.Kind] = true
			if k.Proven == 0 {
				continue
			}
			c := count[pair{r.Workload, k.Kind}]
			c.Runs++
			if r.State == store.Judged && r.Verdict == checker.Invalid {
				c.Failed++
			}
			count[pair{r.Workload, k.Kind}] = c
		}
	}
	m := heatMap{Faults: slices.Sorted(maps.Keys(faults))}
	q.Proven = true
	for _, workload := range slices.Sorted(maps.Keys(workloads)) {
		row := heatRow{Workload: workload}
		for _, fault := range m.Faults {
			c := count[pair{workload, fault}]
			c.Text = fmt.Sprintf("%s was never run under %s", workload, fault)
			if c.Runs > 0 {
				c.Level = 1
				if c.Failed > 0 {
					c.Level = 2 + min(3, 4*c.Failed/c.Runs)
				}
				c.Text = fmt.Sprintf("%s under %s: %s, of which %d failed", workload, fault, reports.Counted(c.Runs, "run"), c.Failed)
				q.Workload, q.Fault = workload, fault
				c.Address = q.List()
			}
			row.Cells = append(row.Cells, c)
		}
		m.Rows = append(m.Rows, row)
	}
	return m
}
