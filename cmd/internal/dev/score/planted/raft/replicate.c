// Replication of the log, on the leader and on followers.
#include "raft.h"

// advance_commit commits the last entry of the leader's term that a majority has.
void advance_commit(void) {
	for (u64 index = r.last; index > r.commit; index--) {
		if (term_at(index) != r.term && r.bug != OLD_TERM_COMMIT) break;
		u64 copies = 1;
		for (u64 i = 1; i <= r.nodes; i++) copies += r.peers[i].match >= index;
		if (copies > r.nodes / 2) commit_to(index);
	}
	if (r.bug == OLD_TERM_COMMIT && r.commit >= r.last && term_at(r.last) != r.term) {
		log_append(r.term, (Buf){0}); // Reads wait for an entry of this term.
		log_sync();
		pthread_cond_broadcast(&r.work);
	}
}

// on_append handles entries from the leader, and reports whether the logs agree up to them. It sets
// index to the last entry that matches, or else to the last one that may.
bool on_append(const Msg *m, Buf body, u64 *index) {
	if (!follow(m)) return false;
	if (m->index > r.last) {
		*index = r.last;
		return false;
	}
	if (m->index > r.base && term_at(m->index) != m->log_term) {
		*index = m->index - 1;
		while (*index > r.commit && term_at(*index) == term_at(m->index)) --*index;
		return false;
	}
	u64 i = m->index;
	while (body.len) {
		u64 term = take_u64(&body);
		Buf command = take_bytes(&body);
		if (++i <= r.base || term_at(i) == term) continue;
		if (i <= r.last) log_truncate(i);
		log_append(term, command);
	}
	log_sync();
	// Entries after i may be left over from a deposed leader.
	u64 limit = r.bug == COMMIT_PAST_MATCH ? r.last : i;
	commit_to(m->commit < limit ? m->commit : limit);
	*index = i;
	return true;
}

// next_request returns what a peer needs next: the snapshot, entries, or an empty probe.
static Msg next_request(const Peer *p, Buf *body) {
	// A snapshot is not wasted on a peer that may be down.
	bool unreachable = r.bug == PAUSED_FOLLOWER && p->next <= r.base && p->fd < 0;
	if (p->paused || unreachable) return (Msg){"APND", .term = r.term};
	if (p->next <= r.base) {
		put(body, r.snapshot.p, r.snapshot.len);
		return (Msg){"SNAP", .term = r.term, .index = r.base, .log_term = r.base_term};
	}
	for (u64 i = p->next; !p->probing && i <= r.last && i < p->next + r.batch; i++) {
		put_u64(body, entry(i)->term);
		put_bytes(body, entry(i)->command);
	}
	u64 prev = p->next - 1;
	return (Msg){"APND", .term = r.term, .index = prev, .log_term = term_at(prev),
	             .commit = r.commit};
}

// replicate sends one request to a follower. It releases the lock while it waits.
void replicate(Peer *p) {
	u64 term = r.term, round = r.round, sent = clock_ms(CLOCK_REALTIME);
	Buf body = {0};
	Msg m = next_request(p, &body);
	bool snapshot = !strcmp(m.type, "SNAP");
	if (snapshot) p->paused = true;
	p->due = now() + r.heartbeat;
	bool responded = call(p, &m, body);
	release(&body);
	if (r.term != term) return;
	if (snapshot) p->paused = false;
	p->probing = !responded || !m.ok;
	if (!responded) return;

	// A response confirms the leader only for reads that began before the request was sent.
	p->round = r.bug == READ_OLD_ACK ? r.round : round;
	p->lease = sent;
	p->next = m.index + 1;
	if (m.ok) {
		p->match = m.index;
		advance_commit();
	}
	pthread_cond_broadcast(&r.progress);
}
