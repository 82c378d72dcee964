package web

import (
	"fmt"
	"maps"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/reports"
	"rift/reports/store"
)

// comparePage is two runs side by side, the older one first.
type comparePage struct {
	A, B    store.Run
	Differs []string // names of settings that differ
	Asked   []compared
	Figures []compared
	Faults  []compared
}

// compared is one fact about two runs.
type compared struct {
	Name, A, B string
	Change     string // from A to B; empty if the fact is not a number
}

// Differs reports whether the runs differ in this fact.
func (c compared) Differs() bool { return c.A != c.B }

func (s *Server) compare(w http.ResponseWriter, _ *http.Request, runs []store.Run) {
	if len(runs) != 2 {
		s.problem(w, http.StatusBadRequest, fmt.Sprintf("%s selected. Go back and select exactly two to compare.", reports.Counted(len(runs), "run")))
		return
	}
	slices.SortFunc(runs, func(a, b store.Run) int { return a.Started.Compare(b.Started) })
	p := comparePage{A: runs[0], B: runs[1]}
	p.Asked = asked(history.LoadRecords(s.Store.Path(p.A.Dir)).Test, history.LoadRecords(s.Store.Path(p.B.Dir)).Test)
	for _, c := range p.Asked {
		if c.Differs() {
			p.Differs = append(p.Differs, strings.ToLower(c.Name))
		}
	}
	p.Figures, p.Faults = figures(p.A, p.B), effects(p.A, p.B)
	s.show(w, "compare.tmpl", frame{Title: "Compare runs", Here: "runs", Going: s.going(), Page: p})
}

// asked compares the settings of two runs.
func asked(a, b history.Test) []compared {
	var all []compared
	add := func(name string, of func(history.Test) string) {
		if x, y := of(a), of(b); x != "" || y != "" {
			all = append(all, compared{Name: name, A: x, B: y})
		}
	}
	add("Test", func(t history.Test) string { return t.Name })
	add("System", func(t history.Test) string { return t.System })
	add("Environment", func(t history.Test) string { return pairs(t.Subject) })
	add("Workload", func(t history.Test) string { return t.Workload })
	add("Faults", func(t history.Test) string { return strings.Join(t.Nemesis, ", ") })
	add("Plan", func(t history.Test) string { return t.Plan })
	add("Bugs", func(t history.Test) string { return strings.Join(t.Bugs, ", ") })
	add("Seed", func(t history.Test) string { return strconv.FormatInt(t.Seed, 10) })
	add("Cluster", func(t history.Test) string { return reports.Counted(t.Nodes, "node") + ", " + t.Cluster })
	add("Clients", func(t history.Test) string { return strconv.Itoa(t.Concurrency) })
	add("Rate", func(t history.Test) string {
		if t.Rate == 0 {
			return "no limit"
		}
		return rate(t.Rate)
	})
	add("Time under load", func(t history.Test) string { return reports.Seconds(time.Duration(t.Time)) })
	add("Options", func(t history.Test) string { return pairs(t.Options) })
	add("Rift", func(t history.Test) string { return t.Version })
	return all
}

func pairs(m map[string]string) string {
	return lists.Join(slices.Sorted(maps.Keys(m)), ", ", func(k string) string { return k + " " + m[k] })
}

// figures compares the measurements of two runs.
func figures(a, b store.Run) []compared {
	duration := func(name string, x, y time.Duration) compared {
		return compared{name, known(x, rough), known(y, rough), change(float64(x), float64(y))}
	}
	number := func(name string, x, y int) compared {
		return compared{name, reports.Grouped(x), reports.Grouped(y), change(float64(x), float64(y))}
	}
	return []compared{
		number("Operations", a.Operations, b.Operations),
		number("Succeeded (ok)", a.OK, b.OK),
		number("Failed (fail)", a.Fail, b.Fail),
		number("Outcome unknown (info)", a.Info, b.Info),
		{"Throughput (ok)", known(a.Throughput, rate), known(b.Throughput, rate), change(a.Throughput, b.Throughput)},
		duration("Latency, median", a.P50, b.P50),
		duration("Latency, p99", a.P99, b.P99),
		duration("Longest time without a success", a.LongestGap, b.LongestGap),
		duration("Slowest recovery from a fault", a.SlowestRecovery, b.SlowestRecovery),
	}
}

// known formats a figure. If it is 0, it is not known.
func known[T comparable](v T, text func(T) string) string {
	var none T
	if v == none {
		return "unknown"
	}
	return text(v)
}

// change describes the difference from a to b.
func change(a, b float64) string {
	switch {
	case a == b:
		return "the same"
	case a == 0 || b == 0:
		return ""
	case b >= 2*a:
		return fmt.Sprintf("%.1f×", b/a)
	}
	if percent := math.Round(100 * (b/a - 1)); percent != 0 {
		return fmt.Sprintf("%+.0f%%", percent)
	}
	return "nearly the same"
}

// effects compares how many faults had an effect.
func effects(a, b store.Run) []compared {
	kinds := lists.Map(append(slices.Clone(a.Faults), b.Faults...), func(k store.FaultKind) string { return k.Kind })
	slices.Sort(kinds)
	told := func(r store.Run, kind string) string {
		for _, k := range r.Faults {
			if k.Kind == kind {
				return fmt.Sprintf("%d of %d took effect", k.Proven, k.Planned)
			}
		}
		return "none"
	}
	return lists.Map(slices.Compact(kinds), func(kind string) compared { return compared{Name: kind, A: told(a, kind), B: told(b, kind)} })
}
