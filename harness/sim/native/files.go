package native

import "rift/harness/sim/internal/hostfiles"

type (
	// A Bind shows a file or directory of this machine at a path of the simulated ones.
	Bind = hostfiles.Bind
	// Earlier names the saved files of an earlier run.
	Earlier = hostfiles.Earlier
	// Files is what a run has learned about this machine's files.
	Files = hostfiles.Record
	// File is one of those.
	File = hostfiles.File
)

// SaveFiles keeps the files that a run has used in its directory, up to 512 MiB. It leaves out
// those that private rejects, which gets the path on the simulated machines and that on this one.
func SaveFiles(dir string, files Files, private func(path, real string) bool) error {
	return hostfiles.Save(dir, files, private)
}

// SavedFiles returns what [SaveFiles] has kept in a run directory, or nil.
func SavedFiles(dir string) (Files, error) { return hostfiles.Load(dir) }
