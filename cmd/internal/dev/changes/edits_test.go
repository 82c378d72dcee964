package changes

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

// An edit replaces some text in all source files of a project.
type edit struct{ name, old, new string }

// A store is a correct one, with the mistakes that its histories may have.
type store struct {
	name    string
	files   []string // patterns
	open    []edit   // the first is a race
	harmful []edit
}

const parts = "../score/planted/raft/"

var (
	compareRace = edit{"compare unlocks", "release(&value);\n\treturn same;", "pthread_mutex_unlock(&mutex);\n\trelease(&value);\n\tpthread_mutex_lock(&mutex);\n\treturn same;"}
	largeNoSync = edit{"large writes are not synced", `if (fdatasync(fd)) die("sync log");`, `if (record.len < 4096) if (fdatasync(fd)) die("sync log");`}
	addNoSync   = edit{"additions are not synced", `if (fdatasync(fd))`, `if (op != ADD && fdatasync(fd))`}
	logFirst    = edit{"the log is emptied first", "save_table(), reset_log();", "reset_log(), save_table();"}
	fileNoSync  = edit{"new files are not synced", "fsync(fd) || close(fd)", "close(fd)"}
)

var solo = store{
	name:  "solo",
	files: []string{"testdata/*", parts + "base.h", parts + "buf.c", parts + "file.c", parts + "http.c", parts + "kv.c", parts + "net.c", parts + "thread.c"},
	open:  []edit{compareRace, largeNoSync},
	harmful: []edit{
		addNoSync, logFirst, fileNoSync,
		{"deletions are not logged", "op != GET && op != LIST", "op != GET && op != LIST && op != DELETE"},
		{"failed syncs are ignored", `die("sync log")`, `perror("sync log")`},
		{"recovery repeats the log", "take_u64(&record) > applied", "take_u64(&record) > 0"},
		{"recovery skips a record", "take_u64(&record) > applied", "take_u64(&record) > applied + 1"},
		{"folding unlocks", "save_table(), reset_log();", "folded = applied, save_table(), unlock(), lock(), reset_log();"},
		{"the table is written in place", "write_file(\"table.tmp\", table);\n\trename_file(\"table.tmp\", \"table\");", `write_file("table", table);`},
		{"failed writes are ignored", `die("write")`, `return`},
	},
}

// planted switches on one of the planted Raft's own mistakes.
func planted(name, comparison string) edit {
	return edit{strings.ToLower(name), fmt.Sprintf("r.bug %s %s", comparison, name), fmt.Sprint(comparison == "==")}
}

var raft = store{
	name:  "raft",
	files: []string{parts + "*.[ch]", parts + "store.yaml"},
	open:  []edit{planted("SNAPSHOT_RACE", "=="), planted("SYNC_ERROR_IGNORED", "!=")},
	harmful: []edit{
		planted("FOLLOWER_NO_SYNC", "=="), planted("VOTE_IGNORES_INDEX", "=="), planted("COMMIT_PAST_MATCH", "=="),
		planted("TRUNCATE_IN_MEMORY", "!="), planted("LEASE_WALL_CLOCK", "=="), planted("FORWARD_RETRY", "=="), planted("SNAPSHOT_MERGE", "!="),
		fileNoSync,
		{"reads are not confirmed", "lease || confirmed(round)", "true"},
		{"any entry confirms a write", "w->term == e->term ? status : REFUSED", "status"},
	},
}

// harmless returns the nth of a series of edits that change no guarantee. Most change the timing.
func harmless(n int) edit {
	r := rand.New(rand.NewPCG(uint64(n), 0))
	const applies, writes = "int kv_apply(Buf command, Buf *result) {", "void write_all(int fd, Buf b) {"
	all := []edit{
		{"resize the hash table", "BUCKETS = ", fmt.Sprintf("BUCKETS = %d + ", 1+r.IntN(500))},
		{"log each rename", "if (rename(from, to))", fmt.Sprintf("fputs(\"step %d\\n\", stderr);\n\tif (rename(from, to))", n)},
		{"count the commands", applies, fmt.Sprintf("static void count%d(void) { static _Atomic int n; n++; }\n%s\n\tcount%[1]d();", n, applies)},
		{"rename the log", `"log`, fmt.Sprintf(`"log-%c`, 'g'+n%20)},
		{"check the file before a write", writes, writes + "\n\tif (fcntl(fd, F_GETFL) < 0) die(\"fcntl\");"},
		{"rename a function", "kv_dump", fmt.Sprint("kv_dump", n)},
		{"wait for a moment", writes, fmt.Sprintf("%s\n\tusleep(%d);", writes, 1+r.IntN(100))},
	}
	return all[n%len(all)]
}
