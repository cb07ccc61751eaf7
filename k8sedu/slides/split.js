// Split a slide that is too long. One layout gives all possible breaks, and the cheapest set of them is chosen, as TeX does for lines.

/** @typedef {{node: Node, offset: number, top: number, bottom: number}} Atom Content that stays together, such as a line of code. */
/** @typedef {{atom: Atom, before: Atom, top: number, bottom: number, cost: number}} Break One slide ends at `bottom`; the next starts at `top`. */

const ATOMS = `.film, .picture, .chart, .scrolled, .columns, .choices, .k8sedu-plotly, .k8sedu-missing, img, svg, canvas, video, audio, iframe, object, embed,
  mjx-container, math, tr, input, select, textarea, button, details:not([open])`;
const INTRODUCTIONS = "h1, h2, h3, h4, h5, h6, thead, caption, summary, dt";
const LINES = /[^\n]+/g;
const WORDS = /\p{sc=Han}\p{P}*|[^\s\p{sc=Han}]+/gu;
const LONG_TEXT = 300; // px; a higher paragraph can break between its words
const OVERLAP = 4; // px by which the letters of two lines may overlap
const PADDING = 28; // px around the letters of a slide's first and last line, at most
const COST = { slide: 100, empty: 70, afterColon: 150, beforeFormula: 60, afterFormula: 30, beforeOutput: 30, blankLine: -30 };
/** The cost of a break directly inside an element. Anywhere else, it interrupts a paragraph. */
const COST_INSIDE = Object.entries({ ".body": 0, "pre, pre *": 140, "table, tbody": 110, "li, li *": 60, "ul, ol, dl": 25, div: 10 });
const COST_IN_PARAGRAPH = 160;

const range = new Range(); // only one, because every change of the document updates all ranges

/** @param {Node} node */
const elementOf = (node) => /** @type {HTMLElement} */ (node instanceof Element ? node : node.parentElement);

/** @param {ParentNode} parent @param {string} selector */
export const all = (parent, selector) => [.../** @type {NodeListOf<HTMLElement>} */ (parent.querySelectorAll(selector))];

/** @param {HTMLElement} sheet */
export const bodyOf = (sheet) => all(sheet, ":scope > .body")[0];

// ---- where a slide can break

/** @param {Text} node @param {RegExp} pattern @returns {Generator<Atom>} */
function* atomsOfText(node, pattern, start = 0, text = node.data) {
  for (const match of text.matchAll(pattern)) {
    const offset = start + match.index;
    range.setStart(node, offset);
    range.setEnd(node, offset + match[0].length);
    const { top, bottom, width } = range.getBoundingClientRect();
    if (bottom - top > LONG_TEXT && pattern === LINES) yield* atomsOfText(node, WORDS, offset, match[0]);
    else if (width) yield { node, offset, top, bottom };
  }
}

/** @param {Node} node @returns {Generator<Atom>} */
function* atomsOf(node) {
  if (node instanceof Text) yield* atomsOfText(node, LINES);
  if (!(node instanceof Element) || node.matches("hr") || !node.getClientRects().length) return;
  if (node.matches(ATOMS) || !node.hasChildNodes()) {
    const { top, width, height } = node.getBoundingClientRect();
    const bottoms = [node, ...all(node, ":scope > td[rowspan]")].map((part) => part.getBoundingClientRect().bottom);
    if (width && height) yield { node, offset: 0, top, bottom: Math.max(...bottoms) };
  } else for (const child of node.childNodes) yield* atomsOf(child);
}

/** The outermost node that begins with an atom. @param {Atom} atom @param {Atom} before */
function outermost({ node }, before) {
  while (node.parentNode && !node.parentNode.contains(before.node)) node = node.parentNode;
  return node;
}

/** @param {Atom} atom @param {Atom} before */
function costOf(atom, before) {
  const parent = /** @type {HTMLElement} */ (outermost(atom, before).parentElement);
  let cost = COST_INSIDE.find(([selector]) => parent.matches(selector))?.[1] ?? COST_IN_PARAGRAPH;
  if (elementOf(before.node).closest(".formula")) cost = Math.min(cost, COST.afterFormula);
  else if (elementOf(atom.node).closest(".formula")) cost += COST.beforeFormula;
  if (/[:：]\s*$/.test(before.node.textContent?.slice(-9) ?? "")) cost += COST.afterColon;
  if (elementOf(before.node).closest("div.code") && !elementOf(atom.node).closest(".code, .prose")) cost += COST.beforeOutput;
  if (parent.closest("pre") && atom.top - before.bottom > (before.bottom - before.top) / 2) cost += COST.blankLine;
  return cost;
}

/** All possible breaks, with the start and the end of the content. @param {Atom[]} atoms */
function breaksOf(atoms) {
  // Nothing after a break may be beside something before it, as in a line of text or next to a floating picture.
  const tops = atoms.map(({ top }) => top);
  for (let index = tops.length - 2; index >= 0; index--) tops[index] = Math.min(tops[index], tops[index + 1]);
  let before = atoms[0];
  let bottom = before.bottom;
  const breaks = [{ atom: before, before, top: tops[0], bottom, cost: 0 }];
  for (const [index, atom] of atoms.entries()) {
    if (index && bottom <= tops[index] + OVERLAP && !elementOf(before.node).closest(INTRODUCTIONS)) {
      const header = elementOf(atom.node).closest("tbody")?.closest("table")?.tHead;
      const top = tops[index] - (header?.getBoundingClientRect().height ?? 0);
      breaks.push({ atom, before, top, bottom, cost: costOf(atom, before) });
    }
    bottom = Math.max(bottom, atom.bottom);
    before = atom;
  }
  return [...breaks, { ...breaks[0], bottom }];
}

/** The breaks that give few, evenly filled slides and interrupt little, from the last to the first. @param {HTMLElement} sheet */
export function chooseBreaks(sheet) {
  const atoms = [...atomsOf(bodyOf(sheet))];
  if (!atoms.length) return [];
  const room = bodyOf(sheet).clientHeight - PADDING;
  const breaks = breaksOf(atoms);
  const best = breaks.map((_, index) => ({ cost: index ? Infinity : 0, start: 0 }));
  for (let end = 1; end < breaks.length; end++) {
    for (let start = end - 1; start >= 0; start--) {
      const empty = 1 - (breaks[end].bottom - breaks[start].top) / room;
      if (empty < 0 && start < end - 1) break; // what is too high by itself gets its own slide, and is scaled there
      const cost = best[start].cost + breaks[end].cost + COST.slide + COST.empty * empty ** 2;
      if (cost < best[end].cost) best[end] = { cost, start };
    }
  }
  const chosen = [];
  for (let index = best[best.length - 1].start; index; index = best[index].start) chosen.push(breaks[index]);
  return chosen;
}

// ---- scrolled outputs

/** Paper cannot scroll, so cut what is out of sight, and say how much that is. @param {HTMLElement} box */
export function abridge(box) {
  if (box.scrollHeight <= box.clientHeight + 1) return;
  const note = Object.assign(document.createElement("p"), { className: "omitted", textContent: "…" });
  box.append(note);
  const end = box.getBoundingClientRect().bottom - note.getBoundingClientRect().height - PADDING;
  const hidden = [...box.childNodes].flatMap((child) => [...atomsOf(child)]).slice(1, -1).filter(({ bottom }) => bottom > end);
  if (!hidden.length) return note.remove();
  const [{ node, offset }] = hidden;
  const lines = new Set(hidden.map(({ top }) => Math.round(top))).size;
  note.textContent = document.documentElement.lang === "en" ? `… ${lines} more` : `……还有 ${lines} 行`;
  if (node instanceof Text) range.setStart(node, offset);
  else range.setStartBefore(node);
  range.setEndBefore(note);
  range.deleteContents();
}

// ---- tables with too many columns

/** Continue a table below itself, as pandas does in a terminal. Each part repeats the row labels. @param {HTMLTableElement} table @param {number} room */
export function wrapColumns(table, room) {
  const cells = [...(table.tBodies[0]?.rows[0]?.cells ?? [])];
  const labels = cells.findIndex((cell) => cell.matches("td"));
  const isGrid = [...table.rows].every((row) => row.cells.length === cells.length) && !table.querySelector("col, table");
  if (labels < 0 || !isGrid) return;
  const values = table.offsetWidth - cells[labels].offsetLeft;
  const share = values / Math.ceil(values / room);
  const partOf = cells.map((cell) => Math.floor((cell.offsetLeft + cell.offsetWidth / 2 - cells[labels].offsetLeft) / share));
  const parts = [...new Set(partOf.slice(labels))].map((part) => {
    const copy = /** @type {HTMLTableElement} */ (table.cloneNode(true));
    for (const row of copy.rows) row.replaceChildren(...[...row.cells].filter((_, column) => column < labels || partOf[column] === part));
    copy.classList.add("wrapped");
    return copy;
  });
  table.replaceWith(...parts);
}

// ---- the slide after a break

/** Repeat the labels that span a row from above, as in a pandas MultiIndex. @param {HTMLTableRowElement} row */
function repeatRowLabels(row) {
  let distance = 1;
  for (let above = row.previousElementSibling; above instanceof HTMLTableRowElement; above = above.previousElementSibling) {
    for (const label of [...above.cells].filter((cell) => cell.rowSpan > distance).reverse()) {
      row.prepend(Object.assign(label.cloneNode(true), { rowSpan: label.rowSpan - distance }));
      label.rowSpan = distance;
    }
    distance++;
  }
}

/** Move everything after a break out of its body, and return it as a new body. @param {Break} place @param {HTMLElement} body */
function takeRest({ atom, before }, body) {
  const isInsideText = atom.offset > 0 && (atom.node === before.node || elementOf(atom.node).closest("pre"));
  const node = atom.node instanceof Text && isInsideText ? atom.node.splitText(atom.offset) : atom.node;
  if (node instanceof HTMLTableRowElement) repeatRowLabels(node);
  let first = isInsideText ? node : outermost(atom, before);
  for (;;) {
    const parent = /** @type {HTMLElement} */ (first.parentElement);
    const rest = /** @type {HTMLElement} */ (parent.cloneNode());
    while (first.nextSibling) rest.append(first.nextSibling);
    rest.prepend(first);
    if (parent === body) return rest;
    rest.prepend(...all(parent, ":scope > :is(colgroup, thead, summary)").map((header) => header.cloneNode(true)));
    if (rest.matches("li")) rest.classList.add("continued");
    if (parent instanceof HTMLOListElement) {
      const items = parent.children.length - all(rest, ":scope > .continued").length;
      rest.setAttribute("start", String(parent.start + items));
    }
    parent.after(rest);
    first = rest;
  }
}

/** Move everything after a break to a new slide with the same heading and notes, and return its sheet. @param {HTMLElement} sheet @param {Break} place */
function continueAt(sheet, place) {
  const section = /** @type {HTMLElement} */ (sheet.parentElement);
  const step = Number(elementOf(place.atom.node).closest(".fragment")?.getAttribute("data-fragment-index") ?? -1);
  const body = bodyOf(sheet);
  const rest = takeRest(place, body);
  // The click that turns the slide also shows its first fragment, or the slide would start empty.
  for (const fragment of all(rest, ".fragment")) if (Number(fragment.dataset.fragmentIndex) <= step) fragment.classList.remove("fragment");
  const next = /** @type {HTMLElement} */ (sheet.cloneNode());
  next.append(...[...sheet.children].map((part) => (part === body ? rest : part.cloneNode(true))));
  next.querySelector(":scope > .heading:not(:has(.found))")?.classList.add("again");
  const copy = /** @type {HTMLElement} */ (section.cloneNode());
  copy.append(...[...section.children].map((part) => (part === sheet ? next : part.cloneNode(true))));
  section.after(copy);
  // Only the last part answers the question in the heading, and the answer waits for a key.
  sheet.querySelector(".heading > .found")?.remove();
  if (next.querySelector(".found") && !rest.querySelector(".film, .fragment")) rest.insertAdjacentHTML("beforeend", '<span class="fragment"></span>');
  return next;
}

/** Return the parts of a sheet, beginning with itself. @param {HTMLElement} sheet @param {Break[]} breaks from the last to the first */
export function split(sheet, breaks) {
  const others = breaks.map((place) => continueAt(sheet, place)).reverse();
  for (const [index, { parentElement: section }] of others.entries()) if (section) section.id += `-part-${index + 2}`;
  return [sheet, ...others];
}
