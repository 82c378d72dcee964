// A pane lists what happened in the order of time, around the cursor, with the faults and the marks
// in between. An item has its time in `at`, and may have the `op` that it belongs to.

const rowsAround = 150; // before the cursor, and after it

const moment = (ns) => (ns / 1e9).toFixed(3) + " s";

// firstFrom returns the position of the first item that is not before a time.
function firstFrom(items, at) {
  const found = items.findIndex((item) => item.at >= at);
  return found < 0 ? items.length : found;
}

class Pane {
  // The source has the number of `columns`, items(), and cells(item, selected), which returns the
  // cells of a row after its time. It may have head(), link(item), a `noun` for its items, and
  // narrowed(), which reports whether they are those of one operation.
  constructor(box, source) {
    Object.assign(this, { box, source, items: [] });
    box.addEventListener("keydown", (e) => this.key(e));
    Pane.all.push(this);
  }

  // show lists the items around the cursor. If the reader has selected one in this pane, it stays
  // where it is on the screen.
  show() {
    const own = this.source.items();
    const events = eventsOf(this.source.narrowed?.() ? [own[0].at, own.at(-1).at] : [-Infinity, Infinity]);
    this.items = [...events.filter((e) => e.band), ...own, ...events.filter((e) => !e.band)].sort((a, b) => a.at - b.at);
    const chosen = this.items.indexOf(cursor.item);
    const top = cursor.pane === this ? this.rows?.get(cursor.item)?.getBoundingClientRect().top : undefined;
    const centre = chosen >= 0 ? chosen : firstFrom(this.items, cursorTime());
    this.render(centre);
    const row = this.rows.get(this.items[Math.min(centre, this.items.length - 1)]);
    if (!row) return;
    if (chosen >= 0) this.box.setAttribute("aria-activedescendant", (row.id = this.box.id + "-row"));
    else if (cursor.at !== null) row.classList.add(centre < this.items.length ? "next" : "last");
    if (top === undefined) this.box.scrollTop = row.offsetTop - this.box.clientHeight * 0.6;
    else this.keep(row, top);
  }

  // keep scrolls so that a row is at some height of the screen, as far as it is in sight there.
  keep(row, top) {
    const { box } = this;
    box.scrollTop += row.getBoundingClientRect().top - top;
    const head = box.querySelector("thead")?.offsetHeight ?? 0;
    box.scrollTop = Math.min(Math.max(box.scrollTop, row.offsetTop + row.offsetHeight - box.clientHeight), row.offsetTop - head);
  }

  render(centre) {
    const [from, to] = [Math.max(0, centre - rowsAround), Math.min(this.items.length, centre + rowsAround)];
    const near = chosenTime();
    const body = element("tbody");
    this.rows = new Map();
    if (from > 0) body.append(this.more("Show earlier rows", from));
    for (const item of this.items.slice(from, to)) {
      if (item.skipped && !this.source.narrowed?.()) body.append(this.note(`${grouped(item.skipped)} ${this.source.noun} are not recorded`));
      this.rows.set(item, body.appendChild(this.row(item, near)));
    }
    if (to < this.items.length) body.append(this.more("Show later rows", to - 1));
    this.box.removeAttribute("aria-activedescendant");
    this.box.replaceChildren(element("table", { className: "lines" }, this.source.head?.() ?? "", body));
  }

  note(content) {
    return element("tr", { className: "gap" }, element("td", { colSpan: this.source.columns }, content));
  }

  // more returns a row with a button that lists the items around a position.
  more(text, position) {
    const onclick = () => {
      const top = this.rows.get(this.items[position]).getBoundingClientRect().top;
      this.render(position);
      this.keep(this.rows.get(this.items[position]), top);
      this.box.focus({ preventScroll: true });
    };
    return this.note(element("button", { type: "button", textContent: text, onclick }));
  }

  row(item, [from, to]) {
    const selected = item === cursor.item;
    const address = item.event ? item.op && "#op-" + item.op.index : this.source.link?.(item);
    const time = address ? element("a", { href: address, textContent: moment(item.at), tabIndex: selected ? 0 : -1 }) : moment(item.at);
    const cells = item.event ? [element("td", { colSpan: this.source.columns - 1, textContent: item.text })] : this.source.cells(item, selected);
    const row = element("tr", {}, element("td", { className: "num" }, time), ...cells);
    if (item.event) row.classList.add(item.event);
    if (item.at >= from && item.at <= to) row.classList.add("near");
    if (item.op && item.op === timeline.selected && !item.event) row.classList.add("own");
    if (sequel.has(item)) row.classList.add("sequel");
    if (selected) row.setAttribute("aria-current", "true");
    row.onclick = (e) => {
      if (!e.target.closest("a") && getSelection().isCollapsed) moveTo(item, this); // the reader may be copying text
    };
    return row;
  }

  key(e) {
    const by = { ArrowDown: 1, ArrowUp: -1, PageDown: 10, PageUp: -10 }[e.key];
    if (!by || e.ctrlKey || e.metaKey || e.altKey || this.items.length === 0) return;
    e.preventDefault();
    let at = this.items.indexOf(cursor.item);
    if (at < 0) at = firstFrom(this.items, cursorTime()) - (by > 0 ? 1 : 0);
    this.box.focus({ preventScroll: true });
    moveTo(this.items[Math.min(Math.max(at + by, 0), this.items.length - 1)], this);
  }
}
Pane.all = [];
