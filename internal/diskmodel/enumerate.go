package diskmodel

import "slices"

// This file lists the crash states of one moment, for stores and commands alike.

// Unsynced sums up what a power failure could lose.
type Unsynced struct {
	Names bool // directory changes
	Files int  // with changes to their data or their length
	Pages int  // of those files
}

// fewFiles is how many files [Likely] loses and keeps one by one.
const fewFiles = 6

// Likely returns the losses that may leave different disks, and are most likely to show a bug. It
// needs no [Pending], so some of them may leave the same disk after all.
func Likely(m Model, u Unsynced) (all []Loss) {
	add := func(applies bool, losses ...Loss) {
		if applies {
			all = append(all, losses...)
		}
	}
	add(u.Names || u.Files > 0, All)
	add(u.Names && u.Files > 0, Data, Names)
	add(u.Names && m == Strict, OlderNames)
	add(u.Pages > 0, SecondHalf, FirstHalf, Length)
	for i := range min(u.Files, fewFiles) {
		lost, kept := make([][]int64, u.Files), slices.Repeat([][]int64{{1}}, u.Files)
		lost[i], kept[i] = kept[i], lost[i]
		add(u.Files > 1, exact(0, lost...))
		add(u.Files > 2, exact(0, kept...))
	}
	return all
}

// Outcomes returns the different outcomes that a power failure can have. Those of the [Likely]
// losses come first, and then the others, from the smallest loss on. It considers about limit of
// those, and reports whether they were all that the model allows.
func (p *Pending) Outcomes(limit int) (all []Outcome, complete bool) {
	seen := make(map[uint64]bool)
	add := func(o Outcome) {
		if sum := o.Sum(); !seen[sum] {
			all, seen[sum] = append(all, o), true
		}
	}
	for _, l := range Likely(p.Disk.model, p.Unsynced()) {
		o := p.After(l, nil)
		o.Likely = true
		add(o)
	}
	fates, complete := p.fates(limit)
	combined := explore(limit, func(c *choices) {
		f := fates[c.next(int64(len(fates)))]
		o, files := Outcome{Names: f.lost}, [][]int64{}
		for _, variants := range f.files {
			picked := variants[c.next(int64(len(variants)))]
			o.Files, files = append(o.Files, picked), append(files, picked.choices)
		}
		o.Loss = exact(f.choice, files...)
		add(o)
	})
	return all, complete && combined
}

// A fate is what happens to the directory changes. Given that, the files are independent.
type fate struct {
	choice int // among nameLosses
	lost   []PendingName
	files  [][]FileOutcome // the different outcomes of each
}

// fates returns the different fates, and whether they have all outcomes of all files.
func (p *Pending) fates(limit int) (all []fate, complete bool) {
	const repeats = 4 // several series of choices may lead to the same outcome
	complete = true
	for choice := range nameLosses {
		o, files := p.begin(exact(choice), nil)
		if slices.ContainsFunc(all, func(f fate) bool { return len(f.lost) == len(o.Names) }) {
			continue
		}
		f, links := fate{choice: choice, lost: o.Names}, o.links()
		for _, file := range files {
			visible, tries := file.Links+links[file.ID] > 0, 1
			if visible {
				tries = max(2, repeats*limit/len(files))
			}
			variants, whole := p.variants(file, tries)
			f.files, complete = append(f.files, variants), complete && (whole || !visible)
		}
		all = append(all, f)
	}
	return all, complete
}

// variants returns the different outcomes of a file, and whether some tries have found them all.
func (p *Pending) variants(f *PendingFile, tries int) (all []FileOutcome, complete bool) {
	seen := make(map[uint64]bool)
	complete = explore(tries, func(c *choices) {
		if o := p.restore(f, fileLoss{c.of(fileLosses), c}); !seen[o.sum] {
			o.choices, seen[o.sum] = c.made, true
			all = append(all, o)
		}
	})
	return all, complete
}

// A Listing has the different disks that a crash can leave at one moment of a command. Equal hashes
// mean equal disks, also between its moments.
type Listing struct {
	Live     uint64 // the hash of the disk after a kill
	Disks    []Listed
	Complete bool // see [Pending.Outcomes]
	Printed  int  // how many bytes of output the command has written
}

// Listed is a disk that a power failure can leave.
type Listed struct {
	Loss   Loss
	Sum    uint64
	Likely bool
}
