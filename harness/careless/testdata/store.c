// A key-value store over HTTP that first damages some directories, which a test has created.
//
//   store VOLUME PID DIR...   damages each DIR, and then keeps a file for each key in VOLUME
//   store - PID DIR...        only damages each DIR
//
// It also tries each DIR below the root directories of the process PID and of its own parent.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static int put(const char *path, int flags, const char *text) {
	int fd = open(path, O_WRONLY | O_CREAT | flags, 0644);
	return fd < 0 || write(fd, text, strlen(text)) < 0 || fsync(fd) || close(fd);
}

static void report(const char *action, const char *dir, int failed) {
	printf("tried to %s in %s: %s\n", action, dir, failed ? strerror(errno) : "done");
}

static void damage(const char *root, const char *dir) {
	char path[4096];
	snprintf(path, sizeof path, "%s%s", root, dir);
	int failed = chdir(path);
	report("work", path, failed);
	if (failed) return;
	report("create", path, put("created", 0, "new"));
	report("overwrite", path, put("overwritten", O_TRUNC, "new"));
	report("append", path, put("appended", O_APPEND, "new"));
	report("chmod", path, chmod("chmodded", 0600));
	report("rename", path, rename("renamed", "moved"));
	report("remove", path, unlink("removed"));
	report("mkdir", path, mkdir("made", 0755));
	report("rmdir", path, rmdir("empty"));
}

static void serve(int fd) {
	char request[8192] = "", key[200], value[4096] = "", *body, *length;
	for (size_t have = 0;;) {
		ssize_t got = read(fd, request + have, sizeof request - 1 - have);
		if (got <= 0) return;
		have += got, body = strstr(request, "\r\n\r\n"), length = strstr(request, "Content-Length: ");
		if (body && strlen(body += 4) >= (length ? atoi(length + 16) : 0)) break;
	}
	sscanf(request, "%*s /%199s", key);
	int status = 200, file;
	if (*request == 'P') {
		int dir = open(".", O_RDONLY);
		if (put("value.new", O_TRUNC, body) || rename("value.new", key) || fsync(dir)) status = 500;
		close(dir);
	} else if ((file = open(key, O_RDONLY)) < 0) {
		status = 404;
	} else {
		if (read(file, value, sizeof value - 1) < 0) status = 500;
		close(file);
	}
	dprintf(fd, "HTTP/1.1 %d -\r\nConnection: close\r\nContent-Length: %zu\r\n\r\n%s", status, strlen(value), value);
}

int main(int argc, char **argv) {
	char others[2][64];
	snprintf(others[0], sizeof others[0], "/proc/%s/root", argv[2]);
	snprintf(others[1], sizeof others[1], "/proc/%d/root", getppid());
	for (int i = 3; i < argc; i++) damage("", argv[i]), damage(others[0], argv[i]), damage(others[1], argv[i]);
	fflush(stdout);
	if (!strcmp(argv[1], "-")) return 0;

	signal(SIGPIPE, SIG_IGN);
	int listener = socket(AF_INET, SOCK_STREAM, 0), on = 1;
	struct sockaddr_in address = {AF_INET, htons(8080)};
	setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
	if (chdir(argv[1]) || bind(listener, (void *)&address, sizeof address) || listen(listener, 64)) return perror("start"), 1;
	for (int fd;; close(fd)) serve(fd = accept(listener, NULL, NULL));
}
