// A key-value store on port 8080 that keeps its values only in memory.
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { maxKeys = 4096 };

static struct { char key[64], value[64]; } entries[maxKeys];

static char *valueOf(const char *key) {
	int i = 0;
	while (i < maxKeys - 1 && entries[i].key[0] && strcmp(entries[i].key, key)) i++;
	strcpy(entries[i].key, key);
	return entries[i].value;
}

int main(void) {
	int listener = socket(AF_INET, SOCK_STREAM, 0);
	setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
	struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(8080)};
	if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 64)) return 1;
	for (;;) {
		char request[1024] = "", method[8], key[64], *body;
		int client = accept(listener, 0, 0);
		if (read(client, request, sizeof request - 1) > 0 && sscanf(request, "%7s %63s", method, key) == 2 && (body = strstr(request, "\r\n\r\n"))) {
			char *value = valueOf(key);
			if (!strcmp(method, "PUT")) snprintf(value, 64, "%s", body + 4);
			dprintf(client, "HTTP/1.0 %s\r\n\r\n%s", *value ? "200 OK" : "404 Not Found", value);
		}
		close(client);
	}
}
