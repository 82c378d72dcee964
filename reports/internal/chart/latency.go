package chart

import (
	"sort"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"rift/harness/history"
)

const (
	maxBuckets = 150       // of the time axis
	maxSeries  = 24        // the plots leave out the rarest
	maxLatency = time.Hour // longer latencies count as this one
)

// Latency holds throughput and latency over time, in buckets.
type Latency struct {
	Bucket int64    `json:"bucket"` // length of a bucket, in nanoseconds
	Series []Series `json:"series"` // by function, then outcome
}

// Series has the operations of one function with one outcome. The slices have one element for each
// bucket.
type Series struct {
	F         string `json:"f"`
	Type      string `json:"type"`
	Completed []int  `json:"completed"` // operations that ended in the bucket
	// latency of operations invoked in the bucket, in microseconds: p50, p90, p99, p99.9; 0: none
	Quantiles [4][]int64 `json:"quantiles"`
	Total     Totals     `json:"-"`
}

// Totals holds the latencies of a series over the whole run.
type Totals struct {
	Count                    int
	P50, P90, P99, P999, Max time.Duration
}

var quantiles = [4]float64{50, 90, 99, 99.9}

// bucketLength returns a round duration that divides the run into at most maxBuckets.
func bucketLength(length time.Duration) time.Duration {
	bucket := 10 * time.Millisecond
	for i := 0; length/bucket >= maxBuckets; i++ {
		bucket *= [...]time.Duration{2, 5, 10}[i%3]
		bucket /= [...]time.Duration{1, 2, 5}[i%3]
	}
	return bucket
}

// NewLatency aggregates the operations of a run of the given length. They must be in invocation
// order.
func NewLatency(ops []history.Operation, length time.Duration) Latency {
	bucket := bucketLength(length)
	p := Latency{Bucket: int64(bucket), Series: []Series{}}
	groups := make(map[[2]string][]*history.Operation)
	for i := range ops {
		id := [2]string{ops[i].F, ops[i].Type.String()}
		groups[id] = append(groups[id], &ops[i])
	}
	n := int(length/bucket) + 1
	scratch := [2]*hdrhistogram.Histogram{newHistogram(), newHistogram()} // they are large
	for id, group := range groups {
		s := Series{F: id[0], Type: id[1], Completed: make([]int, n)}
		s.measure(group, bucket, scratch)
		p.Series = append(p.Series, s)
	}
	sort.Slice(p.Series, func(i, j int) bool {
		a, b := p.Series[i], p.Series[j]
		return a.F < b.F || a.F == b.F && outcomeOrder(a.Type) < outcomeOrder(b.Type)
	})
	return p
}

// Busiest returns p with only the maxSeries most frequent series.
func (p Latency) Busiest() Latency {
	if len(p.Series) <= maxSeries {
		return p
	}
	list := append([]Series(nil), p.Series...)
	sort.SliceStable(list, func(i, j int) bool { return list[i].Total.Count > list[j].Total.Count })
	p.Series = list[:maxSeries]
	return p
}

func outcomeOrder(name string) history.Type {
	t, _ := history.ParseType(name)
	return t
}

// measure fills in a series from its operations. The histograms are empty before and after.
func (s *Series) measure(ops []*history.Operation, bucket time.Duration, scratch [2]*hdrhistogram.Histogram) {
	n := len(s.Completed)
	for q := range s.Quantiles {
		s.Quantiles[q] = make([]int64, n)
	}
	whole, part := scratch[0], scratch[1]
	at := 0
	flush := func() {
		if part.TotalCount() == 0 {
			return
		}
		for q, percent := range quantiles {
			s.Quantiles[q][at] = max(1, part.ValueAtQuantile(percent))
		}
		part.Reset()
	}
	for _, o := range ops {
		ended := o.Completed
		if ended == history.Never {
			ended = o.Invoked
		}
		s.Completed[within(ended/bucket, n)]++
		if o.Completed == history.Never {
			continue // it has no latency
		}
		if to := within(o.Invoked/bucket, n); to != at {
			flush()
			at = to
		}
		latency := min(max(0, o.Completed-o.Invoked), maxLatency).Microseconds()
		_ = part.RecordValue(latency) // cannot fail: it is in range
		_ = whole.RecordValue(latency)
	}
	flush()
	s.Total = Totals{
		Count: len(ops),
		P50:   micros(whole.ValueAtQuantile(50)), P90: micros(whole.ValueAtQuantile(90)), P99: micros(whole.ValueAtQuantile(99)),
		P999: micros(whole.ValueAtQuantile(99.9)), Max: micros(whole.Max()),
	}
	whole.Reset()
}

// newHistogram returns a histogram of latencies in microseconds, with three significant digits.
func newHistogram() *hdrhistogram.Histogram {
	return hdrhistogram.New(1, maxLatency.Microseconds(), 3)
}

func micros(n int64) time.Duration { return time.Duration(n) * time.Microsecond }

func within(bucket time.Duration, n int) int { return min(max(0, int(bucket)), n-1) }
