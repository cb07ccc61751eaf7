// How much room shapes take on the paper, at all times of a film.

import { numberAt } from "./film.js";

let pen;
const widths = new Map(); // most texts are in many frames, and measuring is slow

export const widthOf = (text, { size, weight }) => {
  const font = `${weight ?? 400} ${size}px system-ui, sans-serif`, key = `${font} ${text}`;
  if (!widths.has(key)) {
    pen ??= document.createElement("canvas").getContext("2d");
    pen.font = font;
    widths.set(key, pen.measureText(text).width);
  }
  return widths.get(key);
};

const least = (value) => Math.min(numberAt(value, -Infinity), numberAt(value, Infinity));
const most = (value) => Math.max(numberAt(value, -Infinity), numberAt(value, Infinity));

const round = (r) => [-r, -r, r, r];

// Kind of shape → its box [left, top, right, bottom] around its own place. A path has none here: it mostly joins other shapes.
const BOXES = {
  circle: ({ r }) => round(most(r)),
  token: ({ r }) => round(most(r)),
  arc: ({ r }) => round(most(r)),
  icon: ({ size }) => round(size / 2),
  rect: ({ w, h }) => [0, 0, most(w), most(h)],
  label(shape, say) {
    const width = Math.min(shape.room ?? Infinity, widthOf(say(shape.text), shape)), half = shape.size * 0.6;
    const [left, right] = { start: [0, width], end: [-width, 0] }[shape.anchor] ?? [-width / 2, width / 2];
    return [left, -half, right, half];
  },
};

const boxOf = (shape, say) => {
  const { x1, y1, x2, y2, x, y } = shape;
  if (shape.kind === "line") return around([[least(x1), least(y1), most(x1), most(y1)], [least(x2), least(y2), most(x2), most(y2)]]);
  const [left, top, right, bottom] = BOXES[shape.kind](shape, say);
  return [left + least(x), top + least(y), right + most(x), bottom + most(y)];
};

// The box of a shape on the paper, and the outermost group that it belongs to; nothing for a group, a path, and what is on the card.
export function extent(shape, id, shapes, say) {
  if (shape.kind !== "line" && !BOXES[shape.kind]) return undefined;
  let box = boxOf(shape, say), root = id;
  for (let next = shape.parent; next !== undefined; next = shapes.get(next).parent) {
    const { x, y } = shapes.get((root = next));
    box = [box[0] + least(x), box[1] + least(y), box[2] + most(x), box[3] + most(y)];
  }
  return shapes.get(root).card ? undefined : { box, root };
}

export const around = (boxes) => [0, 1, 2, 3].map((side) => Math[side < 2 ? "min" : "max"](...boxes.map((box) => box[side])));

// A halo marks what acts in a step. It is larger than that, so it may reach into the space between two things.
export const isHalo = (id) => id.startsWith("halo");
