// Replication of the log, on the primary and on backups.
#include "vr.h"

// advance_commit commits the last entry that a majority has in this view.
void advance_commit(void) {
	for (u64 index = r.last; index > r.commit; index--) {
		u64 copies = 1;
		for (u64 i = 1; i <= r.nodes; i++) copies += r.peers[i].match >= index;
		if (copies > r.nodes / 2) commit_to(index);
	}
}

// prepare appends those of the entries that the backup lacks.
static Msg prepare(const Msg *m, Buf entries) {
	if (m->index > r.last) return (Msg){"NACK", .term = m->term, .index = r.last, .ok = BEHIND};
	u64 i = m->index;
	for (; entries.len && i < r.last; i++) take_bytes(&entries);
	if (entries.len) {
		save(i, entries);
		i = r.last;
	}
	commit_to(m->commit);
	return (Msg){"DONE", .term = m->term, .index = i, .ok = ACCEPTED};
}

// start_view ends a backup's view change. The primary's log replaces its uncommitted entries.
static void start_view(u64 after, Buf entries) {
	r.normal = r.view;
	r.source = 0;
	if (r.bug == VIEW_BEFORE_LOG) save(r.last, (Buf){0});
	save(after, entries);
	fprintf(stderr, "following in view %lu, with entries to %lu\n", r.view, r.last);
}

// on_entries handles PREP and STRT.
Msg on_entries(const Msg *m, Buf entries) {
	Msg rejection = {"DENY", .term = r.view, .ok = REJECTED};
	if (r.bug == LATE_PREPARE && m->term < r.view && m->term == r.normal) return prepare(m, entries);
	if (m->term < r.view) return rejection;
	if (r.normal != r.view && !strcmp(m->type, "STRT")) start_view(m->index, entries);
	reset_timer();
	if (r.normal == r.view) return prepare(m, entries);
	if (r.source && r.source != m->from) return rejection; // One transfer runs at a time.
	r.source = m->from;
	return (Msg){"NEED", .term = r.view, .index = r.commit, .ok = NEEDS_LOG};
}

// replicate sends one request to a backup. It releases the lock while it waits.
void replicate(Peer *p) {
	u64 view = r.view;
	Msg m = {"PREP", .term = view, .index = p->sent, .commit = r.commit};
	Buf body = {0};
	if (p->outcome == NEEDS_LOG) {
		// The backup's log will outrank those of earlier views, so it must be complete.
		strcpy(m.type, "STRT");
		put_entries(&body, p->sent, r.bug == PARTIAL_START ? r.batch : r.last);
	} else if (p->outcome != REJECTED) {
		put_entries(&body, p->sent, r.batch);
	}
	p->due = now() + r.heartbeat;
	bool responded = call(p, &m, &body);
	release(&body);
	if (r.view != view) return;
	p->outcome = responded ? m.ok : REJECTED;
	if (p->outcome == REJECTED) return;
	p->sent = m.index < r.last ? m.index : r.last;
	if (p->outcome == ACCEPTED) {
		p->match = p->sent;
		advance_commit();
	}
}
