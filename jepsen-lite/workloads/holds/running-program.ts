/** A program while it runs: its tasks, and the record of what it sees of its signals. */
import type { HoldfastError } from '../../../src/base/index.ts';
import { LOOK_MS, type Lead, type ProgramFault } from '../../checkers/callers/records.ts';
import type { Invocation, OperationResult } from '../workload.ts';
import type { Program, ProgramContext } from './programs.ts';

/** `stop` returns within this time of the program's own, whatever its Worker does. */
const STOP_MS = 15_000;

interface Watched {
  readonly key: string | undefined;
  readonly signal: AbortSignal;
  /** Whether it is the signal of a session, which does not abort when the client closes. */
  readonly isOfSession: boolean;
}

export class RunningProgram {
  readonly context: ProgramContext;
  readonly program: Program;
  /** Returns a number that no other caller or hold of the run has. */
  readonly newId: () => number;
  /** Set by a caller, so that the program ends while it holds a lock. */
  isDueToEnd = false;
  isStopping = false;
  readonly #watched = new Map<number, Watched>();
  /** The errors of its tasks, which are bugs of the workload or of Holdfast. */
  readonly #errors: unknown[] = [];

  constructor(context: ProgramContext, program: Program, newId: () => number) {
    this.context = context;
    this.program = program;
    this.newId = newId;
    this.note('start', { value: program.name, output: program.kind });
    this.spawn(() => this.#keepLooking());
    this.spawn(() => this.#followLeaderships());
  }

  /** Whether the program should begin more work. */
  get isWorking(): boolean {
    const { isOver, failure } = this.program;
    return !this.isDueToEnd && !this.isStopping && !isOver && failure === undefined;
  }

  /** Runs a task on the program's thread. It may never end, since the process may die. */
  spawn(task: () => Promise<unknown>): void {
    this.inBackground(this.program.pause(0).then(task));
  }

  inBackground(work: Promise<unknown>): void {
    work.catch((error: unknown) => this.#errors.push(error));
  }

  note(f: string, what: Invocation & Partial<OperationResult>): void {
    if (!this.program.isOver) this.context.note(f, what);
  }

  inject(fault: ProgramFault, forMs = 0): boolean {
    const isInjected = this.program.inject(fault, forMs);
    if (isInjected) this.note('fault', { value: this.program.name, output: fault });
    return isInjected;
  }

  watch(hold: number, watched: Watched): void {
    this.#watched.set(hold, watched);
    this.#look([hold]);
  }

  /** Records that the caller is about to end the hold. */
  end(hold: number, key: string): void {
    this.#look([hold]);
    this.#watched.delete(hold);
    this.note('end', { key, value: hold });
  }

  /** Reads the signals of these holds, and records what they show. */
  #look(holds: readonly number[]): void {
    const held = holds.filter((hold) => {
      const { key, signal, isOfSession } = this.#watched.get(hold) ?? {};
      if (signal === undefined || (isOfSession === true && this.isStopping)) return false;
      if (!signal.aborted) return true;
      this.#watched.delete(hold);
      const { code } = signal.reason as HoldfastError;
      this.note('lost', { ...(key !== undefined && { key }), value: hold, output: code });
      return false;
    });
    if (held.length > 0) this.note('holding', { value: held });
  }

  async #keepLooking(): Promise<void> {
    for (;;) {
      await this.program.pause(LOOK_MS);
      this.#look([...this.#watched.keys()]);
    }
  }

  /** Also reads the signals right after each pause, before the timers that came due in it. */
  lookAfterPauses(): void {
    const { program } = this;
    const lateAt = program.date() + 2 * LOOK_MS;
    program.setTimer(LOOK_MS, () => {
      if (program.date() > lateAt) this.#look([...this.#watched.keys()]);
      this.lookAfterPauses();
    });
  }

  async #followLeaderships(): Promise<void> {
    for await (const { term, signal } of this.program.leaderships() ?? []) {
      const lead: Lead = { hold: this.newId(), node: this.program.node!, term };
      this.note('lead', { value: lead });
      this.watch(lead.hold, { key: undefined, signal, isOfSession: false });
    }
  }

  /** Stops the program's client or node. Resolves to whether that returned. */
  async stop(): Promise<boolean> {
    const { program } = this;
    const died = program.ended.then(() => false);
    if (!(await Promise.race([program.pause(0).then(() => true), died]))) return false;
    const hangs = async (): Promise<never> => {
      for (let ms = 0; ms < STOP_MS; ms += 1_000) await program.pause(1_000);
      throw new Error(`the stop of ${program.name} has not returned within ${STOP_MS} ms`);
    };
    const stop = (): Promise<boolean> => {
      this.#look([...this.#watched.keys()]);
      this.isStopping = true;
      return Promise.race([program.stop().then(() => true), died, hangs()]);
    };
    const what = { value: program.name };
    return (await this.context.invoke('stop', what, stop, (output) => ({ output }))) === true;
  }

  /** Ends the process. Throws the first error of its tasks. */
  exit(): void {
    this.#end('exit');
  }

  /** Like `exit`, but the program's node keeps running. */
  leave(): void {
    this.#end('leave');
  }

  #end(how: 'exit' | 'leave'): void {
    const { program } = this;
    this.context.note('exit', { value: program.name, output: program.failure ?? null });
    program[how]();
    if (this.#errors.length > 0) throw this.#errors[0];
  }
}
