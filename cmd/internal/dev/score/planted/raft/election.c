// Terms, votes and elections. The term and the vote are kept in the file "state".
#include "raft.h"

static void state_save(void) {
	u64 state[] = {r.term, r.vote};
	Buf b = {0};
	put_record(&b, (Buf){(char *)state, sizeof state, 0});
	write_file("state.tmp", b);
	rename_file("state.tmp", "state");
	release(&b);
}

static void reset_timer(void) { r.deadline = now() + r.election + random() % r.election; }

void state_load(void) {
	Buf file = read_file("state"), rest = borrow(file), state = {0};
	if (file.len && !take_record(&rest, &state)) {
		errno = EBADMSG;
		die("state");
	}
	r.term = take_u64(&state);
	r.vote = take_u64(&state);
	release(&file);
	reset_timer();
}

// observe_term makes the node a follower if another node has a later term.
void observe_term(u64 term) {
	if (term <= r.term) return;
	if (r.role == LEADER) reset_timer();
	r.role = FOLLOWER;
	r.term = term;
	r.vote = r.leader = 0;
	state_save();
	pthread_cond_broadcast(&r.progress);
}

// follow reports whether m comes from the current leader, and if so postpones the next election.
bool follow(const Msg *m) {
	observe_term(m->term);
	if (m->term < r.term) return false;
	r.role = FOLLOWER;
	r.leader = m->from;
	r.heard = now();
	reset_timer();
	return true;
}

// up_to_date reports whether a candidate's log is at least as recent as this node's.
static bool up_to_date(const Msg *m) {
	if (m->log_term != term_at(r.last)) return m->log_term > term_at(r.last);
	return m->index >= r.last || r.bug == VOTE_IGNORES_INDEX;
}

// on_vote handles a request for a vote, and reports whether it is granted.
bool on_vote(const Msg *m) {
	// A node that has lost touch must not depose a leader that the others still hear.
	if (r.role == FOLLOWER && r.leader && now() < r.heard + r.election) return false;
	observe_term(m->term);
	if (m->term < r.term || (r.vote && r.vote != m->from) || !up_to_date(m)) return false;
	r.vote = m->from;
	if (r.bug != VOTE_NOT_SAVED) state_save();
	reset_timer();
	return true;
}

static void become_leader(void) {
	fprintf(stderr, "leading in term %lu\n", r.term);
	r.role = LEADER;
	r.leader = r.id;
	for (Peer *p = r.peers + 1; p <= r.peers + r.nodes; p++) {
		p->next = r.last + 1;
		p->match = p->due = p->round = p->lease = 0;
		p->probing = true;
		if (r.bug != PAUSED_FOLLOWER) p->paused = false;
	}
	// Entries of earlier terms are committed only by one of this term.
	if (r.bug != OLD_TERM_COMMIT) log_append(r.term, (Buf){0});
	log_sync();
	advance_commit();
	pthread_cond_broadcast(&r.work);
}

static void count_vote(void) {
	if (++r.votes > r.nodes / 2) become_leader();
}

// request_vote asks a peer for its vote. It releases the lock while it waits.
void request_vote(Peer *p) {
	u64 term = r.term;
	Msg m = {"VOTE", .term = term, .index = r.last, .log_term = term_at(r.last)};
	if (!call(p, &m, (Buf){0})) return;
	p->asked = term;
	if (m.ok && r.role == CANDIDATE && (r.term == term || r.bug == LATE_VOTE)) count_vote();
}

static void campaign(void) {
	r.role = CANDIDATE;
	r.term++;
	r.vote = r.id;
	r.votes = r.leader = 0;
	state_save();
	reset_timer();
	count_vote();
	pthread_cond_broadcast(&r.work);
}

// election_loop is the thread that starts an election whenever the timer expires.
void *election_loop(void *unused) {
	lock();
	for (;;) {
		u64 t = now();
		if (r.role == LEADER) sleep_ms(r.election);
		else if (t < r.deadline) sleep_ms(r.deadline - t);
		else campaign();
	}
	return unused;
}
