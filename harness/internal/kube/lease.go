//go:build linux

package kube

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"rift/internal/base/container/kubectl"
	"rift/internal/base/sched"
)

const (
	leaseTime     = 20 * time.Second // that a run's objects outlive its harness
	renewInterval = 3 * time.Second
)

// lease is a Job without pods that owns all objects of a run. If the harness stops extending its
// deadline, it fails and expires, and the garbage collector removes what it owns. This needs no
// Rift process and no permissions outside the namespace.
type lease struct {
	kubectl.Metadata `json:"metadata"`
	api              *kubectl.Client
	began            time.Time
}

func newLease(ctx context.Context, api *kubectl.Client, job kubectl.Object) (*lease, error) {
	l := &lease{api: api, began: time.Now()}
	if err := api.Post(ctx, api.Path("batch/v1", "jobs"), job, l); err != nil {
		return nil, fmt.Errorf("create %s: %w", kubectl.Title(job), err)
	}
	return l, nil
}

func (l *lease) path() string { return l.api.Path("batch/v1", "jobs", l.Name) }

// renew extends the deadline until ctx is done. It returns an error if the Job is gone.
func (l *lease) renew(ctx context.Context) error {
	for sched.Sleep(ctx, renewInterval) {
		deadline := int((time.Since(l.began) + leaseTime).Seconds())
		attempt, cancel := context.WithTimeout(ctx, 2*renewInterval)
		err := l.api.Patch(attempt, l.path(), kubectl.Object{"spec": kubectl.Object{"activeDeadlineSeconds": deadline}})
		cancel()
		if kubectl.Code(err) == http.StatusNotFound {
			return fmt.Errorf("the run's Job %s was deleted or has expired", l.Name)
		}
	}
	return nil
}

// own makes the lease the owner of an object, and of the claims that a StatefulSet will create.
func (l *lease) own(o kubectl.Object) kubectl.Object {
	if metadata := kubectl.Field[kubectl.Object](o, "metadata"); metadata != nil {
		metadata["ownerReferences"] = []kubectl.Object{
			{"apiVersion": "batch/v1", "kind": "Job", "name": l.Name, "uid": l.UID, "blockOwnerDeletion": true},
		}
	}
	if o["kind"] == "StatefulSet" {
		for _, template := range kubectl.Field[[]any](o, "spec", "volumeClaimTemplates") {
			claim, _ := template.(kubectl.Object)
			l.own(claim)
		}
	}
	return o
}

// end deletes the Job, and waits until it is gone with all that it owns.
func (l *lease) end(ctx context.Context) error {
	const interval = 100 * time.Millisecond
	err := l.api.Delete(ctx, l.path(), kubectl.Object{"propagationPolicy": "Foreground"})
	for err == nil {
		sched.Sleep(ctx, interval)
		err = l.api.Get(ctx, l.path(), nil)
	}
	if kubectl.Code(err) == http.StatusNotFound {
		return nil
	}
	return err
}
