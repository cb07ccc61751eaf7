// The labs of a live deck (see labs.py). A lab lies above its slide, which therefore keeps its step, and still works without Python.
// An animation's lab covers the sheet while it is open. A cell's own lab takes the place of its recording as soon as Python has it.

import { h } from "../../stage/js/parts.js";
import { isMetered } from "../../stage/js/python.js";
import { Session } from "./session.js";

/** @typedef {{recipe: string, parts: string[][], step: number | null, is_cell: boolean, setup?: object}} Plan */

const LAB_WORDS = {
  open: ["Lab", "实验"],
  enlarge: ["Enlarge", "放大"],
  back: ["Back to the slide", "回到幻灯片"],
  controls: ["Type and controls", "命令与控件"],
  fold: ["Hide controls", "收起控件"],
  restart: ["Start over", "重新开始"],
  loading: ["The lab is loading…", "正在加载实验……"],
  failed: ["The lab could not start. Are the files python*.js beside the deck?", "实验无法启动。python*.js 文件是否和幻灯片放在一起？"],
  missing: ["This slide has no lab.", "这张幻灯片没有实验。"],
};
/** @type {Record<string, number>} */
const CLICKER_TURNS = { PageDown: 1, ArrowRight: 1, ArrowDown: 1, " ": 1, PageUp: -1, ArrowLeft: -1, ArrowUp: -1 };
const KEYS_OF_DECK = ["n", "p", "b", ".", "f", "s"];
const KEY_L = 76;
const PREPARE_AFTER_MS = 200; // slides that the lecturer only passes need no lab, and the first picture comes before Python
const MESSAGE_MS = 5000;

const deck = Reflect.get(window, "k8seduDeck");
const reveal = Reflect.get(window, "Reveal");
/** @param {keyof typeof LAB_WORDS} name */
const labWord = (name) => LAB_WORDS[name][document.documentElement.lang.startsWith("zh") ? 1 : 0];

/** @param {string} key @param {() => void} act @returns {HTMLElement} */
function makeButton(key, act) {
  const onclick = () => {
    button.blur(); // or the clicker's space would press it again
    act();
  };
  const button = h("button", { type: "button", "data-key": key, onclick });
  return button;
}

/** @param {HTMLElement} button @param {keyof typeof LAB_WORDS} name */
const labelButton = (button, name) => button.replaceChildren(labWord(name), ...(button.dataset.key ? [h("kbd", {}, button.dataset.key)] : []));

/** The lab of one animation, with the experiments that the lecturer has made in it. */
class SlideLab {
  /** @param {HTMLElement} box @param {number} number */
  constructor(box, number) {
    this.box = box;
    this.number = number;
    /** @type {Plan} */
    this.plan = JSON.parse(box.dataset.lab ?? "");
    this.sheet = /** @type {HTMLElement} */ (box.closest(".sheet"));
    /** The lab without any action. @type {Session | undefined} */
    this.spare = undefined;
    /** By the slide's step at which they began. @type {Map<number, Session>} */
    this.experiments = new Map();
    /** The experiment to return to at any step, until the lecturer moves on within the slide. @type {Session | undefined} */
    this.latest = undefined;
    /** @type {Session | undefined} */
    this.shown = undefined;
    this.shownStep = 0;
    this.keyCount = 0;
    this.isWhole = false;
    this.title = h("span");
    this.restartButton = makeButton("", () => this.restart());
    this.foldButton = makeButton("T", () => (this.shown?.isFolded ? this.shown.focusPrompt() : this.shown?.fold(true)));
    this.sizeButton = makeButton("L", () => toggleLab(this));
    const bar = h("div", { class: "lab-bar" }, this.title, this.restartButton, this.foldButton, this.sizeButton);
    this.layer = h("div", { class: "lab", "data-prevent-swipe": "" }, bar);
    this.layer.addEventListener("k8sedu-step", (/** @type {Event} */ event) => {
      event.stopPropagation(); // the slide must not follow the lab
      this.showButtons();
    });
    bar.addEventListener("click", () => this.showButtons());
    this.opener = makeButton("L", () => toggleLab(this));
    labelButton(this.opener, "open");
    const openers = this.sheet.querySelector(".lab-openers") ?? this.sheet.appendChild(h("div", { class: "lab-openers" }));
    if (!this.plan.is_cell) openers.append(this.opener);
  }

  get isVisible() {
    return reveal.getCurrentSlide().contains(this.box) && !this.box.closest(".fragment:not(.visible)");
  }

  get slideStep() {
    return this.plan.is_cell ? 0 : this.box.querySelectorAll(".step.visible").length;
  }

  /** Return the lab for the slide as it is now, and let Python open it if necessary. */
  prepare() {
    const session = this.shown ?? this.experiments.get(this.slideStep) ?? this.latest;
    if (session) return session;
    const [name, positional, keywords, ...rest] = JSON.parse(this.plan.recipe);
    const parts = this.plan.parts[deck.playerOf(this.box)?.clock.index ?? 0] ?? this.plan.parts.at(-1);
    const recipe = JSON.stringify([name, positional, parts ? { ...keywords, parts } : keywords, ...rest]);
    if (this.spare?.recipe === recipe) return this.spare;
    this.spare?.view?.close();
    this.spare = new Session(`${this.number}/${this.keyCount}`, recipe, this.plan.setup);
    return this.spare;
  }

  /** @param {Session} session a loaded one @param {boolean} isWhole whether it covers the sheet */
  show(session, isWhole) {
    const isNew = session !== this.shown && session === this.spare;
    if (isNew) this.shownStep = this.slideStep;
    this.shown = session;
    this.isWhole = isWhole;
    this.title.textContent = isWhole ? /** @type {HTMLElement | null} */ (this.sheet.querySelector(".heading"))?.innerText ?? "" : "";
    (isWhole ? this.sheet : this.box).append(this.layer);
    session.mount(this.layer);
    const slidePlayer = deck.playerOf(this.box);
    const isAtBeginning = this.plan.is_cell && !this.box.querySelector(".step.visible");
    if (isNew && (isAtBeginning || !slidePlayer)) session.standAt(() => session.view.clock.jump(this.plan.step ?? 0));
    else if (isNew) session.standAtMomentOf(slidePlayer);
    this.showButtons();
  }

  showButtons() {
    labelButton(this.restartButton, "restart");
    labelButton(this.foldButton, this.shown?.isFolded ? "controls" : "fold");
    labelButton(this.sizeButton, this.isWhole ? "back" : "enlarge");
    this.restartButton.hidden = !this.shown?.isExperiment;
  }

  hide() {
    const session = this.shown;
    if (!session) return;
    if (session === this.spare && session.isExperiment) {
      this.experiments.set(this.shownStep, session);
      this.spare = undefined;
      this.keyCount += 1;
    }
    this.latest = session === this.spare ? undefined : session;
    session.unmount();
    this.layer.remove();
    this.shown = undefined;
    this.isWhole = false;
  }

  /** Drop the experiment on screen, and continue the slide's run again. */
  restart() {
    const { shown, isWhole } = this;
    this.hide();
    for (const [step, session] of this.experiments) if (session === shown) this.experiments.delete(step);
    this.latest = undefined;
    shown?.view.close();
    openLab(this, isWhole);
  }

  /** Give a clicker's step to the lab. After its last step, a cell's lab passes the click on to the deck. @param {number} turn @param {boolean} mayLeave */
  takeClick(turn, mayLeave) {
    if (this.shown?.advance(turn, this.isWhole) || !mayLeave) return;
    if (this.isWhole) return toggleLab(this);
    // The steps of the recording below the lab would be clicks without an effect.
    const steps = [...this.box.querySelectorAll(".step")].map((step) => Number(step.getAttribute("data-fragment-index")));
    const isAnswerDue = turn > 0 && this.sheet.querySelector(".heading > .found[hidden]") && this.box.querySelector(".step:not(.visible)");
    if (steps.length) reveal.navigateFragment(turn > 0 ? steps.at(-1) : steps[0] - 1);
    if (turn < 0) reveal.prev();
    else if (!isAnswerDue) reveal.next();
  }

  /** Whether the clicker belongs to the lab, and not to a fragment that follows it. */
  get hasClicker() {
    if (this.isWhole) return true;
    const current = this.sheet.querySelector(".current-fragment:not(.step)");
    return Boolean(this.shown) && (!current || Boolean(this.box.closest(".current-fragment")));
  }
}

/** @type {SlideLab[]} */
let labs = [];
/** The lab that the lecturer waits for. @type {SlideLab | undefined} */
let awaited;
/** What the lecturer has typed since pressing T, while that lab still loads. @type {string | undefined} */
let typedAhead;
let isPreparing = false;
let changeCount = 0;
let prepareTimer = 0;
let messageTimer = 0;
const message = h("p", { class: "lab-message", role: "status" });

/** @param {keyof typeof LAB_WORDS} [name] */
function showMessage(name) {
  clearTimeout(messageTimer);
  message.textContent = name ? labWord(name) : "";
  if (name && name !== "loading") messageTimer = setTimeout(showMessage, MESSAGE_MS);
}

/** @param {SlideLab} lab @param {boolean} isWhole */
async function openLab(lab, isWhole) {
  const session = lab.prepare();
  if (session.isLoaded) {
    lab.show(session, isWhole);
    if (typedAhead !== undefined) session.focusPrompt(typedAhead);
    typedAhead = undefined;
    return lab.showButtons();
  }
  awaited = lab;
  showMessage("loading");
  const hasLoaded = await session.loading;
  if (!hasLoaded && lab.spare === session) lab.spare = undefined;
  if (awaited !== lab) return;
  awaited = undefined;
  showMessage(hasLoaded ? undefined : "failed");
  if (hasLoaded) openLab(lab, isWhole); // the slide may have reached other parts by now
  else typedAhead = undefined;
}

function stopWaiting() {
  awaited = undefined;
  typedAhead = undefined;
  showMessage();
}

/** Open or leave a lab; by default, that of the slide's latest animation. @param {SlideLab} [chosen] */
function toggleLab(chosen) {
  const visible = labs.filter((lab) => lab.isVisible);
  const lab = chosen ?? visible.find(({ isWhole }) => isWhole) ?? visible.findLast(({ slideStep }) => slideStep) ?? visible[0];
  if (reveal.isOverview()) return;
  if (awaited) stopWaiting();
  else if (!lab) showMessage("missing");
  else if (!lab.isWhole) openLab(lab, true);
  else if (lab.plan.is_cell) openLab(lab, false);
  else lab.hide();
}

/** Let Python open the labs of this slide, and then the next one. It gets one at a time, so that none waits behind those of earlier slides. */
async function prepareLabs() {
  if (isPreparing || isMetered()) return;
  isPreparing = true;
  const changesBefore = changeCount;
  const isAhead = (/** @type {SlideLab} */ lab) => !lab.isVisible && reveal.getCurrentSlide().compareDocumentPosition(lab.box) & Node.DOCUMENT_POSITION_FOLLOWING;
  for (const lab of [...labs.filter(({ isVisible }) => isVisible), ...labs.filter(isAhead).slice(0, 1)]) {
    // The actions in an open lab must not wait for the next one.
    if (changeCount !== changesBefore || (!lab.isVisible && labs.some(({ shown }) => shown))) break;
    const session = lab.prepare();
    const hasLoaded = await session.loading;
    if (hasLoaded && lab.isVisible && lab.plan.is_cell && !lab.shown) lab.show(session, false);
  }
  isPreparing = false;
  if (changeCount !== changesBefore) followDeck();
}

function followDeck() {
  changeCount += 1;
  for (const lab of labs) {
    lab.opener.hidden = !lab.isVisible;
    if (!lab.isVisible) lab.hide();
  }
  clearTimeout(prepareTimer);
  prepareTimer = setTimeout(prepareLabs, PREPARE_AFTER_MS);
}

/** The lecturer has moved on within a slide, so its labs continue from the new step. */
function followFragments() {
  stopWaiting();
  for (const lab of labs.filter(({ isVisible, plan }) => isVisible && !plan.is_cell)) {
    lab.hide();
    lab.latest = undefined;
  }
  followDeck();
}

/** @returns {SlideLab | undefined} */
const findLabWithClicker = () => (reveal.isOverview() || reveal.isPaused() ? undefined : (labs.find(({ isWhole }) => isWhole) ?? labs.find((lab) => lab.hasClicker)));

/** Keep a line for the lab that is loading, because its letters would turn slides. Return whether this took the key. @param {KeyboardEvent} event */
function typeAhead({ key, ctrlKey, metaKey, altKey }) {
  if (!awaited || ctrlKey || metaKey || altKey) return false;
  if (typedAhead === undefined) typedAhead = key.toLowerCase() === "t" ? "" : undefined;
  else if (key === "Backspace") typedAhead = typedAhead.slice(0, -1);
  else if (key.length === 1) typedAhead += key;
  else return false;
  return typedAhead !== undefined;
}

/** Take the keys of the clicker and of the deck before the player does, but never a key that edits a text. @param {KeyboardEvent} event */
function routeKey(event) {
  if (typeAhead(event)) {
    event.preventDefault();
    return event.stopPropagation();
  }
  const lab = labs.find(({ layer }) => event.composedPath().includes(layer)) ?? findLabWithClicker();
  const act = lab?.shown && !(event.ctrlKey || event.metaKey || event.altKey || event.isComposing) && chooseAction(event, lab, lab.shown);
  if (!act) return;
  event.preventDefault();
  event.stopPropagation();
  act();
  lab.showButtons();
}

/** @param {KeyboardEvent} event @param {SlideLab} lab @param {Session} session */
function chooseAction(event, lab, session) {
  const target = /** @type {HTMLInputElement} */ (event.composedPath()[0]);
  const key = event.key.length === 1 ? event.key.toLowerCase() : event.key;
  const turn = CLICKER_TURNS[key];
  const hasBox = Boolean(session.view.boxes.opened);
  const isTyping = target.matches('input[type="text"], textarea, select');
  const click = () => (lab.hasClicker && !reveal.isPaused() ? lab.takeClick(turn, !isTyping || key.startsWith("Page")) : reveal.triggerKey(event.keyCode));
  if (key.startsWith("Page")) return click;
  if (key === "Escape" && isTyping && !hasBox) return () => target.blur();
  // Some clickers send arrows, which have nothing to do in an empty prompt.
  if (isTyping) return /^Arrow(Left|Right)/.test(key) && !target.value ? click : undefined;
  if (turn) return target.matches('input, [role="slider"], [role="menuitem"]') ? undefined : click;
  if (key === "l" || (key === "Escape" && lab.isWhole && !hasBox)) return () => toggleLab(lab);
  if (key === "t") return () => session.focusPrompt();
  return KEYS_OF_DECK.includes(key) ? () => reveal.triggerKey(event.keyCode) : undefined;
}

/** The speaker view sends its clicks as messages, which reveal.js would carry out below the lab. @param {MessageEvent} event */
function routeSpeakerClick(event) {
  const lab = findLabWithClicker();
  const method = /^\{"method":"(next|prev)","args":\[(\{"skipFragments":false\})?\]\}$/.exec(String(event.data))?.[1];
  if (!lab || !method) return;
  event.stopImmediatePropagation();
  lab.takeClick(method === "next" ? 1 : -1, true);
}

async function startLabs() {
  await deck.ready;
  const boxes = /** @type {HTMLElement[]} */ ([...document.querySelectorAll(".slides .film[data-lab]")]);
  labs = boxes.map((box, number) => new SlideLab(box, number));
  deck.labs = labs;
  document.querySelector(".reveal")?.append(message);
  reveal.addKeyBinding({ keyCode: KEY_L, key: "L", description: labWord("open") }, () => toggleLab());
  addEventListener("keydown", routeKey, true);
  deck.onMessage = routeSpeakerClick;
  reveal.on("slidechanged", () => {
    stopWaiting();
    followDeck();
  });
  for (const change of ["fragmentshown", "fragmenthidden"]) reveal.on(change, followFragments);
  document.addEventListener("k8sedu-step", followDeck);
  followDeck();
}

if (/[?&]receiver/.test(location.search)) {
  // Labs run in the audience's window. A preview of the speaker view only passes the key on.
  reveal.addKeyBinding(KEY_L, () => parent.opener.postMessage(JSON.stringify({ method: "triggerKey", args: [KEY_L] }), "*"));
} else if (!/print-pdf/.test(location.search)) startLabs();
