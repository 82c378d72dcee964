// A store in memory, with a thread for each connection and one that applies the writes.
// Usage: store MISTAKE, which is one of these:
//
//   none
//   gap         a compare-and-swap releases the lock between its check and its write
//   late-apply  a write is acknowledged before it has been applied
//   unlocked    a compare-and-swap takes no lock
//   spin        no mistake, but it waits for a thread in a loop that counts, at its start
#define _GNU_SOURCE
#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { KEYS = 4096, QUEUE = 1024, SHORT = 32, REQUEST = 4096, TIDY_EVERY = 80 };

struct pair { char key[SHORT], value[SHORT]; };

static const char *mistake;
static struct pair table[KEYS], queue[QUEUE];
static unsigned long queued, applied, tidied;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t work = PTHREAD_COND_INITIALIZER, done = PTHREAD_COND_INITIALIZER;
static volatile unsigned long gate, spins;

static int has(const char *name) { return strcmp(mistake, name) == 0; }

static char *value_of(const char *key) {
	struct pair *p = table;
	while (p->key[0] && strcmp(p->key, key)) p++;
	strcpy(p->key, key);
	return p->value;
}

// tidy stands for periodic work.
static void tidy(void) { tidied++; }

// recover_table never runs, since the store has no files.
void recover_table(FILE *from) {
	for (struct pair p; fscanf(from, "%31s %31s", p.key, p.value) == 2;) {
		fprintf(stderr, "recovering %s, after %lu writes and %lu rounds of tidying\n", p.key, applied, tidied);
		if (strlen(value_of(p.key)) > 0) fprintf(stderr, "%s had the value %s, and now has %s\n", p.key, value_of(p.key), p.value);
		strcpy(value_of(p.key), p.value);
	}
	if (ferror(from)) fprintf(stderr, "%s: recovered %lu of %lu writes before an error\n", mistake, applied, queued);
}

static void *apply(void *unused) {
	pthread_mutex_lock(&mutex);
	for (;;) {
		while (applied == queued) pthread_cond_wait(&work, &mutex);
		struct pair *p = &queue[applied++ % QUEUE];
		strcpy(value_of(p->key), p->value);
		if (applied % TIDY_EVERY == 0) tidy();
		pthread_cond_broadcast(&done);
	}
	return unused;
}

static int get(const char *key, char *value) {
	pthread_mutex_lock(&mutex);
	strcpy(value, value_of(key));
	pthread_mutex_unlock(&mutex);
	return value[0] ? 200 : 404;
}

static int put(const char *key, const char *value) {
	pthread_mutex_lock(&mutex);
	unsigned long mine = queued++;
	strcpy(queue[mine % QUEUE].key, key);
	strcpy(queue[mine % QUEUE].value, value);
	pthread_cond_signal(&work);
	while (applied <= mine && !has("late-apply")) pthread_cond_wait(&done, &mutex);
	pthread_mutex_unlock(&mutex);
	return 200;
}

static int swap(const char *key, const char *old, const char *value) {
	if (!has("unlocked")) pthread_mutex_lock(&mutex);
	char *now = value_of(key);
	int same = strcmp(now, old) == 0;
	if (has("gap")) {
		pthread_mutex_unlock(&mutex);
		pthread_mutex_lock(&mutex);
	}
	if (same) strcpy(now, value);
	if (!has("unlocked")) pthread_mutex_unlock(&mutex);
	return same ? 200 : 412;
}

static void *open_gate(void *unused) {
	usleep(1000);
	gate = 1;
	return unused;
}

// serve assumes that a request arrives in one piece, or as its head and its body.
static void *serve(void *connection) {
	int fd = (long)connection;
	char in[REQUEST], out[REQUEST];
	for (ssize_t have = 0, n; (n = read(fd, in + have, sizeof in - 1 - have)) > 0;) {
		in[have += n] = 0;
		char *body = strstr(in, "\r\n\r\n"), key[SHORT] = "", first[SHORT] = "", second[SHORT] = "", value[SHORT] = "";
		if (!body || (in[0] == 'P' && !body[4])) continue;
		sscanf(in, "%*s /%31[^ ]", key);
		sscanf(body, "%31s %31s", first, second);
		int status = in[0] == 'G' ? get(key, value) : in[1] == 'U' ? put(key, first) : swap(key, first, second);
		send(fd, out, sprintf(out, "HTTP/1.1 %d X\r\nContent-Length: %zu\r\n\r\n%s", status, strlen(value), value), MSG_NOSIGNAL);
		have = 0;
	}
	close(fd);
	return NULL;
}

int main(int argc, char **argv) {
	pthread_t thread;
	mistake = argv[argc - 1];
	if (has("spin")) {
		pthread_create(&thread, NULL, open_gate, NULL);
		while (!gate) spins++;
		fprintf(stderr, "waited for %lu iterations\n", spins);
	}
	int on = 1, listener = socket(AF_INET, SOCK_STREAM, 0);
	struct sockaddr_in address = {AF_INET, htons(8080)};
	setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
	if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 128)) return perror("listen"), 1;
	pthread_create(&thread, NULL, apply, NULL);
	for (;;) {
		long fd = accept(listener, NULL, NULL);
		if (fd >= 0 && pthread_create(&thread, NULL, serve, (void *)fd) == 0) pthread_detach(thread);
	}
}
