import type { Api } from "../http/api.js";
import { query, route } from "../http/routes.js";
import { refusalOf, unless } from "../http/transport.js";
import { field } from "../values/data.js";
import { encode } from "../values/encoding.js";
import { type Kind, kindOf } from "../workflow/kinds.js";
import { guardsOf, taskFields, type TaskOptions } from "../workflow/options.js";
import { checkPolicy } from "../workflow/policies.js";
import { type Abortable, checked } from "./arguments.js";
import { TaskHandle } from "./handle.js";
import type { ScheduleView } from "./views.js";

export interface ScheduleOptions extends Abortable, Partial<Pick<ScheduleView, "zone" | "missed" | "overlap">> {
  /** Also pauses the schedule, in the same step. False does not end a pause. */
  readonly paused?: boolean;
  readonly task?: Omit<TaskOptions, "id" | "notBefore" | "after" | "afterAny">;
}

/** The schedules of a mesh, which start tasks at set times. */
export class Schedules {
  readonly #api: Api;

  constructor(api: Api) {
    this.#api = api;
  }

  /** Adds or replaces a schedule, and returns its next time. `when` is a cron expression, or like "every 5m". */
  async put<P>(name: string, when: string, kind: Kind<P> | string, payload: NoInfer<P>, options: ScheduleOptions = {}): Promise<Date> {
    const { signal, task = {}, paused, ...rules } = checked("a schedule", options, "zone", "missed", "overlap", "paused", "task");
    const declared = kindOf(kind);
    checkPolicy(kind, this.#api.warn);
    const data = await encode(`the payload of schedule '${name}'`, payload, declared.payload, this.#api.rules(declared));
    const fields = taskFields(task);
    const body = JSON.stringify({ ...rules, ...(paused ? { paused } : {}), when, task: { ...fields, kind: declared.name, ...field("payload", data) } });
    const path = route`/v1/schedules/${name}` + query(guardsOf(fields));
    return new Date((await this.#api.json<{ next: string }>({ method: "PUT", path, body, signal })).next);
  }

  async get(name: string): Promise<ScheduleView | undefined> {
    return this.#api.get<ScheduleView>(route`/v1/schedules/${name}`).catch(unless("not-found"));
  }

  /** Yields all schedules in the order of their names. */
  list(options: Abortable & { readonly pageSize?: number } = {}): AsyncGenerator<ScheduleView, void> {
    const { pageSize, signal } = checked("list()", options, "pageSize");
    return this.#api.list("/v1/schedules", query({ limit: pageSize }), signal);
  }

  async pause(name: string): Promise<void> {
    await this.#api.send({ method: "POST", path: route`/v1/schedules/${name}/pause` });
  }

  async resume(name: string): Promise<void> {
    await this.#api.send({ method: "POST", path: route`/v1/schedules/${name}/resume` });
  }

  /** Starts the schedule's task once now. Throws OutcomeUnknown if the answer is lost. */
  async run(name: string): Promise<TaskHandle> {
    const { task } = await this.#api.json<{ task: string }>({ method: "POST", path: route`/v1/schedules/${name}/run`, once: true });
    return new TaskHandle(this.#api, task);
  }

  /**
   * Starts a task for each past time from `from` to `to`, both included, unless the mesh remembers its id. The tasks start at once,
   * so a schedule that skips overlapping runs needs `allowOverlap`.
   */
  async backfill(name: string, from: Date, to: Date, options: Abortable & { readonly allowOverlap?: boolean } = {}): Promise<TaskHandle[]> {
    const { allowOverlap, signal } = checked("backfill()", options, "allowOverlap");
    const body = JSON.stringify({ from, to, allowOverlap });
    const { tasks } = await this.#api.json<{ tasks: string[] }>({ method: "POST", path: route`/v1/schedules/${name}/backfill`, body, signal });
    return tasks.map((id) => new TaskHandle(this.#api, id));
  }

  /** Removes a schedule. Returns false if there surely was none. */
  async remove(name: string): Promise<boolean> {
    const answer = await this.#api.transport.send({ method: "DELETE", path: route`/v1/schedules/${name}` });
    if (answer.status === 200) return true;
    if (refusalOf(answer).code !== "not-found") throw refusalOf(answer);
    return answer.isRepeated === true;
  }
}
