// A player on a slide of someone else's reveal.js deck, such as a cell's output in Quarto.
// Its steps become fragments, so a clicker, a swipe and the speaker view all step through it. Only the DOM is used,
// because a deck need not expose its `Reveal` object.

/** @typedef {import("./player.js").Player} Player */

const STEP_CLASS = "k8sedu-stop";
const TALK_FOOT = 40; // px of a slide, for its margin and its footer

/** Return the slide around an element, unless it belongs to one of our own decks or to speaker notes. @param {Element} element */
export function findTalkSlide(element) {
  return element.closest(".sheet, aside.notes") ? null : element.closest(".reveal .slides section");
}

/** Return the height of a talk's slide from a player's top down. @param {HTMLElement} home */
export function measureTalkRoom(home) {
  const slide = findTalkSlide(home);
  let room = (home.closest(".slides")?.clientHeight || innerHeight) - TALK_FOOT;
  for (let /** @type {Element | null} */ box = home; box instanceof HTMLElement && box !== slide; box = box.offsetParent) room -= box.offsetTop;
  return room;
}

/** @param {Element} parent @param {string} selector @returns {HTMLElement[]} */
const listIn = (parent, selector) => Array.from(parent.querySelectorAll(selector));

/** @param {HTMLElement} fragment */
const indexOfFragment = (fragment) => Number(fragment.dataset.fragmentIndex ?? -1);

/** Take the steps out of a player that another one replaces. @param {Element} element */
export function removeSteps(element) {
  for (const step of listIn(element, `.${STEP_CLASS}`)) step.remove();
}

/** Add fragments after the one that reveals a player, or else after all that precede it. @param {Element} slide @param {Element} home @param {number} count */
function insertSteps(slide, home, count) {
  const fragments = listIn(slide, ".fragment");
  let lastIndex = Math.max(-1, ...fragments.map(indexOfFragment));
  for (const { dataset } of fragments) dataset.fragmentIndex ??= String(++lastIndex); // as reveal.js does when it starts
  const scope = home.closest(".fragment");
  const earlier = fragments.filter((fragment) => home.compareDocumentPosition(fragment) & Node.DOCUMENT_POSITION_PRECEDING);
  const first = 1 + Math.max(-1, ...earlier.filter((fragment) => scope?.contains(fragment) ?? true).map(indexOfFragment));
  for (const fragment of fragments) {
    if (indexOfFragment(fragment) >= first) fragment.dataset.fragmentIndex = String(indexOfFragment(fragment) + count);
  }
  const steps = Array.from({ length: count }, (_, number) => {
    const step = Object.assign(document.createElement("span"), { className: `fragment ${STEP_CLASS}`, hidden: true });
    step.dataset.fragmentIndex = String(first + number);
    step.classList.toggle("visible", Boolean(slide.closest(".past")));
    return step;
  });
  home.after(...steps);
  return steps;
}

/** Return whether an earlier player of the slide has the same clock, and so moves this one. @param {Element} slide @param {Player} player */
function isFollower(slide, player) {
  const clock = player.model.get("clock");
  return Boolean(clock) && listIn(slide, `.${STEP_CLASS}`).some((step) => step.dataset.clock === clock);
}

/** Let the fragments of a talk move a player, and the player's own buttons move the fragments. @param {Player} player */
export function joinTalk(player) {
  const slide = findTalkSlide(player.el);
  if (!slide || /print-pdf/.test(location.search) || isFollower(slide, player)) return;
  const { clock, el } = player;
  const stops = [/** @type {number} */ (clock.index)];
  while (stops[stops.length - 1] < clock.last) stops.push(Math.min(clock.last, clock.nextTold(stops[stops.length - 1])));
  const steps = insertSteps(slide, el, stops.length - 1);
  let shownStep = 0;
  const followFragments = () => {
    const step = steps.filter(({ classList }) => classList.contains("visible")).length;
    if (step !== shownStep) player.showStop(stops[step], step === shownStep + 1 ? stops[shownStep] : undefined);
    shownStep = step;
  };
  const observer = new MutationObserver(followFragments);
  for (const step of steps) {
    step.dataset.clock = player.model.get("clock") ?? "";
    observer.observe(step, { attributeFilter: ["class"] });
  }
  followFragments();
  el.addEventListener("k8sedu-step", () => {
    shownStep = Math.max(0, stops.findLastIndex((stop) => stop <= /** @type {number} */ (clock.index)));
    steps.forEach((step, number) => step.classList.toggle("visible", number < shownStep));
  });
  el.style.textAlign = "start";
  // reveal.js has centered the slide without the player, and does so again when the window changes.
  new ResizeObserver(() => requestAnimationFrame(() => dispatchEvent(new Event("resize")))).observe(el);
}
