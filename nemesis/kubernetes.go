package nemesis

import (
	"slices"

	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/pods"
)

// KubernetesKinds are the kinds of fault that only Kubernetes has. They are not among Kinds, so a
// swarm draws them only if they are named.
var KubernetesKinds = []fault.Kind{pods.Evict, pods.Delete, pods.Drain, pods.Lose, pods.StopOperator}

// AllKinds returns Kinds, the faults that Learn has added, and KubernetesKinds.
func AllKinds() []fault.Kind { return slices.Concat(Kinds, learnedKinds(), KubernetesKinds) }

// What KubernetesKinds need of a cluster.
type (
	// Kubernetes evicts and deletes pods, and takes machines away from them.
	Kubernetes = pods.Kubernetes
	// Pod is a pod as the API server describes it.
	Pod = pods.Pod
	// Undo takes a change back.
	Undo = pods.Undo
)

// AbilityOperator is the ability of a system that an operator manages.
const AbilityOperator = pods.AbilityOperator

// ErrProtected is the error of a pod or a machine that may not be hit now.
var ErrProtected = pods.ErrProtected
