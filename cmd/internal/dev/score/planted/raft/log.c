// The Raft log. All entries since the snapshot are kept in memory and in the file "log".
#include "raft.h"

#include <fcntl.h>

static int fd = -1;
static u64 size;     // the length of the file, including pending
static Buf pending;  // records that are not written yet
static u64 capacity; // of r.log

Entry *entry(u64 index) { return &r.log[index - r.base - 1]; }

// term_at returns the term of an entry, or 0 if the log does not have it.
u64 term_at(u64 index) {
	if (index == r.base) return r.base_term;
	return index > r.base && index <= r.last ? entry(index)->term : 0;
}

// push adds an entry in memory.
static void push(u64 term, Buf command, u64 offset) {
	if (r.last - r.base == capacity) {
		capacity = 2 * capacity + 64;
		if (!(r.log = realloc(r.log, capacity * sizeof *r.log))) die("realloc");
	}
	Entry *e = entry(++r.last);
	*e = (Entry){.term = term, .offset = offset};
	put(&e->command, command.p, command.len);
}

// encode adds the record of an entry to pending.
static void encode(u64 index) {
	Entry *e = entry(index);
	Buf payload = {0};
	put_u64(&payload, index);
	put_u64(&payload, e->term);
	put_bytes(&payload, e->command);
	size_t before = pending.len;
	put_record(&pending, payload);
	e->offset = size;
	size += pending.len - before;
	release(&payload);
}

// log_append adds an entry. The caller must call log_sync before it releases the lock.
void log_append(u64 term, Buf command) {
	push(term, command, 0);
	encode(r.last);
}

// log_sync makes the appended entries durable.
void log_sync(void) {
	if (!pending.len) return;
	write_all(fd, pending);
	pending.len = 0;
	if (r.bug == FOLLOWER_NO_SYNC && r.role == FOLLOWER) return;
	if (fdatasync(fd) && r.bug != SYNC_ERROR_IGNORED) die("sync log");
}

// log_truncate removes the entries from index on.
void log_truncate(u64 index) {
	if (r.bug != TRUNCATE_IN_MEMORY) {
		size = entry(index)->offset;
		if (ftruncate(fd, size) || fsync(fd)) die("truncate log");
	}
	while (r.last >= index) release(&entry(r.last--)->command);
}

static void reopen(void) {
	if (fd >= 0) close(fd);
	if ((fd = open("log", O_WRONLY | O_APPEND)) < 0) die("log");
}

// rewrite replaces the file with the entries in memory.
static void rewrite(void) {
	size = 0;
	for (u64 i = r.base + 1; i <= r.last; i++) encode(i);
	write_file("log.tmp", pending);
	pending.len = 0;
	rename_file("log.tmp", "log");
	reopen();
}

// log_compact discards the entries that a durable snapshot covers. If the log disagrees with the
// snapshot, the later entries are discarded too.
void log_compact(u64 index, u64 term) {
	u64 kept = term_at(index) == term ? r.last - index : 0;
	for (u64 i = r.base + 1; i <= r.last - kept; i++) release(&entry(i)->command);
	if (kept) memmove(r.log, entry(index + 1), kept * sizeof *r.log);
	r.base = index;
	r.base_term = term;
	r.last = index + kept;
	rewrite();
}

// log_load reads the entries that follow the snapshot, up to the first torn record.
void log_load(void) {
	Buf file = read_file("log"), rest = borrow(file), record;
	bool superseded = false;
	u64 previous = 0;
	for (u64 offset = 0; take_record(&rest, &record); offset = file.len - rest.len) {
		u64 index = take_u64(&record), term = take_u64(&record);
		if (r.bug == INSTALL_LEAVES_LOG && previous && index > previous + 1) {
			errno = EBADMSG;
			die("gap in the log");
		}
		previous = index;
		if (index == r.base && term != r.base_term) superseded = true;
		if (index == r.last + 1 && !superseded) push(term, take_bytes(&record), offset);
	}
	bool obsolete = previous && previous < r.base && !rest.len;
	if ((r.bug == TORN_TAIL && rest.len) || (r.bug == INSTALL_LEAVES_LOG && obsolete)) {
		size = file.len;
		reopen();
	} else {
		// Rewriting drops a torn tail. It also saves records that a failed sync left in the
		// page cache only, which another sync would not.
		rewrite();
	}
	release(&file);
}
