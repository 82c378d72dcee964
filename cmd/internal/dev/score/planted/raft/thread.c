// Threads, the lock and clocks.
#include "base.h"

pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

// die logs errno and exits. A node cannot continue once its disk has failed.
void die(const char *what) {
	fprintf(stderr, "exiting: %s: %s\n", what, strerror(errno));
	_exit(1);
}

u64 clock_ms(clockid_t clock) {
	struct timespec t;
	clock_gettime(clock, &t);
	return t.tv_sec * 1000ull + t.tv_nsec / 1000000;
}

u64 now(void) { return clock_ms(CLOCK_MONOTONIC); }

void lock(void) { pthread_mutex_lock(&mutex); }

void unlock(void) { pthread_mutex_unlock(&mutex); }

// wait_until waits for c, and reports whether it was signalled before the deadline.
bool wait_until(pthread_cond_t *c, u64 deadline) {
	struct timespec t = {deadline / 1000, deadline % 1000 * 1000000};
	return pthread_cond_clockwait(c, &mutex, CLOCK_MONOTONIC, &t) == 0;
}

// sleep_ms releases the lock for the given time.
void sleep_ms(u64 ms) {
	unlock();
	usleep(ms * 1000);
	lock();
}

// spawn runs f in a detached thread, and reports whether it could. It needs no lock.
bool spawn(void *(*f)(void *), void *arg) {
	pthread_t t;
	if ((errno = pthread_create(&t, NULL, f, arg))) return false;
	pthread_detach(t);
	return true;
}
