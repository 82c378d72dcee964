// Threads pass a token around a ring. No schedule can make this fail or hang.
#include <pthread.h>
#include <semaphore.h>
#include <unistd.h>

static sem_t semaphores[THREADS];
static int pipes[THREADS][2];
static long passes;

#if defined(USE_SEMAPHORE)
static void take(long i) { sem_wait(&semaphores[i]); }
static void give(long i) { sem_post(&semaphores[i]); }
#elif defined(USE_PIPE)
static void take(long i) { read(pipes[i][0], &(char){0}, 1); }
static void give(long i) { write(pipes[i][1], "", 1); }
#else
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static long holder = -1;

static void take(long i) {
  pthread_mutex_lock(&lock);
  while (holder != i) pthread_cond_wait(&changed, &lock);
  pthread_mutex_unlock(&lock);
}

static void give(long i) {
  pthread_mutex_lock(&lock);
  holder = i;
  pthread_cond_broadcast(&changed);
  pthread_mutex_unlock(&lock);
}
#endif

static void *member(void *number) {
  for (int round = 0; round < ROUNDS; round++) {
    take((long)number);
    passes++;
    usleep(PAUSE);
    give(((long)number + 1) % THREADS);
  }
  return 0;
}

int main(void) {
  pthread_t threads[THREADS];
  for (long i = 0; i < THREADS; i++) {
    sem_init(&semaphores[i], 0, 0);
    pipe(pipes[i]);
    pthread_create(&threads[i], 0, member, (void *)i);
  }
  give(0);
  for (int i = 0; i < THREADS; i++) pthread_join(threads[i], 0);
  return passes != THREADS * ROUNDS;
}
