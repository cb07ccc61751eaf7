// Tells a lesson from any other notebook, by its code. Names and metadata are not evidence, because anyone can write them.

/** @typedef {[id: string, code: string, isStep: boolean, above: string]} KnownCell */

/**
 * @param {Map<string, string>} codes the notebook's code cells, by their ids
 * @param {KnownCell[][]} lessons
 * @returns {KnownCell[] | undefined} the lesson whose first cell, which names it, and most of whose other cells are unchanged here
 */
export function recognizeLesson(codes, lessons) {
  const isUnchanged = (/** @type {KnownCell} */ [id, code]) => codes.get(id) === code;
  return lessons.find((cells) => isUnchanged(cells[0]) && 2 * cells.filter(isUnchanged).length > cells.length);
}
