import { randomUUID } from "node:crypto";
import { type RunningStep, WrongVersion } from "../../index.js";
import { byLibrary } from "../../workflow/defects.js";
import { type Ask, emitterOf, modelWithSteps, partsOf } from "../answers.js";
import { type Answer, createDownload, type Download, type File, type Model, type ModelCall, type Part } from "../sdk.js";
import type { AgentCall } from "./agent-call.js";
import { requestError, requestFailure } from "./failures.js";

/** The steps for the model and for the downloads of one call of the SDK. */
export class Requests {
  constructor(private readonly agent: AgentCall, private readonly retries: number, private readonly areRetriesNamed: boolean) {}

  modelOf(given: unknown): Model {
    return modelWithSteps(given, (call, ask, isStream) => this.answer(call, ask, isStream));
  }

  /** Loads each file once, although the SDK asks for the files of the prompt in each turn. */
  downloadOf(own: Download | undefined): Download {
    const files = new Map<string, Promise<File | null>>();
    return (requests) => Promise.all(requests.map(async ({ url, isUrlSupportedByModel }) => {
      if (isUrlSupportedByModel && !own) return null;
      const key = `${isUrlSupportedByModel} ${url.href}`;
      const file = files.get(key) ?? this.step("download", `${this.agent.number}.${files.size + 1}`, async ({ signal: abortSignal }) => {
        const loaded: File | null | undefined = own ? (await own([{ url, isUrlSupportedByModel, abortSignal }]))[0] : await createDownload()({ url, abortSignal });
        return loaded ? { data: loaded.data, mediaType: loaded.mediaType } : null;
      });
      files.set(key, file);
      return file;
    }));
  }

  private async answer<T extends Answer | Part[]>(call: ModelCall, ask: Ask<T>, isStream: boolean): Promise<T> {
    const { agent } = this;
    agent.checkGoesOn(call.abortSignal);
    const id = agent.startTurn();
    const answer = await this.step("model", id, async (step) => {
      const whole = await ask({ ...call, abortSignal: step.signal }, emitterOf(step, agent.options));
      return JSON.parse(JSON.stringify(withResponseId(whole))) as T;
    });
    if (Array.isArray(answer) !== isStream) {
      throw new WrongVersion(`an earlier run has ${isStream ? "generated" : "streamed"} the answer '${agent.name}.model~${id}'; put the change between streaming and generating under task.version`);
    }
    agent.noteAnswer(partsOf(answer));
    return answer;
  }

  private async step<T>(purpose: string, id: string, work: (step: RunningStep) => Promise<T>): Promise<T> {
    const { retries, agent: { task, name, options: { backoff, timeout } } } = this;
    const attempt = (step: RunningStep): Promise<T> => work(step).catch((thrown: unknown) => Promise.reject(requestFailure(thrown)));
    const options = { id, retries, backoff, timeout, finalFailure: true };
    try {
      return await task.step(`${name}.${purpose}`, attempt, this.areRetriesNamed ? options : byLibrary(options));
    } catch (failure) {
      throw requestError(failure, retries);
    }
  }
}

/** Gives an answer an id if it has none, because the SDK would draw one in each run. */
function withResponseId(answer: Answer | Part[]): Answer | Part[] {
  if (!Array.isArray(answer)) return { ...answer, response: { ...answer.response, id: answer.response?.id ?? randomUUID() } };
  const id = answer.findLast((it) => it.type === "response-metadata" && it.id)?.id ?? randomUUID();
  return answer.map((it) => (it.type === "response-metadata" ? { ...it, id } : it));
}
