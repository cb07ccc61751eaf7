// A new film in JupyterLab is scrolled into view. Shift+Enter selects the next cell before the film exists, so without this, one end of
// the film is outside the window.

const SETTLING_FRAMES = 90; // for this long, the film and JupyterLab may still change sizes and scroll
const READER_ACTS = ["wheel", "keydown", "pointerdown"];

// Show the output that contains this element, if the reader has just run its cell and is still there. Any input by the reader ends this.
export function showOnArrival(element) {
  const over = new AbortController();
  let frames = 0;
  for (const kind of READER_ACTS) addEventListener(kind, () => over.abort(), { capture: true, passive: true, signal: over.signal });
  const follow = () => {
    if (over.signal.aborted || ++frames > SETTLING_FRAMES) return over.abort();
    const cell = element.closest(".jp-Cell"), pane = cell?.closest(".jp-WindowedPanel-outer");
    if (pane && cell.nextElementSibling?.matches(".jp-mod-active") && overlaps(cell, pane)) {
      const output = cell.querySelector(".jp-Cell-outputArea");
      output.scrollIntoView({ block: output.offsetHeight > pane.clientHeight ? "start" : "nearest" });
    }
    requestAnimationFrame(follow);
  };
  requestAnimationFrame(follow);
}

function overlaps(one, other) {
  const [a, b] = [one.getBoundingClientRect(), other.getBoundingClientRect()];
  return a.bottom > b.top && a.top < b.bottom;
}
