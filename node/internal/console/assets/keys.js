// The list of keys.

const pageSize = 50;

const keyLink = (key, revision) =>
  link(code(shorten(formatKey(key), 200)), "key", { key: formatKey(key), revision });

views.set("keys", {
  title: "Keys",
  async render(parameters) {
    const ranges = readableRanges();
    // Someone who may not read all keys starts with a range that they may read.
    if (Object.keys(parameters).length === 0) parameters = ranges[0]?.parameters ?? {};
    const { prefix = "", revision } = parameters;
    const list = await keyList(parameters).catch((error) => {
      if (!isRefusal(error)) throw error;
      return banner(error.message, "bad");
    });
    return [
      heading("h1", "Keys",
        button("New key", () => editKey(prefix), { style: "primary" }),
        button("Transaction", transact),
        prefix && !revision && button("Delete prefix", () => deletePrefix(prefix), { style: "danger" })),
      form("filter", (values) => go("keys", values),
        field("Prefix", "prefix", { value: prefix, placeholder: "all keys" }),
        field("At revision", "revision", { value: revision, type: "number", min: 1, placeholder: "latest" }),
        h("button", {}, "Show")),
      ranges.length > 0 &&
        note("You may read ", ranges.map((r, i) => [i > 0 && ", ", link(r.text, "keys", r.parameters)])),
      list,
    ];
  },
});

// readableRanges returns the ranges that the user may read, or none if that is all keys.
function readableRanges() {
  const readable = session.permissions.filter(({ access }) => access !== "write");
  if (session.admin || readable.some(({ prefix }) => prefix === "")) return [];
  return readable.map((permission) => {
    const range = permissionRange(permission, session.user);
    const [from, to] = range.map(formatKey);
    return { text: describeRange(...range), parameters: permission.prefix ? { prefix: from } : { from, to } };
  });
}

async function keyList(parameters) {
  const { prefix = "", from = prefix, to, revision } = parameters;
  const range = { from: parseKey(from), to: to ? parseKey(to) : prefixEnd(parseKey(prefix)) };
  const page = await get("kv", { ...range, revision, limit: pageSize });
  const next = page.more && { ...parameters, from: `${formatKey(keyOf(page.items.at(-1)))}\\x00` };
  return [
    table(page.items, "No keys here.",
      ["Key", (item) => keyLink(keyOf(item), revision), "wide"],
      ["Value", valuePreview, "wide"],
      ["Size", (item) => formatSize(valueOf(item).length), "number"],
      ["Revision", (item) => item.revision, "number"],
      ["Version", (item) => item.version, "number"]),
    note(`${plural(page.items.length, "key")} at revision ${page.revision}. `,
      next && link("Next page", "keys", next)),
  ];
}

async function deletePrefix(text) {
  const prefix = parseKey(text);
  const found = await get("kv", { prefix, "count-only": true }).catch(() => null);
  ask({
    title: ["Delete all keys that begin with ", code(text), "?"],
    text: found && `That is ${plural(found.count, "key")} at the moment.`,
    verb: "Delete",
    danger: true,
    async run() {
      const { count } = await call("DELETE", "kv", { query: { prefix } });
      return `Deleted ${plural(count, "key")}.`;
    },
  });
}

const exampleTransaction = `{"compare": [{"key": "a", "exists": false}],
 "then": [{"op": "put", "key": "a", "value": "1"}],
 "else": [{"op": "get", "key": "a"}]}`;

const transact = () => ask({
  title: "Run a transaction",
  fields: field("JSON", "body", { rows: 9, required: true, hint: ["Example:\n", h("pre", {}, exampleTransaction)] }),
  verb: "Run",
  async run({ body }) {
    const answer = await call("POST", "txn", { body });
    showText(`The comparisons ${answer.succeeded ? "held" : "failed"}`, JSON.stringify(answer, null, 2));
  },
});
