// A correct store with one node, made of the planted Raft's parts. It logs each command, and folds
// the log into a table from time to time.
#include "base.h"

#include <fcntl.h>

static int fd = -1;
static u64 applied, folded, limit;

u64 node_id(void) { return 1; }

Status node_status(void) { return (Status){1, 1, applied}; }

static Buf numbered(Buf payload) {
	Buf all = {0}, record = {0};
	put_u64(&all, applied);
	put_bytes(&all, payload);
	put_record(&record, all);
	release(&all);
	return record;
}

static void save_table(void) {
	Buf dump = kv_dump(), table = numbered(dump);
	write_file("table.tmp", table);
	rename_file("table.tmp", "table");
	release(&dump);
	release(&table);
}

static void reset_log(void) {
	write_file("log", (Buf){0});
	sync_dir();
	close(fd);
	if ((fd = open("log", O_WRONLY | O_APPEND)) < 0) die("log");
}

static void fold(void) {
	save_table(), reset_log();
	folded = applied;
}

static void append(u64 op, Buf command) {
	applied++;
	Buf record = numbered(command);
	write_all(fd, record);
	if (fdatasync(fd)) die("sync log");
	release(&record);
}

// compare turns a cas into a put, if the key has the expected value.
static bool compare(Buf command) {
	Buf rest = borrow(command), value = {0};
	take_u64(&rest), take_bytes(&rest), take_bytes(&rest);
	*(u64 *)command.p = GET;
	bool same = kv_apply(borrow(command), &value) == 200 && equal(value, take_bytes(&rest));
	*(u64 *)command.p = PUT;
	release(&value);
	return same;
}

int submit(Link *unused, Buf command, Buf *result) {
	u64 op = take_u64(&(Buf){command.p, command.len, 0});
	int status = 412;
	lock();
	if (op != CAS || compare(command)) {
		if (op != GET && op != LIST) append(op, command);
		status = kv_apply(borrow(command), result);
	}
	if (applied >= folded + limit) fold();
	unlock();
	return status;
}

int main(int argc, char **argv) {
	if (argc != 3 || chdir(argv[1])) die("usage: solo DIR LIMIT");
	limit = atoi(argv[2]);
	sync_dir();
	Buf table = borrow(read_file("table")), log = borrow(read_file("log")), record;
	if (take_record(&table, &record)) applied = take_u64(&record), kv_restore(take_bytes(&record));
	while (take_record(&log, &record))
		if (take_u64(&record) > applied) applied++, kv_apply(take_bytes(&record), NULL);
	lock(), fold(), unlock();
	serve(8080, serve_client);
}
