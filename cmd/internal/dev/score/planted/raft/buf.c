// Byte strings, and the encoding of numbers and strings in them.
#include "base.h"

// put appends n bytes to b.
void put(Buf *b, const void *p, size_t n) {
	if (b->len + n >= b->cap) {
		b->cap = 2 * (b->len + n) + 16;
		if (!(b->p = realloc(b->p, b->cap))) die("realloc");
	}
	if (n) memcpy(b->p + b->len, p, n);
	b->len += n;
	b->p[b->len] = 0;
}

void put_u64(Buf *b, u64 v) { put(b, &v, sizeof v); }

// put_bytes appends v, preceded by its length.
void put_bytes(Buf *b, Buf v) {
	put_u64(b, v.len);
	put(b, v.p, v.len);
}

// take removes up to n bytes from the front of b, which must be borrowed.
static Buf take(Buf *b, size_t n) {
	Buf v = {b->p, n < b->len ? n : b->len, 0};
	b->p += v.len;
	b->len -= v.len;
	return v;
}

// take_u64 removes a number from the front of b. It returns 0 if b is too short.
u64 take_u64(Buf *b) {
	u64 v = 0;
	Buf bytes = take(b, sizeof v);
	if (bytes.len == sizeof v) memcpy(&v, bytes.p, sizeof v);
	return v;
}

Buf take_bytes(Buf *b) { return take(b, take_u64(b)); }

Buf borrow(Buf b) { return (Buf){b.p, b.len, 0}; }

bool equal(Buf a, Buf b) { return a.len == b.len && (!a.len || !memcmp(a.p, b.p, a.len)); }

// release frees the bytes that b owns, and leaves it empty.
void release(Buf *b) {
	if (b->cap) free(b->p);
	*b = (Buf){0};
}

// checksum returns the 64-bit FNV-1a hash of n bytes.
u64 checksum(const void *p, size_t n) {
	u64 h = 14695981039346656037u;
	for (const unsigned char *c = p; n--; c++) h = (h ^ *c) * 1099511628211u;
	return h;
}
