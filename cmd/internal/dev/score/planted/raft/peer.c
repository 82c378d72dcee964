// The threads that talk to other nodes. A connection carries one request at a time: VOTE, APND,
// SNAP or FRWD.
#include "raft.h"

// call sends a request and replaces m with the response. It releases the lock while it waits.
// After a failure it waits for a heartbeat interval, so that the caller may retry at once.
bool call(Peer *p, Msg *m, Buf body) {
	unlock();
	Buf response = {0};
	if (p->fd < 0) p->fd = dial(&p->addr);
	bool ok = p->fd >= 0 && send_msg(p->fd, *m, body) && receive_msg(p->fd, m, &response);
	if (!ok) hang_up(&p->fd);
	release(&response);
	lock();
	if (ok) observe_term(m->term);
	else sleep_ms(r.heartbeat);
	return ok;
}

// peer_loop is the thread that sends requests to one peer.
void *peer_loop(void *peer) {
	Peer *p = peer;
	lock();
	for (;;) {
		bool behind = p->next <= r.last && !p->paused;
		if (r.role == CANDIDATE && p->asked != r.term) request_vote(p);
		else if (r.role != LEADER) pthread_cond_wait(&r.work, &mutex);
		else if (behind || p->round < r.round || now() >= p->due) replicate(p);
		else wait_until(&r.work, p->due);
	}
	return NULL;
}

static Msg handle(const Msg *m, Buf body, Buf *result) {
	Msg response = {"DONE", .index = m->index};
	if (!strcmp(m->type, "VOTE")) {
		response.ok = on_vote(m);
		strcpy(response.type, response.ok ? "GRANT" : "DENY");
	} else if (!strcmp(m->type, "APND")) {
		response.ok = on_append(m, body, &response.index);
		strcpy(response.type, response.ok ? "ACK" : "NACK");
	} else if (!strcmp(m->type, "SNAP")) {
		response.ok = on_snapshot(m, body);
	} else {
		response.ok = execute(body, result);
	}
	response.term = r.term;
	return response;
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
