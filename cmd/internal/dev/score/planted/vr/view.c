// View changes. Once a majority suspects the primary, the next one collects the logs of a majority,
// and starts its view with the most recent.
#include "vr.h"

// The most recent log that a peer has reported for a view, from the index after on.
static struct { u64 view, normal, last, after; Buf entries; } best;

u64 primary(void) { return (r.view - 1) % r.nodes + 1; }

bool leading(void) { return primary() == r.id && r.normal == r.view; }

bool suspicious(void) { return !leading() && now() >= r.deadline; }

void reset_timer(void) { r.deadline = now() + r.timeout; }

void reset_peers(void) {
	for (Peer *p = r.peers + 1; p <= r.peers + r.nodes; p++) {
		p->sent = r.last;
		p->match = p->due = 0;
		p->outcome = REJECTED;
	}
}

// observe_view begins a view change if the view is later than the node's.
void observe_view(u64 view) {
	if (view <= r.view) return;
	fprintf(stderr, "changing to view %lu\n", view);
	r.view = view;
	if (r.bug != STALE_SOURCE) r.source = 0;
	save(r.last, (Buf){0});
	reset_timer();
	pthread_cond_broadcast(&r.work);
	pthread_cond_broadcast(&r.progress);
}

// suspect asks whether a peer suspects the primary too. It releases the lock while it waits.
void suspect(Peer *p) {
	u64 view = r.view, votes = 1;
	Msg m = {"SUSP", .term = view};
	p->due = now() + r.heartbeat;
	if (!call(p, &m, NULL) || !m.ok || r.view != view || !suspicious()) return;
	p->suspects = view;
	for (u64 i = 1; i <= r.nodes; i++) votes += r.peers[i].suspects == view;
	if (votes > r.nodes / 2) observe_view(view + 1);
}

static bool more_recent(const Msg *m, u64 normal, u64 last) {
	return m->log_term != normal ? m->log_term > normal : m->index > last;
}

static void become_primary(void) {
	r.normal = r.view;
	if (best.view == r.view) save(best.after, best.entries);
	else save(r.last, (Buf){0});
	release(&best.entries);
	fprintf(stderr, "leading in view %lu, with entries to %lu\n", r.view, r.last);
	reset_peers();
	pthread_cond_broadcast(&r.work);
}

// collect asks a peer for its log, except for the entries that this node knows to be committed. It
// releases the lock while it waits.
void collect(Peer *p) {
	u64 view = r.view, after = r.commit, reports = 1;
	Msg m = {"COLL", .term = view, .index = after};
	Buf entries = {0};
	if (call(p, &m, &entries) && r.view == view && r.normal != view) {
		if (more_recent(&m, r.normal, r.last) &&
		    (best.view != view || more_recent(&m, best.normal, best.last))) {
			release(&best.entries);
			best = (typeof(best)){view, m.log_term, m.index, after, entries};
			entries = (Buf){0};
		}
		p->reported = view;
		for (u64 i = 1; i <= r.nodes; i++) reports += r.peers[i].reported == view;
		if (reports > r.nodes / 2) become_primary();
	}
	release(&entries);
}
