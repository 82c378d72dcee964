package reports

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/expfmt"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/reports/internal/chart"
	"rift/reports/internal/fault"
)

// OpenMetrics is a run's metrics in the OpenMetrics text format, which Prometheus reads.
var OpenMetrics = Format{
	Name:  "openmetrics",
	Doc:   "the run's metrics in OpenMetrics format, for Prometheus",
	Write: writeOpenMetrics,
}

// metrics is a registry with the metrics of one run.
type metrics struct {
	*prometheus.Registry
	err error
}

// gauge adds a metric, and returns a function that sets its value for some labels. The label values
// are in the order of the names.
func (m *metrics) gauge(name, help string, labels ...string) func(value float64, of ...string) {
	g := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, labels)
	m.register(g)
	return func(value float64, of ...string) { g.WithLabelValues(wellFormed(of)...).Set(value) }
}

func (m *metrics) register(c prometheus.Collector) {
	if err := m.Register(c); err != nil && m.err == nil {
		m.err = err
	}
}

// wellFormed returns label values without invalid UTF-8.
func wellFormed(values []string) []string {
	return lists.Map(values, func(v string) string { return strings.ToValidUTF8(v, "\uFFFD") })
}

func writeOpenMetrics(w io.Writer, run *history.Run, rep checker.Report) error {
	m := &metrics{Registry: prometheus.NewRegistry()}
	t := run.Test
	m.gauge("rift_run_info", "What was tested; always 1.", "name", "system", "workload", "cluster", "seed", "version")(
		1, t.Name, t.System, t.Workload, t.Cluster, fmt.Sprint(t.Seed), t.Version)
	if !t.Started.IsZero() {
		m.gauge("rift_run_start_time_seconds", "Start time of the run, in Unix seconds.")(float64(t.Started.UnixMilli()) / 1000)
	}
	m.gauge("rift_run_duration_seconds", "Length of the whole run.")(run.Length().Seconds())
	verdict := m.gauge("rift_run_verdict", "1 for the run's verdict, 0 for the others.", "verdict")
	checkers := m.gauge("rift_checker_verdict", "1 for a checker's verdict, 0 for the others.", "checker", "verdict")
	counts := m.gauge("rift_checker_count", "A checker's counts, by name. A name ends in its unit, if it has one.", "checker", "count")
	for _, v := range []checker.Verdict{checker.Valid, checker.Invalid, checker.Unknown} {
		verdict(one(rep.Verdict == v), v.String())
		for _, r := range rep.Results {
			checkers(one(r.Verdict == v), r.Checker, v.String())
		}
	}
	for _, r := range rep.Results {
		for name, n := range r.Counts {
			counts(float64(n), r.Checker, name)
		}
	}
	planned := m.gauge("rift_faults_planned", "Faults that were planned, by kind.", "kind")
	proven := m.gauge("rift_faults_proven", "Faults that took effect, by kind.", "kind")
	for _, f := range fault.Tallies(fault.List(run)) {
		planned(float64(f.Planned), f.Kind)
		proven(float64(f.Proven), f.Kind)
	}
	// if the history is impossible, the checkers say why
	if ops, err := run.History.Operations(); err == nil {
		m.register(newOperationTimes(ops, run.Length()))
	}
	if m.err != nil {
		return m.err
	}
	return m.encode(w)
}

// encode writes the metrics in the order of their names.
func (m *metrics) encode(w io.Writer) error {
	families, err := m.Gather()
	if err != nil {
		return err
	}
	for _, f := range families {
		if _, err := expfmt.MetricFamilyToOpenMetrics(w, f); err != nil {
			return err
		}
	}
	_, err = expfmt.FinalizeOpenMetrics(w)
	return err
}

func one(yes bool) float64 {
	if yes {
		return 1
	}
	return 0
}

// operationTimes are the latencies of operations by function and outcome.
type operationTimes struct {
	desc   *prometheus.Desc
	series []chart.Series
	sums   map[[2]string]time.Duration
}

func newOperationTimes(ops []history.Operation, length time.Duration) operationTimes {
	t := operationTimes{
		desc: prometheus.NewDesc("rift_operation_duration_seconds", "How long operations took, by function and outcome.",
			[]string{"function", "outcome"}, nil),
		series: chart.NewLatency(ops, length).Series, sums: make(map[[2]string]time.Duration),
	}
	for _, o := range ops {
		if o.Completed != history.Never {
			t.sums[[2]string{o.F, o.Type.String()}] += o.Completed - o.Invoked
		}
	}
	return t
}

// Describe implements prometheus.Collector.
func (t operationTimes) Describe(to chan<- *prometheus.Desc) { to <- t.desc }

// Collect implements prometheus.Collector.
func (t operationTimes) Collect(to chan<- prometheus.Metric) {
	for _, s := range t.series {
		l := s.Total
		to <- prometheus.MustNewConstSummary(t.desc, uint64(l.Count), t.sums[[2]string{s.F, s.Type}].Seconds(), map[float64]float64{
			0.5: l.P50.Seconds(), 0.9: l.P90.Seconds(), 0.99: l.P99.Seconds(), 0.999: l.P999.Seconds(), 1: l.Max.Seconds(),
		}, wellFormed([]string{s.F, s.Type})...)
	}
}
