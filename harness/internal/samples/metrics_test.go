package samples

import (
	"context"
	"errors"
	"math"
	"os"
	"sync"
	"testing"
	"time"

	"rift/harness/history"
	"rift/nemesis"
)

// metricSamples keeps what is taken down.
type metricSamples struct {
	samples
	mu   sync.Mutex
	list []history.MetricSample
}

func (s *metricSamples) Metric(m history.MetricSample) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.list = append(s.list, m)
}

func TestAMeterTellsWhatANodeUses(t *testing.T) {
	now := time.Second
	m := &meter{node: "n1"}
	if s, ok := m.measure(t.Context(), nemesis.Host{}, false, func() time.Duration { return now }); ok {
		t.Errorf("a node that never ran gave %+v", s)
	}
	measure := func(up bool) history.MetricSample {
		t.Helper()
		s, ok := m.measure(t.Context(), nemesis.Host{PID: os.Getpid()}, up, func() time.Duration { return now })
		if !ok {
			t.Fatal("no sample")
		}
		return s
	}
	first := measure(true)
	if _, told := first.Values[history.MetricCPU]; told || first.Values[history.MetricMemory] < 1<<20 {
		t.Errorf("the first sample is %+v; it must tell memory, and cannot know the processors yet", first)
	}
	for began, used := time.Now(), 0.0; used == 0; { // the kernel counts in hundredths of a second
		now = time.Second + time.Since(began)
		used = measure(true).Values[history.MetricCPU]
		if time.Since(began) > time.Minute {
			t.Fatal("a minute of work counts as none")
		}
	}
	if s := measure(false); !s.Down || s.Values != nil {
		t.Errorf("a node that ended gave %+v", s)
	}
	if s, ok := m.measure(t.Context(), nemesis.Host{}, false, func() time.Duration { return now }); ok {
		t.Errorf("a node that stays down gave %+v", s)
	}
}

func TestANodeThatTellsNothingIsMeasuredAllTheSame(t *testing.T) {
	s := &metricSamples{samples: samples{start: time.Now()}}
	node := &oneNode{}
	node.runs(os.Getpid())
	ctx, cancel := context.WithCancel(t.Context())
	WatchMetrics(ctx, node, Metrics{Nodes: []string{"n1"}, Ask: func(context.Context, string) ([]byte, error) {
		cancel()
		return nil, errors.New("cut off")
	}}, s)
	if len(s.list) != 1 || s.list[0].Node != "n1" || s.list[0].Values[history.MetricMemory] == 0 {
		t.Errorf("got %+v", s.list)
	}
}

func TestFiguresOfNodes(t *testing.T) {
	wanted := []Metric{{"fsync_ms", "wal_fsync_seconds", 1000}, {"queue", "queue_length", 1}, {"sent_bytes_per_s", "sent_bytes_total", 1}, {"none", "not_there", 1}}
	read := func(text string) scrape {
		t.Helper()
		s, err := readScrape([]byte(text), wanted)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	before := read("# TYPE wal_fsync_seconds histogram\nwal_fsync_seconds_bucket{le=\"+Inf\"} 10\nwal_fsync_seconds_sum 1\nwal_fsync_seconds_count 10\n" +
		"# TYPE queue_length gauge\nqueue_length 3\n# TYPE sent_bytes_total counter\nsent_bytes_total{to=\"a\"} 100\nsent_bytes_total{to=\"b\"} 50\n")
	after := read("# TYPE wal_fsync_seconds histogram\nwal_fsync_seconds_bucket{le=\"+Inf\"} 14\nwal_fsync_seconds_sum 1.2\nwal_fsync_seconds_count 14\n" +
		"# TYPE queue_length gauge\nqueue_length 5\n# TYPE sent_bytes_total counter\nsent_bytes_total{to=\"a\"} 300\nsent_bytes_total{to=\"b\"} 50\n")
	for _, tc := range []struct {
		name          string
		before, after scrape
		want          map[string]float64
	}{
		{"the first look", nil, before, map[string]float64{"fsync_ms": 100, "queue": 3}},
		{"two seconds later", before, after, map[string]float64{"fsync_ms": 50, "queue": 5, "sent_bytes_per_s": 100}},
		{"nothing written since", after, after, map[string]float64{"queue": 5, "sent_bytes_per_s": 0}},
	} {
		got := tc.after.since(tc.before, 2*time.Second)
		if len(got) != len(tc.want) {
			t.Errorf("%s: got %v, want %v", tc.name, got, tc.want)
		}
		for name, want := range tc.want {
			if math.Abs(got[name]-want) > 1e-9 {
				t.Errorf("%s: %s is %v, want %v", tc.name, name, got[name], want)
			}
		}
	}
	if _, err := readScrape([]byte("<html>not found</html>"), wanted); err == nil {
		t.Error("an answer that is no metrics was read")
	}
}
