package history

// The functions of a backup test. The harness performs them, not the clients.
const (
	// BackupFunction takes a backup from a node. Its value is a number that names the backup.
	BackupFunction = "backup"
	// RestoreFunction restores the backup with that number into a new cluster. It returns an
	// object with what that cluster has under each key, which is null for a missing key.
	RestoreFunction = "restore"
)

// BackupRejected begins the error of a restore that the system itself refused: its restore command
// failed, or a node exited on the restored data.
const BackupRejected = "the system rejected the backup"

// RestorePhase is the name of the phase after the final one, in which backups are restored.
const RestorePhase = "restore"

// BackupsDir is the directory, in a run's, with the restored backups and their clusters' logs.
const BackupsDir = "backups"
