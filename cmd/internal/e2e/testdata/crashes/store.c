// A key-value store with four storage engines, and optional crash-consistency mistakes.
//
//	store DIR ENGINE MISTAKE[+MISTAKE]...
//
// It serves GET, PUT and DELETE over HTTP, and exits at the first I/O error. With the mistake
// "none", every engine is correct on ext4.
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <search.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

static const char *mistake;
static int makes(const char *name) { return strstr(mistake, name) != NULL; }

static void fail(const char *what, const char *why) {
	fprintf(stderr, "cannot continue: %s: %s\n", what, why);
	while (makes("hang-on-error")) pause();
	exit(1);
}

static long check(long result, const char *what) {
	if (result < 0) fail(what, strerror(errno));
	return result;
}

// The data in memory. A deleted key has no value.

typedef struct { char *key, *value; int slot; } pair;
static pair *pairs[1 << 20];
static int count;
static void *tree;

static int by_key(const void *a, const void *b) { return strcmp(((pair *)a)->key, ((pair *)b)->key); }

static pair *lookup(char *key) {
	pair wanted = {key}, **found = tfind(&wanted, &tree, by_key);
	if (found) return *found;
	pair *p = pairs[count++] = malloc(sizeof *p);
	*p = (pair){strdup(key), NULL, -1};
	tsearch(p, &tree, by_key);
	return p;
}

// Files and records.

typedef struct { char *data; size_t size; } bytes;
typedef struct { uint32_t sum, key, value, deleted; } header;
static int dir;

static uint32_t hash(const char *data, size_t size) {
	uint32_t sum = 5381;
	while (size--) sum = sum * 33 + (uint8_t)*data++;
	return sum;
}

static void append(bytes *b, const void *data, size_t size) {
	b->data = realloc(b->data, b->size + size + 1);
	memcpy(b->data + b->size, data, size);
	b->data[b->size += size] = 0;
}

static void encode(bytes *b, const pair *p) {
	size_t start = b->size;
	header h = {0, strlen(p->key), p->value ? strlen(p->value) : 0, !p->value};
	append(b, &h, sizeof h);
	append(b, p->key, h.key);
	append(b, p->value ? p->value : "", h.value);
	h.sum = hash(b->data + start + sizeof h.sum, b->size - start - sizeof h.sum);
	memcpy(b->data + start, &h, sizeof h);
}

static bytes encode_all(void) {
	bytes b = {0};
	for (int i = 0; i < count; i++)
		if (pairs[i]->value) encode(&b, pairs[i]);
	return b;
}

// decode applies one record, and returns its size, or 0 if it is not intact.
static size_t decode(const char *data, size_t left, pair **applied) {
	header h;
	if (left < sizeof h) return 0;
	memcpy(&h, data, sizeof h);
	size_t size = sizeof h + (size_t)h.key + h.value;
	if (h.key == 0 || size > left) return 0;
	if (h.sum != hash(data + sizeof h.sum, size - sizeof h.sum) && !makes("no-checksum")) return 0;
	char *key = strndup(data + sizeof h, h.key);
	pair *p = *applied = lookup(key);
	free(key);
	free(p->value);
	p->value = h.deleted ? NULL : strndup(data + sizeof h + h.key, h.value);
	return size;
}

// decode_all applies records up to the first that is not intact, and returns its offset.
static size_t decode_all(bytes b, size_t at) {
	pair *p;
	for (size_t size; at < b.size && (size = decode(b.data + at, b.size - at, &p));) at += size;
	return at;
}

static char *named(const char *kind, int number) {
	static char name[32];
	sprintf(name, "%s-%d", kind, number);
	return name;
}

static int exists(const char *name) { return access(name, F_OK) == 0; }
static int open_file(const char *name, int flags) { return check(open(name, O_RDWR | flags, 0644), name); }

static bytes read_file(const char *name) {
	struct stat st;
	int fd = open_file(name, 0);
	check(fstat(fd, &st), name);
	bytes b = {calloc(1, st.st_size + 1), st.st_size};
	if (read(fd, b.data, b.size) != st.st_size) fail(name, "short read");
	close(fd);
	return b;
}

static void write_at(int fd, const void *data, size_t size, size_t offset) {
	for (size_t done = 0; done < size;) {
		done += check(pwrite(fd, (char *)data + done, size - done, offset + done), "write");
		if (makes("short-write")) return;
	}
}

static void flush(int fd) {
	int result = fsync(fd);
	if (result < 0 && makes("retry-fsync")) result = fsync(fd);
	if (!makes("ignore-fsync-error")) check(result, "fsync");
}

static void replace(const char *name, bytes b) {
	int fd = open_file("next.tmp", O_CREAT | (makes("exclusive-temporary") ? O_EXCL : O_TRUNC));
	write_at(fd, b.data, b.size, 0);
	if (!makes("rename-first")) flush(fd);
	check(rename("next.tmp", name), "rename");
	if (makes("rename-first")) flush(fd);
	close(fd);
	flush(dir);
}

// The file that the engines append to.
static int tail = -1, records;
static size_t tail_size;

static void append_record(const pair *p) {
	bytes b = {0};
	encode(&b, p);
	if (makes("sync-first")) flush(tail);
	write_at(tail, b.data, b.size, tail_size);
	if (!makes("sync-first") && !makes("one-sync")) flush(tail);
	tail_size += b.size;
	records++;
	free(b.data);
}

// resume continues a log. It writes the records again, since a failed fsync may have dropped them.
static void resume(const char *name, size_t start) {
	bytes b = read_file(name);
	if (tail >= 0) close(tail);
	tail = open_file(name, 0);
	tail_size = decode_all(b, start);
	if (makes("keep-torn-tail")) tail_size = b.size;
	if (tail_size < b.size) check(ftruncate(tail, tail_size), "truncate");
	write_at(tail, b.data, tail_size, 0);
	flush(tail);
	free(b.data);
}

// The engine "log": CURRENT names a table and the log that follows it.

static const char magic[8] = "logfile";
static int generation;

static void roll(void) {
	int old = generation++, table = open_file(named("table", generation), O_CREAT | O_TRUNC);
	bytes all = encode_all();
	write_at(table, all.data, all.size, 0);
	free(all.data);
	if (!makes("late-table-sync")) flush(table);
	if (tail >= 0) close(tail);
	if (old && makes("empty-log-first")) check(truncate(named("log", old), sizeof magic), "truncate");
	tail = open_file(named("log", generation), O_CREAT | O_TRUNC);
	write_at(tail, magic, tail_size = sizeof magic, 0);
	flush(tail);
	flush(dir);
	char text[16];
	bytes current = {text, sprintf(text, "%d\n", generation)};
	if (makes("pointer-in-place")) {
		int fd = open_file("CURRENT", O_CREAT | O_TRUNC);
		write_at(fd, current.data, current.size, 0);
		flush(fd);
		close(fd);
	} else {
		replace("CURRENT", current);
	}
	if (old) unlink(named("log", old)), unlink(named("table", old));
	if (makes("late-table-sync")) flush(table);
	close(table);
	records = 0;
}

static void require_magic(const char *name) {
	bytes b = read_file(name);
	if (b.size < sizeof magic || memcmp(b.data, magic, sizeof magic)) fail(name, "not a log");
	free(b.data);
}

static void log_open(void) {
	if (makes("marker-first") ? mkdir("initialized", 0755) == 0 : !exists("CURRENT")) return roll();
	if (sscanf(read_file("CURRENT").data, "%d", &generation) != 1) fail("CURRENT", "corrupt");
	bytes table = read_file(named("table", generation));
	if (decode_all(table, 0) != table.size) fail("table", "corrupt");
	require_magic(named("log", generation));
	if (makes("empty-log-fatal") && exists(named("log", generation + 1))) require_magic(named("log", generation + 1));
	resume(named("log", generation), sizeof magic);
}

// log_close leaves an empty log, so that the next start is quick.
static void log_close(void) {
	if (makes("hasty-shutdown")) check(ftruncate(tail, sizeof magic), "truncate");
	roll();
}

static void log_store(pair *p, const pair *old) {
	append_record(p);
	if (records >= 150) roll();
}

// The engine "segments": numbered logs, which are merged into one from time to time.

static int oldest, newest;

static void begin_segment(void) {
	if (tail >= 0) close(tail);
	tail = open_file(named("segment", ++newest), O_CREAT | O_TRUNC);
	flush(dir);
	records = tail_size = 0;
}

static void segments_open(void) {
	DIR *d = opendir(".");
	struct dirent *e;
	for (int n; (e = readdir(d));) {
		if (sscanf(e->d_name, "segment-%d", &n) != 1) continue;
		if (n > newest) newest = n;
		if (n < oldest || !oldest) oldest = n;
	}
	for (int n = oldest; n && n < newest; n++)
		if (exists(named("segment", n))) decode_all(read_file(named("segment", n)), 0);
	if (newest) return resume(named("segment", newest), 0);
	oldest = 1;
	begin_segment();
}

static void segments_store(pair *p, const pair *old) {
	append_record(p);
	if (records < 50) return;
	if (newest - oldest >= 3) { // the merged segment has no deletions, so the oldest must go first
		bytes all = encode_all();
		replace(named("segment", ++newest), all);
		free(all.data);
		for (int i = 0; i < newest - oldest; i++) {
			char *name = named("segment", makes("newest-first") ? newest - 1 - i : oldest + i);
			if (exists(name)) check(unlink(name), name);
		}
		oldest = newest;
	}
	begin_segment();
}

// The engine "slots": each key has a slot, which is overwritten under a rollback journal.

enum { SLOT = 1 << 17 };
static int db, journal, slots;

static void clear_journal(void) {
	check(ftruncate(journal, 0), "truncate");
	flush(journal);
}

static void slots_open(void) {
	static char slot[SLOT];
	uint32_t head[2]; // of the journal: a checksum and the slot
	db = open_file("slots", O_CREAT), journal = open_file("journal", O_CREAT);
	flush(dir);
	bytes undo = read_file("journal");
	if (undo.size > sizeof head && (memcpy(head, undo.data, sizeof head), head[0] == hash(undo.data + 4, undo.size - 4))) {
		write_at(db, undo.data + sizeof head, undo.size - sizeof head, (size_t)head[1] * SLOT);
		flush(db);
	}
	clear_journal();
	pair *p;
	for (long size; (size = check(pread(db, slot, SLOT, (size_t)slots * SLOT), "read")); p->slot = slots++)
		if (!decode(slot, size, &p)) fail("slots", "corrupt");
}

static void slots_store(pair *p, const pair *old) {
	if (p->slot < 0) p->slot = slots++;
	uint32_t head[2] = {0, p->slot};
	bytes undo = {0}, b = {0};
	append(&undo, head, sizeof head);
	encode(&undo, old);
	head[0] = hash(undo.data + 4, undo.size - 4);
	memcpy(undo.data, head, sizeof head);
	write_at(journal, undo.data, undo.size, 0);
	if (!makes("unsynced-journal")) flush(journal);
	encode(&b, p);
	write_at(db, b.data, b.size, (size_t)p->slot * SLOT);
	flush(db);
	clear_journal();
	free(undo.data), free(b.data);
}

// The engine "header": the first page of the file says where its records end.

enum { PAGE = 4096 };

static void write_header(void) {
	write_at(tail, &tail_size, sizeof tail_size, 0);
	flush(tail);
}

static void header_open(void) {
	static char page[PAGE];
	if (!exists("data")) replace("data", (bytes){page, PAGE});
	bytes b = read_file("data");
	if (b.size < PAGE) fail("data", "corrupt");
	memcpy(&tail_size, b.data, sizeof tail_size);
	if (!tail_size) tail_size = PAGE;
	if (tail_size > b.size || decode_all((bytes){b.data, tail_size}, PAGE) != tail_size) fail("data", "corrupt");
	tail = open_file("data", 0);
	write_header();
}

static void header_store(pair *p, const pair *old) {
	append_record(p);
	write_header();
}

static const struct engine {
	const char *name;
	void (*open)(void);
	void (*store)(pair *p, const pair *old);
	void (*close)(void); // optional
} engines[] = {
	{"log", log_open, log_store, log_close},
	{"segments", segments_open, segments_store},
	{"slots", slots_open, slots_store},
	{"header", header_open, header_store},
}, *engine;

// The server.

// respond serves a request, if it is complete.
static void respond(int fd, bytes *request) {
	char method[8], key[64], *body = strstr(request->data, "\r\n\r\n"), *length = strcasestr(request->data, "content-length:");
	if (!body || (length && strlen(body + 4) < (size_t)atoi(strchr(length, ':') + 1))) return;
	if (sscanf(request->data, "%7s /%63s", method, key) != 2) fail("request", "malformed");
	pair *p = lookup(key), old = *p;
	int reads = strcmp(method, "GET") == 0;
	if (!reads) {
		p->value = strcmp(method, "PUT") == 0 ? strdup(body + 4) : NULL;
		engine->store(p, &old);
		free(old.value);
	}
	char *response;
	const char *value = reads && p->value ? p->value : "";
	int size = asprintf(&response, "HTTP/1.1 %s\r\nContent-Length: %zu\r\n\r\n%s", reads && !p->value ? "404 Not Found" : "200 OK", strlen(value), value);
	send(fd, response, size, MSG_NOSIGNAL);
	free(response);
	request->size = 0;
}

static volatile sig_atomic_t stopping;
static void stop(int signal) { stopping = 1; }

int main(int argc, char **argv) {
	enum { CLIENTS = 512 };
	static struct pollfd fds[CLIENTS];
	static bytes requests[CLIENTS];
	static char chunk[1 << 16];
	for (size_t i = 0; argc == 4 && i < sizeof engines / sizeof *engines; i++)
		if (strcmp(argv[2], engines[i].name) == 0) engine = &engines[i];
	if (!engine) fail("usage", "store DIR ENGINE MISTAKE");
	mistake = argv[3];
	check(chdir(argv[1]), argv[1]);
	dir = check(open(".", O_RDONLY), "open");
	flush(dir); // an earlier process may have been killed after a rename
	engine->open();

	int on = 1, used = 1;
	struct sockaddr_in address = {AF_INET, htons(8080)};
	fds[0] = (struct pollfd){check(socket(AF_INET, SOCK_STREAM, 0), "socket"), POLLIN};
	setsockopt(fds[0].fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
	check(bind(fds[0].fd, (struct sockaddr *)&address, sizeof address), "bind");
	check(listen(fds[0].fd, CLIENTS), "listen");
	sigset_t term, others;
	sigemptyset(&term), sigaddset(&term, SIGTERM), sigprocmask(SIG_BLOCK, &term, &others);
	signal(SIGTERM, stop);
	while (!stopping) {
		if (ppoll(fds, used, NULL, &others) < 0) continue;
		for (int i = used - 1; i > 0; i--) {
			long size = fds[i].revents ? read(fds[i].fd, chunk, sizeof chunk) : 0;
			if (size > 0) {
				append(&requests[i], chunk, size);
				respond(fds[i].fd, &requests[i]);
			} else if (fds[i].revents) {
				close(fds[i].fd);
				free(requests[i].data);
				fds[i] = fds[--used], requests[i] = requests[used];
			}
		}
		if (fds[0].revents && used < CLIENTS) {
			requests[used] = (bytes){0};
			fds[used++] = (struct pollfd){accept(fds[0].fd, NULL, NULL), POLLIN};
		}
	}
	if (engine->close) engine->close();
}
