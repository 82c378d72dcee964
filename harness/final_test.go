package harness

import (
	"context"
	"encoding/json"
	"slices"
	"testing"
	"time"

	"rift/harness/gen"
	"rift/harness/history"
	"rift/internal/base/bubble"
	"rift/internal/base/sched"
)

const listsPerNode = 50

// finalReads carries out the final phase of a run with many lists on each of two nodes, and returns
// how many were read, and how the phase ended.
func finalReads(t *testing.T, call clientFunc) (read int64, phase history.Phase) {
	t.Helper()
	dir := t.TempDir()
	bubble.Test(t, func(t *testing.T) {
		record, err := NewRecorder(dir, nil)
		if err != nil {
			t.Fatal(err)
		}
		d := newTestDriver(call)
		d.record, d.now = record.Append, record.Now
		list := gen.Op{F: "list"}
		r := &run{
			Spec: Spec{
				Test: history.Test{Nodes: 2, Time: history.Duration(10 * time.Second)},
				Final: func([]string) gen.Generator {
					return gen.EachNode(gen.UntilOK(10, slices.Repeat([]gen.Op{list}, listsPerNode)...))
				},
			},
			record: record, driver: d, phase: phaseClock{record: record},
		}
		r.finalPhase(t.Context())
		read = d.counts.OK.Load()
		if err := record.Close(); err != nil {
			t.Fatal(err)
		}
	})
	run, err := history.Load(dir)
	if err != nil || len(run.Phases) != 1 {
		t.Fatalf("the run is %+v, error %v", run, err)
	}
	return read, run.Phases[0]
}

// TestLongListsAreReadInTheEnd: a list takes far longer than an operation of the main phase may,
// and all of them longer than the run.
func TestLongListsAreReadInTheEnd(t *testing.T) {
	read, phase := finalReads(t, func(ctx context.Context, _ history.Op) (json.RawMessage, error) {
		if !sched.Sleep(ctx, finalOpTime-time.Second) {
			return nil, ctx.Err()
		}
		return json.RawMessage("[]"), nil
	})
	if read != 2*listsPerNode || phase.Note != "" {
		t.Errorf("%d lists were read, want %d; the phase notes %q", read, 2*listsPerNode, phase.Note)
	}
}

// TestNobodyWaitsForReadsThatNeverSucceed gives up long before all have been tried.
func TestNobodyWaitsForReadsThatNeverSucceed(t *testing.T) {
	read, phase := finalReads(t, func(ctx context.Context, _ history.Op) (json.RawMessage, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	})
	if took := phase.End - phase.Start; read != 0 || phase.Note != "no final read succeeded for 1m0s" || took > finalIdle+2*grace {
		t.Errorf("%d lists were read; the phase took %s and notes %q", read, took, phase.Note)
	}
}

// TestAFollowerThatRefusesIsLeftAlone: where only the leader serves, the phase ends with its reads.
func TestAFollowerThatRefusesIsLeftAlone(t *testing.T) {
	read, phase := finalReads(t, func(_ context.Context, op history.Op) (json.RawMessage, error) {
		if op.Node != "n1" {
			return nil, ErrDidNotHappen
		}
		return json.RawMessage("[]"), nil
	})
	if took := phase.End - phase.Start; read != listsPerNode || phase.Note != "" || took > refusalTime+2*maxRetryDelay {
		t.Errorf("%d lists were read; the phase took %s and notes %q", read, took, phase.Note)
	}
}
