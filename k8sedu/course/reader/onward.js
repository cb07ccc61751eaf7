// A skip link below each card and picture of a lesson. It takes the keyboard to the next thing to do.

const CONTROLS = ".k8sedu-card.question :is(input, select, textarea, .order button:enabled), .k8sedu-note button, .cm-content[contenteditable=true]";

/**
 * @param {any} cell
 * @returns {HTMLElement | undefined} the cell's open question, its code, or its animation if that has several steps
 */
function actionIn({ node }) {
  /** @type {(selector: string) => any[]} */
  const shown = (selector) => [...node.querySelectorAll(selector)].filter((element) => element.offsetHeight);
  const players = shown(".jp-OutputArea-output div").flatMap((element) => element.k8sedu ?? []);
  return shown(CONTROLS)[0] ?? players.find((player) => player.model.get("live") || player.film.frames.length > 1)?.root;
}

/**
 * @param {any} cell
 * @param {any} notebook
 * @param {string} label
 */
export function addSkipLink(cell, notebook, label) {
  const link = Object.assign(document.createElement("button"), { type: "button", className: "k8sedu-onward", textContent: label });
  link.setAttribute("data-lm-suppress-shortcuts", "true");
  link.addEventListener("click", () => {
    const below = notebook.widgets.slice(notebook.widgets.indexOf(cell) + 1).filter((/** @type {any} */ each) => each.node.offsetHeight);
    const action = below.map(actionIn).find(Boolean) ?? below.at(-1)?.node;
    // The text on the way stays in view, as far as the action leaves room for it.
    below[0]?.node.scrollIntoView({ block: "start" });
    action?.focus({ preventScroll: true });
    action?.scrollIntoView({ block: "nearest" });
  });
  cell.node.append(link);
}
