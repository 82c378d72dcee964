package systemfile

import (
	"slices"
	"strings"

	"rift/internal/base/lists"
	"rift/internal/base/yamlconf"
	"rift/internal/history/faultclass"
	"rift/nemesis"
)

const missingRecovery = "missing: must be the time that the system may take to serve again, such as recovery: 30s"

// survives checks the fault kinds that the system survives.
func (r *reader) survives(f *File) {
	r.unpromised(f)
	allowed := append(kinds(), f.ObjectKinds()...)
	for _, k := range slices.Concat(nemesis.SimulatedKinds, nemesis.KubernetesKinds) {
		allowed = append(allowed, k.Name)
	}
	for _, own := range f.Faults {
		allowed = append(allowed, own.Name)
	}
	for _, o := range f.Admin {
		allowed = append(allowed, o.Name)
	}
	for _, kind := range f.Survives {
		if !slices.Contains(allowed, kind) {
			r.NotOneOf("survives", kind, allowed)
		}
	}
	if f.Recovery > 0 && len(f.Survives) == 0 && (!r.Has("survives") || f.Unpromised != 0) {
		f.Survives = nemesis.Harmless()
	}
	if len(f.Survives) > 0 && !r.Has("recovery") {
		r.ErrorAt(r.Line("survives"), "recovery", missingRecovery)
	}
}

// durable checks the guarantee about power failures.
func (r *reader) durable(f *File) {
	if f.Durable == "" || f.Durable == "false" || r.Failed("durable") {
		return
	}
	line := r.Line("durable")
	if !r.Has("recovery") && !r.Failed("recovery") {
		r.ErrorAt(line, "recovery", missingRecovery)
	}
	name, value, depends := strings.Cut(f.Durable, "=")
	if !depends {
		return
	}
	var names []string
	for _, o := range f.Options {
		names = append(names, o.Name)
		if o.Name == name && len(o.Allowed) > 0 && !slices.Contains(o.Allowed, value) {
			r.ErrorAt(line, "durable", "invalid %s %q%s", name, value, yamlconf.Hint(value, o.Allowed))
		}
	}
	if !slices.Contains(names, name) {
		r.ErrorAt(line, "durable", "unknown option %q%s", name, yamlconf.Hint(name, names))
	}
}

// unpromised moves the negated classes from f.Survives to f.Unpromised.
func (r *reader) unpromised(f *File) {
	f.Survives = slices.DeleteFunc(f.Survives, func(entry string) bool {
		name, negated := strings.CutPrefix(entry, faultclass.Negation)
		if !negated {
			return false
		}
		class := faultclass.SetOf(faultclass.Class(name))
		if f.Unpromised |= class; class == 0 {
			r.Errorf("survives", "invalid class of faults %q: must be one of %s", name, strings.Join(lists.Strings(faultclass.Single), ", "))
		}
		return true
	})
	for _, kind := range f.Survives {
		if class := nemesis.ClassOf(kind); f.Unpromised.Has(class) {
			r.Errorf("survives", "%s conflicts with %s%s: remove one of them", kind, faultclass.Negation, class)
		}
	}
	if f.Unpromised.Has(faultclass.Power) && f.Durable != "" && f.Durable != "false" {
		r.Errorf("survives", "not power conflicts with durable: remove one of them")
	}
}

// IsDurable reports whether the system claims to survive power failures with some options.
func (f File) IsDurable(options map[string]string) bool {
	option, value, depends := strings.Cut(f.Durable, "=")
	return f.Durable == "true" || depends && f.OptionVariables(options)[VariableFor(option)] == value
}

// UnpromisedWith returns the classes of faults for which the system promises nothing with some
// options. A class that the file does not mention is promised.
func (f File) UnpromisedWith(options map[string]string) faultclass.Set {
	if f.Durable != "" && !f.IsDurable(options) {
		return f.Unpromised | faultclass.SetOf(faultclass.Power)
	}
	return f.Unpromised
}

// SurvivesEntries returns the entries of the field survives, without its default.
func (f File) SurvivesEntries() (entries []string) {
	if !slices.Equal(f.Survives, nemesis.Harmless()) {
		entries = slices.Clone(f.Survives)
	}
	for _, class := range f.Unpromised.List() {
		entries = append(entries, faultclass.Negation+string(class))
	}
	return entries
}
