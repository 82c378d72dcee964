// A key-value store on port 8080 with a log, and the mistake that its second argument names:
//
//	unsynced  it does not sync the log
//	branch    now and then, it takes a branch that drops a write
//	data      now and then, it drops a write without any branch of its own
#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { maxKeys = 1024 };

typedef struct { char key[64], value[64]; } Entry;

static Entry entries[maxKeys + 1]; // nothing reads the last
static const char *mistake;
static int logFile;

static int indexOf(const char *key) {
	int i = 0;
	while (i < maxKeys - 1 && entries[i].key[0] && strcmp(entries[i].key, key)) i++;
	return i;
}

static int unlucky(const Entry *e, const char *name) {
	struct timespec now;
	clock_gettime(CLOCK_MONOTONIC, &now);
	return (strcmp(mistake, name) == 0) & (e->key[1] == 'd') & (now.tv_nsec / 1000 % 5 == 0); // the workload's keys
}

static void append(const Entry *e) {
	if (write(logFile, e, sizeof *e) != sizeof *e) _exit(1);
	if (strcmp(mistake, "unsynced") && fsync(logFile)) _exit(1);
}

static void put(const Entry *e) {
	int places[] = {indexOf(e->key), maxKeys};
	if (unlucky(e, "branch")) places[0] = maxKeys;
	entries[places[unlucky(e, "data")]] = *e;
	append(e);
}

int main(int argc, char **argv) {
	if (argc < 3 || chdir(argv[1])) return 1;
	mistake = argv[2];
	logFile = open("log", O_RDWR | O_CREAT | O_APPEND, 0600);
	fsync(open(".", O_RDONLY));
	for (Entry e; read(logFile, &e, sizeof e) == sizeof e;) entries[indexOf(e.key)] = e;
	int listener = socket(AF_INET, SOCK_STREAM, 0);
	setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
	struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(8080)};
	if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 64)) return 1;
	for (;;) {
		char request[1024] = "", method[8], *body;
		Entry e = {0};
		int client = accept(listener, 0, 0);
		if (read(client, request, sizeof request - 1) > 0 && sscanf(request, "%7s %63s", method, e.key) == 2 && (body = strstr(request, "\r\n\r\n"))) {
			snprintf(e.value, sizeof e.value, "%s", body + 4);
			if (!strcmp(method, "PUT")) put(&e);
			const char *value = entries[indexOf(e.key)].value;
			dprintf(client, "HTTP/1.0 %d \r\n\r\n%s", 404 - 204 * ((*value != 0) | (*method == 'P')), value);
		}
		close(client);
	}
}
