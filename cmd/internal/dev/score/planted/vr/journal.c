// The file "journal". Each record changes the views and the end of the log in one atomic step.
#include "vr.h"

#include <fcntl.h>

static int fd;
static u64 capacity; // of r.log

// put_entries encodes up to limit entries that follow the index after.
void put_entries(Buf *b, u64 after, u64 limit) {
	for (u64 i = after + 1; i <= r.last && i - after <= limit; i++) put_bytes(b, r.log[i]);
}

static void replace(u64 after, Buf entries) {
	while (r.last > after) release(&r.log[r.last--]);
	while (entries.len) {
		if (++r.last >= capacity) {
			capacity = 2 * capacity + 64;
			if (!(r.log = realloc(r.log, capacity * sizeof *r.log))) die("realloc");
		}
		Buf command = take_bytes(&entries);
		r.log[r.last] = (Buf){0};
		put(&r.log[r.last], command.p, command.len);
	}
}

// save replaces the entries that follow the index after, and makes them and the views durable.
void save(u64 after, Buf entries) {
	Buf payload = {0}, record = {0};
	u64 head[] = {r.view, r.normal, r.commit, after};
	put(&payload, head, sizeof head);
	put(&payload, entries.p, entries.len);
	put_record(&record, payload);
	write_all(fd, record);
	if (fdatasync(fd)) die("sync journal");
	replace(after, borrow(entries));
	release(&payload);
	release(&record);
}

// journal_load replays the journal, up to the first torn record.
void journal_load(void) {
	Buf file = read_file("journal"), rest = borrow(file), record;
	u64 commit = 0;
	while (take_record(&rest, &record)) {
		r.view = take_u64(&record);
		r.normal = take_u64(&record);
		commit = take_u64(&record);
		u64 after = take_u64(&record);
		replace(after, record);
	}
	commit_to(commit);
	// Rewriting drops a torn tail, and saves records that are only in the page cache.
	file.len -= rest.len;
	write_file("journal.tmp", file);
	rename_file("journal.tmp", "journal");
	if ((fd = open("journal", O_WRONLY | O_APPEND)) < 0) die("journal");
	release(&file);
}
