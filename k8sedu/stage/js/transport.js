// The one bar under the picture: back, Play, forward and the scrubber. Three quiet tools stand beside the title, and the last of them opens
// everything that few readers need.

import { axisOf } from "./chapters.js";
import { button, h, sign } from "./parts.js";
import { WORDS } from "./words.js";

/** @import { Player } from "./types.js" */

const SPEEDS = [0.25, 0.5, 0.75, 1, 1.5, 2, 3, 5, 10];
const BUTTONS_SHARE = 0.14; // of the picture's width; an axis that begins further left leaves no room for the buttons beside it

export class Transport {
  /** @param {Player} player */
  constructor(player) {
    this.player = player;
    this.back = button("", () => player.skip(-1), { name: "back" });
    this.play = h("button", { type: "button", class: "play strong", onclick: () => player.toggle() });
    this.forward = button("", () => player.skip(1), { name: "forward" });
    this.language = button("", () => player.speak(player.language === "zh" ? "en" : "zh"));
    this.full = button("", () => player.fullScreen(), { name: "full" });
    this.full.hidden = document.fullscreenEnabled === false; // as in an iframe that does not allow it
    this.options = button("", () => this.openOptions(), { name: "options" });
    this.options.setAttribute("aria-haspopup", "dialog");
    this.buttons = h("div", { class: "buttons" }, this.back, this.play, this.forward);
    const tools = h("div", { class: "tools" }, this.language, this.full, this.options);
    this.element = h("div", { class: "transport" }, this.buttons, player.scrubber.element, tools);
  }

  /** Follow the film and the language. The buttons stay the same elements, so they keep the focus. */
  fill() {
    const { player } = this;
    const [width] = player.film.paper;
    for (const name of /** @type {const} */ (["back", "forward", "full", "options"])) this.name(this[name], player.word(name));
    this.language.textContent = player.language === "zh" ? "EN" : "中";
    this.language.lang = player.language === "zh" ? "en" : "zh-Hans";
    this.name(this.language, WORDS.language[player.language === "zh" ? 1 : 0]);
    const isCrowded = player.film.frames.some((frame) => (axisOf(frame)?.left ?? width) < BUTTONS_SHARE * width);
    const isZoomed = player.film.frames.some((frame) => frame.axis.length && frame.viewport[0]);
    this.element.classList.toggle("stacked", !player.film.is_walkthrough && (isCrowded || isZoomed));
    const { frames, times, end, script } = player.film;
    this.buttons.hidden = frames.length < 2 && end <= times[0] && !script?.can_continue;
    player.scrubber.fill();
    this.showPlaying();
  }

  showPlaying() {
    const action = this.player.clock.playing ? "pause" : "play";
    // A click that begins on the old sign would be lost if the sign were replaced without need.
    if (this.play.dataset.action !== action) this.play.replaceChildren(sign(action));
    this.play.dataset.action = action;
    const { film, clock } = this.player;
    const waits = film.is_walkthrough && clock.oneByOne && !clock.playing;
    const next = clock.index < clock.last ? "next" : "again";
    this.name(this.play, this.player.word(waits ? next : action));
  }

  /**
   * @param {HTMLElement} element
   * @param {string} text
   */
  name(element, text) {
    element.title = text;
    element.setAttribute("aria-label", text);
  }

  /** @param {number} turn 1 for faster, -1 for slower */
  faster(turn) {
    const { clock } = this.player;
    clock.speed = SPEEDS[Math.max(0, Math.min(SPEEDS.length - 1, SPEEDS.indexOf(clock.speed) + turn))];
  }

  openOptions() {
    const { player } = this;
    const rows = [this.speedRow(), this.oneByOneRow(), ...this.jumps(), h("hr"), ...this.exports(), this.length()];
    const box = h("div", { class: "menu options", role: "dialog", "aria-label": player.word("options") }, ...rows);
    const { right, bottom } = this.options.getBoundingClientRect();
    player.boxes.open(box, { x: right, y: bottom + 4, isEnd: true });
  }

  speedRow() {
    const { player } = this;
    const input = h("input", { type: "range", min: 0, max: SPEEDS.length - 1, value: SPEEDS.indexOf(player.clock.speed) });
    const shown = h("b", { "aria-hidden": "true" });
    const show = () => {
      shown.textContent = `${player.clock.speed}×`;
      input.setAttribute("aria-valuetext", shown.textContent);
    };
    input.addEventListener("input", () => {
      player.clock.speed = SPEEDS[input.value];
      show();
    });
    show();
    return h("label", {}, player.word("speed"), input, shown);
  }

  oneByOneRow() {
    const { player } = this;
    const input = h("input", { type: "checkbox", checked: player.clock.oneByOne, onchange: () => player.setOneByOne(input.checked) });
    return h("label", {}, player.word("one"), input);
  }

  /** The buttons such as "next election". The box stays open, so that you can press one again. */
  jumps() {
    const { player } = this;
    return player.film.jumps.map(([label, steps]) => {
      const next = () => steps.find((step) => step > player.clock.goal);
      const mark = () => element.setAttribute("aria-disabled", next() === undefined);
      const element = button(player.say(label), () => {
        player.go(next() ?? player.clock.goal);
        mark();
      });
      mark();
      return element;
    });
  }

  exports() {
    const { player } = this;
    const { boxes } = player;
    const save = () => {
      boxes.shut();
      player.ask({ save: true });
    };
    return [
      player.description.rows.length ? button(player.word("describe"), () => player.description.open()) : "",
      player.film.source ? button(player.word("scenario"), () => boxes.source()) : "",
      player.model.link ? button(player.word("link"), () => boxes.link()) : "",
      button(player.word("saveHint"), save),
      button(player.word("keys"), () => boxes.help()),
    ];
  }

  /** How many steps the film tells, and how long they take: "14 steps, about 1 min". Nothing for a single step. */
  length() {
    const { player } = this;
    const steps = player.film.stops.filter(([read]) => read).length;
    const seconds = player.clock.length / player.clock.speed / 1000;
    const lasts = seconds < 55 ? `${Math.max(5, Math.round(seconds / 5) * 5)} s` : `${Math.round(seconds / 60)} min`;
    return steps > 1 ? h("p", { class: "remark" }, player.word("length", steps, lasts)) : "";
  }
}
