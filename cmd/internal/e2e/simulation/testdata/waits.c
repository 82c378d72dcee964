// Waits in the way that its first argument names. With a second argument, the wait never ends.
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static sem_t request, response;
static volatile int ready, broken;

static void *serve(void *arg) {
  while (!sem_wait(&request) && !broken) usleep(1000), sem_post(&response);
  return arg;
}

static void *prepare(void *arg) {
  sleep(12);
  ready = !broken;
  return arg;
}

static void ring(int signal) { sem_post(&response); }

int main(int argc, char **argv) {
  pthread_t thread;
  broken = argc > 2;
  sem_init(&request, 0, 0), sem_init(&response, 0, 0);
  if (!strcmp(argv[1], "requests")) { // they take under 2 s without delays
    pthread_create(&thread, 0, serve, 0);
    for (int i = 0; i < 1700; i++) sem_post(&request), sem_wait(&response);
  } else if (!strcmp(argv[1], "spin")) {
    pthread_create(&thread, 0, prepare, 0);
    while (!ready) __builtin_ia32_pause();
  } else {
    timer_t timer;
    signal(SIGALRM, ring), timer_create(CLOCK_MONOTONIC, 0, &timer);
    timer_settime(timer, 0, &(struct itimerspec){.it_value.tv_sec = broken ? 0 : 3}, 0);
    while (sem_wait(&response)) continue;
  }
}
