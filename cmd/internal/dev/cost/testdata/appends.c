// "appends N" appends N synced bytes to a file, and prints one for each. Without an argument, it
// checks that the file has at least as many as its input.
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static char stored[1 << 16], printed[1 << 16];

int main(int argc, char **argv) {
  if (argc == 1) {
    read(open("appended", O_RDONLY), stored, sizeof stored);
    return memcmp(stored, printed, read(0, printed, sizeof printed)) != 0;
  }
  int fd = open("appended", O_WRONLY | O_CREAT | O_APPEND, 0644);
  for (int left = atoi(argv[1]); left > 0; left--)
    if (write(fd, "x", 1) != 1 || fsync(fd) || write(1, "x", 1) != 1) return 1;
  return 0;
}
