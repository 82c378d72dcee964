package process

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"

	"rift/harness"
	"rift/harness/history"
)

// viewer is the client that requests a node's view.
type viewer struct {
	mu     sync.Mutex
	client *client
}

func (v *viewer) close() {
	v.mu.Lock()
	defer v.mu.Unlock()
	_ = v.client.Close() // it never fails
}

// View returns a node's view of the cluster, or [errors.ErrUnsupported] if the client has no view
// function.
func (d *Driver) View(ctx context.Context, n harness.Node) (history.View, error) {
	if !d.has(view) {
		return history.View{}, errors.ErrUnsupported
	}
	v, err := d.viewer(ctx, n)
	if err != nil {
		return history.View{}, err
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	value, err := v.client.Invoke(ctx, history.Op{F: view})
	if err != nil {
		return history.View{}, err
	}
	var seen history.View
	if err := json.Unmarshal(value, &seen); err != nil {
		return seen, fmt.Errorf("invalid view of %s: %s: must be an object such as %s", n.Name, quote(value), `{"state":"leader","leader":"n1","term":3}`)
	}
	var present struct{ Term *uint64 }
	if json.Unmarshal(value, &present) == nil && present.Term != nil && seen.Term == 0 {
		seen.Blank = []history.ViewField{history.TermField}
	}
	return seen, nil
}

func (d *Driver) viewer(ctx context.Context, n harness.Node) (*viewer, error) {
	p, err := d.pool(ctx, n)
	if err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	v := d.views[n.Name]
	if v == nil {
		v = &viewer{client: &client{pool: p}}
		if d.views != nil {
			d.views[n.Name] = v
		}
	}
	return v, nil
}
