// Keeps a student's place in a lesson while its cells run again, after a reload or a kernel restart.

/** @typedef {{id: string, top: number}} Mark the first cell on screen, and its distance from the upper edge */

const OWN_MOVES = ["wheel", "keydown", "pointerdown"];

export class Place {
  /** @param {any} panel a notebook's tab */
  constructor(panel) {
    this.content = panel.content;
    this.key = `k8sedu-place ${panel.context.path}`;
    /** @type {Mark | null} the place to return to, until the student moves on */
    this.wanted = null;
    const listening = new AbortController();
    const options = { capture: true, passive: true, signal: listening.signal };
    for (const kind of OWN_MOVES) document.addEventListener(kind, (event) => this.release(event), options);
    this.content.outerNode.addEventListener("scroll", () => this.remember(), { passive: true });
    const observer = new ResizeObserver(() => this.restore());
    observer.observe(this.content.viewportNode);
    panel.disposed.connect(() => {
      listening.abort();
      observer.disconnect();
    });
    this.hold();
  }

  /** @returns {any[]} */
  get shownCells() {
    return this.content.widgets.filter((/** @type {any} */ cell) => cell.node.offsetHeight);
  }

  /** @param {any} cell */
  topOf(cell) {
    return cell.node.getBoundingClientRect().top - this.content.outerNode.getBoundingClientRect().top;
  }

  // The cells are about to change their heights.
  hold() {
    this.wanted = JSON.parse(sessionStorage.getItem(this.key) ?? "null");
  }

  /** @param {Event} event */
  release({ target }) {
    // The buttons that run an edited cell are a step on the way back.
    if (!(target instanceof Element && target.closest(".k8sedu-note"))) this.wanted = null;
  }

  remember() {
    const first = !this.wanted && this.shownCells.find((cell) => this.topOf(cell) + cell.node.offsetHeight > 0);
    if (first) sessionStorage.setItem(this.key, JSON.stringify({ id: first.model.id, top: this.topOf(first) }));
  }

  restore() {
    const { wanted, shownCells } = this;
    if (!wanted) return;
    const cell = shownCells.find((each) => each.model.id === wanted.id);
    if (cell) this.content.outerNode.scrollTop += this.topOf(cell) - wanted.top;
    else shownCells.at(-1)?.node.scrollIntoView({ block: "end" }); // the lesson waits above the place, and says why
  }
}
