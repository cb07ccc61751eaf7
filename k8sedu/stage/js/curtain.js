// The curtain over what lies ahead of the playhead (see axis.py). What the reader has already seen shows through it; the rest does not.

import { axisOf, clampShare } from "./chapters.js";
import { svg } from "./paint.js";

/** @import { Player, Sprite } from "./types.js" */

const PALE = 0.62; // the curtain's opacity after a rewind

export class Curtain {
  /** @param {Player} player */
  constructor(player) {
    this.player = player;
    /** The latest time that the reader has seen of this run. */
    this.seen = -Infinity;
    this.edges = [PALE, 1].map((opacity) => svg("stop", { offset: 0, style: `stop-color:var(--paper);stop-opacity:${opacity}` }));
    this.element = svg("svg", { class: "paints", "aria-hidden": "true" }, svg("linearGradient", { id: "curtain" }, ...this.edges));
    this.offset = 0;
  }

  get sprite() {
    return this.player.stage.sprites.get("axis/ahead");
  }

  /** The future is new again, as after a fork. */
  forget() {
    this.seen = -Infinity;
  }

  show() {
    const { clock, film, isPoster } = this.player;
    const axis = axisOf(film.frames[clock.index]);
    if (!isPoster) this.seen = Math.max(this.seen, clock.time);
    if (!axis || !this.sprite) return;
    const offset = clampShare((this.seen - clock.time) / Math.max(axis.end - clock.time, 1));
    this.sprite.style("transition", "none");
    this.sprite.style("stroke", "var(--paper)"); // without it, smoothing leaves a hairline of the lanes at the edges
    this.sprite.style("fill", offset ? "url(#curtain)" : "var(--paper)");
    if (offset !== this.offset) this.edges.forEach((edge) => edge.setAttribute("offset", offset));
    this.offset = offset;
  }

  /**
   * Whether a shape is completely behind the curtain. This measures, so it is not for every picture.
   * @param {Sprite} sprite
   */
  hides(sprite) {
    const curtain = this.sprite;
    const outermost = this.player.stage.lineOf(sprite).at(-1) ?? sprite;
    if (!curtain || outermost.order >= curtain.order) return false;
    const ahead = curtain.element.getBoundingClientRect();
    const { left, top, bottom } = sprite.element.getBoundingClientRect();
    return left > ahead.left && left < ahead.right && top >= ahead.top - 1 && bottom <= ahead.bottom + 1;
  }

  /** Take the shapes behind the curtain out of the reach of Tab and of screen readers, and bring the others back. */
  guard() {
    if (!this.sprite) return;
    const named = [...this.player.stage.sprites.values()].filter(({ shape }) => shape.label != null);
    const areHidden = named.map((sprite) => this.hides(sprite));
    named.forEach((sprite, number) => sprite.cover(areHidden[number]));
  }
}
