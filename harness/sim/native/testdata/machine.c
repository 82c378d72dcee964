// Prints what a program can learn about its kernel and processor without a file.
#define _GNU_SOURCE
#include <cpuid.h>
#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#define MiB (1L << 20)

extern char _end[], **environ;
char large[3 * MiB] = {1}; // some kernels align a file of this size
static char altstack[65536] __attribute__((aligned(64)));

static void handler(int sig, siginfo_t *info, void *context) {
	printf("signal %d at %ld\n", info->si_signo, (char *)context - altstack);
}

static const char *result(long r) { return r < 0 ? strerrorname_np(errno) : "ok"; }

static char *map(long size, int flags, int fd) { return mmap(0, size, PROT_READ, MAP_PRIVATE | flags, fd, 0); }

int main(int argc, char **argv) {
	char **past = environ;
	while (*past++) {}
	unsigned long *vector = (unsigned long *)past, shown[64] = {0};
	long size = read(open("/proc/self/auxv", O_RDONLY), shown, sizeof shown);
	printf("vector");
	for (int i = 0; vector[i]; i += 2) printf(" %lu", vector[i]);
	printf("\nthe same in /proc: %d; from prctl: %s\n", size > 0 && !memcmp(shown, vector, size), result(prctl(0x41555856, shown, sizeof shown, 0, 0)));
	printf("signal stack %lu, more features %lu\n", getauxval(51), getauxval(AT_HWCAP2));

	unsigned a, b, c, d;
	__cpuid_count(7, 0, a, b, c, d);
	printf("later features %x", b & ~0x128 | c | d);
	__cpuid_count(0xd, 0, a, b, c, d);
	__asm__("xgetbv" : "=a"(a), "=d"(d) : "c"(0));
	printf(", later registers %x, state %u\n", a & ~7, b);

	sigaltstack(&(stack_t){.ss_sp = altstack, .ss_size = sizeof altstack}, 0);
	sigaction(SIGUSR1, &(struct sigaction){.sa_sigaction = handler, .sa_flags = SA_SIGINFO | SA_ONSTACK}, 0);
	raise(SIGUSR1);

	char *first = map(3 * MiB, MAP_ANONYMOUS, -1), *file = map(3 * MiB, 0, open(argv[0], O_RDONLY));
	char *small = map(3 * MiB / 2, MAP_ANONYMOUS, -1), *grown = mremap(small, 3 * MiB / 2, 3 * MiB, MREMAP_MAYMOVE);
	printf("mappings %ld %ld %ld\n", (first - file) / 4096, (file - small) / 4096, (small - grown) / 4096);
	if (argc > 1) { // it is static and position-independent
		unsigned long end = ((unsigned long)_end + 4095) & ~4095UL, start = getauxval(AT_PHDR) & ~4095UL;
		printf("end %lx, gap %lu, heap %lx\n", end, start - (unsigned long)first - 3 * MiB, (unsigned long)sbrk(0) >> 24);
	}

	struct rlimit tasks, locked;
	getrlimit(RLIMIT_NPROC, &tasks), getrlimit(RLIMIT_MEMLOCK, &locked);
	printf("limits %lu %lu\n", tasks.rlim_cur, locked.rlim_max);
	printf("getxattrat %s", result(syscall(464, 0, 0, 0, 0, 0)));
	printf(", guard pages %s\n", result(madvise(first, 4096, 102)));
}
