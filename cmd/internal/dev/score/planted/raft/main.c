// The command line, and the start of a node.
#include "raft.h"

#include <arpa/inet.h>

enum { CLIENT_PORT = 8080, PEER_PORT = 9000 };

Raft r = {
	.heartbeat = 75, .election = 400, .snapshot_every = 1000, .batch = 64,
	.work = PTHREAD_COND_INITIALIZER,
	.progress = PTHREAD_COND_INITIALIZER, .grown = PTHREAD_COND_INITIALIZER,
};

static const char *const bug_names[BUGS] = {
	[NONE] = "none",
	[VOTE_NOT_SAVED] = "vote-not-saved",
	[VOTE_IGNORES_INDEX] = "vote-ignores-index",
	[COMMIT_PAST_MATCH] = "commit-past-match",
	[TRUNCATE_IN_MEMORY] = "truncate-in-memory",
	[READ_OLD_ACK] = "read-old-ack",
	[LEASE_WALL_CLOCK] = "lease-wall-clock",
	[FORWARD_RETRY] = "forward-retry",
	[SNAPSHOT_MERGE] = "snapshot-merge",
	[SNAPSHOT_RACE] = "snapshot-race",
	[FOLLOWER_NO_SYNC] = "follower-no-sync",
	[TORN_TAIL] = "torn-tail",
	[SYNC_ERROR_IGNORED] = "sync-error-ignored",
	[OLD_TERM_COMMIT] = "old-term-commit",
	[LATE_VOTE] = "late-vote",
	[INSTALL_LEAVES_LOG] = "install-leaves-log",
	[INSTALL_RACE] = "install-race",
	[PAUSED_FOLLOWER] = "paused-follower",
};

u64 node_id(void) { return r.id; }

Status node_status(void) { return (Status){r.leader, r.term, r.applied}; }

static _Noreturn void usage(void) {
	fputs("usage: planted-raft -i ID -p IP,IP,... -d DIR [-b BUG] [-h HEARTBEAT_MS]\n"
	      "                    [-e ELECTION_MS] [-s SNAPSHOT_ENTRIES] [-n BATCH_ENTRIES]\n", stderr);
	exit(2);
}

static u64 parse_number(const char *s) {
	if (atoi(s) <= 0) usage();
	return atoi(s);
}

static Bug parse_bug(const char *name) {
	for (Bug b = NONE; b < BUGS; b++)
		if (!strcmp(name, bug_names[b])) return b;
	fprintf(stderr, "unknown bug %s\n", name);
	exit(2);
}

static void parse_peers(char *list) {
	for (char *ip; (ip = strsep(&list, ","));) {
		if (r.nodes == MAX_NODES) usage();
		Peer *p = &r.peers[++r.nodes];
		*p = (Peer){.addr = {.sin_family = AF_INET, .sin_port = htons(PEER_PORT)}, .fd = -1};
		if (!inet_aton(ip, &p->addr.sin_addr)) usage();
	}
}

static void *serve_peers(void *unused) {
	serve(PEER_PORT, serve_peer);
	return unused;
}

int main(int argc, char **argv) {
	const char *dir = NULL;
	for (int c; (c = getopt(argc, argv, "i:p:d:b:h:e:s:n:")) != -1;) {
		switch (c) {
		case 'i': r.id = parse_number(optarg); break;
		case 'p': parse_peers(optarg); break;
		case 'd': dir = optarg; break;
		case 'b': r.bug = parse_bug(optarg); break;
		case 'h': r.heartbeat = parse_number(optarg); break;
		case 'e': r.election = parse_number(optarg); break;
		case 's': r.snapshot_every = parse_number(optarg); break;
		case 'n': r.batch = parse_number(optarg); break;
		default: usage();
		}
	}
	if (!dir || !r.id || r.id > r.nodes) usage();
	if (chdir(dir)) die(dir);
	unsigned seed;
	if (getentropy(&seed, sizeof seed)) die("getentropy");
	srandom(seed);

	sync_dir(); // The last process may have been killed just after a rename.
	state_load();
	snapshot_load();
	log_load();
	fprintf(stderr, "starting in term %lu, with a snapshot at %lu and entries to %lu\n", r.term,
	        r.base, r.last);

	bool ok = spawn(election_loop, NULL) && spawn(snapshot_loop, NULL) && spawn(serve_peers, NULL);
	for (u64 i = 1; ok && i <= r.nodes; i++)
		if (i != r.id) ok = spawn(peer_loop, &r.peers[i]);
	if (!ok) die("start thread");
	serve(CLIENT_PORT, serve_client);
}
