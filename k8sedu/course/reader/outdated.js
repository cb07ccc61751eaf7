// A banner above an outdated copy of a lesson, with a link to the copy in which to continue.

/** @typedef {{notice: string, lang: string, workingCopy: string}} Outdated the notice is HTML from `k8sedu lab`, never from a notebook */

/**
 * @param {any} panel
 * @param {Outdated} outdated
 * @param {any} Widget Lumino's class
 * @param {(path: string) => void} open
 */
export function addBanner(panel, { notice, lang, workingCopy }, Widget, open) {
  const node = Object.assign(document.createElement("div"), { className: "k8sedu-outdated", role: "status", lang });
  node.innerHTML = `<p>${notice}</p>`;
  node.querySelector("a")?.addEventListener("click", (event) => {
    event.preventDefault();
    open(workingCopy);
  });
  panel.contentHeader.addWidget(new Widget({ node }));
}
