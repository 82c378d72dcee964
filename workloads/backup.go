package workloads

import (
	"encoding/json"
	"fmt"
	"math"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

// The shape of the backup workload. Writes go to random keys, so that a backup which scans the keys
// while they change has newer values next to older ones.
const (
	minBackupKeys = 32
	maxBackupKeys = 2048 // every key is read from every restored cluster
	opsPerNewKey  = 4
	// The k-th backup is operation backupSpacing·k². A slow store gets several backups, and a fast
	// one not too many.
	backupSpacing = 10
)

// backup takes backups while clients write, and one with the number 0 at the end. The harness then
// restores some of them, each into a new cluster, and reads all keys there.
var backup = Workload{
	Name:    "backup",
	Doc:     "takes backups during writes and restores them into new clusters; each is one point in time, with all earlier writes",
	Needs:   []string{"read", "write", history.BackupFunction},
	Feature: "backups",
	Tests:   []history.Guarantee{history.OtherResults},
	Main: func(p Params) gen.Generator {
		return gen.Func(func(i int) gen.Op {
			if k := int(math.Sqrt(float64(i / backupSpacing))); k > 0 && i == backupSpacing*k*k {
				return gen.Op{F: history.BackupFunction, Value: number(k - 1)}
			}
			key := gen.Below(gen.Draw(p.Seed, i), min(minBackupKeys+i/opsPerNewKey, maxBackupKeys))
			return gen.Op{F: "write", Key: fmt.Sprintf("b%d", key), Value: number(i)}
		})
	},
	Final: func(Params, []string, int) gen.Generator {
		return gen.UntilOK(finalAttempts, gen.Op{F: history.BackupFunction, Value: json.RawMessage("0")})
	},
	Checkers: only("backup", checker.Backup{}),
}
