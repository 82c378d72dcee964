package gitsync

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// A Result describes what a round did, even if it then failed.
type Result struct {
	Commit   string    `json:"commit"`
	Applied  []*Change `json:"changes"` // to the store
	Recorded []*Change `json:"-"`       // in Git
	Withheld []string  `json:"-"`       // the secret keys that were not recorded
	Unsure   bool      `json:"-"`       // one more transaction may have been committed
}

// Diff returns what Apply would do. For areas with an unfinished Apply, it returns what remains.
func (s *Syncer) Diff(ctx context.Context) (Result, error) {
	p, err := s.look(ctx)
	if err != nil {
		return Result{}, err
	}
	_, err = batches(p)
	return Result{Commit: p.head, Applied: p.toStore()}, err
}

// look returns a plan for all areas.
func (s *Syncer) look(ctx context.Context) (p *plan, err error) {
	err = s.retry(ctx, func() error {
		if p, err = s.begin(ctx); err != nil {
			return err
		}
		return s.compare(ctx, p)
	})
	return p, err
}

// Apply writes the changes in Git to the store.
func (s *Syncer) Apply(ctx context.Context) (r Result, err error) {
	err = s.retry(ctx, func() error {
		p, err := s.apply(ctx, &r)
		if err != nil {
			return err
		}
		return s.moveCursors(ctx, p.areas)
	})
	s.report(ctx, r, err)
	return r, err
}

// apply makes a plan and writes its changes to the store. It first finishes what others have begun,
// since a later commit can only be merged against a single base.
func (s *Syncer) apply(ctx context.Context, r *Result) (*plan, error) {
	p, err := s.begin(ctx)
	if err != nil {
		return nil, err
	}
	r.Commit = p.head
	begun := slices.DeleteFunc(slices.Clone(p.areas), func(a *areaPlan) bool { return a.cursor.Target == "" })
	if len(begun) > 0 {
		p.areas = begun
	}
	if err := s.compare(ctx, p); err != nil {
		return nil, err
	}
	all, err := batches(p)
	if err != nil {
		return nil, err
	}
	for _, b := range all {
		if err := s.write(ctx, b); err != nil {
			r.Unsure = !errors.Is(err, errStale) && !errors.Is(err, rpctypes.ErrPermissionDenied)
			return nil, err
		}
		r.Applied = append(r.Applied, b.changes...)
	}
	if len(begun) > 0 {
		return nil, cmp.Or(s.moveCursors(ctx, begun), errStale)
	}
	return p, nil
}

// moveCursors advances the cursors of areas that needed no change. It is not an error if another
// process has moved a cursor first.
func (s *Syncer) moveCursors(ctx context.Context, areas []*areaPlan) error {
	var moves []clientv3.Op
	for _, a := range areas {
		if a.cursor.Commit != a.to || a.cursor.Target != "" {
			guard, put := a.moveCursor(a.cursor.at(a.to))
			moves = append(moves, clientv3.OpTxn([]clientv3.Cmp{guard}, []clientv3.Op{put}, nil))
		}
	}
	if len(moves) == 0 {
		return nil
	}
	_, err := s.txn(ctx, nil, moves...)
	return err
}

// moveCursor returns the operation that stores a cursor, and the condition for it.
func (a *areaPlan) moveCursor(next cursor) (clientv3.Cmp, clientv3.Op) {
	return unchanged(a.cursorKey(), a.cursorRevision), clientv3.OpPut(a.cursorKey(), toJSON(next))
}
