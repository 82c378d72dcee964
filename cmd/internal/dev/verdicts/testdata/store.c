// An HTTP store with one file for each key. It is correct unless NO_SYNC or CRASH is defined.
#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void flush(int file) {
#ifndef NO_SYNC
  if (fsync(file)) exit(1);
#endif
  close(file);
}

static void put(const char *key, const char *value) {
#ifdef CRASH
  static int writes;
  if (++writes == 3) abort();
#endif
  int file = open(".new", O_WRONLY | O_CREAT | O_TRUNC, 0644);
  if (write(file, value, strlen(value)) != strlen(value)) exit(1);
  flush(file);
  if (rename(".new", key)) exit(1);
  flush(open(".", O_RDONLY));
}

static void serve(int client) {
  char request[4096] = "", response[512], key[100] = "", value[100] = "";
  for (int have = 0, n; !strstr(request, "\r\n\r\n"); have += n)
    if ((n = read(client, request + have, sizeof request - 1 - have)) <= 0) return;
  int status = 200;
  if (sscanf(request, "PUT /%99[^/]/%99s", key, value) == 2) {
    put(key, value);
  } else {
    sscanf(request, "GET /%99[^ ]", key);
    int file = open(key, O_RDONLY);
    if (read(file, value, sizeof value - 1) < 0) status = 404;
    close(file);
  }
  int n = sprintf(response, "HTTP/1.0 %d X\r\nContent-Length: %zu\r\n\r\n%s", status, strlen(value), value);
  send(client, response, n, MSG_NOSIGNAL);
}

int main(int argc, char **argv) {
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(8080)};
  int server = socket(AF_INET, SOCK_STREAM, 0);
  setsockopt(server, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
  if (chdir(argv[1]) || bind(server, (void *)&address, sizeof address) || listen(server, 99)) return 1;
  for (;;) {
    int client = accept(server, 0, 0);
    serve(client);
    close(client);
  }
}
