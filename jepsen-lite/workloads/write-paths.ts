/**
 * Writes that must not be repeated, on every path: each call, over each route, with and without a
 * sequence number, alone and batched. Some lose their responses after they have taken effect. Each
 * adds an element to a set, and the last read shows how often. Only simulated nodes run them.
 */
import { set } from '../checkers/set.ts';
import { machinePathsIn, registryPathsIn, ROUTES } from '../checkers/write-paths.ts';
import type { WriteSession } from '../checkers/write-paths.ts';
import type { Interruption, ProgramContext } from './holds/programs.ts';
import { STARTUP_ATTEMPTS, whenActive } from './machine-activation.ts';
import { machineTarget, PATH_MACHINES, registryTarget } from './paths/targets.ts';
import type { Target, Write } from './paths/targets.ts';
import { LOSSES, Writer, type WriterPlan } from './paths/writer.ts';
import { below, pick } from './random-choice.ts';
import type { CreateWorkload, Workload } from './workload.ts';

const MAX_BURSTS = 6;
const MAX_BURST = 4;
const MAX_PAUSE_MS = 200;
const FORWARDED: Interruption = { type: 'forwarded' };
/** The share of bursts that are interrupted, and the interruptions to choose from. */
const INTERRUPTED = 0.4;
const INTERRUPTIONS = [FORWARDED, FORWARDED, LOSSES.brief, ...Object.values(LOSSES)];
/** The setup waits this long for a new cluster to reach the newest level. */
const LEVEL_POLLS = { count: 10, pauseMs: 100 };

export const writePathsWorkload: CreateWorkload = () => ({
  name: 'write-paths',
  promise: 'on every path a write takes effect at most once, and as its outcome says',
  situations: registryPathsIn,
  ...stepsOf(registryTarget, {}),
});

export const machinePathsWorkload: CreateWorkload = () => ({
  name: 'machine-paths',
  promise: 'on every path a command of a state machine takes effect at most once',
  situations: machinePathsIn,
  machines: PATH_MACHINES,
  ...stepsOf(machineTarget, PATH_MACHINES),
});

function stepsOf(
  target: Target,
  machines: NonNullable<Workload['machines']>,
): Pick<Workload, 'checkers' | 'setup' | 'run' | 'finish'> {
  let ids = 0;
  const clientOf = (context: unknown): PathClient =>
    new PathClient(context as ProgramContext, target, () => ++ids);
  return {
    checkers: [set],
    async setup(context) {
      await whenActive(context, machines, STARTUP_ATTEMPTS);
      await clientOf(context).drill();
    },
    async run(context) {
      const client = clientOf(context);
      while (!context.stopped()) {
        await client.round();
        await context.pause(context.random() * MAX_PAUSE_MS);
      }
    },
    async finish(context) {
      await whenActive(context, machines);
      const read = (): Promise<readonly string[]> => target.read(context as ProgramContext);
      await context.invoke('read', {}, read, (output) => ({ output }));
    },
  };
}

class PathClient {
  readonly #context: ProgramContext;
  readonly #target: Target;
  readonly #newId: () => number;

  constructor(context: ProgramContext, target: Target, newId: () => number) {
    this.#context = context;
    this.#target = target;
    this.#newId = newId;
  }

  /** The writes that the cluster's level allows now. */
  get #writes(): readonly Write[] {
    const isNewest = this.#context.programs.hasNewestLevel();
    return this.#target.writes.filter((write) => isNewest || !write.needsNewestLevel);
  }

  /** Lets a program of a random kind make some bursts of random writes. */
  async round(): Promise<void> {
    const context = this.#context;
    const plan = { route: pick(context, ROUTES), exactlyOnce: context.random() < 0.5 };
    await this.#withWriter(plan, async (writer) => {
      const { usualSession } = writer;
      for (let left = 1 + below(context, MAX_BURSTS); left > 0; left--) {
        if (writer.isOver || context.stopped()) return;
        const session = pick(context, [usualSession, usualSession, 'given', 'foreign'] as const);
        const size = 1 + below(context, MAX_BURST);
        const writes = Array.from({ length: size }, () => pick(context, this.#writes));
        const interruption =
          context.random() < INTERRUPTED ? pick(context, INTERRUPTIONS) : undefined;
        await this.#burst(writer, writes, session, interruption);
        await context.pause(context.random() * MAX_PAUSE_MS);
      }
    });
  }

  /** Gives an unknown outcome to a write of each call, on each route, and in each session. */
  async drill(): Promise<void> {
    const context = this.#context;
    for (let i = 0; i < LEVEL_POLLS.count && !context.programs.hasNewestLevel(); i++) {
      await context.pause(LEVEL_POLLS.pauseMs);
    }
    const writes = this.#writes;
    const inSession = writes.filter(({ takesSession }) => takesSession);
    for (const route of ROUTES.filter((one) => one !== 'network')) {
      await this.#withWriter({ route, exactlyOnce: false, isOnFollower: true }, (writer) =>
        this.#burst(writer, inSession, 'none', FORWARDED),
      );
    }
    await this.#withWriter({ route: 'network', exactlyOnce: false }, async (writer) => {
      for (const write of writes) await this.#burst(writer, [write], 'none', LOSSES.brief);
      await this.#burst(writer, inSession, 'foreign', LOSSES.brief);
    });
    for (const session of ['own', 'given'] as const) {
      await this.#withWriter({ route: 'network', exactlyOnce: true }, async (writer) => {
        await this.#burst(writer, inSession, session, LOSSES.brief);
        await this.#burst(writer, inSession, session, LOSSES.beyondSession);
      });
    }
  }

  async #withWriter(plan: WriterPlan, work: (writer: Writer) => Promise<void>): Promise<void> {
    if (!this.#context.stopped()) await Writer.run(this.#context, plan, this.#newId, work);
  }

  async #burst(
    writer: Writer,
    writes: readonly Write[],
    session: WriteSession,
    interruption?: Interruption,
  ): Promise<void> {
    await writer.open(session);
    const write = (): Promise<void> => writer.write(writes, session);
    await (interruption ? this.#context.programs.interrupting(interruption, write) : write());
  }
}
