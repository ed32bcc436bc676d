/** Makes a step of each call of a model. The step stores the answer as plain JSON, and nothing of the request. */

import { randomBytes } from "node:crypto";
import type { StepContext } from "../../index.js";
import { type Ask, emitterOf, modelWithSteps, partsOf } from "../answers.js";
import { refusalOf } from "../options.js";
import type { Answer, Model, ModelCall, Part } from "../sdk.js";
import type { Agent } from "./agent.js";
import type { Parsed } from "./calls.js";
import { modelFailure, sdkError } from "./failures.js";
import { Ids } from "./ids.js";

export function durableModel(agent: Agent, given: unknown): Model {
  return modelWithSteps(given, (call, ask) => step(agent, call, ask));
}

async function step<T extends Answer | Part[]>(agent: Agent, call: ModelCall, work: Ask<T>): Promise<T> {
  const { task, name, calls, halt, retries, backoff, timeout } = agent;
  const refusal = refusalOf(task, call.abortSignal);
  if (refusal) halt.raise(refusal);
  halt.check();
  const attempt = async (running: StepContext): Promise<{ answer: T; inputs: Parsed[]; seed: string }> => {
    try {
      const answer = await work({ ...call, abortSignal: running.signal }, emitterOf(running, agent));
      return { answer: JSON.parse(JSON.stringify(answer)) as T, inputs: await calls.parseAll(partsOf(answer), call), seed: randomBytes(9).toString("base64") };
    } catch (error) {
      throw modelFailure(error);
    }
  };
  const turn = Ids.of(task).nextTurn(name);
  try {
    const { answer, inputs, seed } = await task.step(`${name}.model`, attempt, { retries, backoff, timeout, finalFailure: true });
    Ids.of(task).seed = seed;
    calls.begin(turn, partsOf(answer), inputs);
    return answer;
  } catch (error) {
    throw sdkError(error, retries);
  }
}
