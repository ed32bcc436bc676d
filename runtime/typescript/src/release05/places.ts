/**
 * The order in which the code of a handler would run if no `await` let another branch go first.
 * Unlike the real order, it does not depend on how many microtasks a lookup takes.
 */

/** A longer chain of awaits begins a new tree, so that an endless loop keeps no memory. */
const MAX_DEPTH = 1_000;

/** A call, or the code after an `await`. Its parent is the code that has made the call or has begun to wait. */
export interface Place {
  readonly parent: Place | undefined;
  readonly depth: number;
  /** Orders the places of one parent. */
  readonly serial: number;
}

export function placeIn(parent: Place | undefined, serial: number): Place {
  return parent && parent.depth < MAX_DEPTH ? { parent, depth: parent.depth + 1, serial } : { parent: undefined, depth: 0, serial };
}

/** Returns false for places in different trees. */
function precedes(one: Place, other: Place): boolean {
  while (one.parent && one.depth > other.depth) one = one.parent;
  while (other.parent && other.depth > one.depth) other = other.parent;
  while (one.parent && other.parent) {
    if (one.parent === other.parent) return one.serial < other.serial;
    [one, other] = [one.parent, other.parent];
  }
  return false;
}

/** Adds a call to the sorted places of earlier calls. Returns how many of those have overtaken it. */
export function insert(places: Place[], place: Place): number {
  const at = places.findLastIndex((it) => !precedes(place, it)) + 1;
  places.splice(at, 0, place);
  return places.length - 1 - at;
}
