/** A simulated run in which each deploy replaces the disk, so that only backups keep the data. */
import { revertToNewest } from '../replicas/backups/person.ts';
import type { Machine } from './machine.ts';
import { Ledger, Program } from './program.ts';

const DEPLOYS = 4;
/** The time from the signal to the kill. */
const GRACE_MS = 5_000;
/** The default of `drainTimeout`. */
const DRAIN_MS = 10_000;
/** A start takes less than this, and so does a revert with the start after it. */
const START_MS = 60_000;

export class DeployRun {
  readonly ledger: Ledger = new Ledger();
  readonly size: number;
  faults = 0;
  readonly #machine: Machine;
  /** After a kill, the writes from before the signal. Only a person may give up the later ones. */
  #saved: Ledger['writes'] | undefined = undefined;

  constructor(machine: Machine) {
    this.#machine = machine;
    this.size = 1 + machine.dice.below(3);
    // After a restore from a backup that is not final, calls for locks fail at first.
    this.ledger.isStalled = true;
  }

  async run(): Promise<void> {
    const { world, dice, violations } = this.#machine;
    let programs = await this.#start();
    for (; this.faults < DEPLOYS && !violations.isOver; this.faults++) {
      await world.run(dice.magnitude(100, 30_000));
      await this.#stop(programs);
      programs = await this.#start();
    }
  }

  async #start(): Promise<Program[]> {
    const machine = this.#machine;
    const { world, violations } = machine;
    const create = (): Program => new Program(machine, this.ledger, world.count());
    const programs = Array.from({ length: this.size }, create);
    const allWrite = (): boolean => programs.every(({ wroteAtMs }) => wroteAtMs > -Infinity);
    await world.runUntil(world.now + START_MS, allWrite);
    if (!allWrite() && this.#saved !== undefined) {
      machine.met('reverted');
      this.ledger.rewindTo(this.#saved);
      void revertToNewest(machine.storage!, world);
      await world.runUntil(world.now + START_MS, allWrite);
    }
    if (allWrite()) await machine.audit(programs[0]!.checkWrites());
    else violations.report('deploy-ends', `a new process has not written in ${START_MS} ms`);
    return programs;
  }

  async #stop(programs: readonly Program[]): Promise<void> {
    const machine = this.#machine;
    const { world, dice } = machine;
    const beforeSignal = new Map(this.ledger.writes);
    machine.note('FAULT deploy');
    for (const one of programs) one.signal(dice.chance(0.3) ? 0 : dice.between(0, DRAIN_MS));
    await world.run(GRACE_MS);
    const late = programs.filter(({ thread }) => !thread.over);
    for (const one of late) one.kill();
    machine.met(late.length > 0 ? 'deployCutShort' : 'deployInTime');
    machine.replaceDisk();
    this.#saved = late.length > 0 ? beforeSignal : undefined;
  }
}
