package systemfile

import (
	"maps"
	"slices"

	"rift/internal/base/yamlconf"
)

// Kubernetes describes what to install in a namespace, and which of the pods are the nodes.
type Kubernetes struct {
	Manifests []string          // files or directories
	Chart     string            // a directory or an archive
	Values    []string          // values files for the chart
	Set       map[string]string // individual values for the chart; may use options and $NODES
	Pods      map[string]string // labels
	Container string            // default: as for kubectl

	Operator          map[string]string // labels of its pods; nil: there is none
	OperatorNamespace string            // default: the run's
}

// decidedByManifests are the fields that have no meaning together with kubernetes.
var decidedByManifests = slices.Concat(sources, []string{"compose", "roles", "clients", "run", "first", "create", "user", "files", "volumes", "upgrade"})

// kubernetes completes a file whose nodes are pods.
func (r *reader) kubernetes(f *File, role Role) {
	r.forbid("", decidedByManifests, "not allowed with kubernetes: the manifests define what nodes run")
	f.Clients = ""
	r.client(f)
	r.ports(f, &role, "")
	role.defaults()
	f.Roles = []Role{role}
	if r.FailedWithin("kubernetes") {
		return
	}
	k, line := f.Kubernetes, r.Line("kubernetes")
	if len(k.Pods) == 0 {
		r.ErrorAt(line, "kubernetes.pods", "missing: must be the labels of the nodes' pods, such as pods: {app: kv}")
	}
	switch {
	case k.Chart != "":
		k.Chart = r.FindFile("kubernetes.chart", k.Chart)
	case len(k.Manifests) == 0:
		r.ErrorAt(line, "kubernetes", "nothing to install: set manifests or chart")
	case len(k.Values)+len(k.Set) > 0:
		r.ErrorAt(line, "kubernetes.chart", "missing: values and set require a chart")
	}
	r.findFiles("kubernetes.manifests", k.Manifests)
	r.findFiles("kubernetes.values", k.Values)
	known := []string{"NODES"}
	for _, o := range f.Options {
		known = append(known, VariableFor(o.Name))
	}
	for _, name := range slices.Sorted(maps.Keys(k.Set)) {
		r.checkVariables(yamlconf.Join("kubernetes.set", name), known, k.Set[name])
	}
}

// findFiles makes the paths absolute, and reports those that do not exist.
func (r *reader) findFiles(field string, paths []string) {
	for i, given := range paths {
		paths[i] = r.FindFile(field, given)
	}
}
