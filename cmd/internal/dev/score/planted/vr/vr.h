// A key-value store built on Viewstamped Replication, with mistakes that can be switched on.
//
// The nodes take turns as the primary, one in each view. Entries carry no view. Instead, a node's
// log is always a prefix of that of the primary of its last normal view, and includes all entries
// with which that view started. Nodes keep their state on disk, so there is no recovery protocol.
//
// A node has a thread for each connection and each peer. One mutex guards all shared state. Callers
// hold it, unless a function's comment says otherwise.
#ifndef VR_H
#define VR_H

#include "../raft/base.h"

// Bug is a planted mistake. The names are in main.c.
typedef enum { NONE, LATE_PREPARE, PARTIAL_START, STALE_SOURCE, VIEW_BEFORE_LOG, BUGS } Bug;

// Outcome is a backup's response to entries.
typedef enum { REJECTED, ACCEPTED, BEHIND, NEEDS_LOG } Outcome;

// Peer is what a node knows about another.
typedef struct {
	struct sockaddr_in addr;
	int fd;
	u64 view;        // the view of its last response
	u64 suspects;    // the last view that it agreed to leave
	u64 reported;    // the last view for which it reported its log
	u64 sent, match; // the last entry that it is assumed to have, and known to have
	Outcome outcome; // of the last request
	u64 due;         // when the next heartbeat is due
} Peer;

// Replica is the state of a node. Nodes, views and entries are numbered from 1, and times are in
// milliseconds.
typedef struct {
	Bug bug;
	u64 id, nodes, heartbeat, timeout, batch;

	pthread_cond_t work;     // there may be something to send
	pthread_cond_t progress; // a client's request may be complete

	u64 view, normal; // the current and the last normal view, which differ during a view change
	u64 deadline;     // when to suspect the primary
	u64 source;       // the node that this one has asked for the log, if any
	Peer peers[MAX_NODES + 1];

	Buf *log;
	u64 last, commit;
} Replica;

extern Replica r;

// journal.c
void put_entries(Buf *b, u64 after, u64 limit);
void save(u64 after, Buf entries);
void journal_load(void);

// view.c
u64 primary(void);
bool leading(void);
bool suspicious(void);
void reset_timer(void);
void reset_peers(void);
void observe_view(u64 view);
void suspect(Peer *p);
void collect(Peer *p);

// replicate.c
void advance_commit(void);
Msg on_entries(const Msg *m, Buf entries);
void replicate(Peer *p);

// peer.c
bool call(Peer *p, Msg *m, Buf *body);
void *peer_loop(void *peer);
void *serve_peer(void *fd);

// request.c
void commit_to(u64 index);
int execute(Buf command, Buf *result);

#endif
