package main

import (
	"bytes"
	_ "embed"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"rift/reports"
)

//go:embed gallery.yaml
var list []byte

// A bug is an entry of gallery.yaml, which describes its fields.
type bug struct {
	Name, System, What, Report string
	Make, Flags, Fix, Fixed    string
	Defect, Unseen, Outside    bool
	Symptom                    *regexp.Regexp
}

func parse(text []byte) (all []bug, err error) {
	d := yaml.NewDecoder(bytes.NewReader(text))
	d.KnownFields(true)
	if err := d.Decode(&all); err != nil {
		return nil, fmt.Errorf("gallery.yaml: %w", err)
	}
	for i, b := range all {
		if b.Name == "" || b.System == "" || b.What == "" || b.Report == "" || b.Flags == "" || b.Symptom == nil {
			return nil, fmt.Errorf("gallery.yaml: invalid bug %d: must have name, system, what, report, flags and symptom", i+1)
		}
	}
	return all, nil
}

// missing returns a file that an outside entry needs and that does not exist, or "".
func (b bug) missing() string {
	for _, word := range append(strings.Fields(b.Flags), b.Fix) {
		if _, err := os.Stat(word); b.Outside && strings.Contains(word, "/") && err != nil {
			return word
		}
	}
	return ""
}

// damaging lists the faults that damage files. They cause the symptoms of many bugs by themselves.
var damaging = []string{"bit-flip", "truncate", "bad-write"}

// shownBy reports whether an invalid run has the bug's symptom.
func (b bug) shownBy(r reports.SoakRun) bool {
	if slices.ContainsFunc(r.Faults, func(kind string) bool { return slices.Contains(damaging, kind) }) {
		return false
	}
	return b.Symptom.MatchString(fmt.Sprintf("%s; faults: %s; workload: %s; nodes: %d; options: %v; %s",
		r.Alike, strings.Join(r.Faults, ","), r.Workload, r.Nodes, r.Options, r.Reason))
}
