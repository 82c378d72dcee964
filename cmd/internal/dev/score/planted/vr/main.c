// The command line, and the start of a node.
#include "vr.h"

#include <arpa/inet.h>

enum { CLIENT_PORT = 8080, PEER_PORT = 9000 };

Replica r = {
	.heartbeat = 75, .timeout = 500, .batch = 64, .view = 1, .normal = 1,
	.work = PTHREAD_COND_INITIALIZER, .progress = PTHREAD_COND_INITIALIZER,
};

static const char *const bug_names[BUGS] = {
	[NONE] = "none",
	[LATE_PREPARE] = "late-prepare",
	[PARTIAL_START] = "partial-start",
	[STALE_SOURCE] = "stale-source",
	[VIEW_BEFORE_LOG] = "view-before-log",
};

u64 node_id(void) { return r.id; }

Status node_status(void) { return (Status){r.normal == r.view ? primary() : 0, r.view, r.commit}; }

static _Noreturn void usage(void) {
	fputs("usage: planted-vr -i ID -p IP,IP,... -d DIR [-b BUG] [-h HEARTBEAT_MS]\n"
	      "                  [-t TIMEOUT_MS] [-n BATCH_ENTRIES]\n", stderr);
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
	for (int c; (c = getopt(argc, argv, "i:p:d:b:h:t:n:")) != -1;) {
		switch (c) {
		case 'i': r.id = parse_number(optarg); break;
		case 'p': parse_peers(optarg); break;
		case 'd': dir = optarg; break;
		case 'b': r.bug = parse_bug(optarg); break;
		case 'h': r.heartbeat = parse_number(optarg); break;
		case 't': r.timeout = parse_number(optarg); break;
		case 'n': r.batch = parse_number(optarg); break;
		default: usage();
		}
	}
	if (!dir || !r.id || r.id > r.nodes) usage();
	if (chdir(dir)) die(dir);

	journal_load();
	reset_peers();
	reset_timer();
	fprintf(stderr, "starting in view %lu, with entries to %lu\n", r.view, r.last);

	bool ok = spawn(serve_peers, NULL);
	for (u64 i = 1; ok && i <= r.nodes; i++)
		if (i != r.id) ok = spawn(peer_loop, &r.peers[i]);
	if (!ok) die("start thread");
	serve(CLIENT_PORT, serve_client);
}
