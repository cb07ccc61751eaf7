// A saved animation on a slide of reveal.js, which Quarto also uses: a clicker steps through the animation, and then the talk moves on.
// Local files cannot reach into each other, so the frame takes the focus and talks to the deck in messages.
// reveal.js sends "slide:start" and "slide:stop" to the frames of a slide, and runs a method that a message names.

/** @type {Record<string, number>} */
const CLICKER_TURNS = { ArrowRight: 1, ArrowDown: 1, PageDown: 1, " ": 1, ArrowLeft: -1, ArrowUp: -1, PageUp: -1 };
const DECK_KEYS = ["Escape", "n", "p", "b", "."]; // these reach the deck even after a click into the player

let isOnSlide = false;
let hasStepped = false;

/** @returns {import("./player.js").Player | undefined} */
const framedPlayer = () => Reflect.get(document.querySelector(".k8sedu-film > div") ?? {}, "k8sedu");

/** @param {string} method @param {unknown[]} args */
const callDeck = (method, ...args) => parent.postMessage(JSON.stringify({ method, args }), "*");

// A talk stops at every caption, and does not give the end away.
function prepareForTalk() {
  const player = framedPlayer();
  if (!player || !isOnSlide) return;
  if (!player.clock.oneByOne) player.setOneByOne(true);
  if (player.isPoster) player.seek(() => player.clock.jump(0));
  player.isPoster = false;
}

function takeFocus() {
  // The previews of the speaker view are decks inside frames, and must not take the speaker's keys.
  if (isOnSlide && parent === top) window.focus();
}

/** @param {MessageEvent} message */
function followDeck({ source, data }) {
  if (source !== parent) return;
  if (data === "slide:start") {
    isOnSlide = true;
    prepareForTalk();
    setTimeout(takeFocus, 50); // after an animation on the previous slide has returned the focus
  } else if (data === "slide:stop") {
    isOnSlide = false;
    hasStepped = false;
    if (framedPlayer()?.clock.playing) framedPlayer()?.toggle();
    if (document.hasFocus()) parent.focus();
  }
}

/** @param {KeyboardEvent} event */
function handleKey(event) {
  const player = framedPlayer();
  const target = /** @type {Element} */ (event.composedPath()[0]);
  if (!isOnSlide || event.ctrlKey || event.metaKey || event.altKey || /^(Tab|Shift|F\d+)$/.test(event.key)) return;
  if (target.matches("input, select, textarea") || player?.root?.querySelector(".over > *")) return;
  const turn = CLICKER_TURNS[event.key];
  if (!turn && target !== document.body && !DECK_KEYS.includes(event.key)) return;
  event.preventDefault();
  event.stopPropagation();
  // An animation that an earlier visit has shown does not block the way back.
  if ((turn > 0 || (turn < 0 && hasStepped)) && player?.advance(turn)) hasStepped = true;
  else callDeck("triggerKey", event.keyCode);
}

if (parent !== window) {
  addEventListener("message", followDeck);
  addEventListener("keydown", handleKey, true);
  addEventListener("k8sedu-step", prepareForTalk, { once: true });
  addEventListener("load", () => callDeck("sync")); // repeats "slide:start" if the slide was shown before this frame had loaded
}
