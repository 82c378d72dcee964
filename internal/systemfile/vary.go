package systemfile

import (
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"time"

	"rift/internal/base/yamlconf"
)

// Values are the values that swarms pick from. Each is a literal, or a range of whole numbers with
// an optional unit, such as 10..1000 or 1ms..100ms.
type Values []string

var numberRange = regexp.MustCompile(`^(\d{1,15})([A-Za-z%]*)\.\.(\d{1,15})([A-Za-z%]*)$`)

// rangeLike matches what is meant as a range, including a malformed one.
var rangeLike = regexp.MustCompile(`^-?\d[^/]*\.\.`)

// parseRange returns the bounds and the unit of a range.
func parseRange(s string) (low, high int64, unit string, ok bool) {
	m := numberRange.FindStringSubmatch(s)
	if m == nil {
		return 0, 0, "", false
	}
	low, _ = strconv.ParseInt(m[1], 10, 64) // of at most 15 digits
	high, _ = strconv.ParseInt(m[3], 10, 64)
	return low, high, m[2], low < high && m[2] == m[4]
}

// Pick returns a random value. All entries are equally likely. Within a range, each order of
// magnitude is, since small limits are the ones that make rare paths frequent.
func (v Values) Pick(r *rand.Rand) string {
	s := v[r.IntN(len(v))]
	low, high, unit, ok := parseRange(s)
	if !ok {
		return s
	}
	n := low + int64(math.Pow(float64(high-low+2), r.Float64())) - 1
	if low > 0 {
		n = int64(float64(low) * math.Pow(float64(high+1)/float64(low), r.Float64()))
	}
	return strconv.FormatInt(min(max(n, low), high), 10) + unit
}

// Lowest returns the values with each range replaced by its lower bound, and reports whether the
// first was a range.
func (v Values) Lowest() (all []string, ranged bool) {
	for i, s := range v {
		if low, _, unit, ok := parseRange(s); ok {
			s, ranged = strconv.FormatInt(low, 10)+unit, ranged || i == 0
		}
		all = append(all, s)
	}
	return all, ranged
}

// Bound returns the upper or the lower bound of the first value, which must be a range.
func (v Values) Bound(upper bool) string {
	n, high, unit, _ := parseRange(v[0])
	if upper {
		n = high
	}
	return strconv.FormatInt(n, 10) + unit
}

// Low returns the values with their first range cut to its lowest third, by orders of magnitude. It
// returns nil unless that range spans at least one order. A narrower one is usually for a timer or
// the like, and does not decide whether some work happens at all.
func (v Values) Low() Values {
	const wide = 10
	for _, s := range v[:min(1, len(v))] {
		if low, high, unit, ok := parseRange(s); ok && high >= wide*max(1, low) {
			bound := int64(float64(max(1, low)) * math.Cbrt(float64(high)/float64(max(1, low))))
			return Values{fmt.Sprint(low, unit, "..", bound, unit)}
		}
	}
	return nil
}

// valuesOf returns the type of Values whose literals and bounds valid accepts.
func valuesOf(what string, valid func(string) bool) yamlconf.Type[[]string] {
	return yamlconf.List("a list of values and ranges", yamlconf.Scalar(what, yamlconf.AnyString.Schema, func(s string) (string, bool) {
		if !rangeLike.MatchString(s) {
			return s, valid(s)
		}
		low, high, unit, ok := parseRange(s)
		return s, ok && valid(fmt.Sprint(low, unit)) && valid(fmt.Sprint(high, unit))
	}))
}

var anyValues = valuesOf("a value, or a rising range of whole numbers with one unit, such as 10..1000 or 1ms..100ms", func(string) bool { return true })

func numbers(low, high int) yamlconf.Type[[]string] {
	return valuesOf(fmt.Sprintf("a number from %d to %d, or a rising range of them", low, high), func(s string) bool {
		n, err := strconv.Atoi(s)
		return err == nil && low <= n && n <= high
	})
}

func durations(least time.Duration) yamlconf.Type[[]string] {
	return valuesOf(fmt.Sprintf("a duration of at least %s, or a rising range with one unit, such as 500ms..3000ms", least), func(s string) bool {
		d, err := time.ParseDuration(s)
		return err == nil && d >= least
	})
}

// Vary holds the values that swarms pick for Rift's own settings. Nil selects the default.
type Vary struct {
	Nodes, Clients, Rate, OpTimeout, Disk, DurableAfter Values `json:",omitempty"`
}

var varyFields = []yamlconf.Field[Vary]{
	yamlconf.NewField("nodes", numbers(1, 9), func(v *Vary, all []string) { v.Nodes = all },
		"the cluster sizes with which the store keeps its guarantees; default: only the file's"),
	yamlconf.NewField("clients", numbers(1, 100), func(v *Vary, all []string) { v.Clients = all },
		"clients per node; default: 1..4"),
	yamlconf.NewField("rate", numbers(0, 1_000_000), func(v *Vary, all []string) { v.Rate = all },
		"operations per second, or 0 for no limit; default: 100..2000"),
	yamlconf.NewField("op-timeout", durations(time.Millisecond), func(v *Vary, all []string) { v.OpTimeout = all },
		"timeouts of operations; default: two or three times the usual one"),
	yamlconf.NewField("disk", yamlconf.List("a list of disk models", yamlconf.OneOf(DiskModels...)), func(v *Vary, all []string) { v.Disk = all },
		"the disk models on which the store keeps its guarantees; default: only ext4"),
	yamlconf.NewField("durable-after", durations(0), func(v *Vary, all []string) { v.DurableAfter = all },
		"when a disk writes back data that was not synced, or 0 for never; default: 1s..30s"),
}

// DiskModels lists the models of lossy disks, as the harness does.
var DiskModels = []string{"ext4", "xfs", "btrfs", "strict"}

// vary checks that the values to pick from are allowed.
func (r *reader) vary(f *File) {
	for _, o := range f.Options {
		at := yamlconf.Join("options", o.Name, "vary")
		for _, v := range o.Vary {
			if len(o.Allowed) > 0 && !slices.Contains(o.Allowed, v) && !r.Failed(at) {
				r.NotOneOf(at, v, o.Allowed)
			}
		}
	}
	for _, v := range f.Vary.Nodes {
		_, most, _, isRange := parseRange(v)
		if !isRange {
			most, _ = strconv.ParseInt(v, 10, 64)
		}
		if limit := f.NodeLimit(); limit > 0 && most > int64(limit) {
			r.Errorf("vary.nodes", "invalid value %q: must be at most %d, as max-nodes says", v, limit)
		}
	}
}
