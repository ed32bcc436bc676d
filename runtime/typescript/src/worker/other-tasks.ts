import { apiOf, type Client } from "../client/client.js";
import type { TaskView } from "../client/views.js";
import { route } from "../http/routes.js";
import { hasCode, unless } from "../http/transport.js";
import type { OtherTasks } from "../replay/host/other-tasks.js";
import { encode, Encoded } from "../values/encoding.js";
import { kindOf, signalOf } from "../workflow/kinds.js";

const ENDED = ["completed", "failed", "cancelled", "expired"];

/** Lets handlers reach other tasks through a client, and so through its interceptors. */
export function otherTasksOf(client: Client): OtherTasks {
  const isOpen = async (id: string, signal: AbortSignal): Promise<boolean> => {
    const task = await apiOf(client).get<TaskView>(route`/v1/tasks/${id}`, signal).catch(unless("not-found", "gone"));
    return task !== undefined && !ENDED.includes(task.status);
  };
  return {
    isOpen,
    encodeSignal: (given, value, kind) => new Encoded(() => {
      const { name, value: schema } = signalOf(given);
      return encode(`signal '${name}'`, value, schema, apiOf(client).rules(kind === undefined ? kind : kindOf(kind)));
    }),
    encodePayload: (kind, payload) => new Encoded(() => {
      const its = kindOf(kind);
      return encode(`the payload of '${its.name}'`, payload, its.payload, apiOf(client).rules(its));
    }),
    async signal(id, name, value, sending) {
      try {
        await client.task(id).signal(name, value, sending);
        return true;
      } catch (error) {
        if (hasCode(error, "not-found", "gone") || (hasCode(error, "conflict") && !(await isOpen(id, sending.signal)))) return false;
        throw error;
      }
    },
    signalOrStart: (...args) => client.signalOrStart(...args),
    cancel: (id, signal) => client.task(id).cancel({ ifOpen: true, signal }).catch(unless("not-found", "gone")),
  };
}
