package stores

import (
	"maps"
	"slices"

	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
)

// A store may keep all its data in another role. Its first runs show that, and the soak then leaves
// out the faults of disks, until a run finds a file after all.

// waitsForStorage reports whether the enumeration must wait for those runs, or for the first
// failures of requests to the S3 service.
func (s *Subject) waitsForStorage() bool {
	if !s.sparesRoles || len(s.items) == 0 {
		return false
	}
	return s.record.Counts.Ended() == 0 || s.turns(s.items[0]) < s.items[0].Opening
}

// followStorage changes the soak's faults if its runs have shown that the nodes do or do not write
// files. It leaves them alone if the user has chosen them.
func (s *Subject) followStorage() (err error) {
	r, o := s.record, &s.series.Options
	stateless := r.Replication.IsStateless() && len(o.Nemesis) == 0 && !s.series.OnlyStates
	if stateless == s.series.Stateless || s.enumeration.busy() {
		return nil
	}
	if s.series.Stateless, s.stale = stateless, true; stateless {
		s.withDisk = *o
		o.Disk, o.Fixed.Disk, o.DurableAfter = runspec.HostDisk, true, 0
	} else {
		*o = s.withDisk
	}
	kinds := s.series.picker().Kinds()
	r.Scope = s.scope(kinds)
	maps.DeleteFunc(r.Faults, func(kind string, proven bool) bool { return !proven && !slices.Contains(kinds, kind) })
	r.Offer(kinds)
	s.enumeration, err = s.series.Enumeration(&r.Enumeration, s.part)
	return err
}

// needless returns what a soak need not show, since its nodes write no files.
func (s *Subject) needless() []string {
	if len(s.series.Options.Nemesis) > 0 {
		return nil
	}
	return lists.Filter(s.record.Required, func(name string) bool {
		return name == ledger.LossyDisk || faultclass.OfFiles.Has(nemesis.ClassOf(name))
	})
}
