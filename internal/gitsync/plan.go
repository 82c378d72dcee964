package gitsync

import (
	"context"
	"path"
	"slices"
	"strings"

	"rift/internal/base/lists"
	"rift/internal/gitsync/gitrepo"
)

// The actions of a Change.
const (
	Add    = "add"
	Update = "update"
	Delete = "delete"
	Keep   = "keep" // the store wins a conflict
)

// A Change is what happens to one key, on one side.
type Change struct {
	Key    string `json:"key"`
	Action string `json:"action"`
	Loser  string `json:"loser,omitempty"` // in a conflict, the side whose value goes to the log

	area    *areaPlan
	name    string
	id      string // of the file; empty if there is none
	content string // of the file, if the change is to the store
	stored  entry
}

// A plan has the changes that make both sides the same.
type plan struct {
	head     string
	revision int64 // at which the cursors were read
	history  history
	areas    []*areaPlan
}

// An areaPlan is the part of a plan for one area.
type areaPlan struct {
	Area
	span           // from the base of the merge to the commit to apply
	cursor         cursor
	cursorRevision int64
	revision       int64             // at which the keys were read
	files          map[string]string // IDs by name
	atomic         map[string]bool   // names in atomic commits
	toStore, toGit []*Change         // sorted by name
	withheld       []string          // the keys that stay out of Git because they are secret, sorted
}

// begin fetches the branch and then reads the cursors, which therefore know every recorded commit.
func (s *Syncer) begin(ctx context.Context) (*plan, error) {
	head, err := s.clone.Fetch(ctx)
	if err != nil {
		return nil, err
	}
	r, err := s.readEach(ctx, Area.cursorKey)
	if err != nil {
		return nil, err
	}
	p := &plan{head: head, revision: r.Header.Revision, history: newHistory(s.clone)}
	for i, area := range s.areas {
		a := &areaPlan{Area: area}
		for _, kv := range r.Responses[i].GetResponseRange().Kvs {
			if a.cursorRevision = kv.ModRevision; !a.cursor.parse(kv.Value) {
				return nil, refusef(reasonContent, "the key %s is corrupt; delete it to sync the area from scratch", kv.Key)
			}
		}
		if a.cursor.Folder != a.Folder {
			a.cursor = cursor{Folder: a.Folder}
			s.mirrors[a.Prefix].stop() // this may be another store
		}
		p.areas = append(p.areas, a)
	}
	return p, nil
}

// compare fills in a plan's changes, and checks every file that they need. It changes neither side.
func (s *Syncer) compare(ctx context.Context, p *plan) error {
	var equal []*Change
	for _, a := range p.areas {
		if err := s.locate(ctx, p, a); err != nil {
			return err
		}
		if err := s.listFiles(ctx, a); err != nil {
			return err
		}
		old, err := p.history.changed(ctx, a.span)
		if err != nil {
			return err
		}
		m := s.mirrors[a.Prefix]
		m.setFormat(gitrepo.FormatOf(p.head))
		if err := m.advance(ctx, p.revision); err != nil {
			return err
		}
		a.revision = m.revision
		equal = append(equal, a.alreadyStored(old, m.entries)...)
		for _, c := range a.differences(m.entries) {
			base, changed := old[a.path(c.name)]
			if !changed {
				base = c.id
			}
			if s.has(BugUndelete) && c.stored.id == "" {
				base = ""
			}
			switch {
			case a.secret(c.name):
				a.withheld = append(a.withheld, c.Key)
			case a.Owner != Git && c.stored.id != "" && looksSecret(c.Key, c.stored.value) && !s.has(BugLeakSecrets):
				a.mergeSecret(c, base)
			default:
				a.merge(c, base)
			}
		}
	}
	return s.readFiles(ctx, append(p.toStore(), equal...))
}

// alreadyStored returns the changed files that equal their keys, if Git owns the area. They need no
// write, but a recovery would fail on an invalid one. An unfinished apply has checked them.
func (a *areaPlan) alreadyStored(changed map[string]string, entries map[string]entry) (files []*Change) {
	if a.Owner != Git || a.cursor.Target != "" {
		return nil
	}
	for path := range changed {
		if name, ok := a.nameOf(path); ok && a.files[name] == entries[name].id {
			files = append(files, &Change{area: a, name: name, id: a.files[name]})
		}
	}
	slices.SortFunc(files, func(x, y *Change) int { return strings.Compare(x.name, y.name) })
	return files
}

// differences returns the names whose file and key differ, in order.
func (a *areaPlan) differences(entries map[string]entry) (changes []Change) {
	add := func(name string) {
		if !a.cursor.done(name) {
			changes = append(changes, Change{Key: a.Prefix + name, area: a, name: name, id: a.files[name], stored: entries[name]})
		}
	}
	for name, id := range a.files {
		if entries[name].id != id {
			add(name)
		}
	}
	for name := range entries {
		if a.files[name] == "" {
			add(name)
		}
	}
	slices.SortFunc(changes, func(x, y Change) int { return strings.Compare(x.name, y.name) })
	return changes
}

// merge decides which way a difference goes. base is the ID that both sides once agreed on.
func (a *areaPlan) merge(c Change, base string) {
	back := c
	c.Action, back.Action = action(c.stored.id, c.id), action(c.id, c.stored.id)
	switch {
	case c.stored.id == base:
		a.toStore = append(a.toStore, &c)
	case c.id == base && a.Owner != Git:
		a.toGit = append(a.toGit, &back)
	case a.Winner == Store && !a.atomic[c.name]:
		c.Action, c.Loser = Keep, Git
		a.toStore, a.toGit = append(a.toStore, &c), append(a.toGit, &back)
	default:
		c.Loser = Store
		a.toStore = append(a.toStore, &c)
	}
}

// mergeSecret is like merge, for a key whose value looks secret. That value never goes to Git. Nor
// does the key follow a deletion in Git, which is how a user removes a secret that has leaked. Only
// a new value in Git can replace it.
func (a *areaPlan) mergeSecret(c Change, base string) {
	recorded := len(a.toGit)
	if c.id != "" {
		a.merge(c, base)
	}
	if c.id == "" || len(a.toGit) > recorded {
		a.toGit, a.withheld = a.toGit[:recorded], append(a.withheld, c.Key)
	}
}

// action returns what turns one blob into another.
func action(from, to string) string {
	switch {
	case from == "":
		return Add
	case to == "":
		return Delete
	}
	return Update
}

func (p *plan) toStore() (changes []*Change) {
	for _, a := range p.areas {
		changes = append(changes, a.toStore...)
	}
	return changes
}

// listFiles fills in an area's files.
func (s *Syncer) listFiles(ctx context.Context, a *areaPlan) error {
	if s.listed != a.to {
		folders := lists.Map(s.areas, func(b Area) string { return b.Folder })
		files, err := s.clone.Files(ctx, a.to, folders)
		if err != nil {
			return err
		}
		s.listed, s.files = a.to, files
	}
	a.files = make(map[string]string)
	for _, f := range s.files {
		if f.Path == a.Folder {
			return refusef(reasonContent, "%q in commit %.10s is not a directory", f.Path, a.to)
		}
		if name, ok := a.nameOf(f.Path); ok && !reserved(path.Base(name)) {
			if err := a.checkFile(name, f); err != nil {
				return a.badFile(name, err)
			}
			a.files[name] = f.ID
		}
	}
	return nil
}

// readFiles fills in the content of changes.
func (s *Syncer) readFiles(ctx context.Context, changes []*Change) error {
	changes = slices.DeleteFunc(changes, func(c *Change) bool { return c.id == "" })
	ids := lists.Map(changes, func(c *Change) string { return c.id })
	blobs, err := s.clone.Blobs(ctx, ids, maxValue)
	if err != nil {
		return err
	}
	for _, c := range changes {
		if err := c.area.checkValue(c.name, blobs[c.id]); err != nil {
			return c.area.badFile(c.name, err)
		}
		c.content = blobs[c.id].Content
	}
	return nil
}

func (a *areaPlan) badFile(name string, err error) error {
	return refusef(reasonContent, "%q in commit %.10s cannot be applied: %v", a.path(name), a.to, err)
}
