// A store with a journal and a checkpoint, for the tests of fixes. Each connection has a thread. In
// a cluster, the first node has the data, and the others forward their requests to it.
//
// It is correct, unless it is built with -DCHANGES='"..."'. That lists bugs and attempts to fix
// them, separated by spaces. fixes_test.go says which attempts are right.
//
// usage: store DIRECTORY INDEX PEERS
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#ifndef CHANGES
#define CHANGES ""
#endif
#define has(change) (strstr(" " CHANGES " ", " " change " ") != NULL)

#define JOURNAL (has("other-names") ? "wal" : "journal")
#define CHECKPOINT (has("other-names") ? "image" : "checkpoint")
#define DRAFT (has("other-names") ? "image.part" : "checkpoint.new")
#define BACKUP "checkpoint.old"

enum { BUCKETS = 1024, MAX_MESSAGE = 1 << 17, PORT = 8080 };

struct entry {
	struct entry *next;
	char *key, *value;
};

// A record is a header, a key and a value. One with an empty key ends a checkpoint.
struct header {
	uint32_t key_size, value_size, hash;
};

static struct entry *table[BUCKETS];
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static int directory, journal, appended, checkpoints, forwards;
static struct sockaddr_in primary;

static void check(int ok, const char *what) {
	if (!ok) {
		fprintf(stderr, "cannot %s: %s\n", what, strerror(errno));
		_exit(1);
	}
}

static uint32_t hash(uint32_t h, const char *s) {
	for (; *s; s++)
		h = (h ^ (unsigned char)*s) * 16777619;
	return h;
}

static struct entry **slot(const char *key) {
	struct entry **e = &table[hash(1, key) % BUCKETS];
	while (*e && strcmp((*e)->key, key) != 0)
		e = &(*e)->next;
	return e;
}

static void erase(const char *key) {
	struct entry **e = slot(key), *old = *e;
	if (old) {
		*e = old->next;
		free(old->key);
		free(old->value);
		free(old);
	}
}

// insert takes over the value.
static void insert(const char *key, char *value) {
	erase(key);
	struct entry *e = malloc(sizeof *e);
	*e = (struct entry){NULL, strdup(key), value};
	*slot(key) = e;
}

// encode adds a record to a buffer.
static void encode(char **buffer, size_t *size, const char *key, const char *value) {
	struct header h = {strlen(key), strlen(value), hash(hash(1, key), value)};
	*buffer = realloc(*buffer, *size + sizeof h + h.key_size + h.value_size);
	char *end = mempcpy(mempcpy(mempcpy(*buffer + *size, &h, sizeof h), key, h.key_size), value, h.value_size);
	*size = end - *buffer;
}

// load applies the intact records of a file, and returns their size. It sets *ended if the last
// one ends a checkpoint.
static off_t load(int fd, int *ended) {
	off_t size = lseek(fd, 0, SEEK_END), at = 0;
	char *data = malloc(size + 1);
	check(pread(fd, data, size, 0) == size, "read a file");
	for (struct header h; at + (off_t)sizeof h <= size;) {
		memcpy(&h, data + at, sizeof h);
		off_t next = at + sizeof h + h.key_size + h.value_size;
		if (next > size)
			break;
		char *key = strndup(data + at + sizeof h, h.key_size);
		char *value = strndup(data + next - h.value_size, h.value_size);
		if (hash(hash(1, key), value) != h.hash)
			break;
		if (!(*ended = h.key_size == 0))
			insert(key, value);
		free(key);
		at = next;
	}
	free(data);
	return at;
}

static void sync_directory(void) { check(fsync(directory) == 0, "sync the directory"); }

static void open_journal(void) {
	journal = open(JOURNAL, O_RDWR | O_CREAT | O_APPEND | (has("dsync-journal") ? O_DSYNC : 0), 0600);
	check(journal >= 0, "open the journal");
}

static void recover(void) {
	int ended = 0, fd = open(CHECKPOINT, O_RDONLY);
	if (fd < 0 && has("read-backup"))
		fd = open(BACKUP, O_RDONLY);
	if (fd >= 0) {
		load(fd, &ended);
		errno = EBADMSG;
		check(ended || has("ignore-damage"), "load the checkpoint");
		close(fd);
	}
	open_journal();
	check(ftruncate(journal, load(journal, &ended)) == 0 && fsync(journal) == 0, "repair the journal");
	sync_directory();
}

static void replace_journal(void) {
	close(journal);
	check(unlink(JOURNAL) == 0, "delete the journal");
	if (has("sync-before-create"))
		sync_directory();
	open_journal();
	appended = 0;
	if (has("sync-after-create") || !has("unsynced-name"))
		sync_directory();
}

static void checkpoint(void) {
	char *data = NULL;
	size_t size = 0;
	for (int i = 0; i < BUCKETS; i++)
		for (struct entry *e = table[i]; e; e = e->next)
			encode(&data, &size, e->key, e->value);
	encode(&data, &size, "", "");
	int fd = open(DRAFT, O_WRONLY | O_CREAT | O_TRUNC | (has("sync-on-write") ? O_SYNC : 0), 0600);
	check(fd >= 0 && write(fd, data, size) == (ssize_t)size, "write the checkpoint");
	free(data);
	checkpoints++;
	if (!has("unsynced-checkpoint") || has("sync-before-rename") || (has("sync-most") && checkpoints % 3 != 0))
		check(fsync(fd) == 0, "sync the checkpoint");
	if (has("keep-backup"))
		rename(CHECKPOINT, BACKUP);
	else if (has("delete-first") && !has("only-rename") && (!has("delete-seldom") || checkpoints % 40 == 0))
		unlink(CHECKPOINT);
	check(rename(DRAFT, CHECKPOINT) == 0, "rename the checkpoint");
	if (has("sync-after-rename"))
		check(fsync(fd) == 0, "sync the checkpoint");
	close(fd);
	sync_directory();
	replace_journal();
}

// write_record returns whether the store believes that the journal has the record.
static int write_record(const char *data, ssize_t size) {
	off_t end = has("undo-write") ? lseek(journal, 0, SEEK_END) : 0;
	ssize_t written = write(journal, data, size);
	if (written != size && has("undo-write")) {
		check(ftruncate(journal, end) == 0, "repair the journal");
		return 0;
	}
	if (written != size && has("write-again")) {
		written = written < 0 ? 0 : written;
		written += write(journal, data + written, size - written);
	}
	if (has("check-sign"))
		check(written >= 0, "write the journal");
	if (has("check-size") || !has("ignored-error"))
		check(written == size, "write the journal");
	return 1;
}

static void sync_journal(void) { check(fdatasync(journal) == 0, "sync the journal"); }

static int append(const char *key, const char *value) {
	char *data = NULL;
	size_t size = 0;
	if (appended >= (has("seldom") ? 2000 : has("less-often") ? 150 : 20))
		checkpoint();
	encode(&data, &size, key, value);
	int ok = write_record(data, size);
	free(data);
	appended++;
	if (!has("unsynced-journal") || has("sync-each") || (has("sync-in-fours") && appended % 4 == 0))
		sync_journal();
	if ((has("sync-with-first") && appended == 1) || (has("sync-with-second") && appended == 2))
		sync_directory();
	return ok;
}

__attribute__((noinline)) static void replace(const char *key, const char *value) {
	erase(key);
	pthread_mutex_unlock(&mutex);
	char *copy = strdup(value);
	pthread_mutex_lock(&mutex);
	insert(key, copy);
}

__attribute__((noinline)) static int put(const char *key, const char *value) {
	if (has("refuse"))
		return 503;
	char *copy = has("copy-first") ? strdup(value) : NULL;
	pthread_mutex_lock(&mutex);
	int ok = append(key, value);
	if (ok && has("in-helper")) {
		replace(key, value);
	} else if (ok) {
		int unlocks = has("gap") && !has("keep-lock");
		erase(key);
		if (unlocks)
			pthread_mutex_unlock(&mutex);
		copy = copy ? copy : strdup(value);
		if (unlocks)
			pthread_mutex_lock(&mutex);
		insert(key, copy);
	}
	pthread_mutex_unlock(&mutex);
	return ok ? 200 : 503;
}

__attribute__((noinline)) static int get(const char *key, char **value) {
	pthread_mutex_lock(&mutex);
	struct entry *e = *slot(key);
	*value = e ? strdup(e->value) : NULL;
	pthread_mutex_unlock(&mutex);
	return e ? 200 : 404;
}

// receive reads an HTTP message into a buffer, and returns its body, or NULL.
static char *receive(int fd, char *buffer) {
	for (ssize_t size = 0, n; (n = read(fd, buffer + size, MAX_MESSAGE - 1 - size)) > 0;) {
		buffer[size += n] = 0;
		char *body = strstr(buffer, "\r\n\r\n"), *length = strcasestr(buffer, "content-length:");
		if (body && buffer + size - body - 4 >= (length && length < body ? atoi(length + 15) : 0))
			return body + 4;
	}
	return NULL;
}

static void respond(int fd, int status, const char *body) {
	char *text;
	int size = asprintf(&text, "HTTP/1.1 %d Status\r\nContent-Length: %zu\r\n\r\n%s", status, strlen(body), body);
	send(fd, text, size, 0);
	free(text);
}

// connect_primary returns a connection, or -1 if the primary has not accepted one in time.
static int connect_primary(void) {
	struct timeval limit = {0, has("wait-longer") ? 600000 : 30000};
	for (int tries = has("try-again") ? 10 : 1; tries > 0 || has("try-for-ever"); tries--) {
		int fd = socket(AF_INET, SOCK_STREAM, 0);
		setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
		if (connect(fd, (struct sockaddr *)&primary, sizeof primary) == 0)
			return fd;
		close(fd);
		usleep(5000);
	}
	return -1;
}

static void forward(int client, char *buffer) {
	int fd = connect_primary();
	if (fd < 0) {
		respond(client, *buffer == 'P' && has("assumed-write") && !has("report-timeout") ? 200 : 503, "");
		return;
	}
	send(fd, buffer, strlen(buffer), 0);
	if (receive(fd, buffer))
		send(client, buffer, strlen(buffer), 0);
	else
		respond(client, 503, "");
	close(fd);
}

static void *serve(void *connection) {
	int fd = (intptr_t)connection;
	char *buffer = malloc(MAX_MESSAGE), *body, key[256];
	while ((body = receive(fd, buffer)) && sscanf(buffer, "%*s /%255s", key) == 1) {
		char *value = NULL;
		if (forwards) {
			forward(fd, buffer);
			continue;
		}
		int status = *buffer == 'P' ? put(key, body) : get(key, &value);
		respond(fd, status, value ? value : "");
		free(value);
		if (*buffer == 'P' && has("sync-after-response")) {
			pthread_mutex_lock(&mutex);
			sync_journal();
			pthread_mutex_unlock(&mutex);
		}
	}
	free(buffer);
	close(fd);
	return NULL;
}

int main(int argc, char **argv) {
	signal(SIGPIPE, SIG_IGN);
	check(argc == 4 && chdir(argv[1]) == 0 && (directory = open(".", O_RDONLY)) >= 0, "open the directory");
	primary = (struct sockaddr_in){AF_INET, htons(PORT), {inet_addr(strtok(argv[3], ":"))}};
	if (!(forwards = atoi(argv[2]) > 1))
		recover();
	struct sockaddr_in own = {AF_INET, htons(PORT)};
	int listener = socket(AF_INET, SOCK_STREAM, 0), yes = 1;
	setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
	check(bind(listener, (struct sockaddr *)&own, sizeof own) == 0 && listen(listener, 64) == 0, "listen");
	for (;;) {
		pthread_t thread;
		intptr_t fd = accept(listener, NULL, NULL);
		if (fd >= 0 && pthread_create(&thread, NULL, serve, (void *)fd) == 0)
			pthread_detach(thread);
	}
}
