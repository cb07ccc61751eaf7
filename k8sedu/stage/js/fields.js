// One control of a lab as an element (see document.py). Whatever takes the focus has a `data-field`, by which it is found again in the next film.

import { h } from "./parts.js";

/** @import { Control, Say, Send } from "./types.js" */

const FEW_OPTIONS = 4;
const MOST_SHORT_OPTIONS = 7;
const SHORT_LETTERS = 21; // of all options together; these fit beside their label or below it
const ROW_LETTERS = 25; // more do not fit into one row

/**
 * @param {Control} control
 * @param {Say} say
 * @param {Send} send
 * @returns {HTMLElement}
 */
export function fieldOf(control, say, send) {
  const makers = { button: buttonField, toggle: toggleField, choice: choiceField, slider: sliderField, range: rangeField, textbox: textField };
  const element = makers[/** @type {keyof typeof makers} */ (control.kind)](control, say, send);
  element.dataset.control = control.id;
  return element;
}

/** @type {typeof fieldOf} */
function buttonField({ id, label, is_harmful: isHarmful }, say, send) {
  const kind = isHarmful ? "action harmful" : "action";
  return h("button", { type: "button", class: kind, name: id, "data-field": id, onclick: () => send(id, true) }, say(label));
}

/** @type {typeof fieldOf} */
function toggleField({ id, label, value }, say, send) {
  const input = h("input", { type: "checkbox", "data-field": id, checked: value, onchange: () => send(id, input.checked) });
  return h("label", { class: "control inline" }, h("span", {}, say(label)), input);
}

/** @type {typeof fieldOf} */
function choiceField({ id, label, value, options }, say, send) {
  const texts = options.map(([, text]) => say(text));
  const letters = texts.join("").replace(/[\u2e80-\uffff]/g, "xx").length; // a Chinese character is twice as wide
  const areShort = options.length <= MOST_SHORT_OPTIONS && letters <= SHORT_LETTERS;
  if (options.length > FEW_OPTIONS && !areShort) {
    const rows = options.map(([name], number) => h("option", { value: name, selected: name === value }, texts[number]));
    const list = h("select", { "data-field": id, "aria-label": say(label), onchange: () => send(id, list.value) }, ...rows);
    return h("label", { class: "control inline" }, h("span", {}, say(label)), list);
  }
  const segments = options.map(([name], number) => {
    const onchange = () => send(id, name);
    const input = h("input", { type: "radio", name: id, value: name, "data-field": `${id}=${name}`, checked: name === value, onchange });
    return h("label", {}, input, texts[number]);
  });
  const group = h("div", { class: letters > ROW_LETTERS ? "segmented long" : "segmented", role: "radiogroup", "aria-label": say(label) }, ...segments);
  return h("div", { class: areShort ? "control inline" : "control" }, h("span", {}, say(label)), group);
}

/**
 * Return a slider with one thumb for each value.
 * @param {Control} control
 * @param {string} label
 * @param {[string, number][]} thumbs the name and the value of each
 * @param {(values: number[]) => void} onChange
 */
function railOf({ id, low, high, step, form }, label, thumbs, onChange) {
  const inputs = thumbs.map(([name, value], number) =>
    h("input", { type: "range", min: low, max: high, step, value, "aria-label": name, "data-field": `${id}/${number}` }));
  const rail = h("div", { class: thumbs.length > 1 ? "rail double" : "rail" }, ...inputs);
  const shown = h("b", {});
  const values = () => inputs.map((input) => Number(input.value));
  const show = (/** @type {number[]} */ numbers) => {
    const shares = numbers.map((value) => (value - low) / (high - low || 1));
    shown.textContent = numbers.reduce((text, value) => text.replace("{}", String(value)), form);
    rail.style.setProperty("--low", shares.length > 1 ? shares[0] : 0);
    rail.style.setProperty("--high", shares.at(-1));
    // Where both thumbs meet, the one with more room to move lies on top.
    inputs[0].style.zIndex = shares[0] > 0.5 ? 1 : "";
  };
  for (const input of inputs) {
    input.addEventListener("input", () => {
      const numbers = values();
      if (numbers[0] > numbers[1]) input.value = input === inputs[0] ? numbers[1] : numbers[0];
      show(values());
    });
    input.addEventListener("change", () => onChange(values()));
  }
  show(thumbs.map(([, value]) => value));
  return h("div", { class: "control" }, h("span", {}, label), shown, rail);
}

/** @type {typeof fieldOf} */
function sliderField(control, say, send) {
  const label = say(control.label);
  return railOf(control, label, [[label, control.value]], ([value]) => send(control.id, value));
}

/** @type {typeof fieldOf} */
function rangeField(control, say, send) {
  const label = say(control.label);
  const [from, to] = control.value;
  return railOf(control, label, [[`${label} ≥`, from], [`${label} ≤`, to]], (values) => send(control.id, values.join(" ")));
}

/**
 * Nothing is sent twice: leaving the box sends what is new, and so do the button and Ctrl+Enter.
 * @type {typeof fieldOf}
 */
function textField({ id, label, value, rows, apply }, say, send) {
  let sent = value;
  const area = h("textarea", { rows, wrap: "off", spellcheck: "false", "aria-label": say(label), "data-field": id });
  const give = () => area.value !== sent && send(id, (sent = area.value));
  area.value = value;
  area.addEventListener("change", give);
  area.addEventListener("keydown", (/** @type {KeyboardEvent} */ event) => event.key === "Enter" && (event.ctrlKey || event.metaKey) && give());
  const confirm = h("button", { type: "button", "data-field": `${id}/apply`, onclick: give }, say(apply));
  return h("div", { class: "control text" }, h("span", {}, say(label)), area, confirm);
}
