// An HTTP store with registers, sets, counters and queues in one journal. A request has the form
// POST /FUNCTION/KEY/A/B. The store syncs each write, except those of the function in UNSYNCED.
#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

// A record sets the text of a key, or appends to it. It fills one sector, so it is never torn.
struct record { char how, key[63], text[448]; };
static struct entry { char key[63], *text; } entries[1 << 16];
static int journal;

static char **find(const char *key) {
  unsigned short at = 0;
  for (const char *c = key; *c; c++) at = at * 131 + *c;
  while (entries[at].text && strcmp(entries[at].key, key)) at++;
  if (!entries[at].text) strcpy(entries[at].key, key), entries[at].text = strdup("");
  return &entries[at].text;
}

// apply sets a text (=), appends an element to it (+), or removes its first element (-).
static void apply(const struct record *r) {
  char **text = find(r->key), *rest = strchr(*text, ',');
  if (r->how == '-') {
    memmove(*text, rest ? rest + 1 : "", rest ? strlen(rest) : 1);
    return;
  }
  *text = realloc(*text, strlen(*text) + sizeof r->text);
  if (r->how == '=') **text = 0;
  strcat(strcat(*text, **text ? "," : ""), r->text);
}

static void store(const char *function, char how, const char *key, const char *text) {
  struct record r = {how};
  strcpy(r.key, key), strcpy(r.text, text);
  if (write(journal, &r, sizeof r) != sizeof r) exit(1);
  if (strcmp(function, UNSYNCED) && fsync(journal)) exit(1);
  apply(&r);
}

static void unescape(char *to) {
  for (const char *from = to; (*to = *from); to++, from++)
    if (*from == '%') sscanf(from + 1, "%2hhx", to), from += 2;
}

static void serve(int client) {
  char request[4096] = "", f[16] = "", key[63] = "", a[448] = "", b[448] = "";
  for (int have = 0, n; !strstr(request, "\r\n\r\n"); have += n)
    if ((n = read(client, request + have, sizeof request - 1 - have)) <= 0) return;
  sscanf(request, "POST /%15[^/]/%62[^/ ]/%447[^/ ]/%447[^/ ]", f, key, a, b);
  unescape(a);
  char *text = *find(key), *body = calloc(1, strlen(text) + 32), head[99];
  int status = 200;
#define IS(function) !strcmp(f, function)
  if (IS("read")) status = *text ? 200 : 404, strcpy(body, text);
  if (IS("list") || IS("drain")) sprintf(body, "[%s]", text);
  if (IS("write")) store(f, '=', key, a);
  if (IS("delete") || (IS("drain") && *text)) store(f, '=', key, "");
  if (IS("add") || IS("enqueue")) store(f, '+', key, a);
  if (IS("cas")) strcmp(text, a) ? status = 412 : (store(f, '=', key, b), 0);
  if (IS("create")) *text ? status = 412 : (store(f, '=', key, a), 0);
  if (IS("increment")) sprintf(b, "%d", atoi(text) + atoi(a)), store(f, '=', key, b);
  if (IS("dequeue")) *text ? (sprintf(body, "%d", atoi(text)), store(f, '-', key, ""), 0) : sprintf(body, "null");
  send(client, head, sprintf(head, "HTTP/1.0 %d X\r\nContent-Length: %zu\r\n\r\n", status, strlen(body)), MSG_NOSIGNAL | MSG_MORE);
  send(client, body, strlen(body), MSG_NOSIGNAL);
  free(body);
}

int main(int argc, char **argv) {
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(8080)};
  int server = socket(AF_INET, SOCK_STREAM, 0);
  setsockopt(server, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
  if (chdir(argv[1]) || (journal = open("journal", O_RDWR | O_CREAT, 0644)) < 0) return 1;
  off_t end = 0;
  for (struct record r; read(journal, &r, sizeof r) == sizeof r && r.how; end += sizeof r) apply(&r);
  if (ftruncate(journal, end) || lseek(journal, end, SEEK_SET) < 0 || fsync(journal) || fsync(open(".", O_RDONLY))) return 1;
  if (bind(server, (void *)&address, sizeof address) || listen(server, 99)) return 1;
  for (;;) {
    int client = accept(server, 0, 0);
    serve(client);
    close(client);
  }
}
