/** The partial order of a handler's calls: what surely comes before some code, in every run. */

/** Follows the calls with the numbers `since` to `last`, and all that its `parents` follow. A join has no calls of its own. */
export interface Point {
  readonly since: number;
  readonly last: number;
  readonly parents: readonly Point[];
}

export const START: Point = { since: 0, last: 0, parents: [] };

/** Returns the point of the call that comes after `latest`, and is made at `present`. */
export function nextCall(latest: Point, present: Point): Point {
  const last = latest.last + 1;
  return present === latest ? { since: latest.since, last, parents: latest.parents } : { since: last, last, parents: [present] };
}

function includes(point: Point, other: Point): boolean {
  const isCall = other.since <= other.last;
  return point === other || (isCall && point.since <= other.last && other.last <= point.last);
}

export function follows(point: Point, earlier: Point): boolean {
  if (earlier === START || includes(point, earlier)) return true;
  if (point.parents.length === 0) return false;
  const found = new Set([point]);
  for (const it of found) {
    if (includes(it, earlier)) return true;
    for (const parent of it.parents) if (parent.last >= earlier.last) found.add(parent);
  }
  return false;
}

export function joined(one: Point, other: Point): Point {
  if (one === other || follows(one, other)) return one;
  return follows(other, one) ? other : { since: Infinity, last: Math.max(one.last, other.last), parents: [one, other] };
}
