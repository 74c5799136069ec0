/** The clients of a run: each calls one node, and they are spread evenly over the nodes. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Guard } from '../real/guard.ts';
import { ClientProxies } from '../real/proxies.ts';
import type { Recorder } from '../real/recorder.ts';
import { RandomSource, randomFor } from '../simulation/random.ts';
import type { Violations } from '../simulation/violations.ts';
import { Caller } from './caller.ts';
import type { Calls } from './calls.ts';
import type { Holders } from './holders.ts';
import { outputOf } from './outputs.ts';
import type { Plan, PlanClient, PlanNode } from './plan.ts';
import type { Programs } from './programs.ts';
import { readPause } from '../workloads/pause-length.ts';

/** The longest pause between two calls of a client. */
const PACE_MS = 20;

export interface ClientsParts {
  readonly plan: Plan;
  readonly nodes: readonly PlanNode[];
  /** The directory of the plan file, in which commands run. */
  readonly cwd: string;
  readonly guard: Guard;
  readonly seed: number;
  /** The built-in call generator; undefined if the plan has its own workload. */
  readonly calls: Calls | undefined;
  readonly programs: Programs;
  readonly holders: Holders;
  /** How long a fault may pause a call that is meant to return, in ms. */
  readonly pauseMs: number;
  readonly recorder: Recorder;
  readonly violations: Violations;
  readonly isOver: () => boolean;
}

export class Clients {
  /** The clients that make calls while faults occur. */
  readonly callers: Caller[] = [];
  readonly #parts: ClientsParts;
  readonly #others: Caller[] = [];
  #working: readonly Promise<void>[] = [];
  #isStopped = false;

  constructor(parts: ClientsParts) {
    this.#parts = parts;
  }

  async open(count: number): Promise<void> {
    for (let i = 0; i < count; i++) this.callers.push(await this.#add(i));
  }

  /** Creates a new client for each node, whose connection no fault has touched. */
  async oneForEachNode(): Promise<readonly Caller[]> {
    for (const [i] of this.#parts.nodes.entries()) this.#others.push(await this.#add(i));
    return this.#others;
  }

  begin(): void {
    this.#working = this.callers.map((caller, i) => this.#work(caller, i));
  }

  async end(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#working);
  }

  /** Makes the final calls: the plan's `finish`, or else reads of everything that was written. */
  async finish(): Promise<void> {
    const { plan, calls } = this.#parts;
    const [caller] = this.#others;
    if (caller === undefined) return;
    if (plan.finish !== undefined) await plan.finish(this.#clientOf(caller, 0));
    else for (const call of calls?.all() ?? []) await caller.call(call);
  }

  async close(): Promise<void> {
    this.#isStopped = true;
    await Promise.all([...this.callers, ...this.#others].map((caller) => caller.close()));
  }

  async #add(number: number): Promise<Caller> {
    const { plan, nodes, cwd, guard, seed, calls, programs, holders, pauseMs, recorder } =
      this.#parts;
    const endpoints = nodes.map(({ port }) => `127.0.0.1:${port}`);
    const proxies = await ClientProxies.open(endpoints, randomFor(seed, `client ${number}`));
    const ports = endpoints.map((endpoint) => Number(proxies.addressOf(endpoint).split(':')[1]));
    const home = number % nodes.length;
    const node = nodes[home]!.id;
    return new Caller({
      plan,
      location: { cwd, target: { port: ports[home]!, ports }, guard, client: number, holders },
      pauseMs,
      proxies,
      node,
      recorder,
      isListening: () => programs.isListening(node),
      outputOf: calls === undefined ? (_call, result) => result ?? null : outputOf,
    });
  }

  #clientOf(caller: Caller, client: number): PlanClient {
    return {
      client,
      call: (f, what = {}) => caller.call({ f, ...what }),
      random: randomFor(this.#parts.seed, `workload of client ${client}`),
      pause: async (length) => await sleep(readPause(length)),
      stopped: () => this.#isStopped || this.#parts.isOver(),
    };
  }

  async #work(caller: Caller, number: number): Promise<void> {
    const { plan, calls, violations } = this.#parts;
    const client = this.#clientOf(caller, number);
    const dice = new RandomSource(client.random);
    try {
      if (calls === undefined) {
        await plan.workload?.(client);
        return;
      }
      while (!client.stopped()) {
        await caller.call(calls.next(dice));
        await client.pause(PACE_MS * dice.random());
      }
    } catch (error) {
      const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
      violations.report('workload', `client ${number} failed: ${text}`);
    }
  }
}
