// Shapes on the screen. A sprite is one shape that lives: it keeps its SVG element, knows the numbers it last showed, and writes only what changed.
// A shape that changes glides from what it showed to what it should show; its target may itself move with simulated time.

import { ease } from "./clock.js";
import { numberAt, textAt } from "./film.js";
import { squeezed } from "./squeeze.js";

const SVG = "http://www.w3.org/2000/svg";
export const GLIDE_MS = 280;

export const svg = (tag, attributes = {}, ...children) => {
  const element = document.createElementNS(SVG, tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children);
  return element;
};

export function paint(role) {
  if (role?.[0] === "#") return role.includes("/") ? `light-dark(${role.split("/")})` : role;
  return role ? `var(--${role.replace(":", "-")})` : "none";
}

const fixed = (value) => String(Math.round(value * 100) / 100);

export function arcPath(r, sweep) {
  if (sweep <= 0.001) return "";
  if (sweep >= 0.999) return `M0,${-r}A${r},${r} 0 1 1 0,${r}A${r},${r} 0 1 1 0,${-r}`;
  const angle = 2 * Math.PI * sweep;
  return `M0,${fixed(-r)}A${fixed(r)},${fixed(r)} 0 ${+(sweep > 0.5)} 1 ${fixed(r * Math.sin(angle))},${fixed(-r * Math.cos(angle))}`;
}

export function arrowHead(x1, y1, x2, y2, size = 8) {
  const angle = Math.atan2(y2 - y1, x2 - x1);
  const wing = (turn) => `${fixed(x2 - size * Math.cos(angle + turn))},${fixed(y2 - size * Math.sin(angle + turn))}`;
  return `M${wing(0.5)}L${fixed(x2)},${fixed(y2)}L${wing(-0.5)}`;
}

// Kind of shape → its element, the numbers that may move, and how they are written.
const KINDS = {
  circle: ["circle", ["x", "y", "r"], (s, v) => (s.set("cx", v.x), s.set("cy", v.y), s.set("r", Math.max(0, v.r)))],
  rect: ["rect", ["x", "y", "w", "h"], (s, v) => (s.set("x", v.x), s.set("y", v.y), s.set("width", Math.max(0, v.w)), s.set("height", Math.max(0, v.h)))],
  line: ["path", ["x1", "y1", "x2", "y2"], (s, v) => s.write("d", linePath(v, s.shape.arrow))],
  path: ["path", ["x", "y"], (s, v) => s.place(v)],
  arc: ["path", ["x", "y", "r", "sweep"], (s, v) => (s.place(v), s.write("d", arcPath(v.r, v.sweep)))],
  label: ["text", ["x", "y"], (s, v) => (s.set("x", v.x), s.set("y", v.y + 0.35 * s.shape.size))],
  icon: ["path", ["x", "y"], (s, v) => s.write("transform", iconPlace(v.x, v.y, s.shape.size))],
  token: ["g", ["x", "y"], (s, v) => (s.place(v), s.tail && drawTail(s, v))],
  group: ["g", ["x", "y"], (s, v) => s.place(v)],
};

const iconPlace = (x, y, size) => `translate(${fixed(x)},${fixed(y)}) scale(${fixed(size / 16)}) translate(-8,-8)`;

const linePath = ({ x1, y1, x2, y2 }, arrow) =>
  `M${fixed(x1)},${fixed(y1)}L${fixed(x2)},${fixed(y2)}${arrow ? arrowHead(x1, y1, x2, y2) : ""}`;

// The tail points back along the flight and is never longer than the way flown.
function drawTail(sprite, v) {
  const { x, y, r, tail } = sprite.shape;
  const come = Math.hypot(v.x - numberAt(x, -Infinity), v.y - numberAt(y, -Infinity));
  const length = Math.max(r, Math.min(r + tail, come));
  if (length === sprite.tailLength) return; // grown to its full length, as it is for most of the flight
  sprite.tailLength = length;
  const [dx, dy] = [x, y].map((n) => (Array.isArray(n) ? n[2] - n[3] : 0)), way = Math.hypot(dx, dy) || 1;
  const at = (n) => `${fixed((dx / way) * n)},${fixed((dy / way) * n)}`;
  sprite.tail.setAttribute("d", length > r ? `M${at(r)}L${at(length)}` : "");
}

class Sprite {
  constructor(id, shape, stage) {
    this.id = id;
    this.stage = stage;
    this.written = {};
    this.values = {};
    this.glides = new Map();
    [this.tag, this.numbers, this.draw] = KINDS[shape.kind];
    this.numbers = [...this.numbers, "opacity"];
    this.element = svg(this.tag);
    this.element.sprite = this;
    this.order = shape.order;
    this.dress(shape);
  }

  // Everything about a shape that is not a moving number.
  dress(shape) {
    this.shape = shape;
    const { element, stage } = this, isLines = stage.film.icons[shape.name]?.[1];
    if (shape.kind === "token") this.dressToken(shape);
    else if (shape.kind === "icon") {
      this.write("d", stage.film.icons[shape.name][0]);
      this.colour(isLines ? null : shape.fill, isLines ? shape.fill : null, 1.8);
    } else if (shape.kind !== "group") this.colour(shape.fill, shape.stroke, shape.width, shape.dashed);
    if (shape.kind === "path") this.write("d", shape.d);
    if (shape.kind === "rect") this.set("rx", shape.r);
    if (shape.kind === "label") this.dressLabel(shape);
    this.offer();
    this.counts = Array.isArray(shape.text);
    this.moving = this.numbers.filter((key) => Array.isArray(shape[key]));
    this.moves = this.counts || this.moving.length > 0;
    this.isDressed = true;
    if (element.isConnected) this.translate();
  }

  colour(fill, stroke, width, dashed) {
    this.style("fill", paint(fill));
    this.style("stroke", paint(stroke));
    if (stroke) this.write("stroke-width", width);
    const isPattern = typeof dashed === "string", usual = width > 2 ? "7 5" : "4 3";
    this.write("stroke-dasharray", isPattern ? dashed : (dashed && usual) || "none");
    this.element.style.strokeLinecap = isPattern ? "butt" : "";
  }

  dressLabel({ size, weight, anchor, halo }) {
    this.write("font-size", size);
    this.write("font-weight", weight);
    this.write("text-anchor", anchor);
    if (!halo) return;
    this.style("stroke", paint(halo));
    this.element.classList.add("halo");
  }

  dressToken({ r, fill, stroke, width, dashed, text, icon, text_fill }) {
    const ink = paint(text_fill ?? (["paper", "card", null].includes(fill) ? "ink" : `on:${fill.replace("tint:", "")}`));
    const part = (tag, attributes, style, ...children) => {
      const element = svg(tag, attributes, ...children);
      Object.assign(element.style, style);
      return element;
    };
    this.tail = part("path", { class: "tail" }, { stroke: paint(stroke ?? fill) });
    this.tailLength = undefined;
    const dot = part("circle", { r, "stroke-width": width, "stroke-dasharray": dashed ? "4 3" : "none" }, { fill: paint(fill), stroke: paint(stroke) });
    const parts = [this.tail, dot];
    if (icon) {
      const [d, isLines] = this.stage.film.icons[icon];
      const place = { d, transform: iconPlace(0, 0, r * 1.2), "stroke-width": 1.8 };
      parts.push(part("path", place, isLines ? { fill: "none", stroke: ink } : { fill: ink }));
    } else parts.push(part("text", { y: fixed(0.42 * r), "text-anchor": "middle", "font-size": fixed(1.2 * r), "font-weight": 700, "aria-hidden": true }, { fill: ink }, text));
    this.element.replaceChildren(...parts);
  }

  // What the shape is to a pointer, the Tab key and a screen reader. A button cannot contain buttons, so such a shape is a group.
  offer() {
    const { shape, range, isCovered, holdsButtons } = this, isActive = Boolean(shape.clickable || range), isNamed = shape.label != null;
    if (!isActive && !isNamed && !this.written.role && !this.id.includes("#")) return;
    const passive = shape.kind === "group" ? "group" : "img", active = holdsButtons ? "group" : "button";
    const role = isActive ? active : isNamed && passive;
    this.element.classList.add("pointable");
    this.element.classList.toggle("clickable", isActive);
    this.write("role", range ? "slider" : role || undefined);
    this.write("tabindex", isActive && !isCovered ? 0 : undefined);
    this.write("aria-hidden", isCovered || this.isMute || undefined);
    ["min", "max", "now", "text"].forEach((name, i) => this.write(`aria-value${name}`, range?.[i]));
  }

  // A screen reader does not read what is inside a button, and voice control needs the words that can be seen. So they join its name.
  describe() {
    if (this.isDescribed) return this.nameByImage();
    const { shape, stage, element } = this, name = textAt(shape.label, stage.film.words, stage.language, stage.time);
    const all = element.matches("text") ? [element] : [...element.querySelectorAll("text")], texts = all.filter((text) => !text.closest("[visibility]"));
    for (const text of all) if (!(text.nextSibling instanceof Text)) text.after(" "); // or two texts would be read as one word
    const words = texts.map((text) => text.textContent).join(" ");
    this.write("aria-label", ` ${name.replaceAll(",", "")} `.includes(` ${words} `) || !words ? name : `${name}. ${words}`);
  }

  // Where rows tell the state, a button is a drawing with a text alternative, like a button with an icon. Its texts are part of the drawing.
  nameByImage() {
    const { shape, stage, element } = this;
    const name = textAt(shape.label, stage.film.words, stage.language, stage.time);
    if (!element.querySelector("text")) return this.write("aria-label", name);
    this.image ??= svg("g", { role: "img" });
    this.image.setAttribute("aria-label", name);
    if (this.image.parentNode !== element) element.append(this.image);
    this.write("aria-label", undefined);
  }

  cover(isCovered) {
    if (isCovered === Boolean(this.isCovered)) return;
    this.isCovered = isCovered;
    this.offer();
  }

  mute(isMute) {
    this.isMute = isMute;
    this.write("aria-hidden", this.isCovered || isMute || undefined);
  }

  slide(range) {
    this.range = range;
    this.offer();
  }

  get isVisible() {
    return !this.leaving && this.element.isConnected && !this.element.closest("[visibility]");
  }

  // Texts, in the reader's language; a countdown also follows the time.
  translate(time = this.stage.time) {
    const { shape, stage } = this;
    if (shape.kind === "label") {
      const text = textAt(shape.text, stage.film.words, stage.language, time);
      if (shape.room || this.element.hasAttribute("textLength")) this.squeeze(text);
      else if (text !== this.textShown) this.element.textContent = this.textShown = text;
    }
    this.write("aria-label", shape.label == null ? undefined : textAt(shape.label, stage.film.words, stage.language, time));
  }

  // The whole element is condensed, because not all browsers can do this with one of its lines.
  squeeze(text) {
    const { shape, element } = this, { rows: [first, ...more], width } = squeezed(text, shape);
    element.replaceChildren(first, ...more.map((row) => svg("tspan", { x: shape.x, dy: 1.3 * shape.size }, row)));
    this.write("lengthAdjust", "spacingAndGlyphs");
    if (width) element.setAttribute("textLength", width);
    else element.removeAttribute("textLength");
    this.textShown = undefined;
  }

  write(name, value) {
    if (this.written[name] === value) return;
    this.written[name] = value;
    if (value === undefined) this.element.removeAttribute(name);
    else this.element.setAttribute(name, value);
  }

  set(name, value) {
    this.write(name, Math.round(value * 100) / 100);
  }

  style(name, value) {
    if (this.written["." + name] === value) return;
    this.written["." + name] = value;
    this.element.style[name] = value;
  }

  // Numbers instead of a text that the browser would have to read: a tenth of the time, for what moves in every picture.
  place({ x, y }) {
    const left = Math.round(x * 100) / 100, top = Math.round(y * 100) / 100;
    if (left === this.left && top === this.top) return;
    [this.left, this.top] = [left, top];
    this.shift ??= this.element.transform.baseVal.appendItem(this.stage.roots[0].createSVGTransform());
    this.shift.setTranslate(left, top);
  }

  fade(opacity) {
    const rounded = Math.max(0, Math.round(opacity * 100) / 100);
    if (rounded !== this.opacity) this.element.style.opacity = this.opacity = rounded;
    this.write("visibility", rounded ? undefined : "hidden"); // so it takes neither clicks nor the focus
  }

  target(key, time) {
    return key === "opacity" && this.leaving ? 0 : numberAt(this.shape[key], time);
  }

  // The shape has changed: remember how far what is shown is from what should be shown, and let that distance shrink.
  change(shape, time, now) {
    const shown = { ...this.values };
    this.dress(shape);
    for (const key of this.numbers) this.glide(key, shown[key] - this.target(key, time), now);
  }

  glide(key, distance, now) {
    const isClock = this.id.startsWith("axis/"); // curtain and playhead are always where the scrubber is
    if (Math.abs(distance) > 0.01 && this.stage.glideMs && !isClock) this.glides.set(key, { distance, start: now });
    else this.glides.delete(key);
  }

  enter(time, now) {
    this.glide("opacity", -this.target("opacity", time), now);
    if (this.shape.kind === "rect") this.grow(time, now);
  }

  grow(time, now) {
    const w = this.target("w", time) * 0.3, h = this.target("h", time) * 0.3;
    for (const [key, distance] of [["x", w / 2], ["y", h / 2], ["w", -w], ["h", -h]]) this.glide(key, distance, now);
  }

  leave(now) {
    this.leaving = true;
    this.glide("opacity", this.values.opacity, now);
  }

  // Bring the element to an instant. Tells whether it will look different at the next one.
  show(time, now) {
    const { values, glides } = this;
    for (const key of this.isDressed ? this.numbers : this.moving) values[key] = this.target(key, time);
    for (const [key, { distance, start }] of glides) {
      const left = 1 - ease((now - start) / this.stage.glideMs);
      values[key] = this.target(key, time) + distance * left;
      if (left <= 0) glides.delete(key);
    }
    this.isDressed = false;
    this.draw(this, values);
    this.fade(values.opacity);
    if (this.counts) this.translate(time);
    return glides.size > 0;
  }
}

// A paper with sprites: shows frames, and any instant of them.
export class Stage {
  constructor(film, roots) {
    this.film = film;
    this.roots = roots;
    this.sprites = new Map();
    this.restless = new Set();
    this.leaving = new Set();
    this.language = "en";
    this.glideMs = GLIDE_MS;
    this.time = 0;
  }

  // Make the picture the one of this frame. Shapes with the same id live on.
  cut(frame, time, now, isFirst = false) {
    if (frame.shapes === this.shapes) return;
    const before = this.shapes ?? new Map();
    this.shapes = frame.shapes;
    for (const [id, sprite] of this.sprites) if (!this.livesOn(sprite)) this.remove(id, sprite, frame.shapes, now);
    this.reorder();
    for (const [id, shape] of frame.shapes) {
      const sprite = this.sprites.get(id);
      if (!sprite) this.add(id, shape, time, now, isFirst);
      else if (before.get(id) !== shape) {
        sprite.change(shape, time, now);
        this.restless.add(sprite);
      }
    }
  }

  // A shape that changes its kind or its group is drawn anew, with all that it contains.
  livesOn({ id, shape: { kind, parent } }) {
    const next = this.shapes.get(id);
    return next?.kind === kind && next.parent === parent && (parent === undefined || this.sprites.has(parent));
  }

  // Another film, or another piece of a patched one, numbers its shapes anew.
  reorder() {
    const homes = new Set();
    for (const [id, sprite] of this.sprites) {
      const { order } = this.shapes.get(id);
      if (order !== sprite.order) homes.add(sprite.element.parentElement);
      sprite.order = order;
    }
    for (const home of homes) {
      const sorted = [...home.children].filter(({ sprite }) => sprite).sort((a, b) => a.sprite.order - b.sprite.order);
      const focused = home.querySelector(":focus");
      sorted.forEach((element, place) => element !== home.children[place] && home.insertBefore(element, home.children[place]));
      focused?.focus({ preventScroll: true });
    }
  }

  add(id, shape, time, now, isFirst) {
    for (const old of this.leaving) if (old.id === id) this.drop(old);
    if (shape.parent !== undefined && !this.sprites.has(shape.parent)) this.add(shape.parent, this.shapes.get(shape.parent), time, now, isFirst);
    const sprite = new Sprite(id, shape, this);
    const home = shape.parent === undefined ? this.roots[shape.card ? 1 : 0] : this.sprites.get(shape.parent).element;
    let next = null;
    for (let child = home.lastElementChild; child && (child === home.sprite?.image || child.sprite?.order > sprite.order); child = child.previousElementSibling) next = child;
    home.insertBefore(sprite.element, next);
    this.sprites.set(id, sprite);
    if (shape.clickable) for (const group of this.lineOf(sprite).slice(1)) (group.holdsButtons = true), group.offer();
    sprite.translate(time);
    if (!isFirst) sprite.enter(time, now);
    this.restless.add(sprite);
  }

  // A shape and the groups around it, the innermost first.
  lineOf(sprite) {
    const group = sprite.element.parentElement?.sprite;
    return group ? [sprite, ...this.lineOf(group)] : [sprite];
  }

  // A shape whose group leaves too simply goes with it.
  remove(id, sprite, shapes, now) {
    this.sprites.delete(id);
    const parent = sprite.shape.parent;
    if (parent !== undefined && !shapes.has(parent)) return void this.restless.delete(sprite);
    if (sprite.written.role) sprite.cover(true);
    sprite.element.classList.remove("clickable", "pointable");
    if (!this.glideMs) return this.drop(sprite);
    sprite.leave(now);
    this.leaving.add(sprite);
    this.restless.add(sprite);
  }

  drop(sprite) {
    if (sprite.element.nextSibling instanceof Text) sprite.element.nextSibling.remove();
    sprite.element.remove();
    this.leaving.delete(sprite);
    this.restless.delete(sprite);
  }

  // Show an instant. Tells whether something still glides.
  show(time, now) {
    this.time = time;
    let isGliding = false;
    for (const sprite of this.restless) {
      const glides = sprite.show(time, now);
      isGliding ||= glides;
      if (sprite.leaving && !glides) this.drop(sprite);
      else if (!glides && !sprite.moves) this.restless.delete(sprite);
    }
    return isGliding;
  }

  describe() {
    for (const sprite of this.sprites.values()) if (sprite.written.role === "button") sprite.describe();
  }

  speak(language) {
    this.language = language;
    for (const sprite of this.sprites.values()) sprite.translate(this.time);
  }

  clear() {
    for (const root of this.roots) root.replaceChildren();
    this.sprites.clear();
    this.restless.clear();
    this.leaving.clear();
    this.shapes = undefined;
  }
}
