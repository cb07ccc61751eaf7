// A long run with a kernel: the film has a place for every step, and the kernel draws the stretch that the reader goes to (see stretches.py).
// Steps, marks and the scrubber therefore work as in any other film. Only the widget contains this module.

import { decodeFilm } from "./film.js";
import { receive } from "./kernel.js";
import { KeySteps } from "./keysteps.js";
import { h } from "./parts.js";

/** @import { Film, Frame, Outline, Player, Text } from "./types.js" */

const NEARBY = [0, 1, 50, -10]; // steps from the playhead that are drawn before the reader gets there, the most urgent first
const PATIENCE_MS = 500; // a longer wait is explained
const STRETCH_WORDS = {
  skims: ["Play only the {} key steps of this long run. Step or scrub to see the others.", "这次运行很长，只播放 {} 个关键步骤。单步或拖动进度条可查看其余步骤。"],
  waits: ["Waiting for the kernel to draw this step…", "正在等待内核绘制这一步…"],
};

export class Stretches extends KeySteps {
  /** @param {Player} player */
  constructor(player) {
    super(player);
    this.skims = h("input", { type: "checkbox", checked: true, style: "margin:0 .5em 0 0;vertical-align:middle" });
    this.label = h("label");
    this.status = h("span", { role: "status" });
    /** Whether the kernel has not answered the last request yet. */
    this.isAsking = false;
    this.isKernelGone = false;
    this.isInUse = false;
    this.lastDrawn = 0;
    /** @type {number | undefined} */
    this.timer = undefined;
    /** The first row of the table of words for each named step. @type {Map<string, Text>} */
    this.stageRows = new Map();
    for (const kind of ["pointerenter", "focusin"]) player.el.addEventListener(kind, () => this.wake());
  }

  /** The reader is about to use the player. */
  wake() {
    this.isInUse = true;
    if (this.player.film.keySteps) this.requestNearby();
  }

  /**
   * Return a film of all steps, in which only the key steps are drawn.
   * @param {Film} chosen
   * @returns {Film}
   */
  complete(chosen) {
    const whole = this.player.model.get("document");
    /** @type {Outline | undefined} */
    const outline = whole.outline;
    this.lastDrawn = 0;
    this.stageRows.clear();
    this.setWaiting(false);
    if (!outline || chosen.isShort || this.isKernelGone) return chosen;
    // The kernel knows the layouts for a page and for a phone, but none that the browser has made up.
    /** @type {Film} */
    const film = chosen.isPhone ? chosen : decodeFilm(whole);
    const { key_steps: keySteps, times, end_us } = outline;
    const gap = { ...film.frames[0], shapes: new Map(), caption: "", axis: [], stages: [], isGap: true };
    /** @type {Frame[]} */
    const frames = times.map(() => gap);
    /** @type {Film["stops"]} */
    const stops = outline.reads.map((read, step) => [read, outline.moves[step]]);
    keySteps.forEach((step, place) => {
      frames[step] = film.frames[place];
      stops[step][0] = film.stops[place][0];
    });
    const words = [...film.words, ...outline.jumps.map(([label]) => label)];
    /** @type {Film["jumps"]} */
    const jumps = outline.jumps.map(([, steps], place) => [film.words.length + place, steps, ""]);
    const start = film.start == null ? null : keySteps[film.start];
    return { ...film, keySteps, frames, times, stops, words, jumps, start, end_us, poster: keySteps[film.poster] };
  }

  fill() {
    super.fill();
    const { film, clock } = this.player;
    if (!film.keySteps) return;
    this.label.replaceChildren(this.skims, this.say("skims").replace("{}", String(film.keySteps.length)));
    this.element.replaceChildren(this.label, this.status);
    this.setWaiting(Boolean(film.frames[clock.index].isGap));
  }

  /** @param {keyof typeof STRETCH_WORDS} name */
  say(name) {
    return STRETCH_WORDS[name][this.player.language === "zh" ? 1 : 0];
  }

  /** @param {number} passed */
  advance(passed) {
    const { clock, film } = this.player;
    if (!film.keySteps) return super.advance(passed);
    if (clock.playing && this.skims.checked) this.skim(film.keySteps, passed);
    else {
      if (!clock.playing || !film.frames[clock.index].isGap) clock.advance(passed);
      // A reader who has gone to another step wants Play to continue from there.
      if (clock.goal !== this.lastDrawn && !film.keySteps.includes(clock.goal)) {
        this.skims.checked = false;
        this.player.isPoster = false;
      }
      if (this.isInUse || film.frames[clock.goal].isGap) this.requestNearby();
    }
    this.setWaiting(Boolean(film.frames[clock.index].isGap));
    if (!this.isWaiting) this.lastDrawn = clock.index;
  }

  /**
   * Stay at a key step while its caption is read, and then go straight to the next one.
   * @param {number[]} keySteps
   * @param {number} passed
   */
  skim(keySteps, passed) {
    const { clock, film } = this.player;
    const { index } = clock;
    const next = keySteps.find((step) => step > index);
    const isRead = clock.at + passed * clock.speed >= clock.starts[index] + film.stops[index][0];
    if (next === undefined || (!isRead && keySteps.includes(index))) return clock.advance(passed);
    clock.jump(next);
    if (clock.oneByOne) clock.pause();
  }

  /** @param {boolean} isWaiting */
  setWaiting(isWaiting) {
    if (isWaiting === this.isWaiting) return;
    this.isWaiting = isWaiting;
    clearTimeout(this.timer);
    if (isWaiting) this.timer = setTimeout(() => this.explainWait(), PATIENCE_MS);
    else this.explainWait();
  }

  /** While the kernel is busy, the picture is still that of an earlier place, so it turns pale. */
  explainWait() {
    this.status.textContent = this.isWaiting ? this.say("waits") : "";
    this.label.style.display = this.isWaiting ? "none" : "";
    this.player.main.style.opacity = this.isWaiting ? "0.4" : "";
  }

  /** Ask for one stretch at a time, so that a drag leaves no queue behind. */
  async requestNearby() {
    const { player } = this;
    const { clock, film, model } = player;
    const step = NEARBY.map((distance) => clock.goal + distance).find((near) => film.frames[near]?.isGap);
    if (step === undefined || this.isAsking) return;
    this.isAsking = true;
    const reply = await model.send({ stretch: step, words: film.words.length, for_phone: Boolean(film.isPhone) }, "background");
    this.isAsking = false;
    receive(player, reply);
    if (reply.is_gone) {
      this.isKernelGone = true;
      player.replace();
    } else if (film !== player.film) {
      player.run(); // the stretch is of the film before
    } else if (reply.stretch) {
      this.insert(reply.stretch);
      player.scrubber.fill();
      player.layout.measure();
      player.run();
    } else {
      this.isInUse = false;
      player.seek(() => player.clock.jump(this.lastDrawn));
    }
  }

  /** @param {Record<string, any>} stretch */
  insert(stretch) {
    const { clock, film } = this.player;
    film.words = film.words.concat(stretch.words);
    film.icons = { ...film.icons, ...stretch.icons };
    decodeFilm(stretch).frames.forEach((/** @type {Frame} */ frame, /** @type {number} */ place) => {
      const step = stretch.first + place;
      film.frames[step] = { ...frame, stages: frame.stages.map((name) => this.firstRowOf(name)) };
      if (stretch.frames[place].key) film.stops[step][0] = stretch.stops[place][0];
    });
    const inStep = clock.at - clock.starts[clock.index];
    clock.take(film);
    clock.at = clock.starts[clock.index] + inStep;
  }

  /**
   * Chapters compare the rows of their named steps, and one chapter can lie in two stretches.
   * @param {Text} name
   */
  firstRowOf(name) {
    const text = String(typeof name === "number" ? this.player.film.words[name] : name);
    const row = this.stageRows.get(text) ?? name;
    this.stageRows.set(text, row);
    return row;
  }
}
