// What a page's layout does to its text: words that overlap or are cut off, and numbers that break across lines. Tests evaluate this function.
() => {
  const problems = new Set();
  const slack = 1.5; // pixels
  const words = [];
  const range = document.createRange();
  const boxes = (node, from, length) => {
    range.setStart(node, from);
    range.setEnd(node, from + length);
    return [...range.getClientRects()].filter((r) => r.width > 0);
  };

  // visible returns the part of a box that is in view, and whether an ancestor hides the rest for good. What can be scrolled to is not cut off.
  const visible = (e, box) => {
    let { left, right, top, bottom } = box;
    let cut = false;
    let scrolls = false;
    for (; e !== document.documentElement; e = e.parentElement) {
      const style = getComputedStyle(e);
      if (style.overflowX === "visible") continue;
      const frame = e.getBoundingClientRect();
      const hides = (overflow, beyond) => /hidden|clip/.test(overflow) && beyond > slack;
      cut ||= !scrolls && (hides(style.overflowX, Math.max(frame.left - left, right - frame.right)) || hides(style.overflowY, Math.max(frame.top - top, bottom - frame.bottom)));
      scrolls ||= /auto|scroll/.test(style.overflowX);
      [left, right, top, bottom] = [Math.max(left, frame.left), Math.min(right, frame.right), Math.max(top, frame.top), Math.min(bottom, frame.bottom)];
    }
    cut ||= right > left && (left < -slack || right > document.documentElement.clientWidth + slack);
    return { left, right, top, bottom, cut };
  };

  const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  while (texts.nextNode()) {
    const node = texts.currentNode;
    const e = node.parentElement;
    if (e.closest("script, style, option, .skip") || !e.checkVisibility({ visibilityProperty: true })) continue;
    for (const word of node.data.matchAll(/\S+/g)) {
      const parts = boxes(node, word.index, word[0].length);
      if (/^\W?\d[\d.,/%]{0,14}\W?$/.test(word[0]) && parts.some((r) => Math.abs(r.top - parts[0].top) > slack)) problems.add(`the number ${word[0]} wraps`);
      for (const part of parts) {
        const box = visible(e, part);
        if (box.cut) problems.add(`"${word[0]}" is cut off`);
        words.push({ ...box, text: word[0] });
      }
    }
  }

  // The boxes of neighbouring lines may touch, so a quarter of their height must be shared.
  words.sort((a, b) => a.top - b.top);
  words.forEach((a, i) => {
    for (let j = i + 1; j < words.length && words[j].top < a.bottom; j++) {
      const b = words[j];
      const shared = Math.min(a.bottom, b.bottom) - b.top;
      if (Math.min(a.right, b.right) - Math.max(a.left, b.left) > slack && shared > Math.max(slack, Math.min(a.bottom - a.top, b.bottom - b.top) / 4)) problems.add(`"${a.text}" overlaps "${b.text}"`);
    }
  });
  if (words.length < 20) problems.add(`only ${words.length} words were found`);
  return [...problems];
}
