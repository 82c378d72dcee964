package custom

import (
	"fmt"
	"strings"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/cli/usage"
	"rift/internal/base/container/kubectl"
	"rift/internal/systemfile"
	"rift/nemesis"
)

// Abilities returns what the file's members field makes possible, and [nemesis.AbilityOperator] if
// an operator manages the system.
func (s *System) Abilities() []string {
	all := s.memberAbilities()
	if k := s.file.Kubernetes; k != nil && len(k.Operator) > 0 {
		all = append(all, nemesis.AbilityOperator)
	}
	if s.snapshot().Name != "" {
		all = append(all, nemesis.AbilitySnapshot)
	}
	if s.file.Checksums {
		all = append(all, nemesis.AbilityChecksums)
	}
	return all
}

// checkKubernetes requires --cluster kubernetes if, and only if, the system file has manifests.
func (s *System) checkKubernetes(cluster string) error {
	switch pods := s.file.Kubernetes != nil; {
	case pods && cluster != history.Kubernetes:
		return usage.Errorf("invalid --cluster %s: the nodes of %s are pods; use --cluster kubernetes", cluster, s.Name())
	case !pods && cluster == history.Kubernetes:
		return usage.Errorf("invalid --cluster kubernetes: %s has no kubernetes field with manifests or a chart", s.file.Path)
	}
	return nil
}

// launchPods returns how the nodes run on Kubernetes.
func (s *System) launchPods(r systemfile.Role, variables map[string]string) (_ harness.Launch, err error) {
	k := s.file.Kubernetes
	release := strings.ToLower(strings.ReplaceAll(s.Name(), "_", "-"))
	chart := kubectl.Chart{Release: release, Path: k.Chart, Values: k.Values, Set: make(map[string]string)}
	for name, value := range k.Set {
		if chart.Set[name], err = systemfile.Expand(value, variables); err != nil {
			return harness.Launch{}, fmt.Errorf("kubernetes.set.%s: %w", name, err)
		}
	}
	return harness.Launch{Stop: r.Stop, Pods: &harness.Pods{
		Manifests: k.Manifests, Chart: chart, Labels: k.Pods, Container: k.Container, Port: r.Ports.Client,
		Operator: k.Operator, OperatorNamespace: k.OperatorNamespace,
	}}, nil
}
