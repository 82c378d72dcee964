// keep replaces the file "value" with each of its arguments in turn, and prints each once it is
// stored. With SAFE defined, it survives power failures. With CARELESS, it ignores a failed write.
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

int main(int argc, char **argv) {
  for (int i = 1; i < argc; i++) {
    int fd = open("value.new", O_WRONLY | O_CREAT | O_TRUNC, 0644), n = strlen(argv[i]);
    if (fd < 0) return 1;
#ifdef CARELESS
    (void)!write(fd, argv[i], n);
#else
    if (write(fd, argv[i], n) != n) return 1;
#endif
#ifdef SAFE
    if (fsync(fd) || rename("value.new", "value") || fsync(open(".", O_RDONLY))) return 1;
#else
    if (rename("value.new", "value")) return 1;
#endif
    dprintf(1, "%s\n", argv[i]);
  }
  return 0;
}
