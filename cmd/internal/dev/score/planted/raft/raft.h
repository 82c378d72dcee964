// A replicated key-value store built on Raft, with mistakes that can be switched on.
//
// A node has a thread for each connection and each peer, one for elections and one for snapshots.
// The mutex r.mu guards all shared state. Callers hold it, unless a function's comment says
// otherwise or the function belongs to buf.c or net.c.
#ifndef RAFT_H
#define RAFT_H

#define _GNU_SOURCE
#include <errno.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

typedef uint64_t u64;

enum { MAX_NODES = 9, MAX_BODY = 256 << 20, REQUEST_MS = 1000, CALL_MS = 1500 };

// Bug is a planted mistake. The names are in main.c.
typedef enum {
	NONE, VOTE_NOT_SAVED, VOTE_IGNORES_INDEX, COMMIT_PAST_MATCH, TRUNCATE_IN_MEMORY,
	READ_OLD_ACK, LEASE_WALL_CLOCK, FORWARD_RETRY, SNAPSHOT_MERGE, SNAPSHOT_RACE,
	FOLLOWER_NO_SYNC, TORN_TAIL, SYNC_ERROR_IGNORED, BUGS
} Bug;

// Buf is a growable byte string. A Buf with a cap of 0 borrows its bytes.
typedef struct { char *p; size_t len, cap; } Buf;

// Entry is a log entry, with its offset in the log file. An empty command does nothing.
typedef struct { u64 term, offset; Buf command; } Entry;

// Msg is the header of a message between nodes. Requests are VOTE, APND, SNAP and FRWD.
typedef struct {
	char type[8];
	u64 from, term;
	u64 index, log_term; // a position in the sender's log
	u64 commit;
	u64 ok; // in the response to FRWD, an HTTP status
	u64 len, body_sum, sum;
} Msg;

// Peer is what a node knows about another.
typedef struct {
	struct sockaddr_in addr;
	int fd;
	u64 asked;       // the last term in which it responded to a request for its vote
	u64 next, match; // the next entry to send, and the last that it is known to have
	bool probing;    // whether the point at which the logs agree is still unknown
	u64 due;         // when the next heartbeat is due
	u64 round;       // the last round of reads that it confirmed
	u64 lease;       // when the last request that it acknowledged was sent, by the wall clock
} Peer;

// Raft is the state of a node. Nodes are numbered from 1, and times are in milliseconds.
typedef struct {
	Bug bug;
	u64 id, nodes, heartbeat, election, snapshot_every, batch;

	pthread_mutex_t mu;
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

// buf.c
void put(Buf *b, const void *p, size_t n);
void put_u64(Buf *b, u64 v);
void put_bytes(Buf *b, Buf v);
u64 take_u64(Buf *b);
Buf take_bytes(Buf *b);
Buf borrow(Buf b);
bool equal(Buf a, Buf b);
void release(Buf *b);
u64 checksum(const void *p, size_t n);

// thread.c
_Noreturn void die(const char *what);
u64 clock_ms(clockid_t clock);
u64 now(void);
void lock(void);
void unlock(void);
bool wait_until(pthread_cond_t *c, u64 deadline);
void sleep_ms(u64 ms);
bool spawn(void *(*f)(void *), void *arg);

// net.c
int dial(const struct sockaddr_in *addr);
void hang_up(int *fd);
void serve(int port, void *(*handler)(void *));
bool send_all(int fd, Buf b);
bool receive_all(int fd, Buf *b, size_t n);
bool send_msg(int fd, Msg m, Buf body);
bool receive_msg(int fd, Msg *m, Buf *body);

// file.c
void put_record(Buf *b, Buf payload);
bool take_record(Buf *b, Buf *payload);
Buf read_file(const char *name);
void write_all(int fd, Buf b);
void write_file(const char *name, Buf b);
void rename_file(const char *from, const char *to);
void sync_dir(void);

// log.c
Entry *entry(u64 index);
u64 term_at(u64 index);
void log_append(u64 term, Buf command);
void log_sync(void);
void log_truncate(u64 index);
void log_compact(u64 index, u64 term);
void log_load(void);

// kv.c
enum { GET = 1, PUT, DELETE, CAS, CREATE, ADD, LIST };
int kv_apply(Buf command, Buf *result);
u64 kv_hash(void);
Buf kv_dump(void);
void kv_clear(void);
void kv_restore(Buf dump);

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
typedef struct { int fd; u64 node; } Link; // a connection for forwarded requests
void commit_to(u64 index);
int execute(Buf command, Buf *result);
int submit(Link *link, Buf command, Buf *result);

// http.c
void *serve_client(void *fd);

#endif
