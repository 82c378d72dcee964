// A key-value store on port 8080 with a primary and a standby, which keep their values in memory.
// Further nodes refuse all requests. The standby takes over once, when it has not heard from the
// primary for some seconds. The primary either waits for it to execute each request, or only sends
// it a copy.
//
// Usage: standby INDEX IPS SECONDS waits|copies
#include <arpa/inet.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { maxKeys = 8192, primary = 1, standby = 2 };

static struct { char key[64], value[64]; } entries[maxKeys];

// A message is a request, or its response. A heartbeat has no key.
struct message { int id, writes, refused; char key[64], value[64]; };

static int leader = primary, peers;

static double now(void) {
	struct timespec t;
	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec + t.tv_nsec / 1e9;
}

static void execute(struct message *m) {
	int i = 0;
	while (i < maxKeys - 1 && entries[i].key[0] && strcmp(entries[i].key, m->key)) i++;
	strcpy(entries[i].key, m->key);
	if (m->writes) strcpy(entries[i].value, m->value);
	strcpy(m->value, entries[i].value);
}

// await replaces a request with the standby's response, and reports whether that has executed it.
static int await(struct message *m) {
	struct message got;
	while (poll(&(struct pollfd){peers, POLLIN}, 1, 100) > 0 && recv(peers, &got, sizeof got, 0) > 0) {
		if (got.id == m->id) return *m = got, !got.refused;
	}
	return 0;
}

int main(int argc, char **argv) {
	int self = atoi(argv[1]), waits = !strcmp(argv[4], "waits"), ids = 0, listener = socket(AF_INET, SOCK_STREAM, 0);
	struct sockaddr_in own = {.sin_family = AF_INET, .sin_port = htons(8080)}, other = own;
	char *first = strtok(argv[2], ","), *second = strtok(0, ",");
	inet_pton(AF_INET, self == primary ? second : first, &other.sin_addr);
	peers = socket(AF_INET, SOCK_DGRAM, 0);
	setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
	if (bind(listener, (void *)&own, sizeof own) || listen(listener, 64) || bind(peers, (void *)&own, sizeof own)) return 1;
	for (double heard = now(), sent = 0;;) {
		struct pollfd ready[] = {{listener, POLLIN}, {peers, POLLIN}};
		struct message m = {.id = ++ids};
		poll(ready, 2, 500);
		if (self == standby && now() - heard > atof(argv[3])) leader = standby;
		if (self == primary && now() - sent > 0.4) sent = now(), sendto(peers, &(struct message){0}, sizeof m, 0, (void *)&other, sizeof other);
		if (ready[1].revents && recv(peers, &m, sizeof m, 0) > 0) {
			if (self == primary && m.refused) leader = standby;
			if (self == standby) {
				heard = now(), m.refused = leader == standby;
				if (!m.refused && m.key[0]) execute(&m);
				sendto(peers, &m, sizeof m, 0, (void *)&other, sizeof other);
			}
			continue;
		}
		if (!ready[0].revents) continue;
		char request[1024] = "", method[8], *body;
		int client = accept(listener, 0, 0), status = 200;
		if (read(client, request, sizeof request - 1) > 0 && sscanf(request, "%7s %63s", method, m.key) == 2 && (body = strstr(request, "\r\n\r\n"))) {
			m.writes = !strcmp(method, "PUT");
			snprintf(m.value, sizeof m.value, "%s", body + 4);
			if (!strcmp(m.key, "/status")) {
				sprintf(m.value, "{\"leader\":\"n%d\",\"term\":%d}", leader, leader);
			} else if (self != leader) {
				status = 421;
			} else {
				if (self == primary) sendto(peers, &m, sizeof m, 0, (void *)&other, sizeof other);
				if (self == standby || !waits) execute(&m);
				else if (!await(&m)) status = 504;
			}
			dprintf(client, "HTTP/1.0 %d \r\n\r\n%s", status == 200 && !m.value[0] ? 404 : status, status == 200 ? m.value : "");
		}
		close(client);
	}
}
