// Runs beside a store. After a second it has a segfault, which it handles as its argument says.
#include <setjmp.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

static char *how, *volatile page, stack[1 << 16];
static sigjmp_buf safe;

static void handle(int signal) {
  if (!strcmp(how, "exit")) exit(1);
  if (!strcmp(how, "abort")) abort();
  if (!strcmp(how, "kill")) raise(SIGKILL);
  if (!strcmp(how, "jump")) siglongjmp(safe, 1);
  mprotect(page, 1, PROT_WRITE);
}

void touch(void) { *page = 1; }

int main(int argc, char **argv) {
  how = argv[1], page = mmap(0, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  sigaltstack(&(stack_t){.ss_sp = stack, .ss_size = sizeof stack}, 0);
  sigaction(SIGSEGV, &(struct sigaction){.sa_handler = handle, .sa_flags = MASKING | SA_ONSTACK}, 0);
  sleep(1);
  if (!sigsetjmp(safe, 1)) touch();
  return 1;
}
