/** Kills the worker of a long conversation, and compares its requests with those of a run without the mesh. MESH_SEED draws another script. */
import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { test, type TestContext } from "node:test";
import { tool } from "ai";
import { all, atPeer, direct, random, seed, unique, until, url } from "../peer.js";
import { killable, textOf } from "./kit.js";
import { type Call, callSchema, converse, INSTRUCTIONS, PLAIN } from "./long-chat.js";
import { KEY, provider, type Reply, turnOf } from "./provider.js";
import { PATIENCE_MILLIS, seedCount } from "../timing.js";

const ROUND = seedCount(4);
const TURNS = 10 * ROUND;
const KILLS = TURNS < 200 ? 2 : 10;
const PAUSE_MILLIS = 150;

const draw = random("agent");
const isLastOfRound = (turn: number): boolean => turn % ROUND === ROUND - 1;
/** Draws one turn with tools from each of so many equal parts of the conversation. */
const drawTurns = (count: number): number[] => Array.from({ length: count }, (_, part) => (part * TURNS) / count + draw(ROUND - 1));

const waits = drawTurns(5);
const replies = Array.from({ length: TURNS }, (_, turn): Reply => {
  const call = (name: string, place: number) => [name, { turn, place, fails: draw(6) === 0 }] as const;
  const calls = Array.from({ length: isLastOfRound(turn) ? 0 : 1 + draw(3) }, (_, place) => call("work", place));
  return { text: `the words of turn ${turn}. `, calls: waits.includes(turn) ? [call("approve", 9), ...calls] : calls };
});
const firstWay = draw(4);
const rounds = Array.from({ length: TURNS / ROUND }, (_, at) => ({ isStream: (firstWay + at) % 2 === 0, isAgent: (firstWay + at) % 4 < 2 }));

/** A stage is the call of the model in a turn, or the tools of that turn. */
const stageOf = (turn: number, isTool: boolean): number => 2 * turn + Number(isTool);

/** The log of calls. A call may come once more for each kill or 429 that has hit its stage. */
class Calls {
  readonly faults: string[] = [];
  /** How often each call is made. A request of a killed worker may arrive after its death. */
  readonly made = new Map<string, number>();
  private stage = 0;
  private hits = 0;

  add(stage: number, name: string): void {
    if (stage > this.stage) [this.stage, this.hits] = [stage, 0];
    const earlier = this.made.get(name) ?? 0;
    if (stage < this.stage || earlier > this.hits) this.faults.push(`${name} is made again`);
    this.made.set(name, earlier + 1);
  }

  allowRepeat(): void {
    this.hits++;
  }
}

/** Takes a task from its dead worker at once, as the end of the lease would later. */
async function endLease(id: string): Promise<void> {
  const { token } = await direct.task(id).describe();
  const answer = await fetch(`${url}/v1/tasks/${id}/return`, { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify({ token }) });
  assert(answer.ok, await answer.text());
}

async function plainRequests(t: TestContext): Promise<unknown[]> {
  const model = await provider(t, (request) => replies[turnOf(request)]);
  const tools = await provider(t, () => ({ body: {} }));
  await converse({ providerUrl: model.url, toolUrl: tools.url, rounds }, PLAIN, tool({ inputSchema: callSchema, execute: ({ turn }) => `yes to ${turn}` }));
  return model.requests;
}

test(`an agent survives ${KILLS} kills in ${TURNS} turns (seed ${seed})`, { ...atPeer, timeout: 5 * PATIENCE_MILLIS }, async (t) => {
  const plain = plainRequests(t);
  await Promise.all((["exact", "0.5"] as const).map((rules) => t.test(rules, (it) => survive(it, rules, plain))));
});

async function survive(t: TestContext, rules: "exact" | "0.5", plain: Promise<unknown[]>): Promise<void> {
  const kind = unique();
  const replaceWorker = killable(t, "long-chat-worker.js", kind, rules);
  const calls = new Calls();
  const kills = new Set(drawTurns(KILLS).map((turn, at) => stageOf(turn, at % 2 === 0)));
  const refusals = new Set(drawTurns(5));
  const answers = new EventEmitter();
  let notBefore = 0;
  const kill = async (): Promise<undefined> => {
    calls.allowRepeat();
    await replaceWorker(() => endLease(kind));
  };
  const model = await provider(t, (request, response) => {
    const turn = turnOf(request);
    calls.add(stageOf(turn, false), `model ${turn}`);
    if (Date.now() < notBefore) calls.faults.push(`request ${turn} comes before its Retry-After`);
    if (refusals.delete(turn)) {
      calls.allowRepeat();
      notBefore = Date.now() + PAUSE_MILLIS;
      return { status: 429, headers: { "retry-after-ms": String(PAUSE_MILLIS) } };
    }
    if (!kills.delete(stageOf(turn, false))) return replies[turn];
    if (request.stream) response.write('data: {"choices":[{"index":0,"delta":{"content":"lost words"}}]}\n\n');
    return kill();
  });
  const tools = await provider(t, (request) => {
    const { turn, place } = request as unknown as Call;
    calls.add(stageOf(turn, true), `tool ${turn}.${place}`);
    if (kills.delete(stageOf(turn, true))) return kill();
    answers.emit(`turn ${turn}`);
    return { body: {} };
  });

  const task = await direct.start(kind, { providerUrl: model.url, toolUrl: tools.url, rounds }, { id: kind });
  const approve = async (turn: number): Promise<void> => {
    await once(answers, `turn ${turn}`);
    await until(async () => (await task.describe()).awaitedSignals?.includes(`turn-${turn}`));
    await task.signal(`turn-${turn}`, `yes to ${turn}`);
  };
  const [expected] = await Promise.all([plain, task.result({ signal: t.signal }), ...waits.map(approve)]);

  for (const request of model.requests) assert.deepEqual(request, expected[turnOf(request)]);
  assert.deepEqual([calls.faults, kills.size, refusals.size], [[], 0, 0]);
  assert.equal(calls.made.size, TURNS + replies.flatMap((it) => it.calls!).length - waits.length);
  assert.equal(await textOf(task), replies.map((it) => it.text).join(""));
  assert.equal((await task.describe()).warnings, undefined);
  const history = await all(task.history());
  assert.doesNotMatch(JSON.stringify(history), new RegExp(`${KEY}|${INSTRUCTIONS}`));
  const middle = history.findIndex((it) => it.name === (rules === "exact" ? `agent.model~${rounds.length / 2 + 1}.1` : `agent.model.${TURNS / 2 + 1}`));
  const [early = 0, late = 0] = [history.slice(0, middle), history.slice(middle)].map((it) => JSON.stringify(it).length);
  assert(late < 1.3 * early && early + late < 3000 * TURNS, `the halves of the history have ${early} and ${late} characters`);
}
