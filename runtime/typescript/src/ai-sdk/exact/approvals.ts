import type { Part, Turn } from "../sdk.js";
import type { AgentCall } from "./agent-call.js";

type Issued = Pick<Part, "approvalId" | "signature">;

/** The approvals of one call of the SDK. The SDK draws their ids in each run, so a step keeps the first id, which a person may answer days later. */
export class Approvals {
  /** No step may be open while the SDK signs (rule 5), so a stream then holds its approvals until their turn ends. */
  areSigned = false;
  private count = 0;
  /** By the id that this run has drawn, and by the stored id. */
  private readonly issued = new Map<string | undefined, Promise<Issued>>();

  constructor(private readonly agent: AgentCall) {}

  /** Puts the stored ids into the result of a turn. */
  async restoreIn({ content, response }: Turn): Promise<void> {
    const parts = [...content, ...response.messages.flatMap((it) => (typeof it.content === "string" ? [] : it.content))];
    for (const part of parts) if (part.approvalId !== undefined) Object.assign(part, await this.storedOf(part));
  }

  /** Puts the stored ids into a stream. */
  transform(): TransformStream<Part, Part> {
    const held: Part[] = [];
    const flush = async (parts: TransformStreamDefaultController<Part>): Promise<void> => {
      for (const it of held.splice(0)) parts.enqueue(it.approvalId === undefined ? it : { ...it, ...(await this.storedOf(it)) });
    };
    const transform = async (part: Part, parts: TransformStreamDefaultController<Part>): Promise<void> => {
      held.push(part);
      if (!this.areSigned || held[0]?.approvalId === undefined || part.type === "finish-step") await flush(parts);
    };
    return new TransformStream({ transform, flush });
  }

  private async storedOf(part: Part): Promise<Issued> {
    const isRequest = part.type === "tool-approval-request";
    if (isRequest && !this.issued.has(part.approvalId)) this.issued.set(part.approvalId, this.store(part));
    const stored = await this.issued.get(part.approvalId);
    return stored && isRequest ? stored : { approvalId: (stored ?? part).approvalId };
  }

  private async store({ approvalId, signature }: Part): Promise<Issued> {
    const { task, name, number, halt } = this.agent;
    const id = `${number}.${++this.count}`;
    const stored = await halt.guard(() => task.step(`${name}.approval`, () => ({ approvalId, ...(signature && { signature }) }), { id }), () => true)();
    this.issued.set(stored.approvalId, Promise.resolve(stored));
    return stored;
  }
}
