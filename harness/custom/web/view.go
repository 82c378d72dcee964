package web

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/idle"
	"rift/harness/internal/ops"
)

// View asks a node for its state, if the system file has a view request. The response's value is
// the leader's name, address or ID, whether the node leads, or an object with the fields of
// [history.View]. The request may name further paths, for the term, the revision and the hash.
func (d *Driver) View(ctx context.Context, n harness.Node) (history.View, error) {
	if _, ok := d.file.Client.HTTP[view]; !ok {
		return history.View{}, errors.ErrUnsupported
	}
	all, err := d.requests(history.Test{})
	if err != nil {
		return history.View{}, err
	}
	r := all[view]
	a, err := d.poll(ctx, n, all, r)
	if err != nil {
		return history.View{}, err
	}
	v := history.View{State: history.Up}
	if d.file.Client.TellsLeader() {
		if v, err = d.leadership(n, r, a); err != nil {
			return v, err
		}
	}
	return v, r.readPosition(a.body, &v)
}

// poll sends a request that changes nothing, on an idle connection if the context has one. That may
// have broken unnoticed, as in a power failure, so only a new one can show that the node is down.
func (d *Driver) poll(ctx context.Context, n harness.Node, all map[string]*request, r *request) (response, error) {
	pool, address := idle.From(ctx), d.base(n)
	c, reused := pool.Take(address).(*client)
	if !reused {
		c = d.client(n, all)
	}
	a, err := c.do(ctx, r, nil)
	if err == nil {
		pool.Put(address, c)
		return a, nil
	}
	if c.Close(); reused && ctx.Err() == nil {
		return d.poll(ctx, n, all, r)
	}
	return a, err
}

// leadership returns the view in a response's value.
func (d *Driver) leadership(n harness.Node, r *request, a response) (v history.View, err error) {
	value, err := r.read(a, nil)
	if err != nil {
		return v, ops.Misconfigured{Err: err, Fix: "check `value:` in " + r.field(), Doubtful: true}
	}
	var leads bool
	switch {
	case r.ID != "":
		v.Leader, err = d.leaderByID(n, r, a)
	case json.Unmarshal(value, &v.Leader) == nil, json.Unmarshal(value, &v) == nil:
	case json.Unmarshal(value, &leads) != nil:
		err = ops.Misconfigured{
			Err: fmt.Errorf("the leader %.80s is no node's name or address", value), Fix: "if it is an ID, set `id:` in " + r.field() + " to the path of the node's own",
		}
	default:
		if d.flagsLeader.Store(true); leads {
			v.Leader = n.Name
		}
	}
	if err != nil {
		return v, err
	}
	v.Leader = d.nodes.Name(v.Leader)
	if found, _ := Find(a.body, r.Value); r.Value != "" && found != nil && v.Leader == "" {
		v.Blank = append(v.Blank, history.LeaderField)
	}
	if v.State == "" {
		v.State = "follower"
		if v.Leader == n.Name {
			v.State = harness.StateLeader
		}
	}
	return v, nil
}

// NamesLeader reports whether the followers' views can name their leader. That is false once a view
// has only said whether its own node leads.
func (d *Driver) NamesLeader() bool { return !d.flagsLeader.Load() }

// leaderByID returns the node that has reported the leader's ID as its own, or "".
func (d *Driver) leaderByID(n harness.Node, r *request, a response) (string, error) {
	own, err := Text(a.body, r.ID)
	if err != nil {
		return "", ops.Misconfigured{Err: err, Fix: "check `id:` in " + r.field(), Doubtful: true}
	}
	d.ids.Store(own, n.Name)
	leader, _ := Text(a.body, r.Value) // there may be none
	if name, known := d.ids.Load(leader); known && leader != "" {
		return name.(string), nil
	}
	return "", nil
}

// readPosition adds the term, the revision and the hash in a response to a view. A missing number
// is no error, since many encoders leave out a 0, but only a number that is present counts as
// blank.
func (r *request) readPosition(body []byte, v *history.View) (err error) {
	number := func(field history.ViewField, path string, to *uint64) {
		if found, _ := Find(body, path); path == "" || found == nil || err != nil {
			return
		}
		text, _ := Text(body, path)
		if *to, err = strconv.ParseUint(text, 10, 64); err != nil {
			err = ops.Misconfigured{Err: fmt.Errorf("%.80q at %s is not a whole number", text, path), Fix: fmt.Sprintf("check `%s:` in %s", field, r.field())}
		} else if *to == 0 {
			v.Blank = append(v.Blank, field)
		}
	}
	number(history.TermField, r.Term, &v.Term)
	number(history.RevisionField, r.Revision, &v.Revision)
	if r.Hash == "" || err != nil {
		return err
	}
	switch hash, err := Text(body, r.Hash); {
	case v.Revision > 0 && err != nil:
		return ops.Misconfigured{Err: err, Fix: "check `hash:` in " + r.field(), Doubtful: true}
	case v.Revision > 0:
		v.StateHash = hash
	case err == nil: // a hash without a position cannot be compared
		v.Blank = append(v.Blank, history.HashField)
	}
	return nil
}
