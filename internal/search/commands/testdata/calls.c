// calls makes the system calls that a shell cannot. Its arguments are an action and a path.
#define _GNU_SOURCE
#include <fcntl.h>
#include <ftw.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/un.h>
#include <sys/xattr.h>
#include <unistd.h>

static volatile int total;

static void *add(void *unused) {
  int seen = total;
  getppid();
  total = seen + 1;
  return unused;
}

// stay exits, but leaves a child that keeps all descriptors open.
static int stay(void) { return fork() == 0 && setsid() && pause(); }

static int listen_at(int family, void *address, socklen_t size) {
  int server = socket(family, SOCK_STREAM, 0), client = socket(family, SOCK_STREAM, 0);
  return bind(server, address, size) || listen(server, 1) || connect(client, address, size) ||
         close(accept(server, 0, 0)) || stay();
}

static int unnamed(const char *path, int syncs) {
  char own[32];
  int fd = open(".", O_TMPFILE | O_WRONLY, 0644);
  sprintf(own, "/proc/self/fd/%d", fd);
  return write(fd, "blue\n", 5) != 5 || (syncs && fsync(fd)) ||
         linkat(AT_FDCWD, own, AT_FDCWD, path, AT_SYMLINK_FOLLOW) || fsync(fd);
}

// copy copies "blue\n" from the file source, which has "deep blue\n".
static int copy(const char *path) {
  off_t from = 5;
  int in = open("source", O_RDONLY), out = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0644);
  return copy_file_range(in, &from, out, 0, 99, 0) != 5 || from != 10 || lseek(in, 0, SEEK_CUR) ||
         lseek(out, 0, SEEK_CUR) != 5 || copy_file_range(in, &from, out, 0, 99, 0) ||
         copy_file_range(out, 0, in, 0, 1, 0) != -1;
}

static int store(const char *path) {
  int fd = open(path, O_RDWR);
  if (lseek(fd, 0, SEEK_END) <= 0) return 1;
  volatile char *first = mmap(0, 1, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  *first += 1;
  return 0;
}

static unsigned sum;

static void mix(const void *data, long size) {
  for (long i = 0; i < size; i++) sum = sum * 31 + ((const unsigned char *)data)[i];
}

static void mix_content(int fd) {
  static char content[1 << 16];
  mix(content, read(fd, content, sizeof content));
  close(fd);
}

static int mix_file(const char *path, const struct stat *s, int type, struct FTW *unused) {
  char text[256];
  long facts[] = {s->st_mode, s->st_nlink, s->st_size, s->st_ino, s->st_mtime, s->st_mtim.tv_nsec};
  mix(path, strlen(path));
  mix(facts, sizeof facts);
  mix(text, type == FTW_SL ? readlink(path, text, sizeof text) : listxattr(path, text, sizeof text));
  if (S_ISREG(s->st_mode)) mix_content(open(path, O_RDONLY));
  return 0;
}

// look prints a checksum of all that the tests' scripts can leave. That decides its time and result.
static int look(int port_taken) {
  const char *tops[] = {".", "/run", "/dev/shm", "/x", "/etc/hosts", "/etc/issue", "/var/tmp/rift-test-n", 0};
  struct stat var;
  stat("/var", &var);
  int facts[] = {port_taken, getpid(), shmget(7, 1, 0), var.st_mode, flock(open("b", O_RDONLY), LOCK_EX | LOCK_NB)};
  mix(facts, sizeof facts);
  mix_content(0);
  for (int i = 0; tops[i]; i++) nftw(tops[i], mix_file, 8, FTW_PHYS);
  printf("%u\n", sum);
  usleep(sum % 999983);
  return sum % 101;
}

int main(int argc, char **argv) {
  const char *action = argv[1], *path = argv[argc - 1];
  struct sockaddr_in port = {AF_INET, htons(7000), {htonl(INADDR_LOOPBACK)}};
  struct sockaddr_un name = {AF_UNIX};
  pthread_t other;
  strcpy(name.sun_path + !strcmp(action, "abstract"), path);
  if (!strcmp(action, "race"))
    return pthread_create(&other, 0, add, 0) || add(0) || pthread_join(other, 0) || total != 2;
  if (!strcmp(action, "look")) return look(bind(socket(AF_INET, SOCK_STREAM, 0), &port, sizeof port));
  if (!strcmp(action, "port")) return listen_at(AF_INET, &port, sizeof port);
  if (!strcmp(action, "lock")) return flock(open(path, O_RDONLY), LOCK_EX | LOCK_NB) || stay();
  if (!strcmp(action, "segment")) return shmget(7, 1, IPC_CREAT | IPC_EXCL | 0600) < 0;
  if (!strcmp(action, "attribute")) return setxattr(path, "user.a", "1", 1, XATTR_CREATE) < 0;
  if (!strcmp(action, "store")) return store(path);
  if (!strcmp(action, "copy")) return copy(path);
  if (strstr(action, "unnamed")) return unnamed(path, !strcmp(action, "synced-unnamed"));
  return listen_at(AF_UNIX, &name, sizeof name);
}
