// A wide picture on a telephone, in the layout that its view has chosen: each panel moves to a place of its own (see panels.py).

import { numberAt } from "./film.js";

const MARGIN = 2; // between a text and the edge of its box

// The film with all panels in their places, on paper that is at most this wide. A shape that does not change stays the same object.
export function inPanels(film, width) {
  const targets = [...new Set(film.frames.map(({ panels }) => panels))].flat().map(([, target]) => target).filter(Boolean);
  const [right, bottom] = [0, 1].map((axis) => targets.reduce((end, box) => Math.max(end, box[axis] + box[axis + 2]), 0));
  const share = Math.min(1, width / right), latest = new Map();
  let before = {}, panels;
  const frames = film.frames.map((frame) => {
    const isSame = frame.panels === before.panels, shapes = new Map();
    if (!isSame) panels = frame.panels.map((panel) => panelOf(panel, share));
    for (const [id, shape] of frame.shapes) {
      const homeId = shape.parent ?? boxIdOf(id, frame.shapes), home = frame.shapes.get(homeId), old = latest.get(id);
      if (!(isSame && old?.shape === shape && old.home === home && before.shapes.has(id))) {
        const next = shape.card ? shape : placed(id, shape, { panels, shapes: frame.shapes, homeId });
        latest.set(id, { shape, home, next: old?.shape === shape && JSON.stringify(old.next) === JSON.stringify(next) ? old.next : next });
      }
      const { next } = latest.get(id);
      if (next && (shape.parent === undefined || shapes.has(shape.parent))) shapes.set(id, next);
    }
    before = frame;
    return { ...frame, shapes };
  });
  return { ...film, frames, paper: [right * share, bottom + MARGIN, ...film.paper.slice(2)] };
}

function panelOf([[x, y, w, h], target, ids = [], lines = 1], share) {
  const [left, top, wide, high] = target ?? [], across = (wide * share) / w, down = high / h;
  return {
    ids, lines, across, down, isShown: Boolean(target), left: left * share, right: (left + wide) * share,
    distance: (a, b) => Math.hypot(Math.max(x - a, a - x - w, 0), Math.max(y - b, b - y - h, 0)),
    at: (a, b) => [left * share + (a - x) * across, top + (b - y) * down],
  };
}

// The first panel that contains this point of a shape, or else the nearest one that is for all shapes.
function panelAt(panels, id, x, y) {
  const inside = panels.find(({ ids, distance }) => (!ids.length || ids.some((start) => id.startsWith(start))) && !distance(x, y));
  return inside ?? panels.filter(({ ids }) => !ids.length).reduce((best, panel) => (panel.distance(x, y) < best.distance(x, y) ? panel : best));
}

// The id of a text begins with the id of its box.
function boxIdOf(id, shapes) {
  const start = id.slice(0, id.lastIndexOf("/"));
  return shapes.get(id).kind === "label" ? [start, `${start}/box`, `${id}/box`].find((each) => shapes.get(each)?.kind === "rect") : undefined;
}

const finalOf = (value) => numberAt(value, Infinity);
const scaled = (value, by) => (Array.isArray(value) ? [value[0], value[1], value[2] * by, value[3] * by] : value * by);

// Kind of shape → its new coordinates.
const PLACES = {
  line: (shape, at) => ({ ...pointAt(shape, "x1", "y1", at), ...pointAt(shape, "x2", "y2", at) }),
  path: ({ x, y, d }, at) => ({ x: 0, y: 0, d: pathAt(d, (a, b) => at(finalOf(x) + a, finalOf(y) + b)) }),
  other: (shape, at) => pointAt(shape, "x", "y", at),
};

// A shape at its new place, or undefined if it is not shown.
function placed(id, shape, around) {
  const { panels, shapes, homeId } = around;
  if (shape.parent !== undefined) return inGroup(id, shape, around);
  const [x, y] = [shape.x ?? shape.x1, shape.y ?? shape.y1].map(finalOf), isBox = shape.kind === "rect";
  const panel = isBox ? panelAt(panels, id, x + finalOf(shape.w) / 2, y + finalOf(shape.h) / 2) : panelAt(panels, id, x, y);
  const met = new Set(), at = (a, b) => {
    const own = isBox ? panel : panelAt(panels, id, a, b);
    met.add(own);
    return own.at(a, b);
  };
  const next = { ...shape, ...(PLACES[shape.kind] ?? PLACES.other)(shape, at) };
  if ([...met].some(({ isShown }) => !isShown)) return undefined;
  if (isBox) return { ...next, w: scaled(shape.w, panel.across), h: scaled(shape.h, panel.down) };
  if (shape.kind !== "label") return next;
  const box = shapes.get(homeId), newBox = box && y > box.y && y < box.y + box.h && placed(homeId, box, { panels, shapes });
  if (newBox && newBox.h < box.h && newBox.h < shape.size) return undefined;
  const [left, right] = newBox ? [Math.max(panel.left, newBox.x + MARGIN), Math.min(panel.right, newBox.x + newBox.w - MARGIN)] : [panel.left, panel.right];
  return { ...next, room: roomOf(next, left, right), lines: panel.lines };
}

// In a group, boxes shrink with the group's panel. Everything else keeps its distance from the group's corner.
function inGroup(id, shape, { panels, shapes }) {
  const group = shapes.get(shape.parent), { across, down } = panelAt(panels, shape.parent, finalOf(group.x), finalOf(group.y));
  if (shape.kind === "rect") return { ...shape, w: scaled(shape.w, across), h: scaled(shape.h, down) };
  const box = shapes.get(boxIdOf(id, shapes));
  return box ? { ...shape, room: roomOf(shape, box.x + MARGIN, box.x + box.w * across - MARGIN) } : shape;
}

function roomOf({ x, anchor }, left, right) {
  const [before, after] = [finalOf(x) - left, right - finalOf(x)];
  return Math.max(1, { start: after, end: before }[anchor] ?? 2 * Math.min(before, after));
}

// Two coordinates of a shape. If one of them is a ramp, the start and the end of the movement each go with their own panel.
function pointAt(shape, x, y, at) {
  const ramp = [shape[x], shape[y]].find(Array.isArray), [from, to] = [-Infinity, Infinity].map((time) => at(numberAt(shape[x], time), numberAt(shape[y], time)));
  const [a, b] = [0, 1].map((axis) => (ramp ? [ramp[0], ramp[1], from[axis], to[axis]] : to[axis]));
  return { [x]: a, [y]: b };
}

// An outline of absolute commands with each corner at its new place. The handles of a curve move with its ends, and shrink with its height.
function pathAt(d, at) {
  let end = [0, 0];
  return d.replace(/([MLHVAC])([^A-Z]*)/g, (_, command, text) => {
    const numbers = text.match(/-?\d*\.?\d+/g).map(Number), start = end;
    end = { H: [numbers[0], start[1]], V: [start[0], numbers[0]] }[command] ?? numbers.slice(-2);
    const shares = [1, end[1] === start[1] ? 1 : (at(...end)[1] - at(...start)[1]) / (end[1] - start[1])];
    const handle = (point, first) => at(...point).map((place, axis) => place + (numbers[first + axis] - point[axis]) * shares[axis]);
    const more = command === "C" ? [...handle(start, 0), ...handle(end, 2)] : numbers.slice(0, -2);
    return command.replace(/[HV]/, "L") + [...more, ...at(...end)].map((number) => Math.round(number * 10) / 10).join(" ");
  });
}
