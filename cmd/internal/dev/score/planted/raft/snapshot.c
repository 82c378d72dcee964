// Snapshots. The file "snapshot" has one record: an index, its term, and a dump of the state.
#include "raft.h"

static void write_snapshot(const char *name, u64 index, u64 term, Buf dump) {
	Buf payload = {0}, file = {0};
	put_u64(&payload, index);
	put_u64(&payload, term);
	put(&payload, dump.p, dump.len);
	put_record(&file, payload);
	write_file(name, file);
	release(&payload);
	release(&file);
}

// keep remembers a dump for followers that fall behind.
static void keep(Buf dump) {
	r.snapshot.len = 0;
	put(&r.snapshot, dump.p, dump.len);
}

void snapshot_load(void) {
	Buf file = read_file("snapshot"), rest = borrow(file), payload = {0};
	if (file.len && !take_record(&rest, &payload)) {
		errno = EBADMSG;
		die("snapshot");
	}
	r.base = r.last = r.commit = r.applied = take_u64(&payload);
	r.base_term = take_u64(&payload);
	keep(payload);
	kv_restore(payload);
	release(&file);
}

// install_unlocked installs a snapshot, and releases the lock while it writes. A request that the
// leader repeats waits for the first, but that of a new leader does not.
static bool install_unlocked(const Msg *m, Buf dump) {
	static u64 busy; // the term of the snapshot that is being written
	while (busy == m->term) sleep_ms(r.heartbeat);
	if (m->term < r.term) return false;
	if (m->index <= r.applied) return true;
	char name[40];
	snprintf(name, sizeof name, "received-%lu.tmp", m->term);
	busy = m->term;
	unlock();
	write_snapshot(name, m->index, m->log_term, dump);
	lock();
	if (busy == m->term) busy = 0;
	if (m->index > r.applied) {
		rename_file(name, "snapshot");
		log_compact(m->index, m->log_term);
		keep(dump);
		r.commit = r.applied = m->index;
	} else {
		unlink(name);
	}
	kv_clear();
	kv_restore(dump);
	return true;
}

// on_snapshot installs a snapshot from the leader, unless the node has applied all of it already.
bool on_snapshot(const Msg *m, Buf dump) {
	if (!follow(m)) return false;
	if (m->index <= r.applied) return true;
	fprintf(stderr, "installing a snapshot at %lu\n", m->index);
	if (r.bug == INSTALL_RACE) return install_unlocked(m, dump);
	write_snapshot("received.tmp", m->index, m->log_term, dump);
	rename_file("received.tmp", "snapshot");
	log_compact(m->index, m->log_term);
	keep(dump);
	if (r.bug != SNAPSHOT_MERGE) kv_clear();
	kv_restore(dump);
	r.commit = r.applied = m->index;
	return true;
}

// take_snapshot saves the state and compacts the log. It releases the lock while it writes.
static void take_snapshot(void) {
	Buf dump = kv_dump();
	if (r.bug == SNAPSHOT_RACE) {
		unlock();
		fprintf(stderr, "saving %zu bytes\n", dump.len);
		lock();
	}
	u64 index = r.applied, term = term_at(index);
	unlock();
	write_snapshot("snapshot.tmp", index, term, dump);
	lock();
	if (index > r.base) { // The leader may have sent a later one meanwhile.
		rename_file("snapshot.tmp", "snapshot");
		log_compact(index, term);
		keep(dump);
	}
	release(&dump);
}

// snapshot_loop is the thread that takes a snapshot whenever enough entries have been applied.
void *snapshot_loop(void *unused) {
	lock();
	for (;;) {
		if (r.applied >= r.base + r.snapshot_every) take_snapshot();
		else pthread_cond_wait(&r.grown, &mutex);
	}
	return unused;
}
