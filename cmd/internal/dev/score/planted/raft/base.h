// What the stores in C share: byte strings, threads, messages, files, the state machine and HTTP.
#ifndef BASE_H
#define BASE_H

#define _GNU_SOURCE
#include <errno.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

typedef uint64_t u64;

enum { MAX_NODES = 9, MAX_BODY = 256 << 20, REQUEST_MS = 1000, CALL_MS = 1500 };

// Buf is a growable byte string. A Buf with a cap of 0 borrows its bytes.
typedef struct { char *p; size_t len, cap; } Buf;

// Msg is the header of a message between nodes.
typedef struct {
	char type[8];
	u64 from, term;
	u64 index, log_term; // a position in the sender's log
	u64 commit;
	u64 ok; // in the response to FRWD, an HTTP status
	u64 len, body_sum, sum;
} Msg;

// buf.c
void put(Buf *b, const void *p, size_t n);
void put_u64(Buf *b, u64 v);
void put_bytes(Buf *b, Buf v);
u64 take_u64(Buf *b);
Buf take_bytes(Buf *b);
Buf borrow(Buf b);
bool equal(Buf a, Buf b);
void release(Buf *b);
u64 checksum(const void *p, size_t n);

// thread.c
extern pthread_mutex_t mutex;
_Noreturn void die(const char *what);
u64 clock_ms(clockid_t clock);
u64 now(void);
void lock(void);
void unlock(void);
bool wait_until(pthread_cond_t *c, u64 deadline);
void sleep_ms(u64 ms);
bool spawn(void *(*f)(void *), void *arg);

// net.c
int dial(const struct sockaddr_in *addr);
void hang_up(int *fd);
void serve(int port, void *(*handler)(void *));
bool send_all(int fd, Buf b);
bool receive_all(int fd, Buf *b, size_t n);
bool send_msg(int fd, Msg m, Buf body);
bool receive_msg(int fd, Msg *m, Buf *body);

// file.c
void put_record(Buf *b, Buf payload);
bool take_record(Buf *b, Buf *payload);
Buf read_file(const char *name);
void write_all(int fd, Buf b);
void write_file(const char *name, Buf b);
void rename_file(const char *from, const char *to);
void sync_dir(void);

// kv.c
enum { GET = 1, PUT, DELETE, CAS, CREATE, ADD, LIST };
int kv_apply(Buf command, Buf *result);
u64 kv_hash(void);
Buf kv_dump(void);
void kv_clear(void);
void kv_restore(Buf dump);

// http.c
void *serve_client(void *fd);

// Each store defines these.
typedef struct { int fd; u64 node; } Link; // a connection for forwarded requests
typedef struct { u64 leader, term, applied; } Status;
int submit(Link *link, Buf command, Buf *result);
u64 node_id(void);
Status node_status(void);

#endif
