// A text with little room, on a telephone: it is broken into lines if it may have several, else condensed, and only then cut.

import { widthOf } from "./extent.js";

const NARROWEST = 0.72; // share of their width that letters keep

// The rows of a label's text, and the width to which a single row is condensed, if it is.
export function squeezed(text, label) {
  const { room = Infinity, lines = 1 } = label, rows = [];
  let rest = text;
  while (rows.length < lines - 1 && widthOf(rest, label) > room) {
    const most = longestStart(rest, label, room), row = most.slice(0, most.lastIndexOf(" ") + 1) || most;
    rows.push(row);
    rest = rest.slice(row.length);
  }
  const widest = rows.length ? room : room / NARROWEST, last = widthOf(rest, label) > widest ? `${longestStart(rest, label, widest - label.size)}…` : rest;
  return { rows: [...rows, last], width: !rows.length && widthOf(last, label) > room ? room : undefined };
}

function longestStart(text, label, room) {
  const letters = [...text];
  while (letters.length && widthOf(letters.join(""), label) > room) letters.pop();
  return letters.join("");
}
