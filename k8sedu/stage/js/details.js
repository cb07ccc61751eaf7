// The rows below the card, and which shape they tell about: the one that the reader chose, else the one that the step is about.

import { openCloseUp } from "./closeups.js";
import { svg } from "./paint.js";
import { h } from "./parts.js";

export class Details {
  constructor(player) {
    this.player = player;
    this.rows = h("dl");
    this.hint = h("p", { class: "hint" });
    this.counting = [];
  }

  choose(sprite) {
    if (openCloseUp(this.player, sprite.shape.menu)) return;
    this.selected = sprite.id;
    this.show();
    const needed = this.player.model.get("card")?.controls?.filter((id) => id.startsWith("menu:"));
    const rows = this.player.isLive && this.player.film.menus[sprite.shape.menu]?.filter(([id]) => !needed?.length || id === "why" || needed.includes(`menu:${id}`));
    if (rows?.length === 1 && !this.player.say(rows[0][1])) this.player.ask({ action: rows[0][0], shape: sprite.id });
    else if (!this.player.film.paper[2] && sprite.shape.details?.length) this.player.boxes.menu(sprite, rows || [], this.rows);
    else if (rows?.length) this.player.boxes.menu(sprite, rows);
    this.mark();
  }

  // The rows below the card: of the chosen shape if it is there, else of the shape that this step is about.
  show() {
    const { clock, language } = this.player, frame = clock.film.frames[clock.index];
    const shown = [this.selected, frame.focus].find((id) => frame.shapes.get(id)?.details?.length);
    if (shown !== this.selected && this.player.boxes.element.contains(this.rows)) this.player.boxes.shut();
    const rows = shown === undefined ? frame.details : frame.shapes.get(shown).details;
    const texts = rows.map((row) => row.map((text) => this.player.say(text)));
    const key = JSON.stringify([shown, shown === this.selected, language, texts]);
    if (key !== this.keyShown) this.write(shown, texts);
    this.keyShown = key;
    this.counting = rows.flatMap(([, value], i) => (Array.isArray(value) ? [[this.rows.children[i].lastChild, value]] : []));
    this.count();
  }

  write(shown, texts) {
    this.rows.replaceChildren(...texts.map(([label, value]) => h("div", label ? {} : { class: "prose" }, h("dt", {}, label), h("dd", {}, value))));
    const shape = this.player.clock.film.frames[this.player.clock.index].shapes.get(shown);
    const name = shape && shown === this.selected ? this.player.word("selected", this.player.say(shape.label)) + " · " : "";
    this.hint.textContent = name + this.player.word(this.player.isLive ? "hintLive" : "hint");
    this.hint.hidden = false;
    if (name && this.hint.scrollWidth > this.hint.clientWidth) this.hint.textContent = name.slice(0, -3); // rather less than a cut word
    const { scrollHeight, clientHeight } = this.hint.parentElement;
    this.hint.hidden = scrollHeight > clientHeight + 1; // a line that has no room would be cut
  }

  // Between two steps only the values that count down change.
  count() {
    for (const [cell, value] of this.counting) {
      const text = this.player.say(value);
      if (text !== cell.textContent) cell.textContent = text;
    }
  }

  // A ring around the chosen shape. A group carries its ring along.
  mark() {
    this.ring?.remove();
    this.marked?.element.removeAttribute("aria-current");
    const { stage, film, boxes } = this.player;
    this.marked = film.paper[2] || boxes.opened ? stage.sprites.get(this.selected) : undefined; // the ring says which shape the rows are about
    if (!this.marked) return;
    this.marked.element.setAttribute("aria-current", "true");
    const { shape, element } = this.marked;
    if (element.tagName !== "g") return;
    const box = shape.kind === "token" ? { x: -shape.r, y: -shape.r, width: 2 * shape.r, height: 2 * shape.r } : element.getBBox();
    const [w, hh] = [box.width + 10, box.height + 10];
    const rx = Math.abs(w - hh) < 14 ? Math.min(w, hh) / 2 : 10;
    this.ring = svg("rect", { x: box.x - 5, y: box.y - 5, width: w, height: hh, rx, class: "ring" });
    element.append(this.ring);
  }
}
