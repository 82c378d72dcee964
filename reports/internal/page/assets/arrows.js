// Arrows between the operations that show a violation: what must come before what, and why.

// orderOf returns pairs of operations of which the first ended before the second began. It leaves
// out pairs that follow from others.
function orderOf(list) {
  const before = (a, b) => a.completed >= 0 && a.completed < b.invoked;
  const pairs = [];
  for (const a of list) {
    for (const b of list) {
      if (before(a, b) && !list.some((o) => before(a, o) && before(o, b))) pairs.push({ from: a, to: b, why: duration(Number((b.invoked - a.completed).toPrecision(3))) + " later", time: true });
    }
  }
  return pairs;
}

// labelOf returns what an operation did. The violation in focus may have a name for the operation,
// as in its proof, and a text that leaves out nothing that matters.
function labelOf(focus, op) {
  const named = focus?.names?.find((n) => n.op === op.index);
  return named ? `${named.name}: ${named.did}` : op.label;
}

// arrowsOf returns the dependencies that the checker found, or else the order in time.
function arrowsOf(focus, list) {
  const known = new Map(list.map((op) => [op.index, op]));
  if (focus.arrows.length > 0) return focus.arrows.map((a) => ({ from: known.get(a.from), to: known.get(a.to), why: a.why, time: false })).filter((a) => a.from && a.to);
  const proof = [...new Set([...focus.ops, ...focus.stuck])].map((index) => known.get(index)).filter(Boolean);
  return proof.length > 12 ? [] : orderOf(proof);
}

// drawOrder draws an arrow from the end of one operation to the beginning of the next.
function drawOrder(c, area, { from, to, why }) {
  if (Math.hypot(to.left - from.right, to.y - from.y) < 12) return;
  c.strokeStyle = c.fillStyle = colour("ink");
  c.lineWidth = 1.4;
  c.setLineDash([]);
  drawArrow(c, [from.right, from.y], [to.left, to.y]);
  c.font = font(11, 600);
  if (to.left > area.right) { // the text belongs to the end that is out of view
    const y = from.y + ((to.y - from.y) * (area.right - from.right)) / (to.left - from.right);
    if (from.right < area.right) arrowText(c, area, why + " →", area.right, y - 11);
    return;
  }
  // On the arrow if that is long enough. Otherwise before the second bar, since the label "cannot linearize" may follow it.
  const width = textWidth(c, why);
  const left = Math.max(from.right, area.left);
  if (to.left - left > width + 40) arrowText(c, area, why, (left + to.left) / 2, (from.y + to.y) / 2 + (from.y === to.y ? 14 : 0));
  else arrowText(c, area, why, Math.min(from.right, to.left) - width / 2 - 6, from.y === to.y ? to.y + 14 : to.y);
}

// drawDependency draws an arrow from one transaction to another. The arrow back bends to the other
// side.
function drawDependency(c, area, { from, to, why }, i) {
  const inView = (op) => Math.min(Math.max((op.left + op.right) / 2, area.left + 40), area.right - 60);
  const bend = (i % 2 === 0 ? 1 : -1) * (34 + 8 * Math.floor(i / 2));
  const [x1, x2, down] = [inView(from) + bend / 2, inView(to) + bend / 2, to.y > from.y];
  const [y1, y2] = down ? [from.y + barHeight / 2, to.y - barHeight / 2] : [from.y - barHeight / 2, to.y + barHeight / 2];
  const [mx, my] = [(x1 + x2) / 2 + bend, (y1 + y2) / 2];
  c.strokeStyle = c.fillStyle = colour("invalid");
  c.lineWidth = 1.8;
  c.beginPath();
  c.moveTo(x1, y1);
  c.quadraticCurveTo(mx, my, x2, y2);
  c.stroke();
  drawHead(c, x2, y2, Math.atan2(y2 - my, x2 - mx));
  c.font = font(11, 600);
  const width = textWidth(c, why);
  arrowText(c, area, why, (x1 + x2) / 2 + bend / 2 + (Math.sign(bend) * (width + 14)) / 2, my);
}

function arrowText(c, area, text, x, y) {
  c.font = font(11, 600);
  const width = textWidth(c, text);
  const left = Math.min(Math.max(x - width / 2, area.left + 2), area.right - width - 2);
  halo(c, left, y, width, 13);
  c.fillStyle = colour("ink");
  c.fillText(text, left, y);
}
