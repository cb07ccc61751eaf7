// The chapters of a film, between which the scrubber changes: the windows of its time axis, or its operations with named steps.

/** @import { Axis, Chapter, Film, Frame } from "./types.js" */

/**
 * Return the time axis of a frame, if it has one.
 * @param {Frame} frame
 * @returns {Axis | undefined}
 */
export function axisOf(frame) {
  const [start, end, left, right, top, bottom] = frame.axis;
  return frame.axis.length ? { start, end, left, right, top, bottom } : undefined;
}

/**
 * Return where a time is on an axis, from 0 to 1.
 * @param {Axis} axis
 * @param {number} time
 */
export function shareOfAxis(axis, time) {
  return clampShare((time - axis.start) / Math.max(axis.end - axis.start, 1));
}

/** @param {number} share */
export function clampShare(share) {
  return Math.max(0, Math.min(1, share));
}

/**
 * Split frames into chapters, each with the numbers of its first and last frame.
 * @param {Frame[]} frames
 * @returns {Chapter[]}
 */
export function chaptersOf(frames) {
  /** @type {Chapter[]} */
  const chapters = [];
  frames.forEach((frame, index) => {
    if (index && isSameChapter(frames[index - 1], frame)) chapters[chapters.length - 1].last = index;
    else chapters.push({ first: index, last: index });
  });
  return chapters;
}

/**
 * @param {Frame} before
 * @param {Frame} after
 */
function isSameChapter(before, after) {
  if (before.axis.length || after.axis.length) return before.axis.join() === after.axis.join();
  // Two operations of one kind have the same names, so only the step that falls back separates them.
  return before.stages.join() === after.stages.join() && before.stage <= after.stage;
}

/**
 * Return the frame that completes a named step. If the operation skips that step, return the one that completes the step before it.
 * @param {Frame[]} frames
 * @param {Chapter} chapter
 * @param {number} stage
 */
export function frameOfStage(frames, chapter, stage) {
  let index = chapter.last;
  while (index > chapter.first && frames[index].stage > stage) index -= 1;
  return index;
}

/**
 * Format a time in the unit of the axis labels (see axis.py), as precisely as the playhead can show it.
 * @param {number} time
 * @param {Pick<Axis, "start" | "end" | "left" | "right">} axis
 */
export function timeOnAxis(time, { start, end, left, right }) {
  const perPixel = (end - start) / (right - left);
  if (end < 10e6 && perPixel * 76 <= 200e3) return `${time < 9950 ? Math.round(time / 100) / 10 : Math.round(time / 1000)} ms`;
  return `${(time / 1e6).toFixed(end - start < 4e6 ? 2 : 1)} s`;
}
