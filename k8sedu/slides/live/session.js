// One lab of a deck, in the Python and the player of live pages. It is opened before the lecturer asks for it, and shown later.

import { places, showFilm } from "../../stage/js/live.js";
import { askPython } from "../../stage/js/python.js";

/** @typedef {import("../../stage/js/player.js").Player} Player */
/** @typedef {import("../../stage/js/types.js").Frame} Frame */

const STEP_MS = 1500; // the longest that the way to the next step plays
const FLATTEST_PAPER = 0.4; // its height by its width
const EVENTS_IN_RECIPE = 4;
const CONTROL_IN_EVENT = 4;
// The deck has its own full screen and its own address.
const ON_SLIDE_STYLE = `
.tools, .folded .prompt:not(.has-output) { display: none }
.player:focus-visible { box-shadow: none }
.player.slide { padding-block: 2px }
.folded .caption { width: calc(var(--room) - 24 * var(--u)); margin-left: calc(50% - var(--room) / 2 + 12 * var(--u)); text-align: center }
`;

/** @param {string} recipe @returns {unknown[][]} */
const listEvents = (recipe) => JSON.parse(recipe)[EVENTS_IN_RECIPE];

export class Session {
  /**
   * @param {string} key Python replaces an earlier lab with this key
   * @param {string} recipe
   * @param {object} [setup] the notebook's code, for a lab that only this code can open
   */
  constructor(key, recipe, setup) {
    this.key = key;
    this.recipe = recipe;
    /** @type {Record<string, any>} */
    this.state = { live: true, opens_paused: true, setup };
    this.element = Object.assign(document.createElement("div"), { className: "frame" });
    this.element.dataset.room = "";
    /** @type {any} the `Player`, once the lab has been shown */
    this.view = undefined;
    this.isLoaded = false;
    /** Whether Python has opened the lab. @type {Promise<boolean>} */
    this.loading = new Promise((resolve) => {
      const ask = () => {
        places.set(key, { hear: (/** @type {string} */ kind, /** @type {object} */ content) => kind === "state" && Object.assign(this.state, content) });
        return [key, recipe, 0, { show: true }, setup];
      };
      const done = () => resolve((this.isLoaded = Boolean(this.state.document)));
      askPython({ ask, done, end: () => resolve(false) });
    });
  }

  /** Whether the lecturer has changed the run. Letting time pass is no change. */
  get isExperiment() {
    if (!this.view) return false;
    const events = listEvents(this.state.recipe).slice(listEvents(this.recipe).length);
    return this.view.root.hasAttribute("aria-busy") || events.some((event) => event[CONTROL_IN_EVENT] !== "extend");
  }

  get isFolded() {
    return this.element.hasAttribute("data-folded");
  }

  /** Show the lab. A player can only measure itself in the page. @param {HTMLElement} parent */
  mount(parent) {
    parent.append(this.element);
    this.element.style.setProperty("--room", `${this.element.clientWidth}px`);
    if (this.view) return this.view.layout.measure();
    // A puzzle needs its goal, and a lab without a script has nothing but its controls.
    const isFolded = Boolean(this.state.document.script) && !this.state.card;
    this.element.toggleAttribute("data-folded", isFolded);
    showFilm(this.key, this.element, this.state);
    this.view = Reflect.get(this.element.lastElementChild ?? {}, "k8sedu");
    const { root, terminal } = this.view;
    root.before(Object.assign(document.createElement("style"), { textContent: ON_SLIDE_STYLE }));
    root.classList.toggle("folded", isFolded);
    new MutationObserver(() => {
      terminal.element.classList.add("has-output");
      this.view.layout.measure();
    }).observe(terminal.log, { childList: true });
    this.view.model.on("change:document", () => this.trimPaper());
    this.trimPaper();
  }

  /** A slide is wider than a lab's paper. If hidden parts leave the paper empty, a flatter one makes the picture larger. */
  trimPaper() {
    const { film, zoom, layout } = this.view;
    const [width, height, cardWidth] = film.paper;
    /** @type {number[]} */
    const proportions = film.frames.map((/** @type {{viewport: number[]}} */ { viewport }) => (viewport.length ? viewport[3] / viewport[2] : Infinity));
    const trimmedHeight = width * proportions.reduce((tallest, proportion) => Math.max(tallest, proportion), FLATTEST_PAPER);
    if (!cardWidth && trimmedHeight < height) {
      film.paper = [width, trimmedHeight, 0, 0];
      zoom.show(performance.now(), true);
    }
    layout.measure();
  }

  /** Stop the lab and take it out of the page. It keeps its run and its moment. */
  unmount() {
    this.view?.boxes.shut();
    this.view?.clock.stand();
    this.element.remove();
  }

  /** @param {boolean} isFolded */
  fold(isFolded) {
    this.element.toggleAttribute("data-folded", isFolded);
    this.view.root.classList.toggle("folded", isFolded);
    this.view.controls.fill();
    this.view.layout.measure();
  }

  focusPrompt(text = "") {
    this.fold(false);
    const { terminal, lab } = this.view;
    const input = terminal.control ? terminal.input : lab.box.input;
    input.value += text;
    input.focus({ preventScroll: true });
  }

  /** Pause at the moment that a slide shows. @param {Player} slidePlayer */
  standAtMomentOf(slidePlayer) {
    const { time, index = 0 } = slidePlayer.clock;
    const shown = slidePlayer.film.frames[index];
    const frames = this.view.film.frames;
    // Several steps can share an instant, and the slide may show an early one.
    const isSameEvent = (/** @type {Frame} */ frame) => frame.time === time && frame.kind === shown.kind && frame.actor === shown.actor;
    const exactStep = frames.findLastIndex((/** @type {Frame} */ frame) => isSameEvent(frame) && frame.stage === shown.stage);
    const step = exactStep < 0 ? frames.findLastIndex(isSameEvent) : exactStep;
    this.standAt(() => (step < 0 ? this.view.clock.seek(time) : this.view.clock.jump(step)));
  }

  /** Move the clock, without letting shapes glide there. @param {() => void} move */
  standAt(move) {
    const { view } = this;
    view.clock.pause();
    move();
    view.stage.clear();
    view.frameShown = undefined;
    view.settle();
  }

  /**
   * Take a clicker's step, and return whether there was one.
   * @param {number} turn 1 or -1
   * @param {boolean} mayExtend whether the run goes on at its end
   */
  advance(turn, mayExtend) {
    const { view } = this;
    const { clock, lab } = view;
    view.boxes.shut();
    if (turn < 0) return view.advance(-1);
    if (clock.playing && clock.until > clock.last) {
      view.toggle();
      return true;
    }
    if (clock.playing) clock.jump(clock.until);
    if (clock.nextTold(clock.goal) <= clock.last) this.playToNextStep();
    else if (mayExtend && lab.panel?.can_continue) this.extend();
    else return false;
    return true;
  }

  async extend() {
    if (this.view.lab.unanswered.length) return;
    await this.view.lab.send({ control: "extend" });
    if (this.element.isConnected) this.playToNextStep();
  }

  playToNextStep() {
    const { view } = this;
    const { clock, film } = view;
    view.seek(() => {
      clock.stand();
      const next = clock.nextTold(clock.index);
      if (next > clock.last) return clock.seek(film.end);
      if (view.isStill()) return clock.jump(next);
      clock.at = Math.max(clock.at, clock.starts[clock.index] + film.stops[clock.index][0]); // the caption has been read
      clock.playTo(next, STEP_MS);
    });
  }
}
