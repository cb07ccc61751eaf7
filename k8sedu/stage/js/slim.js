// A wide picture on a telephone: empty space gets narrower everywhere by the same share, until the picture fits. If this is not enough, large
// letters get smaller, too. Nothing that was beside something else covers it, and what was in a column still is, because one function from old
// to new places moves all shapes.

import { EDGE } from "./camera.js";
import { extent, isHalo } from "./extent.js";
import { numberAt } from "./film.js";

const AIR = 6; // px between two things, and between a text and the edge of its box
const THINNEST = 0.3; // share of its width that a box keeps at least
const SIZES = [1, 0.85, 0.7]; // of large letters
const TRIES = 7;
const LEAST = 0.05; // share of its empty space that a picture keeps if it cannot fit

// The film in a layout that is this wide, or undefined if its texts do not have room. No letters get smaller than these.
export function slimmed(film, width, letters, say) {
  const isTooWide = (limits, share) => shrunk(limits, share).at(-1) > width - EDGE;
  for (const size of SIZES) {
    const lettered = size < 1 ? withLetters(film, (old) => Math.max(letters, old * size)) : film;
    if (isTooWide(limitsOf(lettered.frames.slice(-1), say), 0)) continue; // found out fast, if the film is long
    const limits = limitsOf(lettered.frames, say);
    if (isTooWide(limits, 0)) continue;
    let [low, high] = [0, 1];
    for (let tries = 0; tries < TRIES; tries++) {
      const share = (low + high) / 2;
      if (isTooWide(limits, share)) high = share;
      else low = share;
    }
    return withPlaces(lettered, limits, shrunk(limits, low), width);
  }
  return undefined;
}

// The film with hardly any empty space, so that a thumb has less far to go; undefined if it is still wider than this.
export function tightened(film, width, say) {
  if (shrunk(limitsOf(film.frames.slice(-1), say), LEAST).at(-1) > width) return undefined;
  const limits = limitsOf(film.frames, say), news = shrunk(limits, LEAST);
  return news.at(-1) > width ? undefined : withPlaces(film, limits, news, news.at(-1) + EDGE);
}

const placeOf = ({ x, y }) => [numberAt(x, Infinity), numberAt(y, Infinity)];

// The film with each shape changed by a function of the shape and of the place of its group. A shape that does not change stays the same object.
function withShapes(film, change, paper = film.paper) {
  const known = new Map();
  const frames = film.frames.map((frame) => {
    const shapes = new Map(frame.shapes);
    for (const [id, shape] of frame.shapes) {
      if (shape.card) continue;
      let home = [0, 0];
      for (let next = shape.parent; next !== undefined; next = frame.shapes.get(next).parent) home = placeOf(frame.shapes.get(next)).map((end, axis) => end + home[axis]);
      if (!known.has(shape)) known.set(shape, new Map());
      const changed = known.get(shape), key = home.join();
      if (!changed.has(key)) changed.set(key, change(shape, home));
      shapes.set(id, changed.get(key));
    }
    return { ...frame, shapes };
  });
  return { ...film, frames, paper };
}

const withLetters = (film, resize) => withShapes(film, (shape) => (shape.kind === "label" ? { ...shape, size: resize(shape.size) } : shape));

// The places of all edges and texts from left to right, and for each of them how near it may come to earlier ones: [number, distance].
function limitsOf(frames, say) {
  const limits = new Map();
  const limit = (from, to, distance) => {
    const [start, end] = [Math.round(from), Math.round(to)];
    if (start >= end) return;
    if (!limits.has(end)) limits.set(end, new Map());
    limits.get(end).set(start, Math.max(limits.get(end).get(start) ?? 0, Math.min(distance, end - start)));
  };
  const all = new Map(), places = new Set(), centred = new Map();
  for (const { shapes } of frames) {
    const things = thingsOf(shapes, say);
    for (const one of things.filter(({ name }) => !all.has(name))) {
      all.set(one.name, one);
      if (one.isBox) limit(one.left, one.right, (one.right - one.left) * THINNEST);
      for (const other of things) keepApart(one, other, limit), keepApart(other, one, limit);
      if (!one.isBox) centred.set(pointOf(one.at, (one.top + one.bottom) / 2), boxAround(one, things));
    }
  }
  const picture = { isBox: true, left: Infinity, top: -Infinity, right: -Infinity, bottom: Infinity };
  for (const { left, right, at } of all.values()) {
    [left, right, at].forEach((x) => places.add(Math.round(x)));
    [picture.left, picture.right] = [Math.min(picture.left, left), Math.max(picture.right, right)];
  }
  for (const thing of all.values()) keepApart(picture, thing, limit);
  const sorted = [...places].sort((a, b) => a - b), numbers = new Map(sorted.map((x, number) => [x, number]));
  return { centred, places: sorted, nearest: sorted.map((x) => [...(limits.get(x) ?? [])].map(([from, distance]) => [numbers.get(from), distance])) };
}

const pointOf = (x, y) => `${Math.round(x)} ${Math.round(y)}`;

// The smallest box with this text alone in its middle, if there is one.
function boxAround(text, things) {
  const row = things.filter(({ top, bottom }) => top < text.bottom - AIR && text.top + AIR < bottom), isIn = (box, { at }) => box.left < at && at < box.right;
  const boxes = row.filter((box) => box.isBox && isIn(box, text)).sort((a, b) => a.right - a.left - b.right + b.left);
  const [box] = boxes;
  return box && Math.abs(box.at - text.at) < 1 && row.every((other) => other.isBox || other === text || !isIn(box, other)) ? box : undefined;
}

// Limits for two things in one row: one is left of the other, or a box around it.
function keepApart(one, other, limit) {
  if (one === other || one.bottom <= other.top + AIR || other.bottom <= one.top + AIR) return;
  const half = ({ at, left, right, isBox }) => (isBox ? [0, 0] : [at - left, right - at]);
  const [before, after] = half(other), gap = other.left - one.right;
  if (gap > -1) limit(one.isBox ? one.right : one.at, other.isBox ? other.left : other.at, half(one)[1] + Math.min(AIR, gap) + before);
  else if (one.isBox && !other.isBox && one.left <= other.left && other.right <= one.right) {
    limit(one.left, other.at, before + Math.min(AIR, other.left - one.left));
    limit(other.at, one.right, after + Math.min(AIR, one.right - other.right));
  }
}

// What takes room in a frame, with its box on the paper. Boxes and level lines can get narrower; everything else keeps its width around its place.
function thingsOf(shapes, say) {
  const things = [];
  for (const [id, shape] of shapes) {
    const found = isHalo(id) ? undefined : extent(shape, id, shapes, say);
    if (!found || (shape.kind === "line" && found.box[1] !== found.box[3])) continue;
    const [left, top, right, bottom] = found.box, at = { start: left, end: right }[shape.anchor] ?? (left + right) / 2;
    things.push({ left, top, right, bottom, at, isBox: ["rect", "line"].includes(shape.kind), name: [id, left, right, top].join() });
  }
  return things;
}

// The new places, if this share of all empty space is left.
function shrunk({ places, nearest }, share) {
  const news = [EDGE];
  for (let number = 1; number < places.length; number++) {
    let x = news[number - 1] + share * (places[number] - places[number - 1]);
    for (const [from, distance] of nearest[number]) x = Math.max(x, news[from] + distance + share * (places[number] - places[from] - distance));
    news.push(x);
  }
  return news;
}

function withPlaces(film, { places, centred }, news, width) {
  const at = (x) => {
    const next = places.findIndex((place) => place > x), last = next < 0 ? places.length - 1 : Math.max(0, next - 1);
    if (next <= 0) return news[last] + x - places[last];
    return news[last] + ((x - places[last]) / (places[next] - places[last])) * (news[next] - news[last]);
  };
  const each = (value, change) => (Array.isArray(value) ? [value[0], value[1], change(value[2]), change(value[3])] : change(value));
  const middle = (x, y) => {
    const box = centred.get(pointOf(x, y));
    return box ? (at(box.left) + at(box.right)) / 2 : at(x);
  };
  const slim = (shape, [from, above]) => {
    const home = shape.parent === undefined ? 0 : at(from), place = (value) => each(value, (x) => at(from + x) - home);
    if (shape.kind === "line") return { ...shape, x1: place(shape.x1), x2: place(shape.x2) };
    const x = place(shape.x), [left, y] = placeOf(shape);
    if (shape.kind === "rect") return { ...shape, x, w: each(shape.w, (w) => at(from + left + w) - at(from + left)) };
    if (shape.kind === "path") return { ...shape, x, d: outline(shape.d, (place) => at(from + left + place) - at(from + left)) };
    return shape.kind === "group" || Array.isArray(shape.x) ? { ...shape, x } : { ...shape, x: middle(from + left, above + y) - home };
  };
  return withShapes(film, slim, [width, ...film.paper.slice(1)]);
}

// Command of an outline → which of its numbers are places from left to right.
const ACROSS = { H: () => true, V: () => false, A: (number) => number % 7 === 5 };

// An outline with its places changed. One with relative places is a small sign, which keeps its form.
function outline(d, at) {
  if (/[a-y]/.test(d)) return d;
  return d.replace(/([A-Z])([^A-Z]*)/g, (_, command, numbers) => {
    const isAcross = ACROSS[command] ?? ((number) => number % 2 === 0);
    let count = 0;
    return command + numbers.replace(/-?\d*\.?\d+/g, (number) => (isAcross(count++) ? Math.round(at(+number) * 10) / 10 : number));
  });
}
