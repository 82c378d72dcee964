// One of three nodes of an HTTP key-value store. Usage: kv DATA INDEX PEER,PEER
//
// Each key is a quorum register in the style of ABD. In an exchange, a node and either peer both
// save the newer of their two records, so a majority has it. A read is one exchange. A write is an
// exchange, a new version, and another exchange. A node syncs each record before it sends it, and
// exits on any disk error.
//
// bugs_test.go defines a macro for each bug: 0 turns it off, and N makes it strike one time in N.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#define MARK(bug) do { static int n; if (!n++) fputs("PLANTED " #bug "\n", stderr); } while (0)
#define SEGFAULT() (*(volatile int *)0 = 0)

enum { MAX_KEYS = 1 << 16, MAX_VALUE = 65000, MAX_CLIENTS = 256, SNAPSHOT_EVERY = 150 };
enum { TICK_MS = 100, TIMEOUT_TICKS = 5, ISOLATED_TICKS = 4 };
enum { STEP = 4, RUINED = 1 << 30 }; // A version is a multiple of STEP plus its writer's index.

// A record is stored and sent without the unused part of its value. An empty value is missing.
typedef struct {
  unsigned checksum, version, length;
  char key[52], value[MAX_VALUE];
} Record;
enum { HEADER = offsetof(Record, value) };

typedef struct {
  long exchange;
  int is_response, read_only;
  Record record;
} Message;

typedef struct {
  enum { IDLE, READING, PREPARING, WRITING } state;
  long exchange;
  int ticks, received;
  char request[MAX_VALUE + 1000];
  Record record;
} Client;

static Record *records[MAX_KEYS];
static int keys, log_file, logged, needs_repair;
static Client clients[MAX_CLIENTS];
static struct pollfd sockets[2 + MAX_CLIENTS], *const connections = sockets + 2;
static struct sockaddr_in peers[2];
static int self, udp, slots, partner, restarted, has_heard, silent_ticks;
static long last_exchange;

static int strikes(int odds) { return odds && random() % odds == 0; }

static void must(int ok, const char *what) {
  if (ok) return;
  perror(what);
  exit(1);
}

// Storage

static unsigned hash(const void *data, size_t n) {
  unsigned h = 2166136261;
  for (const unsigned char *p = data; n--; p++) h = (h ^ *p) * 16777619;
  return h;
}

static int size(const Record *r) { return HEADER + r->length; }

static unsigned checksum(const Record *r) {
  return hash(&r->version, size(r) - sizeof r->checksum);
}

// find returns the place of a key's record. A new key gets an empty one.
static Record **find(const char *key) {
  static Record **table[2 * MAX_KEYS];
  unsigned i = hash(key, strlen(key));
  for (; table[i %= 2 * MAX_KEYS]; i++)
    if (!strcmp((*table[i])->key, key)) return table[i];
  must(keys < MAX_KEYS, "too many keys");
  records[keys] = calloc(1, HEADER);
  strcpy(records[keys]->key, key);
  return table[i] = &records[keys++];
}

// merge keeps a record in memory if it is newer than the node's own, and reports whether it was.
static int merge(const Record *r) {
  Record **own = find(r->key);
  if (r->version <= (*own)->version) return 0;
  *own = memcpy(realloc(*own, size(r)), r, size(r));
  return 1;
}

// append writes some records in one call, and reports whether that succeeded.
static int append(int file, Record **all, int count) {
  char *data;
  size_t n;
  FILE *buffer = open_memstream(&data, &n);
  for (int i = 0; i < count; i++) {
    all[i]->checksum = checksum(all[i]);
    fwrite(all[i], size(all[i]), 1, buffer);
  }
  fclose(buffer);
  int ok = write(file, data, n) == n;
  free(data);
  return ok;
}

// trim_early replaces the log with tombstones. The peers would repair a mere gap.
static void trim_early(void) {
  static Record *tombstones[MAX_KEYS];
  for (int i = 0; i < keys; i++) {
    tombstones[i] = memcpy(realloc(tombstones[i], HEADER), records[i], HEADER);
    tombstones[i]->version += STEP;
    tombstones[i]->length = 0;
  }
  must(!ftruncate(log_file, 0) && append(log_file, tombstones, keys), "trim");
}

// snapshot saves all records and empties the log. It reports whether that succeeded.
static int snapshot(void) {
  if (strikes(TRIM_EARLY)) trim_early();
  int file = open("snapshot.tmp", O_WRONLY | O_CREAT | O_TRUNC, 0644), dir = open(".", O_RDONLY);
  int ok = file >= 0 && append(file, records, keys) && !fsync(file) &&
           !rename("snapshot.tmp", "snapshot") && !fsync(dir) &&
           !ftruncate(log_file, 0) && !fsync(log_file);
  close(file);
  close(dir);
  logged = 0;
  return ok;
}

// save makes a record durable, unless the node already has it or a newer one.
static void save(Record *r) {
  if (!merge(r)) return;
  int ok = needs_repair || strikes(BUFFER_WRITES) ||
           (append(log_file, &r, 1) && (strikes(NO_SYNC) || !fdatasync(log_file)));
  if (ok && (++logged >= SNAPSHOT_EVERY || needs_repair)) ok = snapshot();
  if ((needs_repair = !ok && IGNORE_ERRORS)) MARK(IGNORE_ERRORS);
  else must(ok, "save");
}

// load merges a file's records up to the first torn one, which was never acknowledged.
static void load(const char *name) {
  static Record r;
  FILE *file = fopen(name, "r");
  must(file || errno == ENOENT, name);
  if (!file) return;
  while (fread(&r, HEADER, 1, file) && r.length <= MAX_VALUE &&
         fread(r.value, 1, r.length, file) == r.length && r.checksum == checksum(&r)) {
    if (TRIM_EARLY && r.version && !r.length) MARK(TRIM_EARLY);
    merge(&r);
  }
  must(!ferror(file), name);
  fclose(file);
}

// spoil has the bugs of a restart. They raise versions, so that the harm spreads to the peers.
static void spoil(void) {
  if (NO_SYNC) MARK(NO_SYNC);
  if (BUFFER_WRITES) MARK(BUFFER_WRITES);
  if (!unlink("snapshot.tmp") && strikes(LEFTOVER_CRASH)) {
    MARK(LEFTOVER_CRASH);
    SEGFAULT();
  }
  if (keys > 10 && strikes(RUIN_KEY)) records[keys / 2]->version = RUINED;
  if (!strikes(CUT_VALUES)) return;
  for (int i = 0; i < keys; i++) {
    if (records[i]->length <= 40) continue;
    MARK(CUT_VALUES);
    records[i]->length = 40;
    records[i]->version += STEP;
  }
}

static void recover(void) {
  restarted = !access("log", F_OK);
  load("snapshot");
  load("log");
  if (restarted) spoil();
  log_file = open("log", O_WRONLY | O_CREAT | O_APPEND, 0644);
  must(log_file >= 0 && snapshot(), "recover"); // The log may be torn, or not yet synced.
}

// Replication

// Read-only mode is a bug. It survives restarts, and spreads with each message.
static Record read_only = {.key = "read only", .version = 1};

static int is_read_only(void) { return STAY_READ_ONLY && (*find(read_only.key))->version; }

static void send_record(const char *key, long exchange, int is_response, struct sockaddr_in *to) {
  static Message m;
  Record *r = *find(key);
  m.exchange = exchange;
  m.is_response = is_response;
  m.read_only = is_read_only();
  memcpy(&m.record, r, size(r));
  sendto(udp, &m, offsetof(Message, record) + size(r), MSG_DONTWAIT, to, sizeof *to);
}

static void begin_exchange(Client *c, int state) {
  c->state = state;
  c->ticks = 0;
  send_record(c->record.key, c->exchange = ++last_exchange, 0, &peers[partner]);
}

static void respond(Client *c, int status, const char *body, int length) {
  static char response[MAX_VALUE + 100];
  int n = sprintf(response, "HTTP/1.1 %d X\r\nContent-Length: %d\r\n\r\n", status, length);
  memcpy(response + n, body, length);
  send(connections[c - clients].fd, response, n + length, MSG_NOSIGNAL);
  c->state = IDLE;
}

// end_exchange continues a request once a majority has r or a newer record.
static void end_exchange(Client *c, const Record *r) {
  if (r->version >= RUINED) {
    if (c->state == READING) MARK(RUIN_KEY);
    respond(c, 500, "bad checksum", 12);
  } else if (c->state == READING) {
    respond(c, r->length ? 200 : 404, r->value, r->length);
  } else if (c->state == PREPARING) {
    c->record.version = ((*find(r->key))->version / STEP + 1) * STEP + self;
    save(&c->record);
    begin_exchange(c, WRITING);
  } else {
    respond(c, 200, "", 0);
  }
}

static void receive_message(void) {
  static Message m;
  struct sockaddr_in from;
  if (recvfrom(udp, &m, sizeof m, MSG_DONTWAIT, &from, &(socklen_t){sizeof from}) <= 0) return;
  has_heard = 1;
  silent_ticks = 0;
  if (m.read_only) save(&read_only);
  save(&m.record);
  if (!m.is_response) return send_record(m.record.key, m.exchange, 1, &from);
  for (Client *c = clients; c < clients + slots; c++) {
    if (c->state == IDLE || c->exchange != m.exchange) continue;
    partner = from.sin_addr.s_addr == peers[1].sin_addr.s_addr;
    end_exchange(c, &m.record);
  }
}

// tick repeats slow exchanges with both peers. It runs only while a request waits.
static void tick(void) {
  if (has_heard && ++silent_ticks == ISOLATED_TICKS) {
    if (strikes(STAY_READ_ONLY)) save(&read_only);
    if (strikes(ISOLATED_CRASH)) {
      MARK(ISOLATED_CRASH);
      SEGFAULT();
    }
  }
  for (Client *c = clients; c < clients + slots; c++) {
    if (c->state == IDLE) continue;
    if (c->state == READING && silent_ticks >= ISOLATED_TICKS && strikes(LOCAL_READS)) {
      MARK(LOCAL_READS);
      end_exchange(c, *find(c->record.key));
    } else if (c->state == PREPARING && silent_ticks >= ISOLATED_TICKS && strikes(LONE_ACKS)) {
      MARK(LONE_ACKS);
      respond(c, 200, "", 0);
    } else if (++c->ticks == TIMEOUT_TICKS) {
      respond(c, c->state == WRITING ? 504 : 503, "no quorum", 9);
    } else {
      for (int i = 0; i < 2; i++) send_record(c->record.key, c->exchange, 0, &peers[i]);
    }
  }
}

// Clients

static void serve(Client *c, const char *body, int length) {
  static int requests;
  if (++requests % 20 == 0 && strikes(PLAIN_CRASH)) {
    MARK(PLAIN_CRASH);
    SEGFAULT();
  }
  if (restarted && requests == 30 && strikes(LATE_EXIT)) {
    MARK(LATE_EXIT);
    exit(1);
  }
  sscanf(c->request, "%*s %51s", c->record.key);
  if (c->request[0] == 'G') return begin_exchange(c, READING);
  if (length > MAX_VALUE) return respond(c, 503, "too long", 8);
  if (is_read_only()) {
    MARK(STAY_READ_ONLY);
    for (int i = 0; i < 2; i++) send_record(read_only.key, 0, 1, &peers[i]);
    return respond(c, 503, "read only", 9);
  }
  memcpy(c->record.value, body, c->record.length = length);
  begin_exchange(c, PREPARING);
}

static void receive_request(Client *c) {
  int *fd = &connections[c - clients].fd;
  int n = read(*fd, c->request + c->received, sizeof c->request - 1 - c->received);
  if (n <= 0) {
    close(*fd);
    *fd = -1;
    c->state = IDLE;
    c->received = 0;
    return;
  }
  c->request[c->received += n] = 0;
  char *end = strstr(c->request, "\r\n\r\n"), *field = strcasestr(c->request, "Content-Length:");
  int length = field ? atoi(strchr(field, ':') + 1) : 0;
  if (!end || end + 4 + length > c->request + c->received) return;
  c->received = 0;
  serve(c, end + 4, length);
}

static void accept_client(int server) {
  int i = 0;
  while (i < slots && connections[i].fd >= 0) i++;
  must(i < MAX_CLIENTS, "too many clients");
  if (i == slots) slots++;
  connections[i] = (struct pollfd){accept(server, 0, 0), POLLIN};
}

static long now_ms(void) {
  struct timespec t;
  clock_gettime(CLOCK_MONOTONIC, &t);
  return t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

int main(int argc, char **argv) {
  // A late response to an earlier process must not match an exchange of this one.
  must(getrandom(&last_exchange, 7, 0) == 7, "getrandom");
  srandom(last_exchange);
  must(argc == 4 && !chdir(argv[1]), "data");
  self = atoi(argv[2]);
  recover();

  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(8080)};
  for (int i = 0; i < 2; i++) {
    peers[i] = address;
    peers[i].sin_addr.s_addr = inet_addr(strsep(&argv[3], ","));
  }
  partner = self == 2; // The nodes begin as a ring.
  int server = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
  udp = socket(AF_INET, SOCK_DGRAM, 0);
  setsockopt(server, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
  must(!bind(udp, &address, sizeof address) && !bind(server, &address, sizeof address), "bind");
  must(!listen(server, 99), "listen");
  sockets[0] = (struct pollfd){server, POLLIN};
  sockets[1] = (struct pollfd){udp, POLLIN};

  for (long last_tick = 0;;) {
    int waiting = 0;
    for (int i = 0; i < slots; i++) waiting |= clients[i].state != IDLE;
    if (poll(sockets, 2 + slots, waiting ? TICK_MS : -1) < 0) continue;
    if (sockets[1].revents) receive_message();
    for (int i = 0; i < slots; i++)
      if (connections[i].revents) receive_request(&clients[i]);
    if (sockets[0].revents) accept_client(server);
    long now = now_ms();
    if (waiting && now - last_tick < TICK_MS) continue;
    if (waiting) tick();
    last_tick = now;
  }
}
