// A server whose fifth request overwrites a pointer, which its twentieth then follows. With a second
// argument, it deadlocks there instead.
#include <arpa/inet.h>
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static long total;
static struct {
  long recent[4], *sum;
} state = {.sum = &total};

static void remember(int request) {
  if (request <= 4) state.recent[request] = request;
}

static void report(void) { dprintf(2, "reporting\n"), ++*state.sum; }

static void *tidy(void *unused) {
  for (;;) {
    usleep(300000);
    pthread_mutex_lock(&lock);
    pthread_mutex_unlock(&lock);
  }
}

int main(int argc, char **argv) {
  struct sockaddr_in at = {AF_INET, htons(8080)};
  int listener = socket(AF_INET, SOCK_STREAM, 0), on = 1;
  pthread_t thread;
  setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (bind(listener, (struct sockaddr *)&at, sizeof at) || listen(listener, 64) || pthread_create(&thread, NULL, tidy, NULL)) return 1;
  for (int request = 0;; request++) {
    char text[4096];
    int connection = accept(listener, NULL, NULL);
    if (read(connection, text, sizeof text) > 0) dprintf(connection, "HTTP/1.1 404 Not Found\r\nConnection: close\r\n\r\n");
    close(connection);
    remember(request);
    if (request >= 19 && argc > 1) pthread_mutex_lock(&lock);
    else if (request == 19) report();
  }
}
