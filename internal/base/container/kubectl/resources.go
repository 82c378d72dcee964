package kubectl

import (
	"cmp"
	"maps"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"rift/internal/base/lists"
)

// The types of this file have those fields of the API that Rift reads.

// Metadata is what all objects have.
type Metadata struct {
	Name, Namespace, UID string
	Labels               Labels
	Annotations          map[string]string
	OwnerReferences      []struct{ Kind string }
	CreationTimestamp    time.Time
}

func (m Metadata) uid() string { return m.UID }

// Labels are the labels of an object, or those by which objects are selected.
type Labels map[string]string

// Has reports whether l has all of the wanted labels.
func (l Labels) Has(wanted Labels) bool {
	for name, value := range wanted {
		if got, ok := l[name]; !ok || got != value {
			return false
		}
	}
	return true
}

// String returns the labels as a selector: "app=kv,tier=data".
func (l Labels) String() string {
	return lists.Join(slices.Sorted(maps.Keys(l)), ",", func(name string) string { return name + "=" + l[name] })
}

// Query returns the query of a URL that selects by the labels.
func (l Labels) Query() string { return "labelSelector=" + url.QueryEscape(l.String()) }

// Node is a machine of the cluster.
type Node struct {
	Metadata `json:"metadata"`
	Spec     struct{ Taints []Taint }
	Status   struct {
		DaemonEndpoints struct{ KubeletEndpoint struct{ Port uint16 } }
	}
}

// Taint keeps pods off a machine.
type Taint struct{ Effect string }

// Pod is a group of containers that share an address.
type Pod struct {
	Metadata `json:"metadata"`
	Spec     PodSpec
	Status   struct {
		Phase             string
		PodIP, HostIP     netip.Addr
		Conditions        []Condition
		ContainerStatuses []Container
	}
}

// Condition is one aspect of a pod's state.
type Condition struct{ Type, Status, Reason, Message string }

// Condition returns the condition of a type, or the zero Condition.
func (p Pod) Condition(name string) Condition {
	return lists.First(p.Status.Conditions, func(c Condition) bool { return c.Type == name })
}

// Ready reports whether all containers of the pod run and pass their probes.
func (p Pod) Ready() bool { return p.Condition("Ready").Status == "True" }

// Finished reports whether the pod's containers have terminated permanently.
func (p Pod) Finished() bool { return p.Status.Phase == "Succeeded" || p.Status.Phase == "Failed" }

// MainContainers returns the names of the containers that may be the pod's main one, as opposed to
// a sidecar: the one that is annotated as its default, or else all.
func (p Pod) MainContainers() (names []string) {
	for _, c := range p.Spec.Containers {
		if c.Name == p.Annotations["kubectl.kubernetes.io/default-container"] {
			return []string{c.Name}
		}
		names = append(names, c.Name)
	}
	return names
}

// Container returns the status of a container, or the zero Container. The default is that of
// kubectl: the first of MainContainers.
func (p Pod) Container(name string) Container {
	if name == "" {
		name = cmp.Or(p.MainContainers()...)
	}
	return lists.First(p.Status.ContainerStatuses, func(c Container) bool { return c.Name == name })
}

// Container is the status of a container.
type Container struct {
	Name, Image, ImageID string
	ContainerID          string
	RestartCount         int
	State, LastState     struct{ Waiting, Terminated State }
}

// State describes why a container is waiting, or how it exited.
type State struct {
	Reason, Message string
	ExitCode        int
	ContainerID     string
}

// Started returns the runtime's ID of the instance that was started last, or "" if none was.
func (c Container) Started() string {
	id := c.ContainerID
	if c.State.Waiting.Reason != "" {
		id = c.LastState.Terminated.ContainerID
	}
	_, id, _ = strings.Cut(id, "://")
	return id
}

// Event is what a part of Kubernetes reports about an object.
type Event struct {
	Metadata              `json:"metadata"`
	InvolvedObject        struct{ Kind, Name, UID, FieldPath string }
	Type, Reason, Message string
	Count                 int // grows when the same happens again
}
