// What a live page remembers in the reader's browser: answers, points, code and the actions in labs with tasks.
// A browser may refuse storage, or have no room. The page then works as on a first visit.

// An embedded picture in a question would fill the storage, so only its length counts.
/** @type {(name: unknown) => string} */
const memoryKey = (name) => `k8sedu ${location.pathname} ${JSON.stringify(name).replace(/;base64,[\w+/=]+/g, (data) => `;${data.length}`)}`;

/**
 * @param {unknown} name
 * @returns {any} null if nothing is stored
 */
export function recall(name) {
  try {
    return JSON.parse(localStorage.getItem(memoryKey(name)) ?? "null");
  } catch {
    return null;
  }
}

/**
 * @param {unknown} name
 * @param {unknown} value
 */
export function remember(name, value) {
  try {
    localStorage.setItem(memoryKey(name), JSON.stringify(value));
  } catch (error) {
    console.debug("k8sedu: this browser does not store the progress", error);
  }
}
