package samples

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/prometheus/procfs"

	"rift/harness/history"
	"rift/internal/base/remote"
	"rift/nemesis"
)

// How often nodes are sampled, and the timeout of a scrape.
const (
	metricsInterval = time.Second
	metricsTimeout  = 400 * time.Millisecond
)

// MetricRecord receives metric samples.
type MetricRecord interface {
	Now() time.Duration
	Metric(s history.MetricSample)
}

// Metrics selects what is recorded about the nodes.
type Metrics struct {
	Nodes []string
	// Ask returns a node's metrics in the Prometheus text format. It is nil if the nodes export
	// none.
	Ask    func(ctx context.Context, node string) ([]byte, error)
	Wanted []Metric // the metrics to record
}

// WatchMetrics samples each node independently, once a second, until ctx is done.
func WatchMetrics(ctx context.Context, c Cluster, wanted Metrics, record MetricRecord) {
	var watched sync.WaitGroup
	for _, node := range wanted.Nodes {
		m := &meter{node: node, metrics: wanted}
		watched.Go(func() {
			tick := time.NewTicker(metricsInterval)
			defer tick.Stop()
			for {
				h, up := c.Host(node)
				if sample, ok := m.measure(ctx, h, up, record.Now); ok {
					record.Metric(sample)
				}
				select {
				case <-tick.C:
				case <-ctx.Done():
					return
				}
			}
		})
	}
	watched.Wait()
}

// meter measures one node. Rates and means are those since the previous sample of the same process.
type meter struct {
	node    string
	metrics Metrics

	pid  int // of the process that is measured; 0: the node is down
	at   time.Duration
	cpu  float64 // seconds
	last scrape
}

// measure returns the node's sample; false if there is nothing to record.
func (m *meter) measure(ctx context.Context, h nemesis.Host, up bool, now func() time.Duration) (s history.MetricSample, ok bool) {
	if !up {
		was := m.pid
		m.pid = 0
		return history.MetricSample{Time: now(), Node: m.node, Down: true}, was != 0
	}
	used, err := readUsage.Call(ctx, h.Machine, h.PID)
	if err != nil {
		return s, false // it has just exited
	}
	s = history.MetricSample{Time: now(), Node: m.node, Values: map[string]float64{history.MetricMemory: float64(used.Memory)}}
	passed := s.Time - m.at
	if h.PID != m.pid {
		m.pid, m.last = h.PID, nil
	} else if passed > 0 {
		s.Values[history.MetricCPU] = max(0, used.CPU-m.cpu) / passed.Seconds()
	}
	m.at, m.cpu = s.Time, used.CPU
	if told, err := m.metrics.scrape(ctx, m.node); err == nil { // fails if the node is paused or cut off
		maps.Copy(s.Values, told.since(m.last, passed))
		m.last = told
	}
	return s, true
}

// usage is what a process uses: resident memory in bytes, and CPU time in seconds.
type usage struct {
	Memory int
	CPU    float64
}

var readUsage = remote.NewFunc("samples.usage", func(_ context.Context, pid int) (usage, error) {
	p, err := procfs.NewProc(pid)
	if err != nil {
		return usage{}, err
	}
	stat, err := p.Stat()
	return usage{stat.ResidentMemory(), stat.CPUTime()}, err
})
