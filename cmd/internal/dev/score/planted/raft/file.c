// Files of checksummed records, in the current directory. These functions need no lock.
#include "base.h"

#include <fcntl.h>

void put_record(Buf *b, Buf payload) {
	put_u64(b, checksum(payload.p, payload.len));
	put_bytes(b, payload);
}

// take_record removes a record from the front of b. If there is no intact one, b is unchanged.
bool take_record(Buf *b, Buf *payload) {
	Buf rest = *b;
	u64 sum = take_u64(&rest);
	*payload = take_bytes(&rest);
	if (!payload->len || sum != checksum(payload->p, payload->len)) return false;
	*b = rest;
	return true;
}

// read_file returns the contents of a file. A missing file counts as empty.
Buf read_file(const char *name) {
	Buf b = {0};
	int fd = open(name, O_RDONLY);
	if (fd < 0 && errno == ENOENT) return b;
	if (fd < 0) die(name);
	char chunk[65536];
	for (ssize_t n; (n = read(fd, chunk, sizeof chunk)); put(&b, chunk, n))
		if (n < 0) die(name);
	close(fd);
	return b;
}

void write_all(int fd, Buf b) {
	for (ssize_t n, done = 0; (size_t)done < b.len; done += n)
		if ((n = write(fd, b.p + done, b.len - done)) < 0) die("write");
}

// write_file creates a file with the contents b, and syncs it.
void write_file(const char *name, Buf b) {
	if (unlink(name) && errno != ENOENT) die(name);
	int fd = open(name, O_WRONLY | O_CREAT | O_EXCL, 0644);
	if (fd < 0) die(name);
	write_all(fd, b);
	if (fsync(fd) || close(fd)) die(name);
}

// rename_file renames a file durably.
void rename_file(const char *from, const char *to) {
	if (rename(from, to)) die(to);
	sync_dir();
}

void sync_dir(void) {
	int fd = open(".", O_RDONLY);
	if (fd < 0 || fsync(fd)) die("sync directory");
	close(fd);
}
