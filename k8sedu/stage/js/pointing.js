// Pointing at the picture: which shape is meant, its label as a tooltip, and light on all shapes whose ids end in the same `#name`.

import { h } from "./parts.js";

/** @import { Player, Point, Sprite } from "./types.js" */

const THUMB = 24; // px around a touch in which a thumb may mean a shape
// An arrow is thinner than a hand is steady, so the places around the pointer count, too.
const AROUND = [[0, 0], [3, 0], [-3, 0], [0, 3], [0, -3]];

/** @param {string} id */
const familyOf = (id) => (id.includes("#") ? id.slice(id.lastIndexOf("#")) : "");

export class Pointing {
  /** @param {Player} player */
  constructor(player) {
    this.player = player;
    this.tip = h("div", { class: "tip", "aria-hidden": "true", hidden: true }); // screen readers have the label itself
    /** @type {Sprite[]} */
    this.lit = [];
    /** @type {Sprite | undefined} */
    this.named = undefined;
    const { main } = player;
    main.addEventListener("pointermove", (event) => (event.buttons ? this.clear() : this.point(this.under(event), event)));
    main.addEventListener("pointerleave", (event) => event.pointerType !== "touch" && this.clear());
    main.addEventListener("focusin", (event) => this.focus(/** @type {Element & {sprite?: Sprite}} */ (event.target)));
    main.addEventListener("focusout", () => this.clear());
    main.addEventListener("click", (event) => this.click(/** @type {PointerEvent} */ (event)));
  }

  /**
   * Return the shapes at a place that can be seen, from the front to the back, each followed by its groups.
   * @param {Point} point
   * @returns {Sprite[]}
   */
  at({ clientX, clientY }) {
    const { root, stage, curtain } = this.player;
    const elements = /** @type {ShadowRoot} */ (root.getRootNode()).elementsFromPoint(clientX, clientY);
    const sprites = elements.flatMap((element) => spriteOf(element) ?? []);
    return sprites.filter((sprite) => !sprite.leaving && !curtain.hides(sprite)).flatMap((sprite) => stage.lineOf(sprite));
  }

  /**
   * Return the shapes at or very near a place, the frontmost first.
   * @param {Point} point
   */
  under({ clientX, clientY }) {
    const found = AROUND.map(([dx, dy]) => this.at({ clientX: clientX + dx, clientY: clientY + dy }));
    return found.find(([front]) => front?.element.tagName === "path") ?? found[0];
  }

  /** @param {PointerEvent} event */
  click(event) {
    const { player } = this;
    if (player.handles.endsDrag()) return;
    // A screen reader clicks an element, not a place.
    const target = spriteOf(/** @type {Element} */ (event.target));
    const sprites = !event.detail && target ? player.stage.lineOf(target) : [...this.at(event), ...this.under(event)];
    const isTouch = event.pointerType === "touch";
    const sprite = sprites.find(({ shape }) => shape.clickable) ?? (isTouch && !sprites.length ? this.nearest(event) : undefined);
    this.clear();
    if (sprite) player.details.choose(sprite);
    else if (isTouch) this.point(sprites, event); // a thumb cannot hover
  }

  /**
   * Return the shape that a thumb means, which is broader than a message.
   * @param {Point} point
   */
  nearest({ clientX, clientY }) {
    const { stage, curtain } = this.player;
    const distance = (/** @type {Sprite} */ { element }) => {
      const { left, right, top, bottom } = element.getBoundingClientRect();
      return Math.hypot(Math.max(left - clientX, clientX - right, 0), Math.max(top - clientY, clientY - bottom, 0));
    };
    const near = [...stage.sprites.values()].filter((sprite) => sprite.shape.clickable && sprite.isVisible && distance(sprite) < THUMB);
    return near.filter((sprite) => !curtain.hides(sprite)).sort((a, b) => distance(a) - distance(b))[0];
  }

  /** @param {Element & {sprite?: Sprite}} element */
  focus(element) {
    if (!element.sprite || !element.matches(":focus-visible")) return;
    const { left, right, top } = element.getBoundingClientRect();
    this.point(this.player.stage.lineOf(element.sprite), { clientX: (left + right) / 2, clientY: top });
  }

  /**
   * @param {Sprite[]} sprites
   * @param {Point} point
   */
  point(sprites, { clientX, clientY }) {
    const { player, tip } = this;
    const families = sprites.map(({ id }) => familyOf(id)).filter(Boolean);
    // The parts of a group "entry#7" have ids such as "entry#7/box".
    this.light(families.find((family) => families.every((other) => !family.startsWith(`${other}/`))));
    this.named = player.boxes.opened ? undefined : sprites.find(({ shape }) => shape.label != null);
    this.show();
    if (!this.named) return;
    const room = player.root.getBoundingClientRect();
    const scale = room.width / player.root.offsetWidth; // a slide is scaled
    const left = (clientX - room.left) / scale - tip.offsetWidth / 2;
    tip.style.left = `${Math.max(4, Math.min(left, player.root.offsetWidth - tip.offsetWidth - 4))}px`;
    tip.style.top = `${Math.max(4, (clientY - room.top) / scale - tip.offsetHeight - 12)}px`;
  }

  /** Keep the tooltip true when the step changes under the pointer. */
  show() {
    const { named, player, tip } = this;
    const text = named && player.stage.sprites.get(named.id) === named ? player.say(named.shape.label) : "";
    tip.hidden = !text;
    if (text !== tip.textContent) tip.textContent = text;
  }

  /** @param {string | undefined} family */
  light(family) {
    const sprites = family ? [...this.player.stage.sprites.values()] : [];
    for (const { element } of this.lit) element.classList.remove("lit");
    this.lit = sprites.filter(({ id }) => familyOf(id) === family);
    for (const { element } of this.lit) element.classList.add("lit");
  }

  clear() {
    this.named = undefined;
    this.light(undefined);
    this.show();
  }
}

/**
 * Return the shape that an element draws. The dot and the letter of a message have no sprite of their own.
 * @param {(Element & {sprite?: Sprite}) | null} element
 * @returns {Sprite | undefined}
 */
function spriteOf(element) {
  return element ? (element.sprite ?? spriteOf(element.parentElement)) : undefined;
}
