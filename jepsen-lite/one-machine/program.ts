/** The program of each process: it writes keys, holds locks, runs a schedule, and checks them. */
import { messageOf } from '../../src/base/index.ts';
import type { JobRun, Lock } from '../../src/client/index.ts';
import type { NodeStop } from '../../src/embed/node-stop.ts';
import type { Service } from '../../src/embed/service/service.ts';
import { ProgramThread } from '../simulation/programs/thread.ts';
import { TraceHash } from '../simulation/trace-hash.ts';
import { CallScripts } from './call-scripts.ts';
import { simulatedService, sleep } from './hosts.ts';
import type { Machine } from './machine.ts';

export const DATE_EVERY_MS = 1_000;
/** With these options every date must run, however many processes are lost. */
const SCHEDULE = {
  cron: '* * * * * *',
  missed: 'all',
  overlap: 'allow',
  attempts: 100,
  lostRuns: 100,
  lostDelay: '15s',
} as const;
/** The store knows that a run has ended once it has a write that began this much later. */
const REPORT_MS = 1_000;

/** The keys of a session whose end the holder reads, and the time that removing one takes. */
const OWNED = { keys: ['a', 'b', 'c', 'd'], stepMs: 1, slowForMs: 100 };

interface Run {
  readonly by: string;
  endedAtMs: number;
  /** Whether its process or session was lost before the store had to know of its end. */
  mayRepeat: boolean;
}

/** What all programs of a run have seen, and what the present faults excuse. */
export class Ledger {
  /** The revision of each acknowledged write, by its key. */
  writes: Map<string, number> = new Map();
  /** The last run of each date. */
  readonly runs: Map<number, Run> = new Map();
  readonly trace: TraceHash = new TraceHash();
  /** The last grant of the lock that all processes want. */
  contested: { readonly by: Program; readonly lock: Lock; isUsed: boolean } | undefined;
  /** Whether a freeze, a load or the disk stalls the store so that calls and sessions may fail. */
  isStalled = false;

  /** Forgets what a restore may lack: later writes, and the last runs and grants. */
  rewindTo(writes: Map<string, number>): void {
    this.writes = writes;
    this.runs.clear();
    this.contested = undefined;
  }
}

export class Program {
  readonly pid: number;
  readonly thread: ProgramThread;
  readonly service: Service;
  readonly warnings: string[] = [];
  /** It goes on with its work while it drains. */
  phase: 'serving' | 'draining' | 'stopping' = 'serving';
  /** When its last acknowledged write began. */
  wroteAtMs: number = -Infinity;
  /** Since when it has tried to start or to write; Infinity after a success. */
  waitsSinceMs: number;
  /** The lock that it holds for its whole life. */
  ownLock: Lock | undefined = undefined;
  readonly #machine: Machine;
  readonly #ledger: Ledger;
  readonly #runs: Run[] = [];
  /** Undefined until the service has started. */
  #stopper: NodeStop | undefined;

  constructor(machine: Machine, ledger: Ledger, pid: number) {
    const { world } = machine;
    const thread = new ProgramThread(world, `p${pid}`, world.random, () => undefined);
    this.#machine = machine;
    this.#ledger = ledger;
    this.pid = pid;
    this.thread = thread;
    this.waitsSinceMs = world.now;
    this.service = simulatedService({
      machine,
      thread,
      pid,
      started: (stopper) => (this.#stopper = stopper),
      log: (level, line) => {
        thread.log(level, line);
        if (level === 'warn') this.warnings.push(line);
      },
    });
    this.service.jobs.cron('tick', SCHEDULE, (run) => this.#runDate(run));
    thread.defer(() => void this.#main());
  }

  get isStopping(): boolean {
    return this.phase !== 'serving';
  }

  /** Takes the steps of a shutdown, in which the service drains for this long. */
  signal(drainMs: number): void {
    if (this.isStopping) return;
    const stopper = this.#stopper;
    if (stopper === undefined) return this.stop();
    this.phase = 'draining';
    this.thread.defer(() => {
      stopper.prepare(stopper.planAtSignal(drainMs));
      this.thread.setTimer(drainMs, () => this.stop());
    });
  }

  kill(isPowerLost = false): void {
    this.#excuseRuns();
    this.#machine.end(this.thread, isPowerLost);
  }

  /** Stops the service. The process may live on, so its end frees nothing. */
  stop(): void {
    this.phase = 'stopping';
    const stopped = (): void => {
      if (this.#ledger.isStalled) this.#excuseRuns();
      this.thread.log('info', 'has stopped');
      this.thread.end();
    };
    this.thread.defer(() => void this.service.stop().then(stopped));
  }

  /** Compares the store with the acknowledged writes of all processes. */
  async checkWrites(): Promise<void> {
    const { violations } = this.#machine;
    const { registry } = this.service;
    const missing = new Map(this.#ledger.writes);
    for await (const { key, modRevision, version } of registry.records({ prefix: 'key/' })) {
      if (version > 1) violations.report('write-once', `${key} was written ${version} times`);
      if (missing.get(key) === modRevision) missing.delete(key);
    }
    for (const key of missing.keys()) violations.report('write-kept', `${key} is lost`);
  }

  async #main(): Promise<void> {
    await this.#attempt(() => this.service.start());
    if (this.isStopping) return;
    if (this.service.status().phase !== 'running') return this.kill();
    void this.#repeat(400, () => this.#write());
    void this.#repeat(400, () => this.#holdOwnLock());
    void this.#repeat(2_000, () => this.#contest());
    void this.#repeat(2_000, () => this.#readLastWrite());
    void this.#repeat(20_000, () => this.#readDuringLongCommand());
    void this.#repeat(20_000, () => this.#runScript());
  }

  #runScript(): Promise<void> {
    const { dice, world } = this.#machine;
    const report = (text: string): void => this.#report('call-results', text);
    const script = dice.pick(new CallScripts(this.service.registry, report).all);
    return script(`scripts/${world.count()}/`);
  }

  async #repeat(maxPauseMs: number, work: () => Promise<void>): Promise<void> {
    while (this.phase !== 'stopping') {
      await this.#attempt(work);
      await sleep(this.thread, maxPauseMs * this.thread.random());
    }
  }

  async #attempt(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      this.thread.log('info', `a call fails: ${messageOf(error)}`);
      if (this.isStopping || this.#ledger.isStalled) return;
      this.#report('calls-succeed', `has a call that fails: ${messageOf(error)}`);
    }
  }

  async #write(): Promise<void> {
    const { world } = this.#machine;
    const key = `key/${world.count()}`;
    const beganAtMs = world.now;
    this.waitsSinceMs = Math.min(this.waitsSinceMs, beganAtMs);
    const { modRevision: revision } = await this.service.registry.put(key, '');
    this.wroteAtMs = beganAtMs;
    this.waitsSinceMs = Infinity;
    this.#ledger.writes.set(key, revision);
    this.#ledger.trace.add(world.now + revision);
  }

  async #readLastWrite(): Promise<void> {
    const key = [...this.#ledger.writes.keys()].at(-1);
    // After a deploy that replaces the disk, the ledger may have writes that no backup has.
    if (key === undefined || this.#machine.storage !== undefined) return;
    // The first read usually finds a tick due, so only the second is direct.
    for (const read of ['first', 'second']) {
      if (await this.service.registry.get(key)) continue;
      this.#report('read-fresh', `misses ${key} in its ${read} read`);
    }
  }

  /** The end of a session removes its keys in steps, between which the holder's program runs. */
  async #readDuringLongCommand(): Promise<void> {
    if (this.#machine.lockedBy !== this.thread) return;
    const { registry } = this.service;
    const session = await registry.openSession();
    const keys = OWNED.keys.map((key) => `owned/${session.id}/${key}`);
    await Promise.all(keys.map((key) => registry.put(key, '', { session, ephemeral: true })));
    this.thread.applySlowly(OWNED.stepMs, OWNED.slowForMs);
    void this.#attempt(() => session.close());
    const has = (key: string) => registry.get(key, { consistency: 'local' });
    while (await has(keys[0]!)) {
      if (!this.thread.appliesSlowly) return;
      await sleep(this.thread, OWNED.stepMs);
    }
    if (await has(keys.at(-1)!)) this.#report('read-atomic', 'sees half of the end of a session');
  }

  async #holdOwnLock(): Promise<void> {
    await using lock = await this.service.registry.lock(`own/${this.pid}`);
    const { signal } = (this.ownLock = lock);
    if (!signal.aborted) await new Promise((lost) => signal.addEventListener('abort', lost));
    this.ownLock = undefined;
    if (this.isStopping) return;
    if (this.#ledger.isStalled) this.#machine.met('lockLostInStall');
    else this.#report('lock-kept', `has lost its lock: ${messageOf(signal.reason)}`);
    this.#excuseRuns();
  }

  async #contest(): Promise<void> {
    await using lock = await this.service.registry.lock('contested');
    const last = this.#ledger.contested;
    if (lock.signal.aborted) return;
    // A frozen process learns of its loss when it continues.
    const isLiving = last?.isUsed === true && !last.by.thread.over && !last.by.thread.standsStill;
    if (last && ((isLiving && !last.lock.signal.aborted) || lock.token <= last.lock.token)) {
      this.#report('one-holder', `gets a lock or a token that ${last.by.thread.name} has`);
    }
    const grant = { by: this, lock, isUsed: true };
    this.#ledger.contested = grant;
    await sleep(this.thread, this.#machine.dice.magnitude(1, 2_000));
    grant.isUsed = false;
    await lock.unlock();
  }

  async #runDate({ due }: JobRun): Promise<void> {
    const { world, dice } = this.#machine;
    const { runs } = this.#ledger;
    const earlier = runs.get(due.getTime());
    this.thread.log('debug', `runs ${due.toISOString()}`);
    if (due.getTime() < this.thread.date() - world.now - DATE_EVERY_MS) {
      this.#report('date-due', `runs ${due.toISOString()}, from before the first start`);
    }
    if (earlier?.mayRepeat === true) this.#machine.met('lostRunRepeated');
    else if (earlier) this.#report('date-once', `runs ${due.toISOString()} after ${earlier.by}`);
    const run = { by: this.thread.name, endedAtMs: Infinity, mayRepeat: false };
    runs.set(due.getTime(), run);
    this.#runs.push(run);
    await sleep(this.thread, dice.magnitude(10, 1_500));
    run.endedAtMs = world.now;
  }

  #excuseRuns(): void {
    for (const run of this.#runs) run.mayRepeat ||= run.endedAtMs + REPORT_MS > this.wroteAtMs;
  }

  #report(check: string, text: string): void {
    this.#machine.violations.report(check, `${this.thread.name} ${text}`);
  }
}
