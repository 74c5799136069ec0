/**
 * Fixed scenarios that begin each run of the workload `holds`. Random callers reach some situations
 * only once in many runs, such as a write after a lock-delay has passed. These reach each of them.
 */
import { HOLD_CALLS, PROGRAM_KINDS } from '../../checkers/callers/records.ts';
import type { HoldCall, ProgramKind, SessionUse } from '../../checkers/callers/records.ts';
import { BREAK_NOTICED_MS } from '../../checkers/callers/rules.ts';
import { LockCaller, STUBBORN_MS, type CallerPlan } from './caller.ts';
import { readBesideSilentLeader } from './local-reads.ts';
import { OWN_TTL_MS, STUCK_MS, type ProgramContext } from './programs.ts';
import type { RunningProgram } from './running-program.ts';
import { takeTurns } from './turns.ts';
import { writeOverTransfer } from './unawaited-writes.ts';

const POLL_MS = 100;
/** How long a program waits for a free node, or for the cluster's level. */
const START_MS = 3_000;
/** A drill is given up after this time. Only faults of the bootstrap delay it so much. */
const LONGEST_MS = 2 * STUCK_MS;
const DELAY_MS = 300;
/** Enough time for a waiter to get a free lock and write, or for a new leader to begin. */
const SETTLE_MS = 600;
/** Longer than the time that `stop` gives to functions. */
const LONG_TTL_MS = 2 * STUBBORN_MS;

const USES: Readonly<Record<HoldCall, SessionUse>> = {
  withLock: 'opened',
  acquire: 'opened',
  lock: 'given',
  putLock: 'own',
  campaign: 'given',
};

export type StartProgram = (kind: ProgramKind) => Promise<RunningProgram | undefined>;
type Drill = (running: RunningProgram) => Promise<unknown>;

/** Returns a caller that meets no random fault. */
function callerOf(
  running: RunningProgram,
  key: string,
  plan: Partial<CallerPlan> = {},
): LockCaller {
  const calm = { delayMs: 0, isElection: false, ttlMs: OWN_TTL_MS, isCalm: true };
  const first = { use: 'given', call: 'lock' } as const;
  return new LockCaller(running, { key: `drill/${key}`, ...calm, first, ...plan });
}

export class HoldDrills {
  readonly #context: ProgramContext;
  readonly #start: StartProgram;

  constructor(context: ProgramContext, start: StartProgram) {
    this.#context = context;
    this.#start = start;
  }

  async run(): Promise<void> {
    await Promise.all([
      this.#on('client', (running) => this.#loseLock(running, 'given')),
      this.#on('client', (running) => this.#loseLock(running, 'own')),
      this.#on('client', writeAfterBreak),
      this.#on('client', crash),
      this.#on('client', (running) => takeTurns(running, true)),
      this.#on('client', outlastStop),
      this.#nestOnEachKind().then(() => this.#transfer()),
    ]);
    // These pause or end nodes, which would disturb the others.
    await this.#on('replica', readBesideSilentLeader);
    await this.#on('worker', (running) => failWorker(running, 'workerDies'));
    await this.#on('worker', (running) => failWorker(running, 'workerSticks'));
  }

  /** Runs the drill in a new program, and ends the program, but not its node. */
  async #on(kind: ProgramKind, drill: Drill): Promise<void> {
    let running: RunningProgram | undefined;
    await this.#until(START_MS, async () => !!(running = await this.#start(kind)));
    if (running === undefined) return;
    const started = running;
    let isDone = false;
    started.spawn(() => drill(started).finally(() => (isDone = true)));
    await this.#until(LONGEST_MS, () => isDone || started.program.isOver);
    started.leave();
  }

  async #until(maxMs: number, holds: () => boolean | Promise<boolean>): Promise<void> {
    for (let ms = 0; ms < maxMs && !this.#context.stopped() && !(await holds()); ms += POLL_MS) {
      await this.#context.pause(POLL_MS);
    }
  }

  async #nestOnEachKind(): Promise<void> {
    for (const [i, kind] of PROGRAM_KINDS.entries()) {
      await this.#on(kind, (running) => nest(running, HOLD_CALLS[i % HOLD_CALLS.length]!));
    }
  }

  /** Pauses a holder until another one has waited out its TTL and lock-delay. Both then write. */
  async #loseLock(running: RunningProgram, use: SessionUse): Promise<void> {
    const caller = callerOf(running, use, { delayMs: DELAY_MS, first: { use, call: 'lock' } });
    await caller.run(async () => {
      await caller.write('count');
      const inherit: Drill = (other) => {
        const heir = callerOf(other, use, { delayMs: DELAY_MS });
        return heir.run(() => heir.write('count'));
      };
      const inherited = this.#on('client', inherit);
      running.inject('pause', OWN_TTL_MS + DELAY_MS + SETTLE_MS);
      await Promise.all([inherited, running.program.pause(1)]);
      await caller.write('count');
    });
  }

  /** Transfers leadership during a write, while each node has a program. */
  async #transfer(): Promise<void> {
    const all: RunningProgram[] = [];
    // No program starts on a node while it waits for a synchronous disk, so try several times.
    await this.#until(SETTLE_MS, async () => {
      for (let one; (one = await this.#start('embedded')) !== undefined;) all.push(one);
      return false;
    });
    await this.#on('client', async (running) => {
      await writeOverTransfer(running);
      await running.program.pause(SETTLE_MS);
    });
    for (const running of all) running.leave();
  }
}

/** Takes a lock again with each call, and ends the outermost hold first. */
async function nest(running: RunningProgram, call: HoldCall): Promise<void> {
  const first = { use: USES[call], call };
  const caller = callerOf(running, call, { isElection: true, first });
  await caller.run(async () => {
    for (const inner of ['withLock', 'lock', 'campaign'] as const) await caller.take(inner);
    // All puts of a session are one hold.
    if (call !== 'putLock') await caller.take('putLock');
    await caller.end(0);
  });
}

async function writeAfterBreak(running: RunningProgram): Promise<void> {
  const caller = callerOf(running, 'broken');
  await caller.run(async () => {
    await caller.break();
    await running.program.pause(BREAK_NOTICED_MS);
    await caller.write('count');
  });
}

/** Resolves while the program holds a lock, which it never releases. */
function crash(running: RunningProgram): Promise<void> {
  return new Promise((resolve, reject) => {
    const hold = (): Promise<void> => (resolve(), running.program.ended);
    callerOf(running, 'crash').run(hold).then(resolve, reject);
  });
}

/** Stops a program in which one function holds a lock for too long, and another call waits. */
async function outlastStop(running: RunningProgram): Promise<void> {
  const plan = { ttlMs: LONG_TTL_MS, first: { use: 'opened', call: 'withLock' } } as const;
  await callerOf(running, 'stop', plan).run(async () => {
    running.spawn(() => callerOf(running, 'stop', plan).run());
    await running.program.pause(POLL_MS);
    await running.stop();
    await running.program.pause(1);
  });
}

/** Lets the Worker of a lock holder fail, and stops the program. */
async function failWorker(running: RunningProgram, fault: 'workerDies' | 'workerSticks') {
  await callerOf(running, fault).run(async () => {
    running.inject(fault, STUCK_MS);
    await running.program.pause(POLL_MS);
    await running.stop();
  });
}
