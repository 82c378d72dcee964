package pods

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/board"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/processes"
)

// AbilityOperator is the ability of a system that an operator manages.
const AbilityOperator = "operator"

// StopOperator pauses the operator.
var StopOperator = fault.Kind{
	Name:     "stop-operator",
	Doc:      "Pauses the system's operator, so that it cannot repair what other faults break.",
	Targets:  operatorTargets,
	Class:    faultclass.Crashes,
	Harmless: true, Remote: true,
	How:   "SIGSTOP to the processes in each operator pod (only the default container, if the pod names one); SIGCONT to heal",
	Needs: needs + ", and `kubernetes.operator` in the system file",
	Proof: processes.Pause.Proof,
	Draw:  fault.DrawAimed,
	New: func(p history.PlannedFault) (fault.Fault, error) {
		if !slices.Contains(operatorTargets, p.Target) {
			return nil, fault.UnknownError{Field: p.Kind + " target", Given: p.Target, Allowed: operatorTargets}
		}
		pause, err := processes.Pause.New(p)
		return &stopOperator{pause: pause}, err
	},
	Fits: func(s fault.Setting) error {
		if !slices.Contains(s.Abilities, AbilityOperator) {
			return errors.New("it needs kubernetes.operator in the system file")
		}
		return nil
	},
	Able: onKubernetes,
}

var operatorTargets = []string{fault.All}

// stopOperator is the fault pause on the operator's pods.
type stopOperator struct {
	pause fault.Fault
	pods  operatorPods
}

// Inject stops all pods of the operator.
func (f *stopOperator) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	hosts, err := kubernetesOf(c).Operator(ctx)
	if err != nil {
		return history.Evidence{}, err
	}
	f.pods.Cluster, f.pods.hosts = c, make(map[string]fault.Host)
	for _, h := range hosts {
		f.pods.hosts[h.Node] = h
	}
	e, err := f.pause.Inject(ctx, &f.pods, r)
	e.Nodes = nil // these pods are not nodes of the system
	return e, err
}

// Heal resumes the pods. Its summary notes if Kubernetes ended the fault early.
func (f *stopOperator) Heal(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	e, err := f.pause.Heal(ctx, &f.pods)
	e.Nodes = nil
	if !e.Proven {
		return e, err
	}
	now, _ := kubernetesOf(c).Operator(ctx) // only for the summary
	for _, h := range now {
		if h != f.pods.hosts[h.Node] {
			e.Summary += "; meanwhile Kubernetes had started a new process in " + h.Node
		}
	}
	return e, err
}

// operatorPods is a cluster whose nodes are the containers of the operator.
type operatorPods struct {
	fault.Cluster
	hosts map[string]fault.Host
	board board.Board
}

func (o *operatorPods) Nodes() []string     { return slices.Sorted(maps.Keys(o.hosts)) }
func (o *operatorPods) Board() *board.Board { return &o.board }

func (o *operatorPods) Host(pod string) (fault.Host, bool) {
	h, ok := o.hosts[pod]
	return h, ok
}
