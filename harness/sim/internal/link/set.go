package link

// A Set is a disturbance on several links.
type Set struct {
	links   []*Link
	applied []*Disturbance // one for each link
}

// Add adds a disturbance to one more link.
func (s *Set) Add(l *Link, d Disturbance) {
	s.links, s.applied = append(s.links, l), append(s.applied, l.Disturb(d))
}

// Counts returns how many segments have passed the links, and how many were affected.
func (s *Set) Counts() (seen, affected int) {
	for _, d := range s.applied {
		seen, affected = seen+d.Seen, affected+d.Affected
	}
	return seen, affected
}

// Restore removes the disturbance from the links.
func (s *Set) Restore() {
	for i, l := range s.links {
		l.Restore(s.applied[i])
	}
}
