/** A program that writes over one route, in each kind of session that it has. */
import type { Session } from '../../../src/client/index.ts';
import type { RegistryClient } from '../../../src/client/registry-client.ts';
import { elementOf, type Route, type WriteSession } from '../../checkers/write-paths.ts';
import { attempt } from '../holds/calls.ts';
import type { Interruption, Program, ProgramContext } from '../holds/programs.ts';
import type { Write } from './targets.ts';

const SESSION_TTL_MS = 500;
const SESSION_TTL = `${SESSION_TTL_MS}ms` as const;
const REQUEST_TIMEOUT_MS = 1_500;
/** No program starts on a node while it waits for a synchronous disk. */
const START_POLLS = { count: 5, pauseMs: 20 };

/** A lost response, after which the client is back at once, or without its session, or too late. */
export const LOSSES: Readonly<Record<'brief' | 'beyondSession' | 'beyondTimeout', Interruption>> = {
  brief: { type: 'lost', outageMs: 0 },
  beyondSession: { type: 'lost', outageMs: 2 * SESSION_TTL_MS },
  beyondTimeout: { type: 'lost', outageMs: REQUEST_TIMEOUT_MS + SESSION_TTL_MS },
};

export interface WriterPlan {
  readonly route: Route;
  /** The client's option of that name. Without it, a write that names no session has none. */
  readonly exactlyOnce: boolean;
  readonly isOnFollower?: boolean;
}

export class Writer {
  readonly #context: ProgramContext;
  readonly #program: Program;
  readonly #plan: WriterPlan;
  readonly #newId: () => number;
  readonly #sessions = new Map<WriteSession, Session>();

  private constructor(
    context: ProgramContext,
    program: Program,
    plan: WriterPlan,
    newId: () => number,
  ) {
    this.#context = context;
    this.#program = program;
    this.#plan = plan;
    this.#newId = newId;
  }

  /** Starts a program, lets `work` write, and ends it. Does nothing if no node is free for it. */
  static async run(
    context: ProgramContext,
    plan: WriterPlan,
    newId: () => number,
    work: (writer: Writer) => Promise<void>,
  ): Promise<void> {
    const { route, exactlyOnce, isOnFollower = false } = plan;
    const options = { exactlyOnce, sessionTtl: SESSION_TTL, requestTimeout: REQUEST_TIMEOUT_MS };
    const setup = { options, isPinned: route === 'pinned', isOnFollower };
    const start = (): Promise<Program | undefined> =>
      route === 'network' || route === 'pinned'
        ? context.programs.connect(setup)
        : context.programs.start(route, setup);
    let program = await start();
    for (let i = 0; i < START_POLLS.count && program === undefined; i++) {
      await context.pause(START_POLLS.pauseMs);
      program = await start();
    }
    if (program === undefined) return;
    const writer = new Writer(context, program, plan, newId);
    await work(writer);
    program.leave();
    // The run's client outlives the program, and would keep renewing this session.
    const foreign = writer.#sessions.get('foreign');
    if (foreign !== undefined) await attempt(foreign.close());
  }

  /** The session of a write that names none. */
  get usualSession(): WriteSession {
    return this.#plan.exactlyOnce ? 'own' : 'none';
  }

  get isOver(): boolean {
    return this.#program.isOver || this.#program.failure !== undefined;
  }

  /** Opens a session of this kind, unless the last one is still open. */
  async open(kind: WriteSession): Promise<void> {
    if (kind === this.usualSession || this.#sessions.get(kind)?.signal.aborted === false) return;
    const { registry } = kind === 'foreign' ? this.#context : this.#program;
    const opening = (): Promise<{ value: Session } | undefined> =>
      attempt(registry.openSession({ ttl: SESSION_TTL }));
    const opened = await (kind === 'foreign' ? opening() : this.#onThread(opening));
    if (opened !== undefined) this.#sessions.set(kind, opened.value);
  }

  /** Starts these writes in one tick, so that the client may batch them. */
  async write(writes: readonly Write[], kind: WriteSession): Promise<void> {
    await this.#onThread(() => Promise.all(writes.map((write) => this.#add(write, kind))));
  }

  async #add(write: Write, kind: WriteSession): Promise<void> {
    const [context, { registry, jobs }] = [this.#context, this.#program];
    const named = write.takesSession ? this.#sessions.get(kind) : undefined;
    const session = named === undefined ? this.usualSession : kind;
    const element = elementOf(this.#newId(), { ...this.#plan, call: write.call, session });
    const clients = { registry: registry as RegistryClient, jobs, context };
    const options = named === undefined ? {} : { session: named.id };
    await context.invoke('add', { value: element }, () => write.send(clients, element, options));
  }

  /** Resolves to undefined if the program ends first. Its calls then never return. */
  #onThread<T>(work: () => Promise<T>): Promise<T | undefined> {
    const program = this.#program;
    return Promise.race([program.pause(0).then(work), program.ended.then(() => undefined)]);
  }
}
