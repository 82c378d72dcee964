package gitsync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"time"

	"rift/internal/base/cli/plural"
	"rift/internal/base/sched"
	"rift/internal/gitsync/gitrepo"
)

// Run records until ctx is done, and logs what happens.
func (s *Syncer) Run(ctx context.Context, log *slog.Logger) {
	failure, withheld := "", map[string]bool{}
	for {
		// A round starts early enough to end within the interval, and out of step with others.
		next := time.Now().Add(s.config.Interval/2 + rand.N(s.config.Interval/4))
		r, err := s.Record(ctx)
		for _, c := range r.Applied {
			if c.Loser != "" {
				log.Warn("conflict", "key", c.Key, "loser", c.Loser)
			}
		}
		for _, key := range r.Withheld {
			if !withheld[key] {
				log.Warn("withheld a secret from Git", "key", key)
			}
		}
		if err == nil {
			clear(withheld)
		}
		for _, key := range r.Withheld {
			withheld[key] = true
		}
		if len(r.Applied)+len(r.Recorded) > 0 || err == nil && failure != "" {
			log.Info("synced", "commit", r.Commit, "applied", len(r.Applied), "recorded", len(r.Recorded))
		}
		if err == nil {
			failure = ""
		} else if ctx.Err() == nil && err.Error() != failure {
			failure = err.Error()
			log.Warn("not synced", "reason", reasonOf(err), "error", err)
		}
		if ctx.Err() != nil || !sched.Sleep(ctx, time.Until(next)) {
			return
		}
	}
}

// Record applies Git's changes to the owners' areas, and pushes the store's changes in one commit.
// If another push comes first, it merges again on top of that. A key that cannot be a file is an
// error, but does not hold up the others.
func (s *Syncer) Record(ctx context.Context) (r Result, err error) {
	var skipped error
	err = s.retry(ctx, func() error {
		p, err := s.apply(ctx, &r)
		if err != nil {
			return err
		}
		skipped, r.Withheld = nil, nil
		for _, a := range p.areas {
			r.Withheld = append(r.Withheld, a.withheld...)
			skipped = cmp.Or(skipped, a.dropUnrecordable())
		}
		if err := s.push(ctx, p, &r); err != nil {
			return err
		}
		return s.moveCursors(ctx, p.areas)
	})
	err = cmp.Or(err, skipped)
	s.report(ctx, r, err)
	return r, err
}

// push commits a plan's changes to Git, notes the commit in the cursors, and then pushes it.
func (s *Syncer) push(ctx context.Context, p *plan, r *Result) error {
	var changes []*Change
	for _, a := range p.areas {
		changes = append(changes, a.toGit...)
	}
	if len(changes) == 0 {
		return nil
	}
	d := gitrepo.Draft{Parent: p.head, Author: s.options.Owners[0], Message: message(changes), Write: make(map[string]string)}
	for _, c := range changes {
		if c.Action == Delete {
			d.Delete = append(d.Delete, c.area.path(c.name))
		} else {
			d.Write[c.area.path(c.name)] = c.stored.value
		}
	}
	commit, err := s.clone.Commit(ctx, d)
	if err != nil {
		return err
	}
	offer := &batch{cursors: make(map[*areaPlan]cursor)}
	for _, a := range p.areas {
		if len(a.toGit) > 0 {
			offer.cursors[a] = a.cursor.at(p.head).offering(commit)
		}
	}
	if err := s.write(ctx, offer); err != nil {
		return err
	}
	if err := s.clone.Push(ctx, commit, s.has(BugForcePush)); err != nil {
		return err
	}
	r.Commit, r.Recorded = commit, changes
	return nil
}

// message returns a commit message that says what changed, and at which revision.
func message(changes []*Change) string {
	const maxLines = 100
	var body strings.Builder
	var revision int64
	for i, c := range changes {
		revision = max(revision, c.area.revision)
		switch {
		case i == maxLines:
			fmt.Fprintf(&body, "and %d more\n", len(changes)-i)
		case i < maxLines && c.Action == Delete:
			fmt.Fprintf(&body, "delete %s\n", c.Key)
		case i < maxLines:
			fmt.Fprintf(&body, "%s %s (revision %d)\n", c.Action, c.Key, c.stored.revision)
		}
	}
	return fmt.Sprintf("Record %s at revision %d\n\n%s", plural.Count(len(changes), "change"), revision, &body)
}

// dropUnrecordable removes the keys that cannot be files from toGit, and describes the first.
func (a *areaPlan) dropUnrecordable() (first error) {
	if len(a.toGit) == 0 {
		return nil
	}
	files, t := maps.Clone(a.files), make(tree)
	for _, c := range a.toGit {
		if c.Action == Delete {
			delete(files, c.name)
		}
	}
	for name := range files {
		t.add(name)
	}
	a.toGit = slices.DeleteFunc(a.toGit, func(c *Change) bool {
		if c.Action == Delete {
			return false
		}
		err := cmp.Or(a.checkName(c.name), a.checkValue(c.name, gitrepo.Blob{Size: len(c.stored.value)}))
		if err == nil && !t.add(c.name) {
			err = errors.New("it conflicts with another key: one path would be both a file and a directory")
		}
		if err != nil && first == nil {
			first = refusef(reasonContent, "the key %q cannot be recorded: %v", c.Key, err)
		}
		return err != nil
	})
	return first
}

// A tree maps the paths of files to true, and those of their directories to false.
type tree map[string]bool

// add adds a file, and reports whether there is room for it.
func (t tree) add(name string) bool {
	if isFile, exists := t[name]; exists {
		return isFile
	}
	for dir := path.Dir(name); dir != path.Dir(dir); dir = path.Dir(dir) {
		if t[dir] {
			return false
		}
		t[dir] = false
	}
	t[name] = true
	return true
}
