// The player: one ES module for the live widget (anywidget calls `render`) and for an exported file (static.js calls it).
// It lives in a shadow root, so a page's style cannot break it, several players do not meet, and keys never leak out of it.

import { showOnArrival } from "./arrival.js";
import { Boxes } from "./boxes.js";
import { Camera } from "./camera.js";
import { Clock } from "./clock.js";
import { Controls } from "./controls.js";
import { Details } from "./details.js";
import { decodeFilm, indexAt, instant, textAt } from "./film.js";
import { ask, receive } from "./kernel.js";
import { press } from "./keys.js";
import { Layout } from "./layout.js";
import { GLIDE_MS, Stage, svg } from "./paint.js";
import { Scrubber, button, h, sentence, sign } from "./parts.js";
import { Spotlight } from "./spotlight.js";
import { join, lead, leave } from "./together.js";
import { forTelephone } from "./telephone.js";
import { WORDS } from "./words.js";

const TELEPHONE = 600; // px; a narrower window is a telephone held upright
const THUMB = 24; // px around a touch in which a thumb may mean a shape
const SPEEDS = [0.25, 0.5, 0.75, 1, 1.5, 2, 3, 5, 10];

// The program that shows the notebook, if the film can use its background, and whether its theme is dark (undefined if it does not say).
// VS Code's and Colab's widget packages define JupyterLab's variables, too, but with a white background in every theme.
const surroundings = () => {
  const { vscodeThemeKind: editor, jpThemeLight: isLight } = document.body.dataset, colab = document.documentElement.getAttribute("theme");
  if (editor) return ["vscode", /(dark|contrast)$/.test(editor)]; // the other kinds end in "light"
  if (isLight) return ["jupyter", isLight === "false"];
  return ["", colab ? colab === "dark" : undefined];
};

export class Player {
  constructor(model, el) {
    this.model = model;
    this.el = el;
    this.frameTimes = [];
    this.locate();
    this.film = this.decoded();
    this.language = this.film.language;
    this.clock = new Clock(this.film);
    this.build();
    this.stage = new Stage(this.film, [this.stageSvg, this.cardSvg]);
    this.spotlight = new Spotlight(this);
    this.watch();
    this.furnish();
    this.settle(true);
  }

  // Where the film is shown: in a lecture (on a slide or in full screen), on a telephone, or else on a page.
  locate() {
    this.isLecture = Boolean(this.el.closest(".frame")) || document.fullscreenElement === this.el;
    this.isTelephone = !this.isLecture && innerWidth < TELEPHONE;
  }

  // A film may have a shorter one with larger letters for lectures. On a telephone, the one that fits better is shown, in a layout of its own.
  // Where a click stops a server in a laboratory, it is always the whole one.
  decoded() {
    const whole = this.model.get("document"), { defaults, theme, language, lecture, controls, menus } = whole;
    const short = () => lecture && decodeFilm({ ...lecture, defaults, theme, language, isShort: true });
    const film = this.isTelephone
      ? forTelephone([decodeFilm(whole), !(controls?.length && Object.keys(menus).length) && short()].filter(Boolean), this.language ?? language)
      : (this.isLecture && short()) || decodeFilm(whole);
    film.end = film.end_us;
    return film;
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
    const hasShort = Boolean(this.model.get("document").lecture);
    if (isTelephone === this.isTelephone && (isLecture === this.isLecture || !hasShort)) return this.layout.measure();
    this.stage.clear();
    this.frameShown = undefined;
    this.film = this.stage.film = this.decoded();
    this.clock.keep(this.film);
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
    const [, , cardWidth, cardHeight] = this.model.get("document").paper;
    this.stageSvg = svg("svg", { class: "stage", role: "group" });
    this.cardSvg = svg("svg", { role: "group" });
    this.title = h("h2");
    this.subtitle = h("p", { class: "subtitle" });
    this.details = new Details(this);
    this.card = h("aside", {}, h("div", { class: "sheet" }, cardHeight ? this.cardSvg : "", this.details.rows, this.details.hint));
    this.caption = h("p", { class: "caption", "aria-live": "polite" });
    this.scrubber = new Scrubber(this.clock, (share) => this.seek(() => this.clock.seekFraction(share)));
    this.buttons = h("div", { class: "buttons" });
    this.controls = new Controls(this);
    this.boxes = new Boxes(this);
    this.camera = new Camera(this);
    this.layout = new Layout(this);
    this.main = h("main", {}, this.stageSvg, cardWidth ? this.card : "");
    this.footer = h("footer", {}, this.buttons, this.controls.row);
    this.main.append(this.controls.sheet);
    const header = h("header", {}, this.title, this.subtitle);
    this.root = h("section", { class: "player", tabindex: "0" }, header, this.main, this.caption, this.scrubber.element, this.footer, this.boxes.element);
    const shadow = this.el.shadowRoot ?? this.el.attachShadow({ mode: "open" });
    shadow.replaceChildren(h("style", {}, STYLE), this.root);
    this.el.setAttribute("data-lm-suppress-shortcuts", "true"); // JupyterLab looks for this before it runs a shortcut
    this.el.k8sedu = this;
  }

  // Everything that depends on the film or the language.
  furnish() {
    const { film, clock } = this, say = (text) => this.say(text);
    const [width, , cardWidth, cardHeight] = film.paper;
    this.cardSvg.setAttribute("viewBox", `0 0 ${cardWidth || 1} ${cardHeight || 1}`);
    this.main.style.setProperty("--columns", `minmax(0, ${width}fr) minmax(0, ${cardWidth || 1}fr)`);
    this.root.setAttribute("lang", this.language === "zh" ? "zh-Hans" : "en");
    this.root.setAttribute("aria-label", say(film.title));
    this.title.textContent = say(film.title);
    this.scrubber.fill(film, say, this.word("position"), (time) => this.go(indexAt(film.times, time)));
    const move = (name, act) => button("", act, { name, hint: this.word(name) });
    this.playButton = h("button", { type: "button", class: "play strong", onclick: () => this.toggle() });
    this.jumps = film.jumps.map(([label, steps, short]) => Object.assign(button(say(short), () => this.nextOf(steps), { hint: say(label) }), { steps }));
    this.oneButton = button("", () => this.setOneByOne(!clock.oneByOne), { name: "one", hint: this.word("one") });
    this.oneButton.setAttribute("aria-pressed", clock.oneByOne);
    const [first, back] = [move("first", () => this.go(0)), move("back", () => this.by(-1))];
    const [forward, last] = [move("forward", () => this.by(1)), move("last", () => this.go(clock.last))];
    for (const end of [first, last]) end.classList.add("end");
    this.buttons.replaceChildren(
      h("div", {}, first, back, this.playButton, forward, last, this.oneButton),
      this.jumps.length ? h("div", { class: "control jumps" }, h("span", {}, this.word("next")), ...this.jumps) : "",
      h("label", { class: "control speed" }, h("span", {}, this.word("speed")), this.speedSlider(), (this.speedShown = h("output"))),
      h("div", { class: "right" }, ...this.rightButtons()),
    );
    this.controls.fill(this.isLive);
    this.showSpeed();
    this.layout.measure();
  }

  get isLive() {
    return Boolean(this.model.get("live"));
  }

  speedSlider() {
    const oninput = (event) => this.setSpeed(event.target.value);
    this.speed = h("input", { type: "range", min: 0, max: SPEEDS.length - 1, step: 1, oninput, "aria-label": this.word("speed") });
    return this.speed;
  }

  rightButtons() {
    const other = h("button", { type: "button", onclick: () => this.speak(this.language === "zh" ? "en" : "zh") }, this.language === "zh" ? "EN" : "中");
    other.setAttribute("aria-label", WORDS.language[this.language === "zh" ? 1 : 0]);
    return [
      ...(this.film.source && !this.isLive ? [button("", () => this.boxes.source(), { name: "source", hint: this.word("scenario") })] : []),
      other,
      button("", () => this.boxes.help(), { name: "keys", hint: this.word("keys") }),
      button("", () => this.fullScreen(), { name: "full", hint: this.word("full") }),
      ...(this.model.link ? [button("", () => this.boxes.link(), { name: "link", hint: this.word("link") })] : []),
      button("", () => this.ask({ save: true }), { name: "save", hint: this.word("saveHint") }),
    ];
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
    addEventListener("resize", () => this.enterOrLeave(), { signal });
    this.root.addEventListener("keydown", (event) => press(this, event));
    for (const kind of ["keyup", "keypress"]) this.root.addEventListener(kind, (event) => event.stopPropagation());
    this.root.addEventListener("click", (event) => this.clear(event.composedPath()), true); // before the click opens something else
    this.root.addEventListener("click", (event) => this.click(event));
    this.onDocument = () => this.replace();
    this.onStep = () => !this.isShort && this.model.get("step") !== this.clock.index && this.go(this.model.get("step"));
    this.onMessage = (message) => receive(this, message);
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
    this.openingWatch?.disconnect();
    this.model.off("change:document", this.onDocument);
    this.model.off("change:step", this.onStep);
    this.model.off("change:kept", this.onDocument);
    this.model.off("msg:custom", this.onMessage);
    cancelAnimationFrame(this.request);
  }

  dress(isPrinted = false) {
    this.root.classList.toggle("printed", isPrinted); // paper is white, with nothing to press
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

  go(index) {
    this.by(index - this.clock.goal);
  }

  seek(act) {
    this.clock.pause();
    act();
    this.run();
  }

  nextOf(steps) {
    const next = steps.find((step) => step > this.clock.goal);
    if (next !== undefined) this.go(next);
  }

  toggle() {
    if (this.clock.playing) this.clock.pause();
    else {
      if (this.isPoster) this.clock.jump(0);
      this.clock.play();
    }
    this.run();
  }

  setSpeed(row) {
    this.clock.speed = SPEEDS[Math.max(0, Math.min(SPEEDS.length - 1, row))];
    this.showSpeed();
  }

  faster(turn) {
    this.setSpeed(SPEEDS.indexOf(this.clock.speed) + turn);
  }

  showSpeed() {
    this.speed.value = SPEEDS.indexOf(this.clock.speed);
    this.speedShown.textContent = `${this.clock.speed}×`;
    this.speed.setAttribute("aria-valuetext", this.speedShown.textContent);
  }

  // Stop at every step that tells something, until the reader goes on; or play through.
  setOneByOne(isOn) {
    this.clock.pause();
    this.clock.oneByOne = isOn;
    this.oneButton.setAttribute("aria-pressed", isOn);
    this.run();
  }

  // What a clicker does: the next sentence, or the one before. Tells whether there was one, so that a slide knows when to go on.
  advance(turn = 1) {
    const { clock } = this;
    if (turn < 0) {
      const told = clock.told[clock.at > clock.starts[clock.index] || clock.told[clock.index] !== clock.index ? clock.index : clock.index - 1];
      if (told === undefined || (clock.index === 0 && !clock.busy)) return false;
      this.go(told);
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
    if (this.request === undefined) this.before = undefined;
    this.request ??= requestAnimationFrame((now) => this.frame(now));
  }

  frame(now) {
    const start = performance.now();
    this.clock.advance(Math.min(100, this.before === undefined ? 16 : now - this.before));
    this.before = now;
    lead(this);
    const isGliding = this.show(now);
    this.request = undefined;
    if (this.clock.busy || isGliding) this.request = requestAnimationFrame((later) => this.frame(later));
    else this.settled();
    this.frameTimes.push(performance.now() - start);
    if (this.frameTimes.length > 4000) this.frameTimes.splice(0, 2000);
  }

  show(now) {
    const { clock, stage } = this;
    if (this.isPoster && clock.busy) this.isPoster = false;
    const isNew = clock.index !== this.indexShown || clock.film.frames[clock.index] !== this.frameShown;
    if (isNew) stage.cut(clock.film.frames[clock.index], clock.time, now, this.frameShown === undefined);
    const isGliding = stage.show(clock.time, now);
    this.showTime();
    if (isNew) this.showFrame();
    else this.details.count();
    if (clock.playing !== this.playingShown) this.showPlaying(), this.showFrame();
    return isGliding;
  }

  showTime() {
    const { film, index, time } = this.clock;
    const isFirst = this.isPoster || (!index && !this.clock.busy);
    const when = film.pace === "time" ? `${this.clock.hurries ? "» " : ""}${instant(time, film)}` : this.word("step", index, film.frames.length - 1);
    const shown = film.frames.length < 2 ? "" : isFirst ? this.length() : when;
    if (shown !== this.whenShown) {
      this.subtitle.textContent = [this.say(film.frames[index].subtitle), (this.whenShown = shown)].filter(Boolean).join(" · ");
    }
    this.scrubber.show();
    this.root.style.setProperty("--done", film.frames.length < 2 ? 0 : index / this.clock.last);
  }

  // How many steps the film tells, and how long they take: "14 steps, about 1 min". Nothing for a single step.
  length() {
    const steps = this.film.stops.filter(([read]) => read).length, seconds = this.clock.length / this.clock.speed / 1000;
    const lasts = seconds < 55 ? `${Math.max(5, Math.round(seconds / 5) * 5)} s` : `${Math.round(seconds / 60)} min`;
    return steps > 1 ? this.word("length", steps, lasts) : "";
  }

  showFrame() {
    const { index, film, playing, told } = this.clock;
    this.indexShown = index;
    this.frameShown = film.frames[index];
    const caption = this.say(film.frames[playing || this.clock.oneByOne ? told[index] : index].caption); // what happens together has one caption
    if (caption !== this.captionShown) this.caption.replaceChildren(...sentence((this.captionShown = caption)));
    for (const jump of this.jumps) jump.disabled = !jump.steps.some((step) => step > index);
    this.spotlight.show(playing || this.clock.oneByOne ? told[index] : undefined);
    this.details.show();
    this.details.mark();
    this.camera.follow();
  }

  showPlaying() {
    const { playing } = this.clock;
    this.playingShown = playing;
    this.playButton.replaceChildren(sign(playing ? "pause" : "play"), this.word(playing ? "pause" : "play"));
    this.caption.setAttribute("aria-live", playing ? "off" : "polite"); // while playing it would talk without end
  }

  settled() {
    this.scrubber.announce(this.word("step", this.clock.index, this.clock.last));
    this.el.dispatchEvent(new CustomEvent("k8sedu-step", { bubbles: true }));
    if (this.isPoster || this.isShort || this.model.get("step") === this.clock.index) return;
    this.model.set("step", this.clock.index);
    this.model.save_changes();
  }

  // Show everything anew, at once.
  settle(isFirst = false) {
    this.indexShown = this.playingShown = this.captionShown = this.whenShown = undefined;
    this.stage.language = this.language;
    if (isFirst) this.open();
    this.show(performance.now());
    this.stage.speak(this.language);
    this.run();
  }

  // A film that begins with an empty picture first shows what it is about; Play begins at the beginning all the same.
  // In a page with Python, a laboratory opens on the end of its opening film, as in a notebook.
  open() {
    const opening = this.isLive && this.film.plays ? this.film.poster : 0;
    const chosen = this.isShort ? 0 : this.model.get("step") || this.film.start || opening;
    this.isPoster = !chosen && this.film.poster > 0 && !this.isLive && !this.isLecture; // a lecture does not give the end away
    this.clock.jump(this.isPoster ? this.film.poster : chosen);
    if (this.isLive && this.film.plays && this.film.start == null) this.watchOpening();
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
      this.start();
      this.run();
    }, { threshold: 0.6 });
    this.openingWatch.observe(this.root);
  }

  // ---- choosing shapes

  // A click elsewhere puts away what lies above the picture.
  clear(path) {
    if (!path.includes(this.boxes.element)) this.boxes.shut();
    this.controls.hush(path);
  }

  click(event) {
    const path = event.composedPath(), hit = path.map((element) => element.sprite).find((sprite) => sprite?.shape.clickable);
    const sprite = hit ?? (event.pointerType === "touch" && path.includes(this.stageSvg) ? this.nearest(event) : undefined);
    if (sprite) this.details.choose(sprite);
  }

  // The shape that a thumb means, which is broader than a message.
  nearest({ clientX, clientY }) {
    const distance = (sprite) => {
      const { left, right, top, bottom } = sprite.element.getBoundingClientRect();
      return Math.hypot(Math.max(left - clientX, clientX - right, 0), Math.max(top - clientY, clientY - bottom, 0));
    };
    const near = [...this.stage.sprites.values()].filter(({ shape }) => shape.clickable).map((sprite) => [distance(sprite), sprite]);
    return near.filter(([far]) => far < THUMB).sort(([a], [b]) => a - b)[0]?.[1];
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
    ask(this, question);
  }

  // Another run under the reader's eyes: the instant stays, shapes of the same id glide to their new state.
  replace() {
    this.root.removeAttribute("aria-busy");
    this.film = this.stage.film = this.decoded();
    this.clock.replace(this.film);
    this.furnish();
    this.dress();
    if (this.film.plays) this.start();
    else if (this.isLive) this.clock.pause();
    this.settle();
  }

  // A film that begins by itself, and may have to be over soon.
  start() {
    const { lasts_s: seconds } = this.film;
    if (seconds) this.clock.playWithin(seconds * 1000);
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
  render({ model, el }) {
    const home = document.createElement("div");
    el.append(home);
    if (model.get("key")) (window.k8seduLive ??= new Set()).add(model.get("key"));
    const player = new Player(model, home);
    showOnArrival(home);
    return () => player.close();
  },
};
