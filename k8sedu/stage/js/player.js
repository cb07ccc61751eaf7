// The player: one ES module for the live widget (anywidget calls `render`) and for an exported file (static.js calls it).
// It lives in a shadow root, so a page's style cannot break it, several players do not meet, and keys never leak out of it.

import { showOnArrival } from "./arrival.js";
import { Boxes } from "./boxes.js";
import { Camera } from "./camera.js";
import { Clock } from "./clock.js";
import { Column } from "./column.js";
import { Curtain } from "./curtain.js";
import { Description } from "./description.js";
import { Details } from "./details.js";
import { decodeFilm, indexAt, textAt } from "./film.js";
import { Handles } from "./handles.js";
import { fitHeadline } from "./headline.js";
import { ask, receive } from "./kernel.js";
import { press } from "./keys.js";
import { KeySteps } from "./keysteps.js";
import { Layout } from "./layout.js";
import { GLIDE_MS, Stage, svg } from "./paint.js";
import { h, sentence } from "./parts.js";
import { Pointing } from "./pointing.js";
import { Scrubber } from "./scrubber.js";
import { Spotlight } from "./spotlight.js";
import { findTalkSlide, joinTalk, removeSteps } from "./talk.js";
import { TaskCard } from "./task.js";
import { Terminal } from "./terminal.js";
import { join, lead, leave } from "./together.js";
import { forTelephone } from "./telephone.js";
import { Transport } from "./transport.js";
import { WORDS } from "./words.js";
import { Zoom } from "./zoom.js";

const TELEPHONE = 600; // px; a narrower window is a telephone held upright
const SLIDE_PAPER = [692, 302, 0, 0]; // as in forms.py; a picture with a viewport fits any paper
const CONSEQUENCE_S = 6; // after an action, its consequence is on the screen within this time

// The program that shows the notebook, if the film can use its background, and whether its theme is dark (undefined if it does not say).
// VS Code's and Colab's widget packages define JupyterLab's variables, too, but with a white background in every theme.
const surroundings = () => {
  const { vscodeThemeKind: editor, jpThemeLight: isLight } = document.body.dataset, colab = document.documentElement.getAttribute("theme");
  if (editor) return ["vscode", /(dark|contrast)$/.test(editor)]; // the other kinds end in "light"
  if (isLight) return ["jupyter", isLight === "false"];
  return ["", colab ? colab === "dark" : undefined];
};

export class Player {
  constructor(model, el, LongRun = KeySteps, Lab = undefined) {
    this.model = model;
    this.el = el;
    this.frameTimes = [];
    this.longRun = new LongRun(this);
    this.locate();
    this.film = this.decoded();
    this.language = this.film.language;
    this.clock = new Clock(this.film);
    this.clock.oneByOne = Boolean(this.film.is_walkthrough);
    this.lab = Lab && this.isLive ? new Lab(this) : undefined; // only a page with Python has this part
    this.build();
    this.stage = new Stage(this.film, [this.stageSvg, this.cardSvg]);
    this.spotlight = new Spotlight(this);
    this.watch();
    this.furnish();
    this.settle(true);
  }

  // Where the film is shown: in a lecture (on a slide or in full screen), on a telephone, or else on a page.
  locate() {
    this.isLecture = Boolean(this.el.closest(".frame") ?? findTalkSlide(this.el)) || document.fullscreenElement === this.el;
    this.isTelephone = !this.isLecture && innerWidth < TELEPHONE && !this.el.closest('[data-fitted="page"]');
  }

  // A film may have a shorter one with larger letters for lectures. A telephone shows the film's own form for phones; without one, the one that fits
  // better, in a layout of its own. Where a click stops a server in a laboratory, it is always the whole one.
  decoded() {
    const whole = this.model.get("document"), { defaults, theme, language, phone, controls, menus } = whole, lecture = this.slides;
    const short = () => lecture && decodeFilm({ ...lecture, defaults, theme, language, isShort: true });
    let film;
    if (!this.isTelephone) film = (this.isLecture && short()) || decodeFilm(whole);
    else if (phone) film = decodeFilm({ ...phone, isPhone: true });
    else film = forTelephone([decodeFilm(whole), !(controls?.length && Object.keys(menus).length) && short()].filter(Boolean), this.language ?? language);
    film = this.longRun.complete(film);
    film.end = film.end_us;
    film.fills = Boolean(film.isShort || (this.isLecture && film.is_walkthrough && film.frames[0].viewport.length));
    if (film.fills && !film.isShort) film.paper = SLIDE_PAPER;
    return film;
  }

  get slides() {
    const { lecture, phone } = this.model.get("document");
    return this.el.closest(".film[data-narrow]") ? { ...phone, paper: SLIDE_PAPER } : lecture;
  }

  get isShort() {
    return Boolean(this.film.isShort);
  }

  // While the shorter film is shown, its steps have other numbers. This is the step of what is shown that stands for a step of the whole film.
  placeOf(step) {
    return this.isShort ? indexAt(this.film.times, this.model.get("document").frames[step].t) : step;
  }

  // Into full screen or back, or a telephone is turned: the instant stays.
  enterOrLeave() {
    const { isLecture, isTelephone } = this;
    this.locate();
    const hasShort = Boolean(this.model.get("document").lecture || this.film.is_walkthrough), { index } = this.clock;
    if (isTelephone === this.isTelephone && (isLecture === this.isLecture || !hasShort)) return this.layout.measure();
    this.stage.clear();
    this.frameShown = undefined;
    this.film = this.stage.film = this.decoded();
    this.clock.keep(this.film);
    if (this.film.is_walkthrough) this.clock.jump(index); // several sentences can share an instant
    this.furnish();
    this.settle();
  }

  // A text of the film.
  say(text) {
    return textAt(text, this.film.words, this.language, this.clock.time);
  }

  // One of the player's own texts, by its name.
  word(name, ...values) {
    return values.reduce((line, value) => line.replace("{}", value), WORDS[name][this.language === "zh" ? 1 : 0]);
  }

  // ---- what stands where

  build() {
    this.stageSvg = svg("svg", { class: "stage", role: "group" });
    this.cardSvg = svg("svg", { role: "group" });
    this.title = h("h2");
    this.subtitle = h("p", { class: "subtitle" });
    this.details = new Details(this);
    this.description = new Description(this);
    this.card = h("div", { class: "inset" }, h("div", { class: "sheet", role: "group", tabindex: "0" }, this.cardSvg, this.details.hint));
    this.caption = h("p", { class: "caption", "aria-live": "polite" });
    this.main = h("div", { class: "scene" }, this.stageSvg, this.card);
    this.scrubber = new Scrubber(this);
    this.transport = new Transport(this);
    this.curtain = new Curtain(this);
    this.pointing = new Pointing(this);
    this.handles = new Handles(this);
    this.terminal = new Terminal(this);
    this.task = new TaskCard(this);
    this.controls = new Column(this);
    this.boxes = new Boxes(this);
    this.camera = new Camera(this);
    this.zoom = new Zoom(this);
    this.layout = new Layout(this);
    const headline = h("div", { class: "headline" }, this.title, this.subtitle);
    this.picture = h("div", { class: "picture" }, headline, this.caption, this.description.element, this.main, this.transport.element, this.controls.below);
    const above = [this.boxes.element, this.pointing.tip, this.curtain.element];
    this.root = h("section", { class: "player", role: "group", tabindex: "0" }, this.picture, this.controls.element, ...above);
    const shadow = this.el.shadowRoot ?? this.el.attachShadow({ mode: "open" });
    shadow.replaceChildren(h("style", {}, STYLE), this.root);
    this.el.setAttribute("data-lm-suppress-shortcuts", "true"); // JupyterLab looks for this before it runs a shortcut
    this.el.k8sedu = this;
  }

  // Everything that depends on the film or the language.
  furnish() {
    const { film } = this;
    const [width, , cardWidth, cardHeight] = film.paper;
    this.cardSvg.setAttribute("viewBox", `0 0 ${cardWidth || 1} ${cardHeight || 1}`);
    this.main.style.setProperty("--columns", `minmax(0, ${width}fr) minmax(0, ${cardWidth || 1}fr)`);
    this.root.setAttribute("lang", this.language === "zh" ? "zh-Hans" : "en");
    this.root.setAttribute("aria-label", this.say(film.title));
    this.root.classList.toggle("walkthrough", Boolean(film.is_walkthrough));
    this.card.hidden = !cardWidth;
    this.cardSvg.toggleAttribute("hidden", !cardHeight);
    this.card.firstChild.setAttribute("aria-label", this.word("details"));
    if (cardWidth) this.details.hint.before(this.details.rows);
    this.transport.fill();
    this.controls.fill();
    this.longRun.fill();
    this.notice?.show();
    this.layout.measure();
  }

  get isLive() {
    return Boolean(this.model.get("live"));
  }

  // ---- what the page tells

  watch() {
    const { signal } = (this.gone = new AbortController());
    const dark = matchMedia("(prefers-color-scheme: dark)"), still = matchMedia("(prefers-reduced-motion: reduce)");
    for (const setting of [dark, still]) setting.addEventListener("change", () => this.dress(), { signal });
    for (const kind of ["beforeprint", "afterprint"]) addEventListener(kind, () => this.dress(kind === "beforeprint"), { signal });
    document.addEventListener("fullscreenchange", () => this.enterOrLeave(), { signal });
    this.root.addEventListener("pointermove", () => this.layout.wake(), { signal });
    this.isDark = () => dark.matches && !this.root.classList.contains("printed");
    this.isStill = () => still.matches;
    this.bodyWatch = new MutationObserver(() => this.dress());
    for (const element of [document.documentElement, document.body])
      this.bodyWatch.observe(element, { attributes: true, attributeFilter: ["data-jp-theme-light", "data-vscode-theme-kind", "theme"] });
    this.sizeWatch = new ResizeObserver(() => this.layout.measure());
    this.sizeWatch.observe(this.root);
    this.sightWatch = new IntersectionObserver((entries) => {
      this.isOutOfSight = !entries.at(-1).isIntersecting;
      if (!this.isOutOfSight) this.lab?.open();
      if (!this.isOutOfSight && this.clock.playing) this.run();
    });
    this.sightWatch.observe(this.root);
    addEventListener("resize", () => this.enterOrLeave(), { signal });
    this.root.addEventListener("keydown", (event) => press(this, event));
    for (const kind of ["keyup", "keypress"]) this.root.addEventListener(kind, (event) => event.stopPropagation());
    this.root.addEventListener("click", (event) => this.clear(event), true); // before the click opens something else
    this.onDocument = () => this.replace();
    this.onStep = () => {
      const step = this.model.get("step"), isNews = step !== this.stepOfFilm; // a step that comes with a film is where that film has begun
      this.stepOfFilm = undefined;
      if (isNews && !this.isShort && step !== this.clock.index && !this.lab?.unanswered.length) this.go(step);
    };
    this.onMessage = (message) => receive(this, message);
    this.onCard = () => (this.controls.arrange(), this.lab?.box.show(), this.layout.measure());
    this.model.on("change:card", this.onCard);
    this.model.on("change:document", this.onDocument);
    this.model.on("change:step", this.onStep);
    this.model.on("change:kept", this.onDocument);
    this.model.on("msg:custom", this.onMessage);
    this.dress();
    join(this);
  }

  close() {
    leave(this);
    this.gone.abort();
    this.bodyWatch.disconnect();
    this.sizeWatch.disconnect();
    this.sightWatch.disconnect();
    this.openingWatch?.disconnect();
    this.model.off("change:card", this.onCard);
    this.model.off("change:document", this.onDocument);
    this.model.off("change:step", this.onStep);
    this.model.off("change:kept", this.onDocument);
    this.model.off("msg:custom", this.onMessage);
    cancelAnimationFrame(this.request);
  }

  dress(isPrinted = false) {
    this.root.classList.toggle("printed", isPrinted); // paper is white, with nothing to press
    if (this.frameShown) this.description.show();
    const [page, isDark = this.isDark()] = surroundings(), isAuto = this.film.theme === "auto";
    this.root.dataset.theme = isAuto ? (isDark ? "dark" : "light") : this.film.theme;
    this.root.dataset.page = isAuto ? page : "";
    if (this.stage) this.stage.glideMs = this.isStill() ? 0 : this.isShort ? 2 * GLIDE_MS : GLIDE_MS;
  }

  // ---- moving through the film

  by(steps) {
    this.clock.pause();
    if (this.isStill()) this.clock.jump(this.clock.goal + steps);
    else this.clock.glide(this.clock.goal + steps);
    this.run();
  }

  // The buttons beside Play: one step, or in a walkthrough one sentence.
  skip(turn) {
    const { clock } = this;
    if (!this.film.is_walkthrough) this.by(turn);
    else this.seek(() => clock.jump(turn > 0 ? clock.nextTold(clock.goal) : clock.told[Math.max(0, clock.goal - 1)]));
  }

  go(index) {
    this.by(index - this.clock.goal);
  }

  seek(act) {
    this.clock.pause();
    act();
    this.run();
  }

  toggle() {
    const { clock } = this, waits = this.film.is_walkthrough && clock.oneByOne;
    if (clock.playing) clock.pause();
    else if (waits && clock.goal === clock.last) clock.jump(0);
    else if (waits && this.isStill()) clock.jump(clock.nextTold(clock.goal));
    else {
      if (this.isPoster) this.clock.jump(0);
      (this.lab ?? this.clock).play();
    }
    this.run();
  }

  // Stop at every step that tells something, until the reader goes on; or play through.
  setOneByOne(isOn) {
    this.clock.pause();
    this.clock.oneByOne = isOn;
    this.run();
  }

  // Go to a step of a slide. The way there is played only from `previous`, the step before it.
  showStop(stop, previous) {
    const { clock } = this;
    clock.oneByOne = true;
    this.seek(() => {
      if (previous === undefined || this.isStill?.()) return clock.jump(stop);
      if (clock.goal < previous) clock.jump(previous); // the last click is still playing
      clock.play();
    });
  }

  // What a clicker does: the next sentence, or the one before. Tells whether there was one, so that a slide knows when to go on.
  advance(turn = 1) {
    const { clock } = this;
    if (turn < 0) {
      const told = clock.told[clock.at > clock.starts[clock.index] || clock.told[clock.index] !== clock.index ? clock.index : clock.index - 1];
      if (told === undefined || (clock.index === 0 && !clock.busy)) return false;
      if (this.film.is_walkthrough) this.skip(-1);
      else this.go(told);
      return true;
    }
    if (this.isPoster || clock.playing || clock.nextTold(clock.index) <= clock.last) {
      if (clock.playing) clock.jump(Math.min(clock.until, clock.last)), clock.pause(), this.run();
      else this.toggle();
      return true;
    }
    return false;
  }

  // ---- one picture after the other

  run() {
    if (this.gone.signal.aborted) return; // a reply can arrive after the view was closed
    if (this.request === undefined) this.before = undefined;
    this.request ??= requestAnimationFrame((now) => this.frame(now));
  }

  frame(now) {
    const start = performance.now();
    (this.lab?.panel ? this.lab : this.longRun).advance(Math.min(100, this.before === undefined ? 16 : now - this.before));
    this.before = now;
    lead(this);
    const isGliding = this.show(now);
    this.request = undefined;
    if (this.isOutOfSight && this.clock.playing) return; // it plays on when the reader is back
    if (this.clock.busy || isGliding) this.request = requestAnimationFrame((later) => this.frame(later));
    else if (!this.longRun.isWaiting) this.settled();
    this.frameTimes.push(performance.now() - start);
    if (this.frameTimes.length > 4000) this.frameTimes.splice(0, 2000);
  }

  show(now) {
    const { clock, stage } = this;
    if (this.isPoster && clock.busy) this.isPoster = false;
    if (this.longRun.isWaiting) return this.showTime(), this.transport.showPlaying();
    const isNew = clock.index !== this.indexShown || clock.film.frames[clock.index] !== this.frameShown;
    const focused = this.el.shadowRoot.activeElement;
    const isZooming = this.zoom.show(now, this.frameShown === undefined || this.isStill());
    if (isNew) this.cut(clock.film.frames[clock.index], now);
    const isGliding = stage.show(clock.time, now);
    this.curtain.show();
    this.showTime();
    if (isNew) this.showFrame(), this.handles.show(focused), this.description.show();
    else this.details.count();
    if (focused?.sprite && !this.el.shadowRoot.activeElement?.sprite?.isVisible) this.root.focus({ preventScroll: true }); // or keys would reach the notebook
    if (clock.playing !== this.playingShown) this.showPlaying(), this.showFrame();
    return isGliding || isZooming;
  }

  // Shapes glide to the next frame, except into another window of time, and where the reader has already dragged them there.
  cut(frame, now) {
    const { stage } = this, { glideMs } = stage;
    if (this.wasDragged || (frame.axis.length && this.frameShown?.axis.length && String(frame.axis) !== String(this.frameShown.axis))) stage.glideMs = 0;
    stage.cut(frame, this.clock.time, now, this.frameShown === undefined);
    stage.glideMs = glideMs;
    this.wasDragged = false;
  }

  showTime() {
    const { index, last } = this.clock;
    this.scrubber.show();
    this.lab?.box.show();
    if (this.isLecture) this.root.style.setProperty("--done", last ? index / last : 0);
  }

  showFrame() {
    const { index, film, playing, told } = this.clock;
    this.indexShown = index;
    this.frameShown = film.frames[index];
    const isStale = this.lab?.hasNewTitle();
    const caption = this.say(film.frames[(playing || this.clock.oneByOne) && !film.is_walkthrough && !isStale ? told[index] : index].caption); // what happens together has one caption
    if (caption !== this.captionShown) this.caption.replaceChildren(...sentence((this.captionShown = caption)));
    const title = this.say(this.frameShown.title) || this.say(film.title);
    if (title !== this.title.textContent) {
      this.title.textContent = this.title.title = title;
      fitHeadline(this.title);
    }
    this.subtitle.textContent = this.subtitle.title = this.say(this.frameShown.subtitle) || (film.close_ups ? this.word("opens") : "");
    if (film.close_ups && this.subtitle.scrollWidth > this.subtitle.clientWidth) this.subtitle.textContent = ""; // rather no hint than a cut one
    if (film.is_walkthrough) this.transport.showPlaying();
    this.pointing.show();
    this.spotlight.show(playing || this.clock.oneByOne ? told[index] : undefined);
    this.details.show();
    this.details.mark();
    this.camera.follow();
  }

  showPlaying() {
    const { playing } = this.clock;
    this.playingShown = playing;
    this.transport.showPlaying();
    this.task.showVerdict();
    this.caption.setAttribute("aria-live", playing && !this.film.is_walkthrough ? "off" : "polite"); // while playing it would talk without end
  }

  settled() {
    this.scrubber.announce();
    this.curtain.guard();
    this.stage.describe();
    this.el.dispatchEvent(new CustomEvent("k8sedu-step", { bubbles: true }));
    this.reportStep();
  }

  // The step of the whole film, even while the shorter one is shown.
  get wholeStep() {
    return this.isShort ? Math.max(0, this.model.get("document").frames.findLastIndex(({ t }) => t <= this.clock.time)) : this.clock.index;
  }

  reportStep() {
    if (this.isPoster || (this.isShort && !this.task.isShown)) return;
    const step = this.isShort ? this.lastStepCovered() : this.clock.index;
    if (this.model.get("step") === step) return;
    this.model.set("step", step);
    this.model.save_changes();
  }

  // A task judges the whole film. A step of the shorter one stands for all steps before its next one.
  lastStepCovered() {
    const next = this.film.times[this.clock.index + 1] ?? Infinity;
    return Math.max(0, this.model.get("document").frames.findLastIndex(({ t }) => t < next || t <= this.clock.time));
  }

  // Show everything anew, at once.
  settle(isFirst = false) {
    this.indexShown = this.playingShown = this.captionShown = undefined;
    this.stage.language = this.language;
    if (isFirst) this.open();
    this.show(performance.now());
    this.stage.speak(this.language);
    this.run();
  }

  // For paper: one step, drawn from nothing, so that no shape is caught while it glides or fades.
  freeze(step) {
    this.root.classList.add("paper");
    this.clock.pause();
    this.clock.oneByOne = this.isPoster = false;
    this.clock.jump(step);
    this.curtain.forget();
    this.stage.clear();
    this.frameShown = undefined;
    this.settle();
  }

  // A film that begins with an empty picture first shows what it is about; Play begins at the beginning all the same.
  // In a page with Python, a laboratory opens on the end of its opening film, as in a notebook.
  open() {
    const opening = this.isLive && this.film.plays ? this.film.poster : 0;
    const chosen = this.isShort ? 0 : this.model.get("step") || this.film.start || opening;
    this.isPoster = !chosen && this.film.poster > 0 && !this.isLive && !this.isLecture; // a lecture does not give the end away
    this.clock.jump(this.isPoster ? this.film.poster : chosen);
    if (this.isLive && this.film.plays && this.film.start == null && !this.lab?.panel) this.watchOpening();
  }

  // A laboratory that opens on the end of its film plays it once, when the reader sees it; not for those who want no motion.
  watchOpening() {
    const seen = (window.k8seduOpened ??= new Set()), key = this.model.get("key");
    if (seen.has(key) || this.isStill() || this.clock.index !== this.clock.last) return;
    this.openingWatch = new IntersectionObserver(([{ isIntersecting }]) => {
      if (!isIntersecting) return;
      this.openingWatch.disconnect();
      if (seen.has(key) || this.clock.busy || this.clock.index !== this.clock.last) return;
      if (key) seen.add(key);
      this.clock.jump(0);
      this.curtain.forget();
      this.start();
      this.run();
    }, { threshold: 0.6 });
    this.openingWatch.observe(this.root);
  }

  // ---- choosing shapes

  // A click elsewhere puts away what lies above the picture.
  clear(event) {
    const path = event.composedPath(), closesOptions = path.includes(this.transport.options) && this.boxes.element.querySelector(".options");
    if (closesOptions) event.stopPropagation();
    if (!path.includes(this.boxes.element)) this.boxes.shut();
  }

  // ---- full screen

  fullScreen() {
    if (document.fullscreenElement) document.exitFullscreen();
    else this.el.requestFullscreen?.().then(() => {
      this.root.focus();
      if (innerWidth < innerHeight) screen.orientation?.lock?.("landscape").catch(() => {}); // a telephone is turned, other screens refuse
    });
  }

  // ---- talking with Python

  ask(question) {
    if (this.lab?.panel && !question.save) this.lab.ask(question);
    else ask(this, question);
  }

  // Another run under the reader's eyes: the instant stays, shapes of the same id glide to their new state.
  replace() {
    this.film = this.stage.film = this.decoded();
    const playsOn = this.lab?.panel && this.lab.takeFilm();
    if (!this.lab?.panel) this.clock.replace(this.film), this.curtain.forget();
    this.stepOfFilm = this.model.get("step");
    this.wasDragged = !this.film.script?.is_extension && this.handles.answered();
    this.furnish();
    this.terminal.answered();
    this.dress();
    if (this.film.plays && !playsOn) this.start();
    else if (this.isLive && !playsOn) this.clock.pause();
    this.settle();
  }

  // A film that begins by itself. It may have to be over soon, or pause at the consequence of an action.
  start() {
    const { lasts_s: seconds } = this.film, { until, frames } = this.model.get("document");
    const goal = until == null ? undefined : this.placeOf(Math.min(until, frames.length - 1));
    if (goal !== undefined && this.isStill()) this.clock.pause(), goal > this.clock.index && this.clock.jump(goal);
    else if (goal !== undefined) this.clock.playTo(goal, (seconds || CONSEQUENCE_S) * 1000);
    else if (seconds) this.clock.playWithin(seconds * 1000);
    else this.clock.play();
  }

  speak(language) {
    this.language = language;
    this.boxes.shut();
    this.furnish();
    this.settle();
  }
}

export default {
  render({ model, el }, LongRun, Lab) {
    const home = document.createElement("div");
    el.append(home);
    if (model.get("key")) (window.k8seduLive ??= new Set()).add(model.get("key"));
    for (const film of document.querySelectorAll(`.k8sedu-film[data-beside="${model.get("key")}"]`)) {
      film.hidden = true;
      removeSteps(film);
    }
    const player = new Player(model, home, LongRun, Lab);
    showOnArrival(home);
    joinTalk(player);
    return () => { // a reopened notebook must show its saved copies of the film and the cards
      window.k8seduLive?.delete(model.get("key"));
      for (const key of player.task.card?.keys ?? []) window.k8seduCards?.delete(key);
      player.close();
    };
  },
};
