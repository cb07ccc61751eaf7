// Change the children of an element without disturbing those that stay.

/**
 * Put controls into an element, unless they are there. A control that is moved, even to the same place, loses a drag that is under way.
 * @param {Element} home
 * @param {Element[]} fields
 */
export function keepChildren(home, fields) {
  for (const child of [...home.children]) if (!fields.includes(child)) child.remove();
  fields.forEach((field, number) => field === home.children[number] || home.insertBefore(field, home.children[number] ?? null));
}
