// The watches of all clients, and one of the page's own.

views.set("watches", {
  title: "Watches",
  interval: 1000,
  async render({ prefix = "", follow }, visit) {
    if (follow) visit.feed ??= openFeed(parseKey(prefix), visit.signal);
    const { members } = await get("watches");
    const watches = members.flatMap(({ id, watches }) => watches.map((watch) => ({ id, ...watch })));
    const keys = (w) => describeRange(toBytes(w.from, w.from_encoding), toBytes(w.to, w.to_encoding));
    return [
      heading("h1", "Watches"),
      form("filter", (values) => go("watches", { ...values, follow: true }),
        field("Follow the changes of a prefix", "prefix", { value: prefix, placeholder: "all keys" }),
        h("button", {}, "Follow"),
        follow && button("Stop", () => go("watches", { prefix }))),
      follow && feedTable(visit.feed),
      heading("h2", "Open watches"),
      members.map((m) => m.error && banner(`${m.id} is not included: ${m.error}`, "warn")),
      table(watches, session.admin ? "Nobody is watching." : "Nobody is watching keys that you may read.",
        ["Keys", keys, "wide"],
        ["Member", (w) => w.id],
        ["Watchers", (w) => formatCount(w.watchers), "number"]),
      members.map((m) => m.more && note(`${m.id} has more watches than are shown.`)),
    ];
  },
});

// openFeed collects the latest changes of a prefix until signal is aborted. After a failure it
// resumes where it was, unless the node has refused the watch.
function openFeed(prefix, signal) {
  const feed = { events: [] };
  async function poll(revision) {
    if (signal.aborted) return;
    try {
      const part = await call("GET", "watch", { query: { prefix, revision }, signal });
      feed.events = [...part.events.reverse(), ...feed.events].slice(0, pageSize);
      feed.error = null;
      setTimeout(poll, 50, part.revision + 1);
    } catch (error) {
      feed.error = error;
      if (!isRefusal(error) && !needsLogin()) setTimeout(poll, retryInterval, revision);
    }
  }
  poll();
  return feed;
}

const feedTable = ({ events, error }) => [
  banner(error?.message, "bad"),
  table(events, "No changes yet.",
    ["Revision", (event) => event.revision],
    ["Change", changeBadge],
    ["Key", (event) => keyLink(keyOf(event)), "wide"],
    ["Value", valuePreview, "wide"]),
];
