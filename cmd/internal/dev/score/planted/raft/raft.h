// A replicated key-value store built on Raft, with mistakes that can be switched on.
//
// A node has a thread for each connection and each peer, one for elections and one for snapshots.
// One mutex guards all shared state. Callers hold it, unless a function's comment says
// otherwise or the function belongs to buf.c or net.c.
#ifndef RAFT_H
#define RAFT_H

#include "base.h"

// Bug is a planted mistake. The names are in main.c.
typedef enum {
	NONE, VOTE_NOT_SAVED, VOTE_IGNORES_INDEX, COMMIT_PAST_MATCH, TRUNCATE_IN_MEMORY,
	READ_OLD_ACK, LEASE_WALL_CLOCK, FORWARD_RETRY, SNAPSHOT_MERGE, SNAPSHOT_RACE,
	FOLLOWER_NO_SYNC, TORN_TAIL, SYNC_ERROR_IGNORED, OLD_TERM_COMMIT, LATE_VOTE,
	INSTALL_LEAVES_LOG, INSTALL_RACE, PAUSED_FOLLOWER, BUGS
} Bug;

// Entry is a log entry, with its offset in the log file. An empty command does nothing.
typedef struct { u64 term, offset; Buf command; } Entry;

// Peer is what a node knows about another.
typedef struct {
	struct sockaddr_in addr;
	int fd;
	u64 asked;       // the last term in which it responded to a request for its vote
	u64 next, match; // the next entry to send, and the last that it is known to have
	bool probing;    // whether the point at which the logs agree is still unknown
	bool paused;     // whether it gets only heartbeats, because a snapshot is on its way
	u64 due;         // when the next heartbeat is due
	u64 round;       // the last round of reads that it confirmed
	u64 lease;       // when the last request that it acknowledged was sent, by the wall clock
} Peer;

// Raft is the state of a node. Nodes are numbered from 1, and times are in milliseconds.
typedef struct {
	Bug bug;
	u64 id, nodes, heartbeat, election, snapshot_every, batch;

	pthread_cond_t work;     // there may be something to send
	pthread_cond_t progress; // a client's request may be complete
	pthread_cond_t grown;    // a snapshot is due

	enum { FOLLOWER, CANDIDATE, LEADER } role;
	u64 term, vote, votes, leader;
	u64 deadline, heard; // when to start an election, and when the leader was last heard
	u64 commit, applied, round;
	Peer peers[MAX_NODES + 1];

	u64 base, base_term; // the last entry in the snapshot
	Buf snapshot;
	Entry *log; // the entries from base+1 to last
	u64 last;
} Raft;

extern Raft r;

// log.c
Entry *entry(u64 index);
u64 term_at(u64 index);
void log_append(u64 term, Buf command);
void log_sync(void);
void log_truncate(u64 index);
void log_compact(u64 index, u64 term);
void log_load(void);

// election.c
void state_load(void);
void observe_term(u64 term);
bool follow(const Msg *m);
bool on_vote(const Msg *m);
void request_vote(Peer *p);
void *election_loop(void *);

// replicate.c
void advance_commit(void);
bool on_append(const Msg *m, Buf body, u64 *index);
void replicate(Peer *p);

// snapshot.c
void snapshot_load(void);
bool on_snapshot(const Msg *m, Buf body);
void *snapshot_loop(void *);

// peer.c
bool call(Peer *p, Msg *m, Buf body);
void *peer_loop(void *peer);
void *serve_peer(void *fd);

// request.c
void commit_to(u64 index);
int execute(Buf command, Buf *result);

#endif
