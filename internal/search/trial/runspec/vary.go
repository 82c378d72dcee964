package runspec

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/systemfile"
	"rift/nemesis"
)

// The values that Vary picks from if the system states none.
var (
	defaultClients      = systemfile.Values{"1..4"}
	defaultRate         = systemfile.Values{"100..2000"}
	defaultDurableAfter = systemfile.Values{"1s..30s"}
)

// minClients keeps operations concurrent in a small cluster.
const minClients = 4

// pick returns a value of a setting for a seed. Half of all seeds keep each setting's default. Each
// setting has its own random stream, so fixing one does not change the others.
func pick(seed int64, setting string, from systemfile.Values) (value string, picked bool) {
	r := history.Rand(seed, "vary/"+setting)
	if len(from) == 0 || r.IntN(2) == 0 {
		return "", false
	}
	return from.Pick(r), true
}

// VarySet returns set with random values added for one seed, of the system's options that may vary.
func VarySet(seed int64, s harness.System, set map[string]string) map[string]string {
	varied := make(map[string]string)
	for _, o := range variationsOf(s).Options {
		if value, ok := pick(seed, "set/"+o.Name, o.Vary); ok {
			varied[o.Name] = value
		}
	}
	return merged(varied, set)
}

// DeclaredOptions returns the values that a soak may give to each option in a system's file.
func DeclaredOptions(s harness.System) map[string]string {
	declared := make(map[string]string)
	for _, o := range variationsOf(s).Options {
		declared[o.Name] = fmt.Sprint(o.Vary)
	}
	return declared
}

// VariedOptions returns those of a system's options for which [VarySet] may pick a value.
func VariedOptions(s harness.System) []history.Option {
	options := variationsOf(s).Options
	return slices.DeleteFunc(slices.Clone(harness.TraitsOf(s).Options), func(o history.Option) bool {
		return !slices.ContainsFunc(options, func(own systemfile.Option) bool { return own.Name == o.Name && own.Vary != nil })
	})
}

// WithRanges returns the options with a new value for each of the system's that has a range, or
// with its default if that value is empty. It keeps the options in given.
func (o Options) WithRanges(s harness.System, given map[string]string, value func(systemfile.Option) string) Options {
	set := merged(nil, o.Set)
	for _, option := range variationsOf(s).Options {
		if _, ranged := option.Vary.Lowest(); ranged {
			if set[option.Name] = value(option); set[option.Name] == "" {
				delete(set, option.Name)
			}
		}
	}
	o.Set = merged(set, given)
	return o
}

// WithDefaults returns the options with further values for --set, unless they have their own.
func (o Options) WithDefaults(set map[string]string) Options {
	o.Set = merged(set, o.Set)
	return o
}

// merged returns a new map with some values for --set, and with defaults for the others.
func merged(defaults, set map[string]string) map[string]string {
	all := make(map[string]string)
	maps.Copy(all, defaults)
	maps.Copy(all, set)
	return all
}

// Sizes returns the cluster sizes that may be picked for a system: those that it states, and that
// of the options.
func (o Options) Sizes(s harness.System) systemfile.Values {
	sizes := slices.Clone(variationsOf(s).Vary.Nodes)
	if own := strconv.Itoa(o.Nodes); !slices.Contains(sizes, own) {
		sizes = append(sizes, own)
	}
	return sizes
}

// Resized returns the options with another number of nodes, unless the faults or the workload need
// more.
func (o Options) Resized(nodes string) Options {
	resized := o
	resized.Nodes, _ = strconv.Atoi(nodes) // New rejects 0
	if _, err := New(resized); err != nil {
		return o
	}
	return resized
}

// OnOneNode returns the options for a single node, without the faults that need more.
func (o Options) OnOneNode() Options {
	o.Nodes, o.Spares, o.Fixed.Spares = 1, 0, true
	o.Nemesis = slices.DeleteFunc(slices.Clone(o.Nemesis), func(fault string) bool {
		alone := o
		alone.Nemesis = []string{fault}
		_, err := New(alone)
		return err != nil
	})
	return o
}

// Vary returns the options with random settings for their seed, of the system and of Rift itself.
// It keeps those that are fixed. The picks are ordinary options, so [Args] states them all.
// [New] reports any error in the result.
func (o Options) Vary() Options {
	s, err := o.findSystem()
	if err != nil {
		return o
	}
	from := variationsOf(s).Vary
	picked := func(setting string, fixed bool, values, otherwise systemfile.Values) (string, bool) {
		if values == nil {
			values = otherwise
		}
		value, ok := pick(o.Seed, setting, values)
		return value, ok && !fixed
	}
	// The values below are valid: the system file's reader has checked them.
	o.Set = VarySet(o.Seed, s, o.Set)
	if value, ok := picked("nodes", o.Fixed.Nodes, from.Nodes, nil); ok {
		o = o.Resized(value)
	}
	if _, ok := picked("spares", o.Fixed.Spares, systemfile.Values{"1"}, nil); ok && o.Nodes > 1 && o.Nodes < harness.TraitsOf(s).MaxNodes && o.Nodes < MaxNodes &&
		slices.Contains(harness.Abilities(s), nemesis.AbilityReplace) {
		o.Spares = 1
	}
	if value, ok := picked("concurrency", o.Fixed.Clients, from.Clients, defaultClients); ok {
		o.Concurrency = value + "n"
	}
	if clients, err := o.checkNumbers(); err == nil && clients < minClients && from.Clients == nil && !o.Fixed.Clients {
		o.Concurrency = strconv.Itoa(minClients)
	}
	if value, ok := picked("rate", o.Fixed.Rate, from.Rate, defaultRate); ok && o.Engine == "" {
		o.Rate, _ = strconv.ParseFloat(value, 64)
	}
	spec, err := New(o)
	if err != nil {
		return o
	}
	usual := time.Duration(spec.Test.OpTimeout)
	if value, ok := picked("op-timeout", o.Fixed.OpTimeout, from.OpTimeout, systemfile.Values{(2 * usual).String(), (3 * usual).String()}); ok {
		o.OpTimeout, _ = time.ParseDuration(value)
		o.DefaultOpTimeout = false
	}
	if spec.Test.Disk == "" { // no fault needs a lossy disk
		return o
	}
	if value, ok := picked("disk", o.Fixed.Disk, from.Disk, nil); ok {
		o.Disk = value
	}
	if len(from.Disk) > 0 && !o.Fixed.Disk && o.Disk == AutoDisk && !slices.Contains(from.Disk, DefaultDisk) {
		o.Disk = from.Disk[0]
	}
	if value, ok := picked("durable-after", o.Fixed.DurableAfter, from.DurableAfter, defaultDurableAfter); ok {
		o.DurableAfter, _ = time.ParseDuration(value)
	}
	return o
}

// HasAutoPace reports whether neither some options nor their system's file set a fixed pace.
func HasAutoPace(o Options, s harness.System) bool {
	return cmp.Or(o.Pace, history.Pace(fileOf(s).Pace), history.AutoPace) == history.AutoPace
}

// OtherValues yields each value that a system file lists under vary for an option, with the
// option's name. It leaves out defaults and ranges.
func OtherValues(s harness.System) iter.Seq2[string, string] {
	return func(yield func(name, value string) bool) {
		for _, option := range fileOf(s).Options {
			values, ranged := option.Vary.Lowest()
			for _, value := range lists.AddOnce(nil, values...) {
				if !ranged && value != option.Default && !isReference(s) && !yield(option.Name, value) {
					return
				}
			}
		}
	}
}
