// Clients' requests. Writes go through the log, and reads wait until a majority has confirmed the
// leader. Followers forward both.
#include "raft.h"

enum { REFUSED = 503, UNKNOWN = 504 };

// Waiter is a write that waits for its entry to be applied.
typedef struct Waiter {
	u64 index, term;
	int status;
	struct Waiter *next;
} Waiter;

static Waiter *waiters;

// commit_to commits and applies the entries up to index.
void commit_to(u64 index) {
	if (index <= r.commit) return;
	r.commit = index;
	while (r.applied < r.commit) {
		Entry *e = entry(++r.applied);
		int status = kv_apply(borrow(e->command), NULL);
		for (Waiter *w = waiters; w; w = w->next)
			if (w->index == r.applied) w->status = w->term == e->term ? status : REFUSED;
	}
	pthread_cond_broadcast(&r.progress);
	if (r.applied >= r.base + r.snapshot_every) pthread_cond_signal(&r.grown);
}

static int execute_write(Buf command, u64 deadline) {
	log_append(r.term, command);
	log_sync();
	Waiter w = {r.last, r.term, UNKNOWN, waiters};
	waiters = &w;
	advance_commit();
	pthread_cond_broadcast(&r.work);
	while (r.applied < w.index && wait_until(&r.progress, deadline)) continue;
	Waiter **link = &waiters;
	while (*link != &w) link = &(*link)->next;
	*link = w.next;
	return w.status;
}

// confirmed reports whether a majority has acknowledged the leader in the given round of reads.
static bool confirmed(u64 round) {
	u64 acks = 1;
	for (u64 i = 1; i <= r.nodes; i++) acks += r.peers[i].round >= round;
	return acks > r.nodes / 2;
}

// leased reports whether a majority has heard the leader too recently to vote for another.
static bool leased(void) {
	u64 acks = 1, t = clock_ms(CLOCK_REALTIME);
	for (u64 i = 1; i <= r.nodes; i++) acks += t < r.peers[i].lease + r.election / 2;
	return acks > r.nodes / 2;
}

static int execute_read(Buf command, Buf *result, u64 deadline) {
	u64 term = r.term, round = ++r.round;
	bool lease = r.bug == LEASE_WALL_CLOCK && leased();
	pthread_cond_broadcast(&r.work);
	do {
		if (r.term != term) break;
		// A new leader knows what is committed only once it has committed an entry itself.
		if (term_at(r.commit) == term && (lease || confirmed(round)))
			return kv_apply(command, result);
	} while (wait_until(&r.progress, deadline));
	return REFUSED;
}

// execute performs a command if this node leads, and returns an HTTP status. It releases the lock
// while it waits.
int execute(Buf command, Buf *result) {
	if (r.role != LEADER) return REFUSED;
	u64 op = take_u64(&(Buf){command.p, command.len, 0}), deadline = now() + REQUEST_MS;
	if (op == GET || op == LIST) return execute_read(command, result, deadline);
	return execute_write(command, deadline);
}

static int forward(Link *link, u64 leader, Buf command, Buf *result) {
	if (link->node != leader) hang_up(&link->fd);
	link->node = leader;
	if (link->fd < 0 && (link->fd = dial(&r.peers[leader].addr)) < 0) return REFUSED;
	Msg m = {.type = "FRWD"};
	if (send_msg(link->fd, m, command) && receive_msg(link->fd, &m, result)) return m.ok;
	hang_up(&link->fd);
	result->len = 0;
	return UNKNOWN;
}

// submit performs a command here or on the leader. The caller must not hold the lock.
int submit(Link *link, Buf command, Buf *result) {
	lock();
	u64 leader = r.leader;
	int status = execute(command, result);
	unlock();
	if (!leader || leader == r.id) return status;
	status = forward(link, leader, command, result);
	if (r.bug == FORWARD_RETRY && link->fd < 0 && status == UNKNOWN) {
		status = forward(link, leader, command, result);
		if (status != 200) status = UNKNOWN;
	}
	return status;
}
