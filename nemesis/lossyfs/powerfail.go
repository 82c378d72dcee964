//go:build linux

package lossyfs

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"rift/internal/base/lists"
	"rift/internal/diskmodel"
)

// PowerFail simulates a power failure. It aborts the mount and undoes changes that were not
// durable. The backing directory is then as a disk would be after the failure, and the file system
// stays unmounted. Kill the programs that use it first, or their calls will fail. PowerFail takes
// random numbers from r only with RandomPages and TornSectors. After an error, the backing
// directory may still have some of the changes that should have been lost.
func (f *FS) PowerFail(how Loss, r *rand.Rand) (Lost, error) { return f.PowerFailKeeping(nil, how, r) }

// PowerFailKeeping is like PowerFail, but the files that match one of some patterns keep their
// content, as if the kernel had just written it. The patterns are like Filter.Path. With the same
// r, the other files lose what they would in PowerFail.
func (f *FS) PowerFailKeeping(patterns []string, how Loss, r *rand.Rand) (Lost, error) {
	if !diskmodel.Loss(how).Valid() {
		return Lost{}, fmt.Errorf("cut the power of %s: invalid loss %q: must be one of %q", f.options.Mountpoint, how, diskmodel.Losses)
	}
	f.life.Lock()
	defer f.life.Unlock()
	if f.volume == nil {
		return Lost{}, fmt.Errorf("cut the power of %s: it is not mounted", f.options.Mountpoint)
	}
	v := f.volume
	if err := v.abort(); err != nil {
		return Lost{}, fmt.Errorf("cut the power of %s: %w", f.options.Mountpoint, err)
	}
	v.syncs.catchUp(v)
	unseen := v.noteMapped()
	if v.expire(f.options.now()); f.beforeLoss != nil {
		how = f.beforeLoss(how)
	}
	f.volume = nil
	lost, err := v.lose(patterns, how, r)
	f.points.mu.Lock()
	lost.Calls, f.points.recent = f.points.recent.withFates(how, lost), nil
	f.points.mu.Unlock()
	if err = errors.Join(unseen, err, v.close()); err != nil {
		return lost, fmt.Errorf("cut the power of %s: %w", f.options.Mountpoint, err)
	}
	return lost, nil
}

// lose undoes changes that were not durable. The volume no longer serves any calls.
func (v *volume) lose(keep []string, how Loss, r *rand.Rand) (Lost, error) {
	var lost Lost
	v.disk.BeginLoss(diskmodel.Loss(how))
	names, where := v.pendingNames()
	if len(names) > 0 && v.disk.TakesNames(diskmodel.Loss(how), r) {
		lost.Names = lists.Map(names, func(n diskmodel.PendingName) string { return n.Path })
	}
	if err := v.loseContent(keep, how, r, where, &lost); err != nil {
		return lost, err
	}
	if lost.Names != nil {
		return lost, v.rebuild()
	}
	return lost, nil
}

// loseContent restores the content of files, and adds them to lost, which has the lost names. It
// does so in the order of their paths, so that the same r gives the same result.
func (v *volume) loseContent(keep []string, how Loss, r *rand.Rand, where map[*node]string, lost *Lost) error {
	type file struct {
		path string
		*node
	}
	var files []file
	for _, n := range v.byID {
		links := n.links()
		if n.aside && lost.Names == nil {
			links-- // it is removed for good
		}
		if n.mode != unix.S_IFREG || links == 0 || n.Content.Clean() {
			continue
		}
		files = append(files, file{cmp.Or(v.path(n), where[n], n.linked), n})
	}
	slices.SortFunc(files, func(a, b file) int { return cmp.Or(strings.Compare(a.path, b.path), cmp.Compare(a.id, b.id)) })
	for _, f := range files {
		dropped := len(f.Content.Dropped(0, math.MaxInt64)) > 0
		kept := slices.ContainsFunc(keep, func(pattern string) bool { return matchesFile(pattern, f.path, Generalize(f.path)) })
		bytes, err := f.restore(how, r, kept)
		if err != nil {
			return fmt.Errorf("restore %s: %w", f.path, err)
		}
		if bytes == 0 || kept {
			continue
		}
		lost.Files = append(lost.Files, LostFile{Path: f.path, Bytes: bytes})
		if dropped {
			lost.Dropped = append(lost.Dropped, f.path)
		}
		if f.renamed != "" && lost.Names == nil {
			if lost.Renamed == nil {
				lost.Renamed = make(map[string]string)
			}
			lost.Renamed[f.path] = f.renamed
		}
	}
	return nil
}

// restore restores the node's content, and returns how many bytes that changed. If the content is
// kept, it only takes the same random numbers.
func (n *node) restore(how Loss, r *rand.Rand, kept bool) (int64, error) {
	file, err := n.open()
	if err != nil {
		return 0, err
	}
	var content diskmodel.File = backingFile{file}
	if kept {
		content = unchangedFile{content}
	}
	lost, err := n.volume.disk.Restore(n.inode(), content, diskmodel.Loss(how), r)
	return lost, errors.Join(err, file.Close())
}

// unchangedFile ignores all changes.
type unchangedFile struct{ diskmodel.File }

func (unchangedFile) WriteAt(p []byte, _ int64) (int, error) { return len(p), nil }
func (unchangedFile) Truncate(int64) error                   { return nil }
