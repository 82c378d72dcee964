// Clients' requests. Reads and writes go through the log, and backups forward both.
#include "vr.h"

enum { REFUSED = 503, UNKNOWN = 504 };

// Waiter is a request that waits for its entry to be applied.
typedef struct Waiter {
	u64 index, view;
	int status;
	Buf *result;
	struct Waiter *next;
} Waiter;

static Waiter *waiters;

// commit_to commits and applies the entries up to index, as far as the log has them.
void commit_to(u64 index) {
	while (r.commit < index && r.commit < r.last) {
		Buf command = borrow(r.log[++r.commit]), head = command;
		u64 op = take_u64(&head);
		Waiter *w = waiters;
		while (w && (w->index != r.commit || w->view != r.view)) w = w->next;
		if (w) w->status = kv_apply(command, w->result);
		else if (op != GET && op != LIST) kv_apply(command, NULL);
	}
	pthread_cond_broadcast(&r.progress);
}

// execute performs a command if this node leads, and returns an HTTP status. It releases the lock
// while it waits.
int execute(Buf command, Buf *result) {
	if (!leading()) return REFUSED;
	u64 deadline = now() + REQUEST_MS;
	Buf entries = {0};
	put_bytes(&entries, command);
	save(r.last, entries);
	release(&entries);
	Waiter w = {r.last, r.view, UNKNOWN, result, waiters};
	waiters = &w;
	advance_commit();
	pthread_cond_broadcast(&r.work);
	while (r.commit < w.index && r.view == w.view && wait_until(&r.progress, deadline)) continue;
	Waiter **link = &waiters;
	while (*link != &w) link = &(*link)->next;
	*link = w.next;
	return w.status;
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

// submit performs a command here or on the primary. The caller must not hold the lock.
int submit(Link *link, Buf command, Buf *result) {
	lock();
	u64 leader = primary();
	int status = execute(command, result);
	unlock();
	return leader == r.id ? status : forward(link, leader, command, result);
}
