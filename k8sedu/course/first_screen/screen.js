// The first screen: plays the recorded election (see election.py), and shows the chosen path.

/**
 * @typedef {{at: number, role: string, due: number}} State
 * @typedef {{kind: string, from: string, to: string, sent: number, due: number}} Message
 * @typedef {{elected: number, repeats_from: number, repeats_until: number, crash: number}} Reign
 * @typedef {{slower: number, longestTimer: number, reigns: Reign[], states: Record<string, State[]>, messages: Message[],
 *   notes: {at: number, title: string, text: string}[], words: Record<string, string>}} Run
 */

const RADIUS = 24;
const WINDOW_MS = 560;
const LANE = { left: 28, height: 16, step: 21 };
const FRAME_MS = 50;
const LANES_MS = 100; // they move slowly, and have the most shapes
const CROWN = "M-7 -5L-8 -14L-3.5 -10L0 -16L3.5 -10L8 -14L7 -5Z";

/** @type {(root: Element, selector: string) => HTMLElement} */
const find = (root, selector) => /** @type {HTMLElement} */ (root.querySelector(selector));

/** @type {<T extends {at: number}>(changes: T[], now: number) => T} */
const latest = (changes, now) => changes.findLast(({ at }) => at <= now) ?? changes[0];

/**
 * Make an element's children like those of a model, by changing only what differs. For each new element, the browser would go through
 * all of JupyterLab's style rules.
 * @param {Node} shown @param {Node} model
 */
function match(shown, model) {
  const wanted = [...model.childNodes];
  while (shown.childNodes.length > wanted.length) shown.lastChild?.remove();
  wanted.forEach((next, index) => {
    const old = shown.childNodes[index];
    if (!old) shown.appendChild(next);
    else if (old.isEqualNode(next)) return;
    else if (old instanceof Element && next instanceof Element && old.tagName === next.tagName && old.attributes.length === next.attributes.length) {
      for (const { name, value } of next.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
      if (old.attributes.length === next.attributes.length) match(old, next);
      else old.replaceWith(next);
    } else old.replaceWith(next);
  });
}

/** @param {Element} svg @param {string} markup */
function redraw(svg, markup) {
  match(svg, Object.assign(svg.cloneNode(), { innerHTML: markup }));
}

/** @param {Run} run @param {string} name */
function placeOf(run, name) {
  const names = Object.keys(run.states);
  const turn = (2 * Math.PI * names.indexOf(name)) / names.length;
  return { x: 155 + 108 * Math.sin(turn), y: 138 - 104 * Math.cos(turn) };
}

/** Draw a server. Its ring is the time left on its election timer. @param {Run} run @param {string} name @param {number} now */
function server(run, name, now) {
  const { x, y } = placeOf(run, name);
  const { role, due } = latest(run.states[name], now);
  const left = Math.max(0, due - now) / run.longestTimer;
  const ring = `<circle r="${RADIUS + 4}" class="track"/><circle r="${RADIUS + 4}" class="timer" pathLength="1" stroke-dasharray="${left} 1" transform="rotate(-90)"/>`;
  /** @type {Record<string, string>} */
  const signs = { leader: `<path d="${CROWN}" class="crown"/>`, stopped: '<path d="M14 -27l12 12m0 -12l-12 12" class="cross"/>' };
  // The top server has its role beside it, because messages pass below it.
  const label = y < 60 ? `x="${-RADIUS - 12}" y="4" text-anchor="end"` : `y="${y < 140 ? -RADIUS - 12 : RADIUS + 21}" text-anchor="middle"`;
  const timer = y < 60 && due ? `<text class="role" x="${RADIUS + 12}" y="4">${run.words.timer}</text>` : "";
  return `<g class="${role}" data-server="${name}" transform="translate(${x} ${y})"><circle r="${RADIUS + 6}" class="halo"/><circle r="${RADIUS}" class="disc"/>
    ${signs[role] ?? ring}<text class="name" y="${role === "leader" ? 13 : 5}">${name}</text><text class="role" ${label}>${run.words[role]}</text>${timer}</g>`;
}

/** @param {Run} run @param {number} now */
function ring(run, now) {
  const names = Object.keys(run.states);
  const places = names.map((name) => placeOf(run, name));
  const links = places.flatMap((a, index) => places.slice(0, index).map((b) => `M${a.x} ${a.y}L${b.x} ${b.y}`));
  const dots = run.messages.filter(({ sent, due }) => sent <= now && now < due).map((message) => {
    const a = placeOf(run, message.from);
    const b = placeOf(run, message.to);
    const rim = RADIUS / Math.hypot(b.x - a.x, b.y - a.y);
    const share = rim + ((1 - 2 * rim) * (now - message.sent)) / (message.due - message.sent);
    return `<circle class="dot ${message.kind}" r="6" cx="${a.x + (b.x - a.x) * share}" cy="${a.y + (b.y - a.y) * share}"/>`;
  });
  return `<path class="links" d="${links.join("")}"/><g>${dots.join("")}</g>${names.map((name) => server(run, name, now)).join("")}`;
}

/**
 * Draw one server's recent past. The color is its role, and the slope is its election timer.
 * @param {Run} run @param {string} name @param {number} top @param {number} now @param {(time: number) => number} x
 */
function lane(run, name, top, now, x) {
  const bottom = top + LANE.height;
  let labels = `<text class="name" y="${bottom - 3}">${name}</text>`;
  const spans = run.states[name].map(({ at, role, due }, index, all) => {
    const from = Math.max(at, now - WINDOW_MS);
    const until = Math.min(all[index + 1]?.at ?? now, now);
    if (from >= until) return "";
    const y = (/** @type {number} */ time) => bottom - (LANE.height * (due - time)) / run.longestTimer;
    const slope = due ? `<path class="slope" d="M${x(from)} ${bottom}V${y(from)}L${x(until)} ${y(until)}V${bottom}Z"/>` : "";
    const width = x(until) - x(from);
    if (!due && width > 70) labels += `<g class="${role}"><text x="${x(from) + 6}" y="${bottom - 3.5}">${run.words[role]}</text></g>`;
    return `<g class="${role}"><rect x="${x(from)}" y="${top}" width="${width}" height="${LANE.height}"/>${slope}</g>`;
  });
  return { bands: spans.join(""), labels };
}

/** @param {Run} run @param {number} now @param {number} width */
function lanes(run, now, width) {
  const names = Object.keys(run.states);
  const right = width - 2;
  const x = (/** @type {number} */ time) => right - ((now - time) / WINDOW_MS) * (right - LANE.left);
  const top = (/** @type {string} */ name) => names.indexOf(name) * LANE.step;
  const arrows = run.messages.filter(({ sent, due }) => sent > now - WINDOW_MS && due <= now).map(({ kind, from, to, sent, due }) => {
    const end = top(to) + LANE.height / 2;
    const start = top(from) + (end > top(from) ? LANE.height : 0);
    return `<path class="arrow ${kind}" d="M${x(sent)} ${start}L${x(due)} ${end}"/><circle class="dot ${kind}" r="2" cx="${x(due)}" cy="${end}"/>`;
  });
  const bottom = names.length * LANE.step;
  const axis = `<path class="playhead" d="M${right} 0V${bottom}"/><text class="time" x="${LANE.left}" y="${bottom + 12}">${run.words.ago.replace("{}", String(WINDOW_MS))}</text>
    <text class="time" x="${right}" y="${bottom + 12}" text-anchor="end">${run.words.now}</text>`;
  const key = `<text class="key beat" x="${(LANE.left + right) / 2 + 22}" y="${bottom + 12}" text-anchor="middle">● ${run.words.heartbeat}</text>`;
  const drawn = names.map((name) => lane(run, name, top(name), now, x));
  // Each group keeps its place when another one gains a shape.
  const groups = [...drawn.map(({ bands }) => bands), arrows.join(""), drawn.map(({ labels }) => labels).join("")];
  return groups.map((shapes) => `<g>${shapes}</g>`).join("") + axis + key;
}

/** @param {HTMLElement} root */
function playElection(root) {
  /** @type {Run} */
  const run = JSON.parse(find(root, "script.run").textContent ?? "");
  const [stop, pause, timeline, title] = [".stop", ".pause", ".lanes", ".title"].map((selector) => find(root, selector));
  const isStill = () => matchMedia("(prefers-reduced-motion: reduce)").matches;
  let now = run.reigns[0].elected + 200; // the election is still in the window
  let isPlaying = !isStill();
  let isSeen = true;
  let last = 0;
  let lanesDrawn = 0;
  let width = 320;
  let timer = 0;
  const reign = () => run.reigns.find(({ elected, repeats_until: until }) => elected <= now && now <= until);
  const draw = (hasLanes = true) => {
    redraw(find(root, ".ring"), ring(run, now));
    if (hasLanes) redraw(timeline, lanes(run, now, width));
    const note = latest(run.notes, now);
    if (title.textContent !== note.title) {
      title.textContent = note.title;
      find(root, ".text").textContent = note.text;
    }
    // A disabled button would lose the keyboard's focus.
    const isDisabled = String(!reign());
    if (stop.getAttribute("aria-disabled") !== isDisabled) stop.setAttribute("aria-disabled", isDisabled);
  };
  // A request for each of the screen's frames would keep the browser busy between the pictures.
  const schedule = () => (isPlaying && isSeen && root.isConnected ? setTimeout(() => requestAnimationFrame(tick), FRAME_MS) : 0);
  const tick = (/** @type {number} */ time) => {
    timer = schedule();
    if (!timer) return;
    const current = reign();
    now += Math.max(0, Math.min(time - last, 250)) / run.slower;
    last = time;
    if (current && now > current.repeats_until) now -= current.repeats_until - current.repeats_from;
    const hasLanes = time - lanesDrawn >= LANES_MS;
    if (hasLanes) lanesDrawn = time;
    draw(hasLanes);
  };
  const resume = () => {
    last = performance.now();
    timer ||= schedule();
    pause.setAttribute("aria-label", isPlaying ? run.words.pause : run.words.play);
    pause.classList.toggle("waits", !isPlaying);
    draw();
  };
  stop.addEventListener("click", () => {
    const current = reign();
    if (!current) return;
    now = current.crash;
    isPlaying = true;
    resume();
  });
  pause.addEventListener("click", () => {
    isPlaying = !isPlaying;
    resume();
  });
  new ResizeObserver(() => {
    width = timeline.getBoundingClientRect().width || 320;
    draw();
  }).observe(root);
  new IntersectionObserver((entries) => {
    isSeen = entries.at(-1)?.isIntersecting ?? true;
    resume();
  }).observe(root);
}

/** @param {HTMLElement} root */
function offerOrders(root) {
  const buttons = [...root.querySelectorAll(".orders button")];
  const choose = (/** @type {Element} */ chosen) => {
    const order = chosen.getAttribute("data-order") ?? "";
    root.dataset.order = order;
    buttons.forEach((button) => button.setAttribute("aria-pressed", String(button === chosen)));
    root.querySelectorAll("div[data-order]").forEach((view) => view.toggleAttribute("hidden", view.getAttribute("data-order") !== order));
    document.dispatchEvent(new Event("k8sedu-order"));
  };
  buttons.forEach((button) => button.addEventListener("click", () => choose(button)));
}

/** The lower parts are at the edge of a laptop's screen, so their lists would open out of sight. @param {HTMLElement} root */
function showOpenedParts(root) {
  for (const part of root.querySelectorAll("details")) {
    part.addEventListener("toggle", () => part.open && part.scrollIntoView({ block: "nearest" }));
  }
}

for (const root of /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll(".k8sedu-map:not([data-mounted])"))) {
  root.dataset.mounted = "yes";
  playElection(find(root, ".election"));
  offerOrders(root);
  showOpenedParts(root);
}
