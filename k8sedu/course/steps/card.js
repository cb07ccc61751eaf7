// A question, an answer, a task or the score on the screen. In a notebook it is a widget (`model` is anywidget's); on a page and in a notebook
// without its kernel, the same card works on its own. `card` is what the lesson's author wrote, `state` what the reader has done.

import { CARD_STYLE, authored, headParts, verdictBox } from "../../stage/js/cardparts.js";
import { connect, connectionOf } from "../../stage/js/connection.js";
import { recall, remember } from "../../stage/js/memory.js";
import { TroubleNotice } from "../../stage/js/trouble.js";

const h = (tag, attributes = {}, ...children) => {
  const element = document.createElement(tag);
  // JupyterLab looks for this on the focused element itself, before it takes the arrow keys and Enter for its shortcuts.
  if (["input", "select", "textarea", "button"].includes(tag)) element.setAttribute("data-lm-suppress-shortcuts", "true");
  for (const [name, value] of Object.entries(attributes)) {
    if (name === "html") element.innerHTML = value;
    else if (name.startsWith("on")) element.addEventListener(name.slice(2), value);
    else if (value !== false && value != null) element.setAttribute(name, value === true ? "" : value);
  }
  element.append(...children.filter((child) => child != null && child !== false));
  return element;
};
const rich = (html, tag = "div", more = {}) => h(tag, { html, ...more });
// An option shows only text, in which a power or a fraction would become a row of digits.
const asOption = (html) => html.replace(/<math alttext="\$*([^"]*?)\$*".*?<\/math>/g, (math, tex) => (/<m(su|frac|sqrt|root|over|under)/.test(math) ? tex : math));
const button = (text, onclick, more = {}) => h("button", { type: "button", onclick, ...more }, text);

// The reply to an answer, by the rules of its form: [is it right, HTML].
export function replyTo(form, answer) {
  if (form.type === "choice") return [answer === form.right, form.choices[answer]?.reply];
  if (form.type === "order") {
    const rule = form.rules.find(([first, second]) => answer.indexOf(first) < answer.indexOf(second));
    const isRight = answer.every((item, place) => item === place);
    return [isRight, isRight ? form.right : rule?.[2]];
  }
  if (form.type === "number") {
    const side = answer < form.low ? "less" : answer > form.high ? "more" : "reply";
    return [side === "reply", form[side]];
  }
  if (form.type === "rows") return [form.rows.every((row, i) => answer[i] === row.right), ""];
  return [null, ""];
}

// The controls of each kind of question. `pick` receives an answer, or null while it is not complete.
const CONTROLS = {
  choice: (form, answer, pick, key) =>
    h("div", { role: "radiogroup", class: "choices" }, ...form.choices.map((choice, i) =>
      h("label", {}, h("input", { type: "radio", name: key, checked: answer === i, onchange: () => pick(i) }), rich(choice.label, "span")))),
  order: (form, answer, pick, key, words) => {
    const order = [...(answer ?? form.shown)], list = h("ol", { class: "order" });
    const move = (from, by, focus) => {
      const [item] = order.splice(from, 1);
      order.splice(from + by, 0, item);
      draw();
      pick([...order]);
      const row = list.children[from + by];
      (row.querySelector(`${focus}:enabled`) ?? row.querySelector("button:enabled")).focus();
    };
    const draw = () => list.replaceChildren(...order.map((item, place) => h("li", {},
      button("↑", () => move(place, -1, ".up"), { class: "up", "aria-label": words.up, disabled: place === 0 }),
      button("↓", () => move(place, 1, ".down"), { class: "down", "aria-label": words.down, disabled: place === order.length - 1 }),
      rich(form.choices[item].label, "span"))));
    draw();
    pick(order);
    return list;
  },
  number: (form, answer, pick) => h("div", { class: "number" },
    h("input", { type: "text", inputmode: "decimal", size: 8, value: answer ?? "", oninput: ({ target }) => pick(numberOf(target.value)) }), ` ${form.unit}`),
  rows: (form, answer, pick) => {
    const chosen = answer ?? form.rows.map(() => null);
    const set = (row, value) => ((chosen[row] = value), pick(chosen.includes(null) ? null : [...chosen]));
    return h("div", { role: "group", class: "rows" }, ...form.rows.map((row, i) => h("label", {}, rich(row.label, "span"),
      h("select", { onchange: ({ target }) => set(i, target.value === "" ? null : Number(target.value)) },
        h("option", { value: "" }, "…"), ...form.places.map((place, j) => rich(asOption(place), "option", { value: j, selected: chosen[i] === j }))))));
  },
  words: (form, answer, pick) => h("textarea", { rows: 2, oninput: ({ target }) => pick(target.value.trim() || null) }, answer ?? ""),
};

// People type 1,300 or 1300 or 0.5; anything else is not a number.
export function numberOf(text) {
  const plain = text.replace(/[,，\s]/g, "");
  return plain === "" || Number.isNaN(Number(plain)) ? null : Number(plain);
}

const sayAnswer = (form, answer) => {
  if (form.type === "choice") return form.choices[answer].label;
  if (form.type === "order") return answer.map((item) => form.choices[item].label).join(" → ");
  if (form.type === "number") return `${answer.toLocaleString("en")} ${form.unit}`;
  const text = h("span", {}, String(answer));
  return text.innerHTML;
};

const yours = (form, answer, words) => (form.type === "rows" ? words.answered : `${words.yours}: <strong>${sayAnswer(form, answer)}</strong>`);

// A question with its controls. Enter in a field or on a choice commits, as in a form.
function asking(form, words, key, commit, ...more) {
  let answer = null;
  const send = () => answer != null && commit(answer);
  const main = button(words.commit, send, { class: "strong", disabled: true });
  const pick = (value) => ((answer = value), (main.disabled = value == null));
  const controls = CONTROLS[form.type](form, null, pick, key, words);
  // The controls repeat the question as their name. An id would not do, because a notebook may show the same card twice.
  const text = rich(form.text), name = rich(asOption(form.text)).textContent.trim();
  (controls.querySelector("input[type=text]") ?? controls).setAttribute("aria-label", name);
  controls.addEventListener("keydown", (event) => {
    if (event.key !== "Enter" || event.isComposing || !event.target.matches("input")) return;
    event.preventDefault();
    if (event.target.type === "radio") event.target.click();
    send();
  });
  return [text, controls, h("p", {}, main, " ", ...more)];
}

// "Correct" or "Not quite", and why.
function verdict(form, answer, words) {
  const [isRight, reply] = replyTo(form, answer);
  if (isRight === null) return [];
  const box = verdictBox({ kind: isRight ? "right" : "wrong", word: isRight ? words.correct : words.wrong, text: "" });
  if (form.type === "rows") return [box, rowReplies(form, answer, words)];
  box.append(rich(yours(form, answer, words), "p", { class: "given" }), rich(reply ?? ""));
  if (!isRight && form.type === "choice") box.append(rich(`${words.expected}: <strong>${sayAnswer(form, form.right)}</strong>`, "p"));
  return [box];
}

function question({ card, state, set, key, isAsleep }) {
  const { form, words } = card;
  if (state.answer != null || state.skipped) {
    return [rich(form.text), h("p", { class: "yours" }, rich(state.answer == null ? words.skipped : yours(form, state.answer, words), "span"), " ",
      !state.skipped && !state.open && h("span", { class: "next" }, words.next), " ",
      !isAsleep && button(words.again, () => set({ answer: null, skipped: false }), { class: "quiet" })),
      // A question from beside a lab has no second card for its answer.
      ...(card.answer == null || state.answer == null ? [] : verdict(form, state.answer, words)), card.answer && rich(card.answer)];
  }
  // An answer on this copy would reach no kernel, and be lost.
  if (isAsleep) return [rich(form.text), h("p", { class: "waits" }, words.asleep)];
  const give = (change) => {
    window.k8seduAnswered = key;
    set(change);
  };
  return asking(form, words, key, (answer) => give({ answer }), button(words.show, () => give({ skipped: true }), { class: "quiet" }));
}

function answer({ card, state }) {
  if (state.answer == null && !state.skipped) return [h("p", { class: "waits" }, card.words.locked)];
  if (!state.open) return [h("p", { class: "waits" }, state.waits || card.words.wait)];
  return [...(state.answer == null ? [] : verdict(card.form, state.answer, card.words)), rich(card.answer),
    state.needs_play && h("p", { class: "advice" }, card.words.play)];
}

// `state.queue` has the ids of the missed questions that are still to come, and `state.answer` the answer to the first.
function score({ card, state, set, key, isAsleep }) {
  const { words } = card, queue = state.queue ?? [], now = !isAsleep && card.questions[queue[0]];
  const back = button(words.back, () => set({ queue: [], answer: null }), { class: "quiet" });
  if (now && state.answer == null) return asking(now.form, words, key, (answer) => set({ answer }), back);
  if (now) {
    const next = button(queue.length > 1 ? words.another : words.back, () => set({ queue: queue.slice(1), answer: null }), { class: "strong" });
    return [rich(now.form.text), ...verdict(now.form, state.answer, words), rich(now.answer), h("p", {}, next)];
  }
  const signs = (marks) => h("span", { class: "marks", "aria-hidden": "true" }, ...marks.map((is) => h("i", { class: is ? "right" : "" }, is ? "✓" : "–")));
  return [h("p", {}, h("strong", { class: "verdict" }, card.title)),
    ...card.counts.map(({ text, marks }) => h("p", {}, text, signs(marks))),
    card.missing && h("p", {}, card.missing),
    !isAsleep && card.missed.length > 0 && h("p", {}, button(card.retry, () => set({ queue: card.missed, answer: null }), { class: "strong", value: card.missed }))];
}

const rowReplies = (form, answers, words) => h("table", {}, ...form.rows.map((row, i) => {
  const side = answers[i] < row.right ? "less" : answers[i] > row.right ? "more" : "reply";
  const isRight = side === "reply";
  const given = !isRight && rich(`✕ ${words.yours}: <strong>${form.places[answers[i]]}</strong>`, "div", { class: "given" });
  return h("tr", { class: isRight ? "right" : "" }, rich(row.label, "th"), h("td", {}, isRight ? "✓ " : "→ ", rich(form.places[row.right], "strong")), h("td", {}, given, rich(row[side])));
}));

const instruction = ({ card }, point) => [h("div", { class: "task-head" }, ...headParts(card.heading ?? "", point)), card.text && authored("div", card.text)];

// `state.verdict` is about the current code, and `state.done` is the point.
function task({ card, state, set, isAsleep, isChecked = true }) {
  const { words } = card, isRight = state.verdict === "right", shown = state.hints ?? 0;
  const box = state.verdict && verdictBox({ kind: state.verdict, word: isRight ? words.solved : words.open, text: state.reply });
  const top = [...instruction({ card }, state.done && !isRight && words.earlier), box && h("div", { role: "status" }, box)];
  if (isRight) return top;
  const notes = [...card.hints.slice(0, shown), ...(state.solved ? [card.solution] : [])];
  const help = shown < card.hints.length ? button(words.hint, () => set({ hints: shown + 1 })) : button(words.solution, () => set({ solved: true }));
  const advice = isAsleep ? words.asleep : !box && card.advice; // in a new kernel, running one cell checks nothing
  return [...top, isChecked && advice && h("p", { class: "advice" }, advice),
    ...notes.map((note) => authored("div", note, "task-note")), !state.solved && h("p", {}, help)];
}

const KINDS = { question, answer, instruction, task, score };

const drawn = new WeakMap();

function draw(element, view) {
  const hadFocus = element.contains(document.activeElement);
  element.className = `k8sedu-card ${view.card.kind}${(view.card.has_picture && view.state.open) || view.state.is_drawn ? " with-picture" : ""}`;
  element.tabIndex = -1;
  if (view.card.lang) element.lang = view.card.lang;
  const children = KINDS[view.card.kind](view).filter(Boolean);
  // The kernel's updates arrive at any moment. One that changes nothing here must not take away the focus, or a choice that is half made.
  const content = JSON.stringify([view.state, children.map((child) => child.outerHTML)]);
  if (drawn.get(element) === content) return;
  drawn.set(element, content);
  element.replaceChildren(...children);
  if (hadFocus) element.focus({ preventScroll: true }); // the focused control is gone, and the keyboard must stay in the card
}

// The answer to the question that the reader has just answered takes the focus. It scrolls into view while its picture is drawn.
function present(element, card, state) {
  if (card.kind !== "answer" || !state.open || window.k8seduAnswered !== card.question) return;
  window.k8seduAnswered = null;
  let isShown = false;
  const area = () => element.closest(".jp-OutputArea") ?? element;
  const observer = new ResizeObserver(() => {
    if (!element.offsetHeight) return;
    if (!isShown) {
      isShown = true;
      element.focus({ preventScroll: true });
      observer.observe(area());
      setTimeout(() => observer.disconnect(), 1500);
    }
    area().scrollIntoView({ block: "nearest" });
  });
  observer.observe(element);
}

const cards = {
  initialize: (widget) => connect(widget), // a page's script has no `connect`
  render(widget) {
    const { model } = connectionOf(widget.model), place = h("div"), key = model.get("key");
    (window.k8seduCards ??= new Set()).add(key); // the copy for readers without a kernel hides itself
    const unconfirmed = new Set(); // the card shows a change at once, and takes it back if it cannot reach Python
    const set = async (change) => {
      unconfirmed.add(change);
      show();
      await model.send({ change });
      unconfirmed.delete(change);
      show();
    };
    const show = () => {
      const state = Object.assign({}, model.get("state"), ...unconfirmed);
      draw(place, { card: model.get("card"), state, set, key });
      present(place, model.get("card"), state);
    };
    const notice = new TroubleNotice(model.requests, { isChinese: () => model.get("card").lang?.startsWith("zh") ?? false, waits: () => false });
    model.on("change:state", show);
    model.on("change:card", show);
    widget.el.append(h("style", {}, CARD_STYLE + STYLE), notice.style, place, notice.element);
    show();
    return () => {
      window.k8seduCards.delete(key);
      notice.close();
      model.off("change:state", show);
      model.off("change:card", show);
    };
  },
};

// Without a kernel, a page keeps what the reader does; an answer opens the folded part that belongs to its question.
function mount(element) {
  if (!element.querySelector(".k8sedu-data")) return; // Jupyter has removed the scripts of an unsigned output
  const isAsleep = Boolean(element.closest(".jp-NotebookPanel"));
  const { card, state: saved, key } = JSON.parse(element.querySelector(".k8sedu-data").textContent);
  const place = h("div");
  let state = { ...saved, open: true };
  const isLive = Boolean(document.querySelector("script[data-python]"));
  const isChecked = isAsleep || Boolean(document.querySelector(`[data-tasks*="${key}"]`));
  // An answer consists of positions, so it belongs to this wording of the choices.
  const asked = card.kind === "question" && [card.form.text, card.form.places, (card.form.choices ?? card.form.rows)?.map(({ label }) => label)];
  if (isLive && card.kind === "task") state.done = recall(["point", card.name]);
  if (isLive && asked && recall(asked)) queueMicrotask(() => set(recall(asked))); // after the card of its answer is mounted
  document.addEventListener("k8sedu-verdict", ({ detail }) => detail.key === key && set({ ...detail.state, done: state.done || detail.state.done }));
  const set = (change) => {
    state = { ...state, ...change };
    if (isLive && asked) remember(asked, state);
    if (isLive && state.done) remember(["point", card.name], true);
    show();
    if (card.kind === "question") document.dispatchEvent(new CustomEvent("k8sedu-answer", { detail: { key, state } }));
  };
  const show = () => draw(place, { card, state, set, key, isAsleep, isChecked });
  document.addEventListener("k8sedu-answer", ({ detail }) => {
    if (card.kind !== "answer" || detail.key !== card.question) return;
    state = { ...state, answer: detail.state.answer, skipped: detail.state.skipped };
    const fold = element.closest("details.k8sedu-fold");
    if (fold) fold.open = state.answer != null || state.skipped;
    show();
  });
  const fold = card.kind === "answer" && element.closest("details.k8sedu-fold");
  if (fold) fold.addEventListener("toggle", () => fold.open && state.answer == null && set({ skipped: true }));
  const hide = () => window.k8seduCards?.has(key) && ((element.style.display = "none"), true);
  element.replaceChildren(h("style", {}, CARD_STYLE + STYLE), place, element.querySelector(".k8sedu-data"));
  show();
  if (!hide() && element.dataset.beside) {
    const timer = setInterval(() => (hide() || !element.isConnected) && clearInterval(timer), 200);
    setTimeout(() => clearInterval(timer), 60000);
  }
}
