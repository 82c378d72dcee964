//go:build linux

package lossyfs

// Observe makes an intercepted file system call f before each call that changes it, once it has a
// stage. f gets the call, its path, and what a power failure could lose at that moment.
func (f *FS) Observe(observe func(call, path string, u Unsynced)) {
	f.points.observe = func(c *fileCall) { observe(c.name, c.file, f.Unsynced()) }
}

// Unsynced returns what a power failure of an intercepted file system could lose now. A file that
// is mapped counts as changed.
func (f *FS) Unsynced() (u Unsynced) {
	const someMapped = 2 // pages
	if f.volume == nil {
		return u
	}
	for range f.volume.disk.Changed() {
		u.Names = true
		break
	}
	for _, n := range f.volume.byID {
		if pages, _ := n.Content.Pages(); n.mapped != nil {
			u.Files, u.Pages = u.Files+1, u.Pages+pages+someMapped
		} else if !n.Dir && !n.Content.Clean() {
			u.Files, u.Pages = u.Files+1, u.Pages+pages
		}
	}
	return u
}
