// The state machine: a hash table of strings. A command is an operation, a key, a value and the
// value that a cas expects. A set is stored as its elements, separated by commas.
#include "base.h"

typedef struct Item {
	Buf key, value;
	struct Item *next;
} Item;

enum { BUCKETS = 1024 };

static Item *table[BUCKETS];
static u64 hash; // the sum of the items' hashes

static u64 item_hash(const Item *it) {
	return checksum(it->key.p, it->key.len) * (checksum(it->value.p, it->value.len) | 1);
}

// find returns the link that points to the key's item, or to NULL if there is none.
static Item **find(Buf key) {
	Item **link = &table[checksum(key.p, key.len) % BUCKETS];
	while (*link && !equal((*link)->key, key)) link = &(*link)->next;
	return link;
}

static void erase(Item **link) {
	Item *it = *link;
	if (!it) return;
	hash -= item_hash(it);
	*link = it->next;
	release(&it->key);
	release(&it->value);
	free(it);
}

// store sets the value of a key, or with add adds an element to it.
static void store(Buf key, Buf value, bool add) {
	Item **link = find(key), *it = *link;
	if (it) {
		hash -= item_hash(it);
		if (add) put(&it->value, ",", 1);
		else it->value.len = 0;
	} else {
		if (!(it = *link = calloc(1, sizeof *it))) die("calloc");
		put(&it->key, key.p, key.len);
	}
	put(&it->value, value.p, value.len);
	hash += item_hash(it);
}

// kv_apply performs a command, and returns an HTTP status. Only reads use result.
int kv_apply(Buf command, Buf *result) {
	u64 op = take_u64(&command);
	Buf key = take_bytes(&command), value = take_bytes(&command), old = take_bytes(&command);
	Item **link = find(key), *it = *link;
	switch (op) {
	case GET:
		if (!it) return 404;
		put(result, it->value.p, it->value.len);
		break;
	case LIST:
		put(result, "[", 1);
		if (it) put(result, it->value.p, it->value.len);
		put(result, "]", 1);
		break;
	case DELETE:
		erase(link);
		break;
	case CAS:
	case CREATE:
		if (op == CAS ? !it || !equal(it->value, old) : it != NULL) return 412;
		// fall through
	case PUT:
	case ADD:
		store(key, value, op == ADD);
	}
	return 200;
}

u64 kv_hash(void) { return hash; }

// kv_dump encodes all items.
Buf kv_dump(void) {
	Buf b = {0};
	for (int i = 0; i < BUCKETS; i++)
		for (Item *it = table[i]; it; it = it->next) {
			put_bytes(&b, it->key);
			put_bytes(&b, it->value);
		}
	return b;
}

void kv_clear(void) {
	for (int i = 0; i < BUCKETS; i++)
		while (table[i]) erase(&table[i]);
}

// kv_restore stores the items of a dump.
void kv_restore(Buf dump) {
	while (dump.len) {
		Buf key = take_bytes(&dump);
		store(key, take_bytes(&dump), false);
	}
}
