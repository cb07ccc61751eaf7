// A deck in the reader's browser: the type of full slides, the room of films, and whose keys are whose.
// `window.k8seduDeck.overflowing()` tells which slides are too full; the build asks it.

(() => {
  const TYPE = [40, 36, 32, 28, 25, 22.5, 20.5]; // px on a sheet of 1280 × 720: the smallest is still 2.8 % of the sheet's height
  const SMALLEST_FILM = 0.55; // of 960 px, where a film's smallest letters are 12 px
  const sheets = () => [...document.querySelectorAll(".slides section > .sheet")];
  const films = () => [...document.querySelectorAll(".frame > .k8sedu-film")];
  const playerOf = (film) => film.querySelector(":scope > div")?.k8sedu;

  // ---- how full a sheet is

  const isWider = (box) => box.scrollWidth > box.clientWidth + 1;
  const isHigher = (box) => box.scrollHeight > box.clientHeight + 1;

  function tooFull(sheet) {
    const found = sheet.querySelector(".found"); // the answer may be longer than the question
    if (found) found.hidden = false;
    try {
      return howFull(sheet);
    } finally {
      if (found) found.hidden = true;
    }
  }

  function howFull(sheet) {
    const parts = [...sheet.querySelectorAll(".body, .column")];
    const high = parts.find(isHigher), wide = [...parts, ...sheet.querySelectorAll("pre, .table, .prose, .html, .formula, .footer")].find(isWider);
    if (high) return `${high.scrollHeight - high.clientHeight} px too high`;
    if (wide) return `${wide.scrollWidth - wide.clientWidth} px too wide`;
    if (isHigher(sheet)) return `${sheet.scrollHeight - sheet.clientHeight} px too high`;
    return touchesNumber(sheet) ? "so full that it touches its number" : "";
  }

  // The number of a slide is in its lower left corner.
  const NUMBER = { right: 90, top: 689 };

  function touchesNumber(sheet) {
    const { left, top, width } = sheet.getBoundingClientRect(), scale = width / 1280;
    return [...sheet.querySelectorAll(".body p, .body li, .body td, .body pre, .body img, .body .frame")].some((part) => {
      const box = part.getBoundingClientRect();
      return box.height && (box.left - left) / scale < NUMBER.right && (box.bottom - top) / scale > NUMBER.top;
    });
  }

  function setType(sheet) {
    const isRead = !sheet.querySelector(".picture, .film, .chart"); // where there is something to look at, the room is for that
    for (const size of isRead ? TYPE : TYPE.slice(3)) {
      sheet.style.setProperty("--type", `${size}px`);
      if (!tooFull(sheet)) return;
    }
  }

  // ---- a heading that asks states the answer once the film has ended, or with the last fragment

  const hasEnded = (film) => {
    const clock = playerOf(film)?.clock;
    return Boolean(clock) && clock.goal === clock.last && (clock.last > 0 || !clock.busy);
  };

  function answer(sheet) {
    const [question, found] = sheet.querySelectorAll(".heading > span");
    if (!found) return;
    const parts = [...sheet.querySelectorAll(".frame > .k8sedu-film")].every(hasEnded);
    found.hidden = !parts || Boolean(sheet.querySelector(".fragment:not(.visible)"));
    question.hidden = !found.hidden;
  }

  // ---- films: as large as the room allows

  function place(film) {
    const frame = film.parentElement, box = frame.parentElement, high = film.offsetHeight;
    if (!box.clientWidth || !high) return;
    const scale = Math.min(box.clientWidth / 960, box.clientHeight / high);
    frame.style.transform = `translateX(${(box.clientWidth - 960 * scale) / 2}px) scale(${scale})`; // a wider box would shrink the printed page
    frame.dataset.scale = scale;
    frame.classList.toggle("plain", Boolean(playerOf(film)?.isShort));
  }

  function hold(film) {
    const watch = new ResizeObserver(() => {
      const player = playerOf(film);
      if (player && !player.clock.oneByOne && !film.dataset.isReady) player.setOneByOne(true);
      if (player) film.dataset.isReady = "yes";
      place(film);
    });
    watch.observe(film);
    watch.observe(film.closest(".film"));
    film.addEventListener("k8sedu-step", () => answer(film.closest(".sheet")));
  }

  // ---- keys: a clicker goes from sentence to sentence, through the film of a slide and then on to the next slide

  const TURNS = { ArrowRight: 1, PageDown: 1, " ": 1, ArrowLeft: -1, PageUp: -1 };
  const filmWithKeys = () => document.activeElement?.closest?.(".k8sedu-film");
  const isOpen = (film) => playerOf(film)?.root.querySelector(".over > *");
  const isShown = (film) => film.closest("section").classList.contains("present") && !film.closest(".fragment:not(.visible)");

  function key(event) {
    const film = filmWithKeys() ?? films().find(isShown), turn = TURNS[event.key];
    if (!film || event.ctrlKey || event.metaKey || event.altKey || Reveal.isOverview() || isOpen(film)) return;
    if (event.key === "Escape" && filmWithKeys()) document.activeElement.blur();
    else if (!turn || event.composedPath()[0].matches("input, select, textarea")) return;
    else if (!step(film, turn) && filmWithKeys()) turn > 0 ? Reveal.next() : Reveal.prev();
    else if (!film.dataset.hasStepped) return;
    event.preventDefault();
    event.stopPropagation();
  }

  // One step of a film; none if it has ended, or if going back would undo what an earlier visit has shown.
  function step(film, turn) {
    const player = playerOf(film), has = Boolean(player) && (turn > 0 || film.dataset.visited === "yes") && player.advance(turn);
    if (has) film.dataset.visited = "yes";
    film.dataset.hasStepped = has ? "yes" : "";
    return has;
  }

  function leave() {
    if (filmWithKeys()) document.activeElement.blur();
    for (const film of films()) {
      const player = playerOf(film);
      film.dataset.visited = "";
      if (player?.clock.playing && !film.closest("section").classList.contains("present")) player.toggle();
    }
    films().forEach(place);
  }

  // ---- what the build asks

  const nameOf = (sheet) => {
    const heading = sheet.querySelector(".heading");
    return { cell: sheet.closest("section").id, title: heading ? heading.textContent : "", slide: sheets().indexOf(sheet) + 1 };
  };

  function overflowing() {
    const found = [];
    for (const sheet of sheets()) {
      const small = [...sheet.querySelectorAll(".frame")].find((frame) => Number(frame.dataset.scale ?? 1) < SMALLEST_FILM);
      const by = sheet.dataset.full || (small ? "a film has too little room" : "");
      if (by) found.push({ ...nameOf(sheet), by });
    }
    return found;
  }

  // ---- start

  function measure(chosen) {
    document.body.classList.add("measuring");
    for (const sheet of chosen) {
      setType(sheet);
      sheet.dataset.full = tooFull(sheet);
    }
    const charts = window.k8seduCharts?.(); // while every slide has its size
    document.body.classList.remove("measuring");
    return charts;
  }

  // A picture among text has no height until it has loaded, so its slide is measured again.
  async function measureWithPictures() {
    const pictures = [...document.querySelectorAll(".sheet :is(.prose, .html, .table) img, .sheet [data-sized]")];
    if (!pictures.length) return;
    await Promise.allSettled(pictures.map((picture) => picture.decode()));
    await measure(new Set(pictures.map((picture) => picture.closest(".sheet"))));
    sheets().forEach(answer);
  }

  const measured = Promise.all([measure(sheets()), measureWithPictures()]);
  films().forEach(hold);
  document.addEventListener("keydown", key, true);
  const started = Reveal.initialize({
    width: 1280,
    height: 720,
    margin: 0,
    minScale: 0.1,
    maxScale: 4,
    center: false,
    hash: true,
    slideNumber: "c/t",
    controlsTutorial: false,
    transition: matchMedia("(prefers-reduced-motion: reduce)").matches ? "none" : "fade",
    transitionSpeed: "fast",
    pdfSeparateFragments: false,
    pdfMaxPagesPerSlide: 1,
    showNotes: false,
    navigationMode: "linear", // the right arrow reaches every slide
    keyboardCondition: () => !filmWithKeys(),
    plugins: window.RevealNotes ? [RevealNotes] : [],
  });
  const ready = Promise.all([started, measured]);
  Reveal.on("slidechanged", leave);
  for (const change of ["slidechanged", "fragmentshown", "fragmenthidden"]) Reveal.on(change, () => sheets().forEach(answer));
  window.k8seduDeck = { overflowing, measure, ready, films, playerOf };
})();
