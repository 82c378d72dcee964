package systemfile

import (
	"slices"

	"rift/internal/base/yamlconf"
)

// Backup describes how to back up a cluster, and how to restore a backup into a new one.
type Backup struct {
	Save []Step // the last one's response or standard output is the backup
	// the path of a base64 piece of the backup in each JSON value of that; empty: it is the backup
	Chunks  string  `json:",omitempty"`
	Restore Command // runs on each node of the new cluster before it starts
}

// BackupVariable names the file that Backup.Restore reads.
const BackupVariable = "BACKUP"

var backupFields = []yamlconf.Field[Backup]{
	yamlconf.NewField("save", change, func(b *Backup, v procedure) { b.Save = v.all() },
		"takes a backup with all acknowledged writes; the last step's response or standard output is the backup").Required(),
	yamlconf.NewField("chunks", jsonPath, func(b *Backup, v string) { b.Chunks = v },
		"if that is a stream of JSON values: where each has a piece of the backup, in base64"),
	yamlconf.NewField("restore", command, func(b *Backup, v Command) { b.Restore = v },
		"creates a node's data from the file $BACKUP; it runs on each node of the new cluster, before that starts").Required(),
}

// backup checks what is not checked with the other steps.
func (r *reader) backup(f *File, known []string) {
	if f.Kubernetes != nil {
		r.Errorf("backup", "not supported with kubernetes, where Rift does not start the nodes")
	}
	known = append(slices.Clone(known), BackupVariable)
	r.checkVariables("backup.restore", known, f.Backup.Restore.Args...)
	r.checkScript(f, "backup.restore", f.Backup.Restore, known)
}
