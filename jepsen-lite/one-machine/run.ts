/** A simulated run of processes that share one store, in rounds of faults and recovery. */
import { drawIterationMs, isBusySeed, MODERATE_ITERATION_MS, someOrAll } from '../faults/busy.ts';
import type { ReplicaRunOptions, ReplicaRunResult } from '../replicas/run.ts';
import type { Peak } from '../replicas/scenario.ts';
import type { DiskFailure } from '../simulation/disk.ts';
import { DeployRun } from './deploys.ts';
import { Machine } from './machine.ts';
import { DATE_EVERY_MS, Ledger, Program } from './program.ts';

const ROUNDS = 8;
const BUSY_ROUNDS = 2;
/** Each seed that is a multiple of this is a `DeployRun`. */
const DEPLOYS_EVERY = 5;
const POLL_MS = 20;
/** The longest wait of a write, from the end of the last fault. */
const TAKEOVER_MS = 1_000;
/** The same after a stall: a process whose node has failed waits up to 10 s. */
const AFTER_STALL_MS = 11_000;
/** The longest job, and a takeover by each of the processes that stop. */
const STOP_MS = 4_000;
/** A holder that is frozen for this long is named in the log of the others. */
const NAMED_MS = 10_000;
/** A session's TTL, `lostDelay`, and time for the repeats, which run one at a time. */
const LAST_REPEAT_MS = 120_000;
const DISK_FAILURES: readonly DiskFailure[] = [
  { type: 'stuck' },
  { type: 'full' },
  { type: 'error', written: false },
  { type: 'error', written: true },
];

/** Runs one seed. A violation is reported in the result, not as a rejection. */
export async function runOneMachine({
  seed,
  print,
  busy = isBusySeed(seed) ? {} : undefined,
}: Omit<ReplicaRunOptions, 'scenario'>): Promise<ReplicaRunResult> {
  const hasDeploys = busy === undefined && seed % DEPLOYS_EVERY === 0;
  const machine = new Machine(seed, hasDeploys);
  const { world, violations, situations } = machine;
  if (print !== undefined) world.logged = print;
  const run = hasDeploys ? new DeployRun(machine) : new MachineRun(machine, busy);
  await run.run();
  const { writes, trace } = run.ledger;
  const size = { nodes: run.size, faults: run.faults, operations: writes.size };
  const course = { situations, durationMs: world.now, traceHash: trace.text() };
  return { seed, violation: violations.first, ...size, ...course };
}

class MachineRun {
  readonly ledger = new Ledger();
  readonly size: number;
  faults = 0;
  readonly #machine: Machine;
  readonly #programs: Program[] = [];
  /** Defined if the run has the fault `busy` in place of the others. */
  readonly #busy: Pick<Partial<Peak>, 'iterationMs' | 'forMs'> | undefined;

  constructor(machine: Machine, busy: Partial<Peak> | undefined) {
    this.#busy = busy;
    this.#machine = machine;
    this.size = 1 + machine.dice.below(4);
  }

  get #living(): Program[] {
    return this.#programs.filter(({ thread }) => !thread.over);
  }

  get #staying(): Program[] {
    return this.#living.filter(({ isStopping }) => !isStopping);
  }

  get #holder(): Program | undefined {
    return this.#living.find(({ thread }) => thread === this.#machine.lockedBy);
  }

  async run(): Promise<void> {
    const { world, dice, violations } = this.#machine;
    const rounds = this.#busy === undefined ? ROUNDS : BUSY_ROUNDS;
    for (let round = 0; round < rounds && !violations.isOver; round++) {
      while (this.#staying.length < this.size) this.#start();
      await world.run(dice.magnitude(1, 4_000));
      if (this.#busy === undefined) await this.#disturb();
      else await this.#load();
      await this.#recover();
    }
    this.#start();
    await this.#recover();
    if (!violations.isOver) await this.#audit();
  }

  async #disturb(): Promise<void> {
    const { world, dice } = this.#machine;
    for (let left = 1 + dice.below(4); left > 0; left--) {
      await world.run(dice.magnitude(0.5, 200));
      this.#inject();
    }
    if (dice.chance(0.2)) await this.#stall();
  }

  /** Makes processes busy, and may kill one. A moderate load alone must fail no call or lock. */
  async #load(): Promise<void> {
    const { world, dice } = this.#machine;
    await this.#recover();
    const iterationMs = this.#busy?.iterationMs ?? drawIterationMs(dice);
    this.#machine.note(`a busy process takes ${iterationMs} ms for each iteration`);
    this.ledger.isStalled = iterationMs > MODERATE_ITERATION_MS;
    for (const program of someOrAll(dice, this.#living)) {
      this.#count('busy', program);
      program.thread.beginLoad({ iterationMs, untilMs: Infinity, dice });
    }
    await world.run(this.#busy?.forMs ?? dice.between(15_000, 40_000));
    if (dice.chance(0.5)) {
      const victim = this.#victim();
      this.ledger.isStalled = true;
      this.#count('kill', victim);
      victim?.kill();
      await world.run(dice.between(0, 20_000));
    }
    for (const { thread } of this.#living) thread.endLoad();
    await world.run(iterationMs);
  }

  #start(): void {
    this.#programs.push(new Program(this.#machine, this.ledger, this.#programs.length + 1));
  }

  #victim(): Program | undefined {
    const { dice } = this.#machine;
    return (dice.chance(0.7) ? this.#holder : undefined) ?? dice.pick(this.#living);
  }

  #count(fault: string, victim?: Program): void {
    const machine = this.#machine;
    this.faults += 1;
    machine.met(fault);
    machine.note(`FAULT ${fault} ${victim?.thread.name ?? ''}`);
    if (this.#holder && this.#holder.pid !== machine.holder?.pid) machine.met('faultInTakeover');
  }

  /** Injects a fault that must fail no call, and cost no living process its lock. */
  #inject(): void {
    const { world, dice } = this.#machine;
    const victim = this.#victim();
    const ofOne = {
      kill: () => victim?.kill(),
      stop: () => victim?.stop(),
      cutStop: () => victim && this.#cutStop(victim),
      freeze: () => victim?.thread.pause(world.now + dice.magnitude(10, 2_500), false),
    };
    const others = {
      start: () => this.#start(),
      killAll: () => this.#living.forEach((one) => one.kill()),
      stopAll: () => this.#living.forEach((one) => one.stop()),
      cutAllStops: () => this.#living.forEach((one) => this.#cutStop(one)),
      powerLoss: () => this.#living.forEach((one) => one.kill(true)),
    };
    const [name, inject] = dice.pick(Object.entries(dice.chance(0.75) ? ofOne : others));
    this.#count(name, name in ofOne ? victim : undefined);
    inject();
  }

  /** Sends a signal, and kills the process during its drain or one of the later steps. */
  #cutStop(victim: Program): void {
    const machine = this.#machine;
    const { world, dice } = machine;
    const drainMs = dice.magnitude(1, 1_500);
    victim.signal(drainMs);
    const graceMs = dice.chance(0.3)
      ? dice.between(0, drainMs)
      : drainMs + dice.magnitude(0.1, 500);
    world.after(graceMs, () => {
      if (victim.thread.over) return;
      machine.met(victim.phase === 'draining' ? 'killedInDrain' : 'killedInStop');
      machine.note(`FAULT kill ${victim.thread.name}`);
      victim.kill();
    });
  }

  /** Lets the disk fail, or freezes a process, for up to more than a session's TTL. */
  async #stall(): Promise<void> {
    const { world, dice, disk } = this.#machine;
    await world.run(dice.magnitude(1, 500));
    const [victim, forMs] = [this.#victim(), dice.between(100, 20_000)];
    this.ledger.isStalled = true;
    if (victim !== undefined && dice.chance(0.5)) return await this.#freeze(victim, forMs);
    const failure = dice.pick(DISK_FAILURES);
    this.#count(`disk-${failure.type}`);
    disk.set(failure);
    await world.run(forMs);
    disk.set(undefined);
  }

  async #freeze(victim: Program, forMs: number): Promise<void> {
    const { world, dice, violations, holder } = this.#machine;
    this.#count('longFreeze', victim);
    victim.thread.pause(world.now + forMs, false);
    await world.run(forMs - 1);
    if (victim === this.#holder && forMs > NAMED_MS) {
      // A process that is still opening the store has not published its pid.
      const name = holder?.pid === victim.pid ? `process ${victim.pid} ` : 'process';
      const isSilent = (one: Program): boolean => !one.warnings.some((line) => line.includes(name));
      const silent = this.#staying.find((one) => one !== victim && isSilent(one));
      if (silent) violations.report('names-holder', `p${silent.pid} does not name p${victim.pid}`);
    }
    if (dice.chance(0.3)) victim.kill();
  }

  /** Checks that all stops end, and that each of the other processes writes again in time. */
  async #recover(): Promise<void> {
    const { world, violations } = this.#machine;
    const limitMs = this.ledger.isStalled ? AFTER_STALL_MS : TAKEOVER_MS;
    await world.runUntil(Math.max(world.now, ...this.#living.map((p) => p.thread.stalledUntil)));
    const calmAtMs = world.now;
    let stoppedAtMs = calmAtMs;
    const isBack = (one: Program): boolean => !one.isStopping && one.wroteAtMs > stoppedAtMs;
    while (!this.#living.every(isBack) && !violations.isOver) {
      if (this.#living.some((one) => one.isStopping)) stoppedAtMs = world.now + POLL_MS;
      await world.run(POLL_MS);
      for (const { pid, isStopping, waitsSinceMs } of this.#living) {
        if (isStopping && world.now - calmAtMs > STOP_MS + limitMs) {
          violations.report('stop-ends', `the stop of p${pid} does not end`);
        } else if (!isStopping && world.now - Math.max(calmAtMs, waitsSinceMs) > limitMs) {
          violations.report('takeover', `a write of p${pid} has waited for ${limitMs} ms`);
        }
      }
    }
    // A process whose node has failed takes no part in takeovers for a while.
    if (this.ledger.isStalled) await world.run(AFTER_STALL_MS);
    this.ledger.isStalled = false;
    for (const { warnings } of this.#living) warnings.length = 0;
  }

  /** Waits for the repeats of lost runs, and then compares the store with the ledger. */
  async #audit(): Promise<void> {
    const { world, violations } = this.#machine;
    const { runs } = this.ledger;
    const auditor = this.#programs.at(-1)!;
    const lastDate = (Math.ceil(auditor.thread.date() / DATE_EVERY_MS) + 1) * DATE_EVERY_MS;
    const endMs = world.now + LAST_REPEAT_MS;
    for (let date = Math.min(lastDate, ...runs.keys()); date <= lastDate; date += DATE_EVERY_MS) {
      const hasRun = (): boolean => (runs.get(date)?.endedAtMs ?? Infinity) < Infinity;
      if (!hasRun()) await world.runUntil(endMs, hasRun);
      if (!hasRun()) violations.report('dates-run', `${new Date(date).toISOString()} has not run`);
    }
    await this.#machine.audit(this.#compare(auditor));
  }

  async #compare(auditor: Program): Promise<void> {
    const { violations } = this.#machine;
    await auditor.checkWrites();
    for (const { pid, ownLock } of this.#living) {
      const [first] = await auditor.service.registry.lockQueue(`own/${pid}`);
      if (ownLock === undefined || first?.token === ownLock.token) continue;
      violations.report('lock-kept', `p${pid} does not hold its lock`);
    }
  }
}
