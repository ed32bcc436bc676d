/**
 * Lists all recorded workflows.
 *
 * The recordings need the handlers in recorded-*.ts as they are, so only add new ones. A handler that must differ
 * between its runs asks for `task.attempt`, which a replay takes from the recorded claim.
 */

import { Client, Worker } from "../src/index.js";
import { registerAgents, registerExactAgents } from "./recorded-agents.js";
import { registerCalls, registerLimiters, registerNamesakes } from "./recorded-calls.js";
import { registerEndings, registerExactCalls, registerMailboxes, registerRaces } from "./recorded-exact.js";
import { registerStates, registerValues } from "./recorded-values.js";
import { register, type Witness } from "./recorded-workflows.js";

export function registerAll(worker: Worker, witness: Witness, isNewCode: boolean): Worker {
  for (const part of [register, registerCalls, registerNamesakes, registerLimiters, registerValues, registerStates, registerAgents]) {
    part(worker, witness, isNewCode);
  }
  for (const part of [registerExactCalls, registerEndings, registerRaces, registerMailboxes, registerExactAgents]) part(worker, witness);
  return worker;
}

/** Works for the recorder at a URL. */
export function workAt(url: string): Promise<void> {
  const worker = new Worker(new Client(url), { name: "typescript" });
  return registerAll(worker, (step) => fetch(`${url}/work/${step}`), false).run();
}
