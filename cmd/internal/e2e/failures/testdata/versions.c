// A store of one node, and its client: "store DIRECTORY" serves, and "store" relays the client
// protocol to $ADDRESS. The store keeps its writes in the file LOG. If it finds the file EARLIER of
// an older version, it reads that first.
#include <arpa/inet.h>
#include <fcntl.h>
#include <pthread.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int log_file;

// apply performs a request, and returns the value of its key.
static const char *apply(const char *request) {
  char key[64], value[64];
  int fields = sscanf(request, "{\"f\":\"%*[^\"]\",\"key\":\"%63[^\"]\",\"value\":%63[^}]", key, value);
  if (fields < 1) return "null";
  ENTRY *entry = hsearch((ENTRY){strdup(key), "null"}, ENTER);
  if (fields == 2 && strstr(request, "\"write\"")) entry->data = strdup(value);
  return entry->data;
}

static void load(const char *name) {
  char line[256];
  FILE *f = fopen(name, "r");
  while (f && fgets(line, sizeof line, f)) apply(line);
}

static void *serve(void *connection) {
  int fd = (int)(long)connection;
  char line[256];
  FILE *f = fdopen(fd, "r");
  while (fgets(line, sizeof line, f)) {
    pthread_mutex_lock(&lock);
    if (strstr(line, "\"write\"") && (dprintf(log_file, "%s", line) < 0 || fsync(log_file))) _exit(1);
    dprintf(fd, "{\"type\":\"ok\",\"value\":%s}\n", apply(line));
    pthread_mutex_unlock(&lock);
  }
  fclose(f);
  return NULL;
}

static int relay(struct sockaddr_in at) {
  char line[256];
  inet_aton(strtok(getenv("ADDRESS"), ":"), &at.sin_addr);
  while (fgets(line, sizeof line, stdin)) {
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    FILE *f = fdopen(fd, "r");
    if (connect(fd, (struct sockaddr *)&at, sizeof at)) puts("{\"type\":\"fail\",\"error\":\"refused\"}");
    else if (send(fd, line, strlen(line), MSG_NOSIGNAL) > 0 && fgets(line, sizeof line, f)) fputs(line, stdout);
    else puts("{\"type\":\"info\",\"error\":\"closed\"}");
    fflush(stdout);
    fclose(f);
  }
  return 0;
}

int main(int argc, char **argv) {
  struct sockaddr_in at = {AF_INET, htons(7000)};
  if (argc < 2) return relay(at);
  if (chdir(argv[1]) || !hcreate(1 << 16)) return 1;
  load(EARLIER);
  load(LOG);
  log_file = open(LOG, O_WRONLY | O_CREAT | O_APPEND, 0644);
  int listener = socket(AF_INET, SOCK_STREAM, 0), on = 1;
  setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (fsync(open(".", O_RDONLY)) || bind(listener, (struct sockaddr *)&at, sizeof at) || listen(listener, 64)) return 1;
  for (pthread_t thread;; pthread_detach(thread)) pthread_create(&thread, NULL, serve, (void *)(long)accept(listener, NULL, NULL));
}
