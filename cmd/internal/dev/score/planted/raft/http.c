// The HTTP API:
//
//	GET, PUT, DELETE /kv/KEY   a PUT may have If-Match: VALUE or If-None-Match: *
//	GET, POST /set/KEY         lists a set, or adds an element
//	GET /status                the leader, the term, the applied index and a hash of the data
//
// Status 503 means that a request had no effect, and 504 that its outcome is unknown.
#include "base.h"

#include <sys/socket.h>

enum { MAX_HEAD = 65536 };

// header returns the value of a header, or a Buf without bytes if the request has none.
static Buf header(const char *head, const char *name) {
	char prefix[32];
	int n = snprintf(prefix, sizeof prefix, "\r\n%s: ", name);
	char *p = strcasestr(head, prefix);
	return p ? (Buf){p + n, strcspn(p + n, "\r"), 0} : (Buf){0};
}

// read_request reads a request into in, and returns its body. Clients must not pipeline requests.
static bool read_request(int fd, Buf *in, Buf *body) {
	char chunk[4096], *end = NULL;
	for (in->len = 0; !end; end = strstr(in->p, "\r\n\r\n")) {
		ssize_t n = recv(fd, chunk, sizeof chunk, 0);
		if (n <= 0 || in->len > MAX_HEAD) return false;
		put(in, chunk, n);
	}
	end[2] = 0;
	Buf length = header(in->p, "Content-Length");
	size_t head = end + 4 - in->p, n = length.p ? strtoull(length.p, NULL, 10) : 0;
	if (n > MAX_BODY / 16 || in->len > head + n) return false;
	if (!receive_all(fd, in, head + n - in->len)) return false;
	*body = (Buf){in->p + head, n, 0};
	return true;
}

static int report_status(Buf *result) {
	char json[160], leader[24] = "";
	lock();
	Status s = node_status();
	if (s.leader) snprintf(leader, sizeof leader, "n%lu", s.leader);
	snprintf(json, sizeof json, "{\"leader\":\"%s\",\"term\":%lu,\"applied\":%lu,\"hash\":\"%lx\"}",
	         leader, s.term, s.applied, kv_hash());
	unlock();
	put(result, json, strlen(json));
	return 200;
}

static bool starts(const char *s, const char *prefix) { return !strncmp(s, prefix, strlen(prefix)); }

// operation returns what a request asks for, or 0.
static u64 operation(const char *head) {
	if (starts(head, "GET /kv/")) return GET;
	if (starts(head, "DELETE /kv/")) return DELETE;
	if (starts(head, "GET /set/")) return LIST;
	if (starts(head, "POST /set/")) return ADD;
	if (!starts(head, "PUT /kv/")) return 0;
	return header(head, "If-Match").p ? CAS : header(head, "If-None-Match").p ? CREATE : PUT;
}

static int route(Link *link, const char *head, Buf body, Buf *result) {
	if (starts(head, "GET /status ")) return report_status(result);
	u64 op = operation(head);
	if (!op) return 400;
	char *path = strchr(head, '/');
	Buf command = {0};
	put_u64(&command, op);
	put_bytes(&command, (Buf){path, strcspn(path, " "), 0});
	put_bytes(&command, body);
	put_bytes(&command, header(head, "If-Match"));
	int status = submit(link, borrow(command), result);
	release(&command);
	return status;
}

// serve_client is the thread that responds to the requests on one connection.
void *serve_client(void *arg) {
	int fd = (intptr_t)arg;
	Link link = {.fd = -1};
	Buf in = {0}, out = {0}, result = {0}, body;
	for (; read_request(fd, &in, &body); out.len = result.len = 0) {
		int status = route(&link, in.p, body, &result);
		char head[96];
		put(&out, head, snprintf(head, sizeof head, "HTTP/1.1 %d \r\nContent-Length: %zu\r\n\r\n",
		                         status, result.len));
		put(&out, result.p, result.len);
		if (!send_all(fd, out)) break;
	}
	release(&in);
	release(&out);
	release(&result);
	hang_up(&link.fd);
	close(fd);
	return NULL;
}
