// TCP connections, and the framing of messages.
#include "base.h"

#include <netinet/tcp.h>
#include <stddef.h>
#include <sys/socket.h>

static void enable(int fd, int level, int option) {
	setsockopt(fd, level, option, &(int){1}, sizeof(int));
}

// dial returns a connection whose calls time out, or -1.
int dial(const struct sockaddr_in *addr) {
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	if (fd < 0) return -1;
	struct timeval t = {CALL_MS / 1000, CALL_MS % 1000 * 1000};
	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &t, sizeof t);
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &t, sizeof t);
	enable(fd, IPPROTO_TCP, TCP_NODELAY);
	if (connect(fd, (const struct sockaddr *)addr, sizeof *addr) < 0) hang_up(&fd);
	return fd;
}

void hang_up(int *fd) {
	if (*fd >= 0) close(*fd);
	*fd = -1;
}

// serve runs handler in a new thread for each connection to the port. It never returns.
void serve(int port, void *(*handler)(void *)) {
	struct sockaddr_in addr = {.sin_family = AF_INET, .sin_port = htons(port)};
	int listener = socket(AF_INET, SOCK_STREAM, 0);
	enable(listener, SOL_SOCKET, SO_REUSEADDR);
	if (bind(listener, (struct sockaddr *)&addr, sizeof addr) || listen(listener, 128))
		die("listen");
	for (;;) {
		int fd = accept(listener, NULL, NULL);
		if (fd < 0) {
			usleep(50000); // Descriptors may have run out.
			continue;
		}
		enable(fd, IPPROTO_TCP, TCP_NODELAY);
		enable(fd, SOL_SOCKET, SO_KEEPALIVE);
		if (!spawn(handler, (void *)(intptr_t)fd)) close(fd);
	}
}

bool send_all(int fd, Buf b) {
	for (size_t done = 0; done < b.len;) {
		ssize_t n = send(fd, b.p + done, b.len - done, MSG_NOSIGNAL);
		if (n < 0 && errno != EINTR) return false;
		if (n > 0) done += n;
	}
	return true;
}

// receive_all appends exactly n bytes to b.
bool receive_all(int fd, Buf *b, size_t n) {
	char chunk[16384];
	while (n) {
		ssize_t got = recv(fd, chunk, n < sizeof chunk ? n : sizeof chunk, 0);
		if (got < 0 && errno == EINTR) continue;
		if (got <= 0) return false;
		put(b, chunk, got);
		n -= got;
	}
	return true;
}

bool send_msg(int fd, Msg m, Buf body) {
	m.from = node_id();
	m.len = body.len;
	m.body_sum = checksum(body.p, body.len);
	m.sum = checksum(&m, offsetof(Msg, sum));
	Buf b = {0};
	put(&b, &m, sizeof m);
	put(&b, body.p, body.len);
	bool ok = send_all(fd, b);
	release(&b);
	return ok;
}

// receive_msg replaces m and body with the next message. It fails if that is damaged.
bool receive_msg(int fd, Msg *m, Buf *body) {
	body->len = 0;
	if (!receive_all(fd, body, sizeof *m)) return false;
	memcpy(m, body->p, sizeof *m);
	body->len = 0;
	return m->sum == checksum(m, offsetof(Msg, sum)) && m->len <= MAX_BODY &&
	       receive_all(fd, body, m->len) && m->body_sum == checksum(body->p, body->len);
}
