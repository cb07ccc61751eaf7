// Where the parts of a player stand, and how large they are: picture, caption and Play are always on one screen.

const WIDE = 760; // narrower than this, the card moves below the buttons
const TINY = 600; // and here in any case: a telephone held upright, a film beside another
const SMALLEST = 0.6; // letters of 13 px become no smaller than this share of it
const READABLE = 0.85; // a laboratory, which has more below its picture, rather takes the whole height than letters smaller than this
const OF_NOTEBOOK = 0.785; // of its height: the next cell stands below, which JupyterLab scrolls into view after Shift+Enter
const BARS = 160; // px of an editor's window above and below its notebook

export class Layout {
  constructor(player) {
    this.player = player;
  }

  // Letters grow with the width and shrink with the height that can be seen.
  measure() {
    const { root, main, card, footer, controls, scrubber, camera } = this.player, width = root.clientWidth;
    if (!width || !this.player.buttons.firstChild) return;
    const [room, visible] = this.heights(), isNarrow = width < TINY || (width < WIDE && width < visible), home = isNarrow ? root : main;
    root.classList.toggle("narrow", isNarrow);
    root.classList.toggle("thumb", this.player.isTelephone);
    root.classList.toggle("bare", Boolean(this.player.el.closest("[data-bare]"))); // a page with buttons of its own
    root.classList.toggle("full", document.fullscreenElement === this.player.el);
    root.classList.toggle("slide", Boolean(this.player.el.closest(".frame")));
    root.classList.toggle("lecture", this.player.isShort);
    root.classList.toggle("quiet", this.player.isLecture && !this.player.isLive && !isNarrow);
    if (card.parentElement !== home && this.player.film.paper[2]) home === main ? this.player.stageSvg.after(card) : footer.after(card);
    let unit = isNarrow ? 1 : Math.max(SMALLEST, width / 960);
    for (let tries = 0; tries < 3; tries++) {
      root.style.setProperty("--u", `${Math.round(unit * 1000) / 1000}px`);
      this.reserve();
      this.tighten();
      controls.sort();
      const high = this.height();
      if (room >= high || isNarrow) break;
      const fitted = (height) => unit * (height / high) * 0.995, least = this.player.isLive ? Math.min(READABLE, fitted(visible)) : 0;
      if (least >= unit) break;
      unit = Math.max(SMALLEST, least, fitted(room));
    }
    camera.fit(main.clientWidth);
    scrubber.tidy();
    scrubber.show();
  }

  // In a hall the buttons stand over the picture, while the mouse moves.
  wake() {
    const { root } = this.player;
    root.classList.add("awake");
    clearTimeout(this.sleep);
    this.sleep = setTimeout(() => root.classList.remove("awake"), 2500);
  }

  // One row of buttons: the words beside them go first, then those that keys and the scrubber stand for.
  tighten() {
    const { buttons } = this.player;
    for (const size of ["", "tight", "tighter"]) {
      buttons.dataset.size = size;
      if (buttons.lastChild.offsetTop <= buttons.firstChild.offsetTop + 4) return;
    }
  }

  // From the upper edge to below the last row of buttons.
  height() {
    const { root, caption, footer } = this.player, last = root.classList.contains("quiet") ? caption : footer;
    return last.offsetTop + last.offsetHeight + parseFloat(getComputedStyle(root).paddingBottom);
  }

  // How high a film may be, and what the reader sees at once: the window, or the pane that scrolls. That is the outermost one: the boxes of a
  // cell are as high as what is in them. A slide gives its film as much room as it has. VS Code and Colab show outputs in frames that are as
  // high as their content, so there only the size of the window says something.
  heights() {
    const { el } = this.player;
    if (el.closest(".frame")) return [Infinity, Infinity];
    if (document.body.dataset.vscodeThemeKind || window.google?.colab) {
      const visible = (outerHeight || screen.availHeight) - BARS;
      return [visible * OF_NOTEBOOK, visible];
    }
    let heights = [innerHeight, innerHeight];
    for (let box = el.parentElement; box && box !== document.body; box = box.parentElement) {
      if (box.clientHeight > 240 && /auto|scroll/.test(getComputedStyle(box).overflowY)) heights = [box.clientHeight * OF_NOTEBOOK, box.clientHeight];
    }
    return heights;
  }

  // Room for the longest caption of the film, so that nothing below moves when a caption has two lines.
  reserve() {
    const { root, caption, film } = this.player;
    const style = getComputedStyle(caption), pen = document.createElement("canvas").getContext("2d");
    pen.font = style.font;
    const room = caption.clientWidth - 2 * parseFloat(style.paddingLeft);
    const texts = new Set(film.frames.map((frame) => frame.caption));
    const widest = Math.max(0, ...[...texts].map((text) => pen.measureText(this.player.say(text)).width));
    root.style.setProperty("--lines", Math.max(1, Math.ceil((widest * 1.04) / Math.max(room, 1))));
  }
}
