package nemesis

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"
)

func TestFaultsOfASystemAreUsedLikeOthers(t *testing.T) {
	before := len(AllKinds())
	t.Cleanup(func() { learned.kinds = nil })
	for _, doc := range []string{"first", "changed"} {
		if err := Learn([]Own{{Name: "ghost", Doc: doc, Heals: true}}); err != nil {
			t.Fatal(err)
		}
		if k, err := Find("ghost"); err != nil || k.Doc != doc || len(AllKinds()) != before+1 {
			t.Errorf("%s: %+v, error %v, of %d kinds", doc, k, err, len(AllKinds()))
		}
	}
	if plan, err := Expand("at 1s ghost n1,n3 for 1s", 1, time.Minute); err != nil || len(plan) != 1 {
		t.Errorf("a plan: %v, error %v", plan, err)
	}
	if _, err := ParseChoices([]string{"ghost:minority"}); err != nil {
		t.Error(err)
	}
	if err := Learn([]Own{{Name: "kill"}}); err == nil || !strings.Contains(err.Error(), "kill") || Learned("kill") {
		t.Errorf("a fault with the name of another one: %v", err)
	}
}

func TestLearnIsSafeForConcurrentUse(t *testing.T) {
	t.Cleanup(func() { learned.kinds = nil })
	var all sync.WaitGroup
	for i := range 8 {
		all.Go(func() {
			name := fmt.Sprint("ghost", i)
			for range 100 {
				if err := Learn([]Own{{Name: name, Heals: true}}); err != nil {
					t.Error(err)
				}
				if _, err := Find(name); err != nil {
					t.Error(err)
				}
			}
		})
	}
	all.Wait()
}
