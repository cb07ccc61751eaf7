// The column beside the picture of a lab: its task card with the controls that the task names, or else all its controls.
// A lab on a simulation shows only its first controls, and its script below them.

import { keepChildren } from "./children.js";
import { fieldOf } from "./fields.js";
import { h, sentence } from "./parts.js";

/** @import { Control, Player } from "./types.js" */

const CONTROLS_IN_VIEW = 3;

export class Column {
  /** @param {Player} player */
  constructor(player) {
    this.player = player;
    /** The element of each control, by its id. @type {Map<string, HTMLElement>} */
    this.fields = new Map();
    /** The ids of the controls on the task card. @type {string[]} */
    this.taken = [];
    /** What each field showed when it was made, until the reader changes it. @type {Map<string, string>} */
    this.contents = new Map();
    this.isOpen = false;
    this.isFolding = false;
    this.noticeShown = "";
    this.first = h("div", { class: "controls" });
    this.settingsHeading = h("h3");
    this.hint = h("p", { class: "remark" });
    this.rest = h("div", { class: "controls" });
    this.notice = h("div", { class: "notice", role: "status" });
    this.remark = h("p", { class: "remark" });
    /** Only a player with a Python has this list. @type {{fill: () => void} | undefined} */
    this.unrestored = undefined;
    this.switch = h("button", { type: "button", class: "switch", onclick: () => this.turn() });
    this.element = h("div", { class: "side" }, player.task.element, this.switch, this.rest);
    /** What stands under the transport bar. */
    this.below = h("div", { class: "below" }, player.terminal.element, this.remark);
  }

  get isShown() {
    return !this.element.hidden;
  }

  /**
   * Hand controls over to the task card. The command prompt stays under the picture, where its output has room.
   * @param {string[] | null} ids null for all
   */
  named(ids) {
    const chosen = ids ?? (this.player.lab?.panel ? this.listFirst() : null);
    this.taken = chosen ? [...new Set(["switch_view", ...chosen, "afresh"])] : [...this.fields.keys()];
    return this.taken.flatMap((id) => this.fields.get(id) ?? []);
  }

  /** Return the ids of the controls that a lab on a simulation has in view. */
  listFirst() {
    const settings = this.player.lab?.panel.settings;
    const editors = this.player.film.controls.filter(({ kind }) => kind === "editor").map(({ id }) => id);
    const ids = [...this.fields.keys()].filter((id) => !settings.includes(id));
    const editorAt = ids.findIndex((id) => editors.includes(id));
    // An editor ends the controls that are meant to be in view.
    return [...ids.slice(0, editorAt < 0 ? CONTROLS_IN_VIEW : Math.min(editorAt, CONTROLS_IN_VIEW)), ...editors];
  }

  /**
   * Return the field of a control. A running lab keeps those that have not changed, because the reader may be using them.
   * Every lab keeps its buttons: one that is replaced between a press and its release gets no click.
   * @param {Control} control
   */
  buildField(control) {
    const { player } = this;
    const { lab } = player;
    const { id } = control;
    const say = player.say.bind(player);
    const options = control.options?.map(([name, text]) => [name, say(text)]);
    const value = control.kind === "editor" ? "" : control.value; // its button does not show the text
    const content = JSON.stringify({ ...control, value, label: say(control.label), apply: say(control.apply), options });
    const old = this.fields.get(id);
    const isButton = control.kind === "button";
    if (old && (lab?.panel || isButton) && (content === this.contents.get(id) || lab?.isMoving(id))) return old;
    this.contents.set(id, content);
    if (lab && control.kind === "editor") return lab.editor.buildField(control);
    const actsAtOnce = lab?.panel && control.kind === "slider" && !lab.panel.settings.includes(id);
    const field = fieldOf(control, say, (_, chosen) => {
      if (!isButton) this.contents.delete(id);
      if (!actsAtOnce) player.ask({ control: id, value: chosen });
    });
    if (actsAtOnce) lab.followSlider(id, field);
    return field;
  }

  /** Make the controls of another film, or in another language. */
  fill() {
    const { player } = this;
    const remark = player.model.get("remark");
    const inScriptBox = player.lab?.panel ? ["undo", "script"] : [];
    const controls = player.isLive && !remark ? player.film.controls.filter(({ id }) => !inScriptBox.includes(id)) : [];
    this.fields = new Map(controls.filter(({ kind }) => kind !== "prompt").map((control) => [control.id, this.buildField(control)]));
    const kept = player.model.get("kept"); // the number of actions of an earlier day
    if (kept && player.isLive) {
      const onclick = () => player.ask({ control: "afresh", value: true });
      const restoredCount = kept - (player.model.get("unrestored")?.length ?? 0);
      const attributes = { type: "button", class: "action", "data-field": "afresh", title: player.word("kept", restoredCount), onclick };
      this.fields.set("afresh", h("button", attributes, player.word("afresh")));
    }
    player.terminal.fill(controls.find(({ kind }) => kind === "prompt"));
    this.remark.textContent = remark ? player.word(remark) : "";
    const hasCard = player.film.paper[2] > 0; // the card of a picture has this hint already
    this.hint.textContent = Object.keys(player.film.menus).length && !hasCard ? player.word("hintLive") : "";
    this.arrange();
    this.showNotice();
    this.unrestored?.fill();
  }

  /** Fill the task card, and put the other controls below it. */
  arrange() {
    const { player, rest } = this;
    this.keepPlace(() => {
      this.taken = [];
      player.task.fill();
      const hasTask = player.task.isShown;
      const hasScript = Boolean(player.lab?.panel);
      const first = hasScript && !hasTask ? this.named(null) : [];
      keepChildren(this.first, first);
      if (!first.length) this.first.remove();
      else if (!this.first.parentElement) this.switch.before(this.first);
      if (player.lab?.panel && !player.lab.box.element.parentElement) rest.after(player.lab.box.element);
      const others = this.listOthers();
      this.isFolding = hasTask || hasScript;
      keepChildren(rest, this.isFolding ? others : [...others, this.hint]);
      // A lab on a slide keeps its column folded until the lecturer needs it.
      this.element.hidden = (!this.isFolding && !others.length) || Boolean(player.el.closest("[data-folded]"));
      this.element.classList.toggle("has-task", hasTask);
      this.element.classList.toggle("has-script", hasScript);
      this.switch.hidden = !this.isFolding || !others.length;
      this.toggle(this.isOpen);
      player.lab?.box.fill();
    });
  }

  /**
   * If a task stands above its picture, the script goes below, so that the controls stay close to their effect.
   * @param {boolean} isBelow
   */
  placeScript(isBelow) {
    const box = this.player.lab?.box.element;
    if (!box?.parentElement || (box.parentElement === this.below) === isBelow) return;
    if (isBelow) this.below.prepend(box);
    else this.rest.after(box);
  }

  /** Return the controls that are not in view yet, and name the switch that opens them. */
  listOthers() {
    const { lab, model } = this.player;
    const others = [...this.fields].filter(([id]) => !this.taken.includes(id)).map(([, field]) => field);
    this.switch.textContent = this.player.word("allControls");
    if (!lab?.panel) return others;
    // Such a task offers only what it names (see task_limits.py).
    if (model.get("card")?.controls?.some((/** @type {string} */ id) => id.startsWith("menu:"))) return [];
    const firstSetting = others.findIndex((field) => lab.panel.settings.includes(field.dataset.control));
    this.switch.textContent = lab.box.word(firstSetting ? "more" : "settings");
    this.settingsHeading.textContent = lab.box.word("settings");
    if (firstSetting > 0) others.splice(firstSetting, 0, this.settingsHeading);
    return others;
  }

  /** Open or close the other controls. The card keeps its size, so the column may have to scroll to them. */
  turn() {
    this.toggle(!this.isOpen);
    this.rest.firstElementChild?.scrollIntoView({ block: "nearest" });
  }

  /** @param {boolean} isOpen */
  toggle(isOpen) {
    this.isOpen = isOpen;
    this.switch.setAttribute("aria-expanded", isOpen);
    this.rest.hidden = this.isFolding && (!isOpen || this.switch.hidden);
  }

  /** Say what the last action has dropped. */
  showNotice() {
    const { player, notice } = this;
    const text = player.isLive ? player.say(player.film.notice) : "";
    const home = this.isShown ? this.element : this.below;
    if (notice.parentElement !== home) home.append(notice);
    if (text === this.noticeShown) return; // a screen reader would repeat it
    this.noticeShown = text;
    notice.replaceChildren(...(text ? [h("p", {}, ...sentence(text))] : []));
  }

  /**
   * Keep the focus and the scroll position while the controls are replaced.
   * @param {() => void} change
   */
  keepPlace(change) {
    const { root } = this.player;
    const focused = this.element.querySelector(":focus");
    const lists = [this.element, ...this.element.querySelectorAll(".controls, .task-controls")].map((list) => [list, list.scrollTop]);
    change();
    for (const [list, scrollTop] of lists) list.scrollTop = scrollTop;
    if (!focused || this.element.querySelector(":focus")) return;
    const { field } = focused.dataset;
    const again = [...this.element.querySelectorAll("[data-field]")].find((each) => each.dataset.field === field);
    // Without a focus in the player, the next key would go to the notebook.
    root.focus({ preventScroll: true });
    (again ?? focused).focus({ preventScroll: true });
    if (again instanceof HTMLTextAreaElement) again.setSelectionRange(focused.selectionStart, focused.selectionEnd);
  }
}
