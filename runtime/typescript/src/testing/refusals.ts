/** What a mesh would refuse, and what the kit does not model. */

import { inspect } from "node:util";

/** The test needs a part of the mesh that the kit lacks. */
export class NotModelled extends Error {
  override name = "NotModelled";

  constructor(what: string) {
    super(`the test kit does not model ${what}; test that at a real peer (mesh up)`);
  }
}

/** Becomes an answer with this status, or the failure of a task. */
export class Refusal extends Error {
  constructor(message: string, readonly status = 409, readonly code = "conflict", readonly more: object = {}) {
    super(message);
  }
}

/** The answer to a signal that the handler has rejected or set aside. */
export class Rejection extends Refusal {
  constructor(task: string, name: string, readonly reason: string, setAside: boolean) {
    const what = setAside ? `set the signal '${name}' aside` : `rejected the request '${name}'`;
    super(`task '${task}' has ${what}: ${reason}`, 422, "rejected", { reason, setAside });
  }
}

export function checkModelled(what: string, names: Iterable<string>, modelled: string): void {
  for (const name of names) {
    if (!modelled.split(" ").includes(name)) throw new NotModelled(`the ${what} '${name}'`);
  }
}

export function check(isValid: boolean, what: string, value: unknown, wanted: string): void {
  if (!isValid) throw new Refusal(`${what} is ${inspect(value).slice(0, 220)}; give ${wanted}`, 400, "invalid");
}

export function checkName(what: string, name: unknown, pattern = /^[\w.-]{1,100}$/): void {
  check(typeof name === "string" && pattern.test(name), what, name, `a text that matches ${pattern}`);
}
