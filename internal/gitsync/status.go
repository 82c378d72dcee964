package gitsync

import (
	"context"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// Status describes how the two sides differ. If they could not be compared, Failure gives the
// reason, and Areas has only what is known from the store.
type Status struct {
	Commit string       `json:"commit,omitempty"`
	Areas  []AreaStatus `json:"areas"`
	Failure
}

// AreaStatus is the status of one area.
type AreaStatus struct {
	Folder     string    `json:"folder"`
	Owner      string    `json:"owner"`
	ToStore    []*Change `json:"to_store,omitempty"`
	ToGit      []*Change `json:"to_git,omitempty"`
	Withheld   []string  `json:"withheld,omitempty"` // the secret keys that stay out of Git
	LagSeconds float64   `json:"lag_seconds"`        // how long the sides may have differed
	Conflicts  int64     `json:"conflicts"`          // entries in the log
	Report
}

// Same reports whether both sides are known to be the same, apart from withheld keys.
func (s Status) Same() bool {
	return s.Error == "" && !slices.ContainsFunc(s.Areas, func(a AreaStatus) bool { return len(a.ToStore)+len(a.ToGit) > 0 })
}

// Status compares both sides without changing either.
func (s *Syncer) Status(ctx context.Context) Status {
	var status Status
	err := s.fillStatus(ctx, &status)
	status.Failure = failureOf(err)
	return status
}

func (s *Syncer) fillStatus(ctx context.Context, status *Status) error {
	reports, err := s.reports(ctx)
	if err != nil {
		return err
	}
	logs, err := s.readEach(ctx, Area.logPrefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
	if err != nil {
		return err
	}
	for i, a := range s.areas {
		count := logs.Responses[i].GetResponseRange().Count
		status.Areas = append(status.Areas, AreaStatus{Folder: a.Folder, Owner: a.Owner, Conflicts: count, Report: reports[i]})
	}
	p, err := s.look(ctx)
	if err != nil {
		return err
	}
	status.Commit = p.head
	for i, a := range p.areas {
		// The plan for an unfinished apply leaves out later commits, and the names that are done.
		if a.cursor.Target != "" && len(a.toStore)+len(a.toGit) == 0 {
			return refusef(reasonUnfinished, "commit %.10s is only partly applied to %s; run `clusterctl sync apply`", a.to, a.Folder)
		}
		lag, err := s.lag(ctx, a, reports[i].LastSuccess)
		if err != nil {
			return err
		}
		out := &status.Areas[i]
		out.ToStore, out.ToGit, out.Withheld, out.LagSeconds = a.toStore, a.toGit, a.withheld, lag.Seconds()
	}
	return nil
}

// lag returns the age of an area's oldest difference. The store has no times, so its changes count
// from the last success.
func (s *Syncer) lag(ctx context.Context, a *areaPlan, since time.Time) (time.Duration, error) {
	if len(a.toStore)+len(a.toGit) == 0 {
		return 0, nil
	}
	commits, err := s.clone.Log(ctx, a.from, a.to, a.Folder)
	if n := len(commits); n > 0 && len(a.toGit) == 0 && commits[n-1].Time.After(since) {
		since = commits[n-1].Time
	}
	if since.IsZero() {
		return 0, err
	}
	return max(0, time.Since(since)), err
}
