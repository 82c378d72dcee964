package systemfile

import (
	"maps"
	"slices"
)

// Kubernetes says what is installed in a namespace, and which of its pods are the nodes.
type Kubernetes struct {
	Manifests []string          // files or folders
	Chart     string            // a folder or an archive
	Values    []string          // files with values of the chart
	Set       map[string]string // single values of the chart; may use options and $NODES
	Pods      map[string]string // labels
	Container string            // default: as for kubectl

	Operator          map[string]string // labels of its pods; nil: there is none
	OperatorNamespace string            // default: the run's
}

var (
	labels    = mapping("labels, such as {app: kv}", matching("the name of a label", `[A-Za-z0-9][A-Za-z0-9_./-]*`), text)
	shortName = matching("a name of small letters, digits and -", `[a-z0-9][a-z0-9-]*`)

	kubernetesFields = []field[Kubernetes]{
		has("manifests", list(text, "a list of files or folders"), func(k *Kubernetes, v []string) { k.Manifests = v }, "objects that are created, in this order and after those of the chart"),
		has("chart", text, func(k *Kubernetes, v string) { k.Chart = v }, "a Helm chart's folder or archive; the release has the system's name"),
		has("values", list(text, "a list of files"), func(k *Kubernetes, v []string) { k.Values = v }, "values of the chart"),
		has("set", mapping("texts by their names", text, anyText), func(k *Kubernetes, v []named[string]) { k.Set = toMap(v) }, "single values of the chart, which may use options and $NODES"),
		has("pods", labels, func(k *Kubernetes, v []named[string]) { k.Pods = toMap(v) }, "the labels of the pods that are the nodes"),
		has("container", shortName, func(k *Kubernetes, v string) { k.Container = v }, "the container of each pod that faults hit; default: the one in the annotation kubectl.kubernetes.io/default-container, or else the first"),
		has("operator", labels, func(k *Kubernetes, v []named[string]) { k.Operator = toMap(v) }, "the labels of the operator's pods, for the fault stop-operator"),
		has("operator-namespace", shortName, func(k *Kubernetes, v string) { k.OperatorNamespace = v }, "where the operator runs; default: in the run's namespace"),
	}
)

// decidedByManifests are the fields that have no meaning beside kubernetes.
var decidedByManifests = slices.Concat(sources, []string{"compose", "roles", "clients", "run", "first", "user", "files", "volumes", "upgrade"})

// kubernetes completes a file whose nodes are pods.
func (r *reader) kubernetes(f *File, role Role) {
	for _, name := range decidedByManifests {
		if r.given(name) {
			r.wrong(r.line(name), name, "given beside kubernetes, whose manifests say what nodes run")
		}
	}
	f.Clients = ""
	r.client(f)
	r.ports(f, &role, "")
	role.defaults()
	f.Roles = []Role{role}
	if r.anyUnusable("kubernetes") {
		return
	}
	k, line := f.Kubernetes, r.line("kubernetes")
	if len(k.Pods) == 0 {
		r.wrong(line, "kubernetes.pods", "missing; the labels of the nodes' pods wanted, such as pods: {app: kv}")
	}
	switch {
	case k.Chart != "":
		k.Chart = r.findFile("kubernetes.chart", k.Chart)
	case len(k.Manifests) == 0:
		r.wrong(line, "kubernetes", "nothing to install given; manifests or chart wanted")
	case len(k.Values)+len(k.Set) > 0:
		r.wrong(line, "kubernetes.chart", "missing; values and set are only allowed with a chart")
	}
	r.findFiles("kubernetes.manifests", k.Manifests)
	r.findFiles("kubernetes.values", k.Values)
	known := []string{"NODES"}
	for _, o := range f.Options {
		known = append(known, capitals(o.Name))
	}
	for _, name := range slices.Sorted(maps.Keys(k.Set)) {
		r.checkVariables(join("kubernetes.set", name), known, k.Set[name])
	}
}

// findFiles replaces each of the paths by what findFile returns.
func (r *reader) findFiles(field string, paths []string) {
	for i, given := range paths {
		paths[i] = r.findFile(field, given)
	}
}
