// The threads that talk to other nodes. A connection carries one request at a time:
//
//	PREP  entries from the primary, or a heartbeat
//	SUSP  asks whether the peer suspects the primary too
//	VIEW  announces a view change
//	COLL  asks for the peer's log
//	STRT  the log of a new view, for a backup that has asked for it
//	FRWD  a client's command
//
// A message's term is the sender's view, and its log_term is the sender's last normal view.
#include "vr.h"

// call sends a request, and replaces m and body, which may be NULL, with the response. It releases
// the lock while it waits. After a failure it waits for a heartbeat interval.
bool call(Peer *p, Msg *m, Buf *body) {
	Buf empty = {0};
	if (!body) body = &empty;
	unlock();
	if (p->fd < 0) p->fd = dial(&p->addr);
	bool ok = p->fd >= 0 && send_msg(p->fd, *m, *body) && receive_msg(p->fd, m, body);
	if (!ok) hang_up(&p->fd);
	release(&empty);
	lock();
	if (ok) observe_view(p->view = m->term);
	else sleep_ms(r.heartbeat);
	return ok;
}

// peer_loop is the thread that sends requests to one peer.
void *peer_loop(void *peer) {
	Peer *p = peer;
	lock();
	for (;;) {
		bool behind = p->outcome == NEEDS_LOG || (p->outcome != REJECTED && p->sent < r.last);
		if (leading() && (behind || now() >= p->due)) replicate(p);
		else if (leading()) wait_until(&r.work, p->due);
		else if (primary() == r.id && p->reported != r.view) collect(p);
		else if (r.normal != r.view && p->view < r.view) call(p, &(Msg){"VIEW", .term = r.view}, NULL);
		else if (suspicious() && now() >= p->due) suspect(p);
		else wait_until(&r.work, r.deadline > p->due ? r.deadline : p->due);
	}
	return NULL;
}

static Msg handle(const Msg *m, Buf body, Buf *result) {
	if (!strcmp(m->type, "FRWD")) return (Msg){"RSLT", .ok = execute(body, result)};
	observe_view(m->term);
	if (!strcmp(m->type, "PREP") || !strcmp(m->type, "STRT")) return on_entries(m, body);
	if (strcmp(m->type, "COLL")) return (Msg){"SEEN", .term = r.view, .ok = suspicious()};
	put_entries(result, m->index, r.last);
	return (Msg){"MINE", .term = r.view, .index = r.last, .log_term = r.normal};
}

// serve_peer is the thread that responds to the requests on one connection.
void *serve_peer(void *arg) {
	int fd = (intptr_t)arg;
	Buf body = {0}, result = {0};
	for (Msg m; receive_msg(fd, &m, &body); result.len = 0) {
		lock();
		Msg response = handle(&m, borrow(body), &result);
		unlock();
		if (!send_msg(fd, response, result)) break;
	}
	release(&body);
	release(&result);
	close(fd);
	return NULL;
}
