//go:build linux

package pods

import (
	"context"
	"slices"
	"testing"

	"rift/harness/history"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
)

func TestMain(m *testing.M) { faulttest.Main(m) }

// fake is a Kubernetes whose pods are processes. n1 and n2 share a machine.
type fake struct {
	*faulttest.ProcessCluster
	pods   map[string]Pod
	budget int
	broken string // the step that succeeds and does nothing
	in     bool   // whether m1 is cordoned or isolated
}

func newFake(t *testing.T, budget int, broken string) *fake {
	return &fake{ProcessCluster: faulttest.NewProcessCluster(t, 3), budget: budget, broken: broken, pods: map[string]Pod{
		"n1": {Name: "n1", UID: "1", Machine: "m1"}, "n2": {Name: "n2", UID: "2", Machine: "m1"}, "n3": {Name: "n3", UID: "3", Machine: "m2"},
	}}
}

func (k *fake) Kubernetes() Kubernetes                              { return k }
func (k *fake) Pod(node string) Pod                                 { return k.pods[node] }
func (k *fake) ReachesAPI(context.Context, string) (bool, error)    { return !k.in, nil }
func (k *fake) Isolate(ctx context.Context, m string) (Undo, error) { return k.Cordon(ctx, m) }

func (k *fake) Cordon(context.Context, string) (Undo, error) {
	k.in = k.broken != "machine"
	return func(context.Context) error {
		k.in = false
		return nil
	}, nil
}

func (k *fake) Evict(ctx context.Context, p Pod, dryRun bool) error {
	if k.budget == 0 {
		return ErrProtected
	}
	if dryRun {
		return nil
	}
	k.budget--
	return k.Delete(ctx, p)
}

func (k *fake) Delete(ctx context.Context, p Pod) error {
	if k.in {
		p.Machine = "m2"
	}
	if k.broken != "pod" {
		p.UID += "+"
		k.pods[p.Name] = p
	}
	if k.broken == "process" {
		return nil
	}
	return k.Kill(context.WithoutCancel(ctx), p.Name)
}

func (k *fake) Operator(context.Context) ([]fault.Host, error) {
	h, _ := k.Host("n3")
	return []fault.Host{h}, nil
}

func TestFaultsProveTheirEffect(t *testing.T) {
	for name, test := range map[string]struct {
		kind   fault.Kind
		target string
		budget int
		broken string
		hit    []string
		proven bool
	}{
		"evict within the budget": {Evict, fault.All, 1, "", []string{"n1"}, true},
		"evict without a budget":  {Evict, fault.All, 0, "", nil, false},
		"delete":                  {Delete, "n3", 0, "", []string{"n3"}, true},
		"process outlives pod":    {Delete, "n3", 0, "process", []string{"n3"}, false},
		"pod outlives process":    {Delete, "n3", 0, "pod", []string{"n3"}, false},
		"drain":                   {Drain, "n1", 2, "", []string{"n1", "n2"}, true},
		"drain without a budget":  {Drain, "n1", 0, "", nil, false},
		"drained pods come back":  {Drain, "n1", 2, "machine", []string{"n1", "n2"}, false},
		"lose":                    {Lose, "n2", 0, "", []string{"n1", "n2"}, true},
		"lost machine answers":    {Lose, "n2", 0, "machine", []string{"n1", "n2"}, false},
		"operator":                {StopOperator, fault.All, 0, "", nil, true},
	} {
		t.Run(name, func(t *testing.T) {
			k := newFake(t, test.budget, test.broken)
			f := faulttest.MakeFault(t, test.kind, history.PlannedFault{ID: 1, Target: test.target})
			if r, ok := f.(*removal); ok && test.broken != "" {
				r.limit = 0
			}
			e, err := f.Inject(t.Context(), k, faulttest.Random())
			if skipped := test.hit == nil && !test.proven; e.Proven != test.proven || e.Skipped != skipped || !slices.Equal(e.Nodes, test.hit) {
				t.Errorf("got %+v (%v), want %v hit, proven: %t", e, err, test.hit, test.proven)
			}
			_, err = f.Heal(t.Context(), k)
			if err != nil || k.in || slices.ContainsFunc(k.Nodes(), func(n string) bool { return !fault.Available(k, n) }) {
				t.Errorf("not healed: %v; machine changed: %t; taken: %v", err, k.in, k.Board().Taken())
			}
		})
	}
}
