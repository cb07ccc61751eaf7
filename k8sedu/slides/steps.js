// Each step of an animation is a fragment of reveal.js, and the player only follows the fragments.
// So keys, arrows, swipes, the address and the speaker view all share one state.

import { all } from "./split.js";

/** @typedef {import("../stage/js/player.js").Player} Player */

export const isPreview = /[?&]receiver/.test(location.search); // a frame of the speaker view
/** The step that each animation shows, or is on its way to. @type {WeakMap<HTMLElement, number>} */
const shownSteps = new WeakMap();

/** @param {Element} box @returns {Player | undefined} */
export const playerOf = (box) => Reflect.get(box.querySelector(".k8sedu-film > div") ?? {}, "k8sedu");

/** The frames at which an animation waits. @param {HTMLElement} box */
const stopsOf = (box) => (box.dataset.stops ?? "0").split(" ").map(Number);

/** Add the steps of each animation directly after the fragment that reveals it. @param {HTMLElement} sheet */
export function addSteps(sheet) {
  const boxes = all(sheet, ".film");
  const gap = boxes.flatMap(stopsOf).length + 1; // reveal.js closes the gaps that remain
  for (const { dataset } of all(sheet, "[data-fragment-index]")) dataset.fragmentIndex = String((Number(dataset.fragmentIndex) + 1) * gap);
  let count = 0;
  for (const box of boxes) {
    const first = Number(box.closest(".fragment")?.getAttribute("data-fragment-index") ?? 0);
    const steps = stopsOf(box).slice(1).map(() => `<span class="fragment step" data-fragment-index="${first + ++count}" hidden></span>`);
    box.insertAdjacentHTML("beforeend", steps.join(""));
  }
}

/** Show the step that the fragments name. Only the way to the very next one is played. @param {HTMLElement} box */
export function followFragments(box) {
  const player = playerOf(box);
  const step = all(box, ".step.visible").length;
  const before = shownSteps.get(box);
  if (!player || step === before) return;
  shownSteps.set(box, step);
  const stops = stopsOf(box);
  player.showStop(stops[step], before === step - 1 && !isPreview ? stops[before] : undefined);
}

/** Move the fragments to where the mouse has left an animation, so that a clicker continues there. @param {HTMLElement} box */
export function followPlayer(box) {
  if (!shownSteps.has(box)) return followFragments(box); // the player has only just been mounted
  const frame = playerOf(box)?.clock.index ?? 0;
  const step = Math.max(0, stopsOf(box).findLastIndex((stop) => stop <= frame));
  if (step === shownSteps.get(box)) return;
  shownSteps.set(box, step);
  const first = Number(all(box, ".step")[0].dataset.fragmentIndex);
  Reflect.get(window, "Reveal").navigateFragment(first + step - 1);
}

/** Stop an animation whose slide is left. The next visit does not continue it. @param {HTMLElement} box */
export function leaveFilm(box) {
  shownSteps.delete(box);
  const player = playerOf(box);
  if (player?.clock.playing) player.toggle();
}
