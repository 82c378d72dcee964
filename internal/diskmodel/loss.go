package diskmodel

// Loss says how much of what is not durable a power failure loses.
type Loss string

// The kinds of loss that are picked for generated faults. With the last two, directory changes
// survive together with probability 1/2.
const (
	All         Loss = "all"          // everything
	RandomPages Loss = "random-pages" // each page with probability 1/2
	TornSectors Loss = "torn-sectors" // each sector with probability 1/2
)

// The kinds of loss that leave one particular state. Whatever they do not name survives. Each loses
// a page whole where the model cannot tear it, and leaves only a length that the model can record.
const (
	Data       Loss = "data"        // all changes of the files' contents and lengths
	FirstHalf  Loss = "first-half"  // of each file's changed sectors, rounded up
	SecondHalf Loss = "second-half" // likewise
	Length     Loss = "length"      // about half of what each file has grown by
	Names      Loss = "names"       // all directory changes
	// OlderNames loses all directory changes but the latest. Only Strict may reorder them; the
	// other models lose the latest too.
	OlderNames Loss = "older-names"
)

// Losses lists all kinds of loss but the exact ones; see [Loss.Exact].
var Losses = []Loss{All, RandomPages, TornSectors, Data, FirstHalf, SecondHalf, Length, Names, OlderNames}

func (l Loss) random() bool { return l == RandomPages || l == TornSectors }

// takesUnit decides whether a power failure loses a page or sector, which is at index i of a file's
// n changed ones.
func (l Loss) takesUnit(i, n int, r chooser) bool {
	switch l {
	case FirstHalf:
		return i < (n+1)/2
	case SecondHalf:
		return i >= n/2
	}
	return l == All || l == Data || l.random() && r.IntN(2) == 0
}

// BeginLoss makes durable the directory change that a loss spares. The caller calls it before it
// looks at the saved entries.
func (d *Disk) BeginLoss(l Loss) {
	d.order.lost, d.order.kept, d.exact = false, false, l.groups()
	if l.ofNames() != OlderNames || d.model != Strict {
		return
	}
	for _, e := range d.newest {
		was := e.Dir.saved[e.Name]
		delete(e.Dir.saved, e.Name)
		if was != nil {
			was.refs--
			d.Release(was)
		}
	}
}

// changedLast records the entries of the latest directory change. A directory's is left out, since
// on its own it could put that directory in two places.
func (d *Disk) changedLast(n *Inode, entries ...Entry) {
	if d.newest = d.newest[:0]; !n.Dir {
		d.newest = append(d.newest, entries...)
	}
}
