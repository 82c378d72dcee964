// A store that hangs in its second start, in the way that its second argument names. It keeps a file
// for each key, in the directory that the first one names.
#include <fcntl.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static void hang(const char *how) {
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	while (strcmp(how, "deadlock") == 0)
		pthread_mutex_lock(&lock);
	for (;;)
		;
}

// serve handles a request, and waits until all of it has arrived.
static void serve(int client) {
	char request[1024] = "", key[64] = "", value[64] = "", *body;
	for (int size = 0; !(body = strstr(request, "\r\n\r\n")) || (request[0] == 'P' && !body[4]);) {
		int n = read(client, request + size, sizeof request - size - 1);
		if (n <= 0)
			return;
		size += n;
	}
	sscanf(request, "%*s /%63s", key);
	int file = open(key, O_RDWR | O_CREAT, 0600);
	if (request[0] == 'P')
		pwrite(file, strncpy(value, body + 4, sizeof value - 1), sizeof value, 0);
	else
		pread(file, value, sizeof value, 0);
	close(file);
	dprintf(client, "HTTP/1.1 %s\r\nConnection: close\r\n\r\n%s", value[0] ? "200 OK" : "404 Not Found", value);
}

int main(int argc, char **argv) {
	if (argc != 3 || chdir(argv[1]) != 0)
		return 1;
	int starts = open("starts", O_WRONLY | O_CREAT | O_APPEND, 0600);
	if (write(starts, "+", 1) == 1 && lseek(starts, 0, SEEK_CUR) == 2)
		hang(argv[2]);
	struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(8080)};
	int listener = socket(AF_INET, SOCK_STREAM, 0), yes = 1;
	setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
	if (bind(listener, (struct sockaddr *)&address, sizeof address) != 0 || listen(listener, 16) != 0)
		return 1;
	for (int client; (client = accept(listener, NULL, NULL)) >= 0; close(client))
		serve(client);
	return 1;
}
