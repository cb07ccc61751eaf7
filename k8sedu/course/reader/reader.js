// A JupyterLab extension that runs a lesson from question to question. launch.py builds it, without a bundler.
// A cell runs by itself only in a recognized lesson, and only if its id and its code are those that launch.py lists.

import { takeAnswers } from "./answers.js";
import { Drops } from "./drops.js";
import { addSkipLink } from "./onward.js";
import { prepareOpening } from "./opening.js";
import { addBanner } from "./outdated.js";
import { Place } from "./place.js";
import { recognizeLesson } from "./recognition.js";
import { KernelSharing } from "./sharing.js";

/**
 * JupyterLab's own types are not installed, so its objects are `any`.
 * @typedef {any} Cell
 * @typedef {any} Panel
 * @typedef {{CodeCell: any, NotebookActions: any, Widget: any}} Jupyter
 * @typedef {import("./recognition.js").KnownCell} KnownCell
 * @typedef {import("./outdated.js").Outdated} Outdated
 * @typedef {{lessons: KnownCell[][], style: string}} Installed what the package has built into the extension
 * @typedef {{lessons: [string, KnownCell[]][], course: string[], moved: [string, string][], redirects?: [string, string][], outdated?: [string, Outdated][]}} Launch what `k8sedu lab` says about its folder
 * @typedef {{waits?: boolean, beside?: boolean, refreshes?: boolean, invisible?: boolean}} Marks what an output says in its metadata
 * @typedef {"" | "asks" | "changed" | "failed" | "shared"} Stop why the lesson does not continue after a cell
 */

const WORDS = {
  en: {
    lang: "en",
    asks: "The lesson continues when you answer or skip the question.",
    changed: "This cell differs from the lesson's original, so it does not run by itself.",
    failed: "This cell failed. If you edited a cell above, correct it and run it again.",
    shared: "Another notebook uses this kernel. The lesson does not run by itself, because it could overwrite that notebook's variables.",
    share: "Run the lesson in this kernel",
    run: "Run it and continue",
    runAll: "Run all {} changed cells",
    restore: "Restore the original",
    retry: "Try again",
    pass: "Continue anyway",
    onward: "Go to the next action",
  },
  zh: {
    lang: "zh-Hans",
    asks: "作答或跳过这道题后，课程会继续。",
    changed: "这个单元格与课程原文不同，所以不会自动运行。",
    failed: "这个单元格运行出错。如果你改过上面的单元格，请改正后重新运行。",
    shared: "另一个笔记本正在使用这个内核。课程可能会覆盖它的变量，所以不会自动运行。",
    share: "在这个内核中运行课程",
    run: "运行并继续",
    runAll: "运行全部 {} 个有改动的单元格",
    restore: "恢复原文",
    retry: "重试",
    pass: "仍然继续",
    onward: "转到下一个操作",
  },
};
const WIDGETS = ".jp-OutputArea-output.lm-Panel";
const STILL_MS = 3000; // how long an output may take to reach its earlier height
// Python imports from the notebook's folder, so a file k8sedu.py or numpy.py there would run as soon as a lesson opens.
const WITHOUT_FOLDER = `import os, sys
sys.path[:] = [entry for entry in sys.path if os.path.realpath(entry) != os.path.realpath(".")]`;
const WITH_FOLDER = `import sys
if "" not in sys.path: sys.path.append("")`;

/** @type {(cell: Cell) => string} */
const codeOf = (cell) => cell.model.sharedModel.getSource();

/** @type {(cell: Cell) => boolean} */
const isHeading = (cell) => cell.model.type === "markdown" && /^#{1,6} /m.test(codeOf(cell));

/** @type {(cell: Cell) => Marks[]} */
const marksOf = ({ model: { outputs } }) => Array.from({ length: outputs.length }, (_, number) => outputs.get(number).metadata?.k8sedu ?? {});

/** @param {Cell} cell */
function isDrawn(cell) {
  const marks = marksOf(cell);
  const shown = cell.outputArea.widgets.filter((/** @type {unknown} */ _, /** @type {number} */ number) => !marks[number]?.invisible);
  return shown.every((/** @type {any} */ { node }) => [...node.querySelectorAll(WIDGETS)].every((widget) => widget.offsetHeight));
}

/**
 * Running a cell clears its output. Keep its height and its still until the new output is drawn, so that nothing jumps or blinks.
 * @param {Cell} cell
 * @returns {() => void} a function to call when the cell has run
 */
function holdStill(cell) {
  const area = cell.outputArea.node;
  const { offsetHeight: height, parentElement: wrapper } = area;
  if (!height) return () => {};
  const still = Object.assign(document.createElement("div"), { className: "k8sedu-still", inert: true });
  const isPreview = area.querySelector("img") && !area.querySelector(`${WIDGETS}, script`);
  if (cell.hasClass("k8sedu-step") && (isPreview || marksOf(cell).some((marks) => marks.refreshes))) {
    still.append(area.cloneNode(true));
    wrapper.append(still);
  }
  wrapper.style.minHeight = `${height}px`;
  return () => {
    const since = Date.now();
    const timer = setInterval(() => {
      if (!cell.isDisposed && !isDrawn(cell) && Date.now() - since < STILL_MS) return;
      clearInterval(timer);
      still.remove();
      wrapper.style.minHeight = "";
    }, 50);
  };
}

// Outputs that a lesson draws by itself are not the reader's work, so closing the tab must not ask whether to save them.
class Saved {
  /**
   * @param {Panel} panel
   * @param {(cell: Cell) => boolean} isKnown
   */
  constructor(panel, isKnown) {
    const { context, content } = panel;
    /** @type {(cell: Cell) => unknown[]} */
    const workIn = (cell) => [cell.model.type, codeOf(cell), cell.model.getMetadata("tags"), isKnown(cell) ? 0 : cell.model.executionCount];
    const work = () => JSON.stringify(content.widgets.map(workIn));
    const settle = () => {
      if (!panel.isDisposed && context.model.dirty && work() === this.work) context.model.dirty = false;
    };
    this.work = work();
    context.saveState.connect((/** @type {unknown} */ _, /** @type {string} */ state) => {
      if (state === "started") this.saving = work();
      if (state === "completed") this.work = this.saving ?? "";
    }, panel);
    context.model.stateChanged.connect(() => queueMicrotask(settle), panel);
    settle();
  }
}

class Lesson {
  /**
   * @param {Panel} panel
   * @param {KnownCell[]} cells
   * @param {Jupyter} jupyter
   * @param {boolean} isNamed whether the user has named its source, and so trusts the modules beside it
   */
  constructor(panel, cells, jupyter, isNamed) {
    this.panel = panel;
    this.jupyter = jupyter;
    this.path = panel.context.path;
    this.words = WORDS[cells[0][1].includes('language="zh"') ? "zh" : "en"];
    this.isNamed = isNamed;
    /** @type {string} the last of WITHOUT_FOLDER and WITH_FOLDER that this kernel has run */
    this.importPath = "";
    this.known = new Map(cells.map(([id, code, isStep, above]) => [id, { code, isStep, above }]));
    /** @type {Set<Cell>} the cells that have run in this kernel */
    this.ran = new Set();
    /** @type {Set<Cell>} */
    this.failed = new Set();
    /** @type {Set<Cell>} the cells that the reader has sent to the kernel */
    this.queued = new Set();
    /** @type {Map<Cell, string>} edited code that the reader has asked to run once, with a button */
    this.allowed = new Map();
    /** @type {Map<Cell, Marks>} the open questions; a cell that runs again keeps its entry meanwhile */
    this.open = new Map();
    /** @type {Set<Cell>} the questions that have their own card, open or not */
    this.questions = new Set();
    /** @type {Cell | null} */
    this.running = null;
    this.isBusy = false;
    this.activeIndex = 0;
    this.saved = new Saved(panel, (cell) => this.isKnown(cell));
    this.place = new Place(panel);
    panel.addClass("k8sedu-lesson");
    this.sharing = new KernelSharing(panel.sessionContext, () => this.later());
    this.drops = this.followDrops();
    panel.content.node.lang = this.words.lang; // the toolbar keeps the language of Jupyter
    this.followCells();
    this.followRuns();
    this.followKernel();
    this.advance();
  }

  /** @returns {Cell[]} */
  get cells() {
    return this.panel.content.widgets;
  }

  get first() {
    return this.cells.find((cell) => this.isKnown(cell));
  }

  /** @param {Cell} cell */
  isKnown(cell) {
    return cell.model?.type === "code" && this.known.has(cell.model.id) && this.panel.context.path === this.path;
  }

  /** @param {Cell} cell */
  isOriginal(cell) {
    return this.isKnown(cell) && codeOf(cell) === this.known.get(cell.model.id)?.code;
  }

  /** @param {Cell} cell */
  isStep(cell) {
    return this.isOriginal(cell) && Boolean(this.known.get(cell.model.id)?.isStep);
  }

  /**
   * @param {Cell} cell
   * @returns {Stop}
   */
  stopAt(cell) {
    if (!this.isKnown(cell)) return "";
    if (this.failed.has(cell)) return "failed";
    const mayRun = this.isOriginal(cell) || this.allowed.get(cell) === codeOf(cell);
    const isWaiting = !this.ran.has(cell) && !this.queued.has(cell) && cell !== this.running;
    if (isWaiting && this.sharing.isBlocked) return "shared";
    if (isWaiting && !mayRun) return "changed";
    return this.open.has(cell) ? "asks" : "";
  }

  /** @returns {Cell | null} the cell that is to run now */
  next() {
    for (const cell of this.cells.filter((each) => this.isKnown(each))) {
      const stop = this.stopAt(cell);
      if (stop && stop !== "asks") return null;
      if (!this.ran.has(cell)) return cell;
      // A lab turns to its first open card when it gets a new one. So all its cards must be there before the reader answers.
      if (stop && !this.open.get(cell)?.beside) return null;
    }
    return null;
  }

  async advance() {
    if (this.panel.isDisposed) return;
    this.draw();
    if (this.isBusy) return;
    this.isBusy = true;
    try {
      await this.panel.sessionContext.ready;
      if (this.due()) await this.sharing.refresh();
      for (let cell = this.due(); cell; cell = this.due()) {
        await this.run(cell);
        this.draw();
      }
    } catch (error) {
      console.debug("k8sedu: a restart, or the reader's own run of this cell, interrupted the lesson", error);
    } finally {
      this.isBusy = false;
      this.running = null;
    }
  }

  // A tab in the background waits until it is shown, and the reader's own runs go first.
  due() {
    const { panel } = this;
    const kernel = panel.sessionContext.session?.kernel;
    const isReady = kernel && !/restarting|dead/.test(kernel.status);
    return !panel.isDisposed && panel.isVisible && isReady && !this.queued.size ? this.next() : null;
  }

  /** @param {Cell} cell */
  async run(cell) {
    const release = holdStill(cell);
    this.running = cell;
    if (this.allowed.delete(cell)) this.setImportPath(WITH_FOLDER);
    else if (!this.importPath) this.setImportPath(WITHOUT_FOLDER);
    try {
      // `execute` reads the code before its first `await`, so it sends the code that `next` has just compared.
      const execute = () => this.jupyter.CodeCell.execute(cell, this.panel.sessionContext);
      const { count } = this.drops;
      let reply = await execute();
      if (count !== this.drops.count && this.isOriginal(cell)) reply = await execute(); // outputs may be missing
      if (!reply || reply.content.status === "ok") this.ran.add(cell);
      else if (!this.restoreAbove(cell)) this.failed.add(cell);
      this.readMarks(cell);
    } finally {
      this.running = null;
      release();
    }
  }

  /**
   * A cell may have failed because it needs a deleted one. Insert the installed code, and run the lesson again from there.
   * @param {Cell} failed
   * @returns {boolean} whether a cell was missing
   */
  restoreAbove(failed) {
    const indexOf = (/** @type {string} */ id) => this.cells.findIndex((cell) => cell.model.id === id);
    let wasMissing = false;
    let index = -1;
    for (const [id, { code, isStep, above }] of this.known) {
      if (id === failed.model.id) break;
      if (indexOf(id) < 0) {
        const cell = { id, cell_type: "code", source: code, metadata: { jupyter: { source_hidden: isStep } } };
        this.panel.content.model.sharedModel.insertCell(Math.max(index, indexOf(above)) + 1, cell);
        wasMissing = true;
      }
      index = indexOf(id);
      if (wasMissing) this.ran.delete(this.cells[index]);
    }
    return wasMissing;
  }

  /**
   * Keep the notebook's folder off Python's path until the reader runs a cell. The kernel answers requests in order.
   * @param {string} code
   */
  setImportPath(code, mayBeLost = false) {
    const kernel = this.panel.sessionContext.session?.kernel;
    if (this.isNamed || !kernel || !code || (code === this.importPath && !mayBeLost)) return;
    if (code === WITHOUT_FOLDER && this.sharing.isShared(kernel.id)) return; // the other notebook may import from there
    this.importPath = code;
    kernel.requestExecute({ code: `exec(${JSON.stringify(code)}, {})`, silent: true, store_history: false });
  }

  /** @param {Cell} cell */
  readMarks(cell) {
    const questions = marksOf(cell).filter((marks) => "waits" in marks);
    if (questions.some((marks) => marks.beside)) this.questions.delete(cell);
    else if (questions.length) this.questions.add(cell);
    const open = questions.find((marks) => marks.waits);
    if (open) this.open.set(cell, open);
    else if (questions.length || (this.ran.has(cell) && !this.queued.has(cell))) this.open.delete(cell);
  }

  // After the reader has run a cell, the picture below it is out of date: run the rest of this experiment and its steps again.
  /** @param {Cell} edited */
  redrawBelow(edited) {
    if (edited === this.first) { // it has begun the lesson again, without any questions and tasks
      this.ran = new Set([...this.ran].filter((cell) => cell === edited || !this.isOriginal(cell)));
      return;
    }
    let hasStep = this.isStep(edited);
    for (const cell of this.cells.slice(this.cells.indexOf(edited) + 1)) {
      if (isHeading(cell) || (hasStep && this.isKnown(cell) && !this.isStep(cell))) return;
      if (this.isKnown(cell) && !this.isOriginal(cell)) continue;
      hasStep ||= this.isStep(cell);
      this.ran.delete(cell);
      this.failed.delete(cell);
    }
  }

  // The reader is back at this tab, and may have made progress in another one.
  refresh() {
    const isCurrent = (/** @type {Cell} */ cell) => !this.isOriginal(cell) || !marksOf(cell).some((marks) => marks.refreshes);
    this.ran = new Set([...this.ran].filter(isCurrent));
    this.advance();
  }

  followCells() {
    const { panel } = this;
    const followed = new WeakSet();
    const follow = () => {
      for (const cell of this.cells.filter((each) => this.isKnown(each) && !followed.has(each))) {
        followed.add(cell);
        addSkipLink(cell, panel.content, this.words.onward);
        this.readMarks(cell);
        cell.model.sharedModel.changed.connect(() => this.later(), panel);
        cell.model.outputs.changed.connect(() => {
          this.readMarks(cell);
          this.later();
        }, panel);
      }
      this.later();
    };
    panel.content.model.cells.changed.connect(() => queueMicrotask(follow), panel);
    panel.context.pathChanged.connect(() => this.later(), panel);
    panel.content.activeCellChanged.connect(() => queueMicrotask(() => this.leaveHiddenCells()), panel);
    follow();
  }

  later() {
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.advance());
  }

  // Shift+Enter and the arrow keys must not walk into the cells that are held back, nor stop at the invisible first one.
  leaveHiddenCells() {
    const { content } = this.panel;
    const { activeCell: active, activeCellIndex: index } = content;
    const isDownward = index > this.activeIndex;
    this.activeIndex = index;
    if (active?.hasClass("k8sedu-held")) content.activeCellIndex = this.cells.findLastIndex((cell) => !cell.hasClass("k8sedu-held"));
    else if (active && active === this.first && this.isStep(active) && this.ran.has(active) && !active.model.outputs.length) content.activeCellIndex += isDownward ? 1 : -1;
    if (content.activeCellIndex === index) return;
    content.deselectAll();
    content.activeCell.node.focus({ preventScroll: true });
  }

  followRuns() {
    const { panel } = this;
    /** @type {(name: string, listener: (run: any) => void) => void} */
    const on = (name, listener) =>
      this.jupyter.NotebookActions[name].connect((/** @type {unknown} */ _, /** @type {any} */ run) => {
        if (run.notebook !== panel.content) return;
        listener(run);
        this.later();
      }, panel);
    on("executionScheduled", ({ cell }) => {
      if (cell.model.type === "code") this.setImportPath(WITH_FOLDER);
      if (this.isKnown(cell)) this.queued.add(cell);
    });
    on("executed", ({ cell, success }) => {
      this.queued.delete(cell);
      if (!success || !this.isKnown(cell)) return;
      this.ran.add(cell);
      this.failed.delete(cell);
      this.readMarks(cell);
      this.redrawBelow(cell);
    });
    on("selectionExecuted", () => this.queued.clear()); // cells that were canceled report nothing
  }

  followKernel() {
    const { panel } = this;
    const forget = () => {
      for (const cells of [this.ran, this.queued]) cells.clear();
      this.importPath = "";
      this.later();
    };
    panel.sessionContext.kernelChanged.connect(forget, panel);
    panel.sessionContext.statusChanged.connect((/** @type {unknown} */ _, /** @type {string} */ status) => {
      if (status.endsWith("restarting")) this.place.hold();
      if (status === "restarting") this.failed.clear();
      // A cell that kills the kernel would otherwise do so again and again.
      if (status === "autorestarting" && this.running) this.failed.add(this.running);
      if (status.endsWith("restarting")) forget();
      else if (status === "idle" && !this.ran.size) this.later();
    }, panel);
  }

  followDrops() {
    return new Drops(this.panel, {
      listRunning: () => this.cells.filter((cell) => cell === this.running || this.queued.has(cell)),
      dropped: () => this.setImportPath(this.importPath, true),
      recovered: (lostCells) => {
        for (const cell of lostCells) for (const cells of [this.ran, this.queued]) cells.delete(cell);
        this.later();
      },
    });
  }

  draw() {
    const { content } = this.panel;
    // Cells that are out of sight must exist, or the lesson could not hold them back. This changes only the lesson's tab.
    if (["full", "defer"].includes(content.notebookConfig.windowingMode)) content.notebookConfig = { ...content.notebookConfig, windowingMode: "none" };
    let isHeld = false;
    let isBeside = false; // a question beside a lab holds back the text below, but not the steps that show the lab
    for (const cell of this.cells) {
      const isStep = this.isStep(cell);
      const isStale = this.isKnown(cell) && !this.ran.has(cell) && cell !== this.running;
      const stop = this.stopAt(cell);
      isHeld ||= isBeside && !isStep;
      cell.toggleClass("k8sedu-held", isHeld);
      cell.toggleClass("k8sedu-step", isStep);
      cell.toggleClass("k8sedu-stale", isStale);
      cell.toggleClass("k8sedu-beside-title", isStep && Boolean(cell.model.getMetadata("tags")?.includes("beside-title")));
      cell.toggleClass("k8sedu-asking", isStep && !isHeld && this.questions.has(cell));
      // An answer on a saved card would reach no kernel.
      if (cell.outputArea) cell.outputArea.node.inert = isStale && stop !== "failed";
      this.note(cell, isHeld ? "" : stop);
      if (stop === "asks" && this.open.get(cell)?.beside) isBeside = true;
      else isHeld ||= Boolean(stop);
    }
    if (this.panel.content.activeCell?.hasClass("k8sedu-held")) this.leaveHiddenCells();
  }

  /**
   * Say below a cell why the lesson stops there.
   * @param {Cell} cell
   * @param {Stop} stop
   */
  note(cell, stop) {
    const old = cell.node.querySelector(":scope > .k8sedu-note");
    if (stop && old?.classList.contains(stop)) return;
    if (old?.contains(document.activeElement)) cell.node.focus({ preventScroll: true });
    old?.remove();
    if (!stop) return;
    const note = Object.assign(document.createElement("div"), { className: `k8sedu-note ${stop}`, role: "status" });
    note.append(this.words[stop]);
    for (const [label, act] of this.remedies(cell, stop)) {
      const button = Object.assign(document.createElement("button"), { type: "button", textContent: label });
      button.setAttribute("data-lm-suppress-shortcuts", "true");
      button.addEventListener("click", () => {
        act();
        this.advance();
      });
      note.append(button);
    }
    cell.node.append(note);
  }

  /**
   * @param {Cell} cell
   * @param {Stop} stop
   * @returns {[label: string, act: () => unknown][]}
   */
  remedies(cell, stop) {
    const { words } = this;
    const allow = (/** @type {Cell} */ each) => this.allowed.set(each, codeOf(each));
    if (stop === "asks") return [];
    if (stop === "shared") return [[words.share, () => this.sharing.allow()]];
    if (stop === "failed") {
      return [
        [words.retry, () => this.failed.delete(cell) && allow(cell)],
        [words.pass, () => this.failed.delete(cell) && this.ran.add(cell)],
      ];
    }
    const edited = this.cells.filter((each) => this.stopAt(each) === "changed");
    /** @type {[string, () => unknown][]} */
    const all = edited.length > 1 ? [[words.runAll.replace("{}", String(edited.length)), () => edited.forEach(allow)]] : [];
    const restore = () => cell.model.sharedModel.setSource(this.known.get(cell.model.id)?.code);
    return [[words.run, () => allow(cell)], ...all, [words.restore, restore]];
  }
}

/**
 * @param {any} app
 * @param {any} tracker
 * @param {Jupyter} jupyter
 * @param {Installed} installed
 * @param {Launch | null} launch
 */
function activate(app, tracker, jupyter, installed, launch) {
  const named = new Map(launch?.lessons);
  const outdatedCopies = new Map(launch?.outdated);
  /** @type {WeakMap<object, Lesson>} by document, because a second view shares its kernel with the first */
  const lessons = new WeakMap();
  const refresh = () => lessons.get(app.shell.currentWidget?.context)?.refresh();
  const lead = async (/** @type {Panel} */ panel) => {
    await panel.context.ready;
    await panel.revealed;
    if (panel.isDisposed || lessons.has(panel.context)) return;
    const outdated = outdatedCopies.get(panel.context.path);
    if (outdated) {
      addBanner(panel, outdated, jupyter.Widget, (path) => app.commands.execute("docmanager:open", { path }));
      new Saved(panel, () => false); // or Jupyter would rewrite the file with its kernel's metadata as soon as it is opened
      return;
    }
    const codeCells = panel.content.widgets.filter((/** @type {Cell} */ cell) => cell.model.type === "code");
    const codes = new Map(codeCells.map((/** @type {Cell} */ cell) => [cell.model.id, codeOf(cell)]));
    // A user's lesson reads its steps from a file beside it, so it is recognized only where `k8sedu lab` has put both.
    const own = named.get(panel.context.path);
    const cells = recognizeLesson(codes, own ? [own] : installed.lessons);
    if (cells) lessons.set(panel.context, new Lesson(panel, cells, jupyter, Boolean(own)));
  };
  if (launch) {
    const redirects = new Map(launch.redirects);
    const paths = new Set([...launch.course, ...redirects.values(), ...named.keys()]);
    const isClosedLesson = (/** @type {string} */ path) => paths.has(path) && !tracker.find((/** @type {Panel} */ panel) => panel.context.path === path);
    prepareOpening(app, new Map(launch.moved), redirects, isClosedLesson);
    app.restored.then(() => app.shell.collapseLeft?.()); // pictures need the width
  }
  document.head.append(Object.assign(document.createElement("style"), { textContent: installed.style }));
  takeAnswers(tracker, jupyter);
  tracker.forEach(lead);
  tracker.widgetAdded.connect((/** @type {unknown} */ _, /** @type {Panel} */ panel) => lead(panel));
  app.shell.currentChanged?.connect(refresh);
  // Tabs that a saved layout brings to the front do not all get the focus.
  app.shell.layoutModified?.connect(() => tracker.forEach((/** @type {Panel} */ panel) => lessons.get(panel.context)?.later()));
}

/** @type {Record<string, Record<string, any>>} JupyterLab's own modules, by name and version */
let sharedModules = {};

/** @param {Installed} installed */
async function loadPlugin(installed) {
  const take = async (/** @type {string} */ name) => (await Object.values(sharedModules[name])[0].get())();
  const modules = ["@jupyterlab/notebook", "@jupyterlab/cells", "@jupyterlab/coreutils", "@lumino/widgets"];
  const [{ INotebookTracker, NotebookActions }, { CodeCell }, { PageConfig }, { Widget }] = await Promise.all(modules.map(take));
  const launch = JSON.parse(PageConfig.getOption("k8seduLaunch") || "null");
  const plugin = {
    id: "k8sedu-reader:plugin",
    autoStart: true,
    requires: [INotebookTracker],
    activate: (/** @type {any} */ app, /** @type {any} */ tracker) => activate(app, tracker, { CodeCell, NotebookActions, Widget }, installed, launch),
  };
  return () => ({ __esModule: true, default: plugin });
}

/**
 * Provide the two functions that a bundler would generate: a Module Federation container. launch.py appends the call.
 * @param {Installed} installed
 */
export function register(installed) {
  (/** @type {any} */ (window)._JUPYTERLAB ??= {})["k8sedu-reader"] = {
    init: (/** @type {typeof sharedModules} */ scope) => void (sharedModules = scope),
    get: () => loadPlugin(installed),
  };
}
