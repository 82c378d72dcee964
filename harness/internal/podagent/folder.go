//go:build linux

package podagent

import (
	"context"
	"os"
	"path/filepath"

	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/internal/base/remote"
	"rift/nemesis/lossyfs"
)

// Where the files of a reference node are.
const (
	Root           = "/var/tmp"                 // holds all runs' directories, also in Rift's pods
	Data           = folderLink + "/" + dataDir // the data directory, as the node sees it
	FolderVariable = "RIFT_FOLDER"              // holds the path of the node's directory

	folderLink = "/node"
	dataDir    = "data"
	launchFile = "launch.json"
)

// Folder is a reference node's directory on its machine.
type Folder struct {
	Tag, Node string
	Disk      host.DiskOptions
}

// Path returns the directory's path on the machine.
func (f Folder) Path() string { return filepath.Join(Root, f.Tag, f.Node) }

// Launch describes how to start the node in a Folder.
type Launch struct {
	Folder    Folder
	Args, Env []string
}

// MakeFolder creates a Folder with an empty data directory, and returns its lossy file system, if
// any.
var MakeFolder = remote.NewFunc("pod.folder", func(ctx context.Context, f Folder) (remote.Ref[*lossyfs.FS], error) {
	disks := host.NewDisks(host.Options{Tag: f.Tag, Disk: f.Disk})
	if err := disks.MakeData(f.Node, filepath.Join(f.Path(), dataDir)); err != nil {
		return remote.Ref[*lossyfs.FS]{}, err
	}
	return remote.Keep(ctx, disks.Of(f.Node), disks.Close), nil
})

// Enable lets a node start whenever its container does.
var Enable = remote.NewFunc("pod.enable", func(_ context.Context, l Launch) (remote.None, error) {
	return remote.None{}, history.WriteJSON(filepath.Join(l.Folder.Path(), launchFile), l)
})

// Disable keeps a node from starting again.
var Disable = remote.NewFunc("pod.disable", func(_ context.Context, f Folder) (remote.None, error) {
	return remote.None{}, os.RemoveAll(filepath.Join(f.Path(), launchFile))
})

// Wipe removes the data of a node.
var Wipe = remote.NewFunc("pod.wipe", func(_ context.Context, f Folder) (remote.None, error) {
	return remote.None{}, host.EmptyFolder(filepath.Join(f.Path(), dataDir))
})
