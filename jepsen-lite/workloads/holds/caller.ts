/** One caller: it takes a lock, takes it again inside, writes its key, and ends its holds. */
import { HoldfastError } from '../../../src/base/index.ts';
import type { Session, WithLockOptions, WriteOptions } from '../../../src/client/index.ts';
import type {
  Caller,
  Guarded,
  GuardedCall,
  HoldCall,
  SessionUse,
  Take,
} from '../../checkers/callers/records.ts';
import { below, pick } from '../random-choice.ts';
import { attempt, take, type Handle } from './calls.ts';
import { OWN_TTL_MS, type ProgramContext } from './programs.ts';
import type { RunningProgram } from './running-program.ts';

export interface LockPlan {
  readonly key: string;
  readonly delayMs: number;
  /** Whether it is also an election. Leaders delete its key, so that holds no counter. */
  readonly isElection: boolean;
}

export interface CallerPlan extends LockPlan {
  readonly ttlMs: number;
  /** The random steps of a calm caller have no write and no fault, and end at a stop. */
  readonly isCalm: boolean;
  /** Its session, and the call that takes the lock. Both are random if this is absent. */
  readonly first?: { readonly use: SessionUse; readonly call: HoldCall };
}

interface OpenHold extends Handle {
  readonly id: number;
  readonly call: HoldCall;
}

const FIRST_CALLS: Readonly<Record<SessionUse, readonly HoldCall[]>> = {
  opened: ['withLock', 'withLock', 'acquire'],
  given: ['withLock', 'lock', 'putLock'],
  own: ['lock', 'lock', 'putLock'],
};
const WAITS = [{ wait: 2_000 }, { wait: 400 }, { wait: 400 }, { wait: 60 }, { try: true }] as const;
const MAX_STEPS = 6;
const MAX_WORK_MS = 30;
/** How long a caller works on after a fault, so that another one can take the lock and leave. */
const AFTER_FAULT_MS = 400;
/** Longer than the time that `stop` gives to functions. */
export const STUBBORN_MS = 3_500;
/** The share of ends whose response is lost with the connection, and the longest outage then. */
const CUT_END = { share: 0.15, maxOutageMs: 600 };

export class LockCaller {
  readonly #running: RunningProgram;
  readonly #context: ProgramContext;
  readonly #plan: CallerPlan;
  readonly #id: number;
  readonly #use: SessionUse;
  readonly #holds: OpenHold[] = [];
  /** The holds whose end has failed. It is not repeated, since one call must be enough. */
  readonly #unended: OpenHold[] = [];
  #given: Session | undefined = undefined;
  #session = 0;
  #token = 0;
  /** Whether a call may still take effect. The caller then writes no more. */
  #isInDoubt = false;

  constructor(running: RunningProgram, plan: CallerPlan) {
    this.#running = running;
    this.#context = running.context;
    this.#plan = plan;
    this.#id = running.newId();
    this.#use = plan.first?.use ?? pick(this.#context, ['opened', 'given', 'own'] as const);
  }

  /** Takes the lock, runs `work` or else random steps, and ends all holds. */
  async run(work: () => Promise<void> = () => this.#steps()): Promise<void> {
    const { program } = this.#running;
    const { key, ttlMs, first } = this.#plan;
    const session = this.#use;
    const known = { program: program.name, session, ttlMs: session === 'own' ? 0 : ttlMs };
    this.#running.note('caller', { key, value: { caller: this.#id, ...known } satisfies Caller });
    if (session === 'given') {
      this.#given = (await attempt(program.registry.openSession({ ttl: `${ttlMs}ms` })))?.value;
      if (this.#given === undefined) return;
    }
    await this.take(first?.call ?? this.#choose(FIRST_CALLS[session], session !== 'own'));
    if (this.#holds.length > 0) await work();
    while (this.#holds.length > 0) await this.#endOne();
    // After a stop the session stays open, so that it does not hide what the stop has left.
    if (this.#given !== undefined && !this.#running.isStopping) await attempt(this.#given.close());
  }

  /** Has an operator break the lock. */
  async break(): Promise<void> {
    const [{ key }, token] = [this.#plan, this.#token];
    const { registry } = this.#context;
    await this.#context.invoke('break', { key, value: token }, () => {
      return registry.breakLock(key, token, 'a test');
    });
  }

  #choose(calls: readonly HoldCall[], mayCampaign: boolean): HoldCall {
    const campaigns = mayCampaign && this.#plan.isElection && this.#context.random() < 0.4;
    const call = campaigns ? 'campaign' : pick(this.#context, calls);
    // All puts of a session are one hold.
    const hasPut = [...this.#holds, ...this.#unended].some((one) => one.call === 'putLock');
    return call === 'putLock' && hasPut ? 'lock' : call;
  }

  async #steps(): Promise<void> {
    for (let left = 1 + below(this.#context, MAX_STEPS); left > 0; left--) {
      if (this.#holds.length === 0 || (this.#plan.isCalm && this.#running.isStopping)) return;
      const choice = this.#context.random();
      if (choice < 0.25) await this.#nest();
      else if (choice < 0.35) await this.#race();
      else if (choice < 0.5 && this.#holds.length > 1) await this.#endOne();
      else if (choice < 0.9 && !this.#plan.isCalm && !this.#plan.isElection) await this.write();
      else await this.#work();
    }
  }

  #nest(): Promise<void> {
    return this.take(this.#choose(['withLock', 'lock', 'putLock'], true));
  }

  /** Takes the lock again while one hold, perhaps the last, ends. */
  async #race(): Promise<void> {
    // After the last hold, the client's own session has another caller's turn.
    if (this.#use === 'own' && this.#holds.length === 1) return;
    // That may close the session under the call, and no calm call may have an unknown outcome.
    if (this.#plan.isCalm && this.#use === 'opened') return;
    const both = [() => this.#nest(), () => this.#endOne()];
    if (this.#context.random() < 0.5) both.reverse();
    await Promise.all(both.map((step) => step()));
  }

  /** Lets time pass. Sometimes a fault hits the holder, which works on regardless of its signal. */
  async #work(): Promise<void> {
    const running = this.#running;
    const { ttlMs, delayMs, isCalm } = this.#plan;
    const context = this.#context;
    const lostMs = (this.#use === 'own' ? OWN_TTL_MS : ttlMs) + delayMs + AFTER_FAULT_MS;
    const choice = isCalm ? 1 : context.random();
    let workMs = AFTER_FAULT_MS;
    if (choice < 0.06) running.inBackground(this.break());
    else if (choice < 0.09) running.inject('pause', lostMs * (0.7 + context.random()));
    else if (choice < 0.11 && running.inject('workerSticks', lostMs)) workMs = lostMs;
    else if (choice < 0.13) running.isDueToEnd = true;
    else if (choice >= 0.16 || !running.inject('workerDies'))
      workMs = context.random() * MAX_WORK_MS;
    await running.program.pause(workMs);
    const isStubborn = !isCalm && running.isStopping && context.random() < 0.5;
    if (isStubborn) await running.program.pause(STUBBORN_MS);
  }

  #optionsOf(omitsDelay: boolean): WithLockOptions {
    const { ttlMs, delayMs, isCalm } = this.#plan;
    const terms = {
      ...(!isCalm && pick(this.#context, WAITS)),
      ...(delayMs > 0 && !omitsDelay && { lockDelay: delayMs }),
    };
    if (this.#use === 'opened' && this.#session === 0) return { ...terms, ttl: `${ttlMs}ms` };
    if (this.#use === 'own' && this.#session === 0) return terms;
    return { ...terms, session: this.#given ?? this.#session };
  }

  /** Takes the lock, possibly once more. */
  async take(call: HoldCall): Promise<void> {
    const running = this.#running;
    const { key, delayMs, isElection: ephemeral } = this.#plan;
    const omitsDelay = this.#holds.length > 0 && this.#context.random() < 0.5;
    const [id, options] = [running.newId(), { ...this.#optionsOf(omitsDelay), ephemeral }];
    const value: Take = {
      hold: id,
      caller: this.#id,
      delayMs: call === 'putLock' || omitsDelay ? 0 : delayMs,
      isNested: this.#holds.length > 0,
    };
    const taking = (): Promise<Handle | undefined> =>
      this.#doubting(take(running.program.registry, call, key, options)).catch((error: unknown) => {
        // The end of a wait by `stop` is a result, also in a healed cluster.
        if (running.isStopping && error instanceof HoldfastError) return undefined;
        throw error;
      });
    const handle = await this.#context.invoke(call, { key, value }, taking, (taken) => {
      return { output: taken?.token ?? null };
    });
    if (handle === undefined) return;
    this.#session = handle.session;
    this.#token = Math.max(this.#token, handle.token);
    this.#holds.push({ ...handle, id, call });
    // A put has no signal. In a session of the caller's, it holds for as long as that lasts.
    const signal = handle.signal ?? this.#given?.signal;
    if (signal !== undefined) running.watch(id, { key, signal, isOfSession: !handle.signal });
  }

  #endOne(): Promise<void> {
    return this.end(below(this.#context, this.#holds.length));
  }

  /** Ends one of the open holds, counted from the earliest. */
  async end(position: number): Promise<void> {
    const [hold] = this.#holds.splice(position, 1);
    this.#running.end(hold!.id, this.#plan.key);
    const { programs } = this.#context;
    const end = () => attempt(this.#doubting(hold!.end(this.#context.random())));
    const isCut = !this.#plan.isCalm && this.#context.random() < CUT_END.share;
    const outageMs = this.#context.random() * CUT_END.maxOutageMs;
    const ended = await (isCut ? programs.interrupting({ type: 'lost', outageMs }, end) : end());
    if (ended === undefined) this.#unended.push(hold!);
  }

  /** Reads the lock's key, works for a while, and changes the key without a look at the signal. */
  async write(call?: GuardedCall): Promise<void> {
    const { registry } = this.#running.program;
    const { key } = this.#plan;
    const read = this.#mayWrite ? await attempt(registry.get(key)) : undefined;
    await this.#work();
    if (read === undefined) return;
    const options: WriteOptions = this.#use === 'own' ? {} : { session: this.#session };
    const next = String(Number(read.value?.text() ?? 0) + 1);
    const writes = {
      count: async () => (await registry.put(key, next, options)).version,
      increment: () => registry.increment(key, 1, options),
      delete: async () => (await registry.delete(key, options))?.version ?? null,
    };
    const f =
      call ?? pick(this.#context, ['count', 'count', 'count', 'increment', 'delete'] as const);
    const value: Guarded = {
      caller: this.#id,
      token: this.#token,
      ...(f === 'count' && { read: read.value?.version ?? 0 }),
    };
    const write = (): Promise<number | null> => this.#doubting(writes[f]());
    await this.#context.invoke(f, { key, value }, write, (output) => ({ output }));
  }

  /**
   * Whether the caller has a hold that it may rely on. Once it has taken a lock again, it knows
   * that its earlier holds are lost; only those of `withLock` and `acquire` stay fenced then.
   */
  get #mayWrite(): boolean {
    const isFenced = ({ token, call }: OpenHold): boolean =>
      token === this.#token || call === 'withLock' || call === 'acquire';
    return !this.#isInDoubt && this.#holds.some(isFenced);
  }

  async #doubting<T>(call: Promise<T>): Promise<T> {
    try {
      return await call;
    } catch (error) {
      this.#isInDoubt ||= error instanceof HoldfastError && error.outcome === 'unknown';
      throw error;
    }
  }
}
