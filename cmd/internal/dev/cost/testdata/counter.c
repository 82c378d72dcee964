// Two threads count down under a lock.
#include <pthread.h>

static pthread_mutex_t guard = PTHREAD_MUTEX_INITIALIZER;
static int left = 32;

static void *take(void *result) {
  for (int turn = 0; turn < 16; turn++) {
    pthread_mutex_lock(&guard);
    left--;
    pthread_mutex_unlock(&guard);
  }
  return result;
}

int main(void) {
  pthread_t other;
  pthread_create(&other, 0, take, 0);
  take(0);
  pthread_join(other, 0);
  return left;
}
