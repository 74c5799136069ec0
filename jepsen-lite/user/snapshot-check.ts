/**
 * Finds state machines whose snapshots change while they are read. A node awaits the first chunk,
 * and applies more commands while it reads the others.
 */
import { createHash } from 'node:crypto';
import { messageOf } from '../../src/base/index.ts';
import type { AppliedCommand, ApplyContext, StateMachine } from '../../src/node/index.ts';
import { knownVersion } from '../../src/node/runtime/machine-version.ts';
import { beginSnapshot } from '../../src/node/snapshots/snapshot-stream.ts';

/** From one snapshot to the next, the number of commands before it grows by this factor. */
const GROWTH = 1.5;
const MEANWHILE = 'when more commands were applied before it was read to its end';

/** Records a run's commands, and afterwards replays them on a new machine to test its snapshots. */
export class SnapshotCheck {
  readonly #commands = new Map<number, AppliedCommand>();

  /**
   * Records an applied command. All nodes apply the same one at an index, so only the first is
   * kept.
   */
  applied(command: Uint8Array, context: ApplyContext): void {
    if (this.#commands.has(context.index)) return;
    this.#commands.set(context.index, { command: command.slice(), context });
  }

  /** The recorded commands, in log order. */
  get commands(): readonly AppliedCommand[] {
    const applied = [...this.#commands.values()];
    return applied.toSorted((a, b) => a.context.index - b.context.index);
  }

  /** Returns a description of the first snapshot that changes or throws, or undefined. */
  async run(machine: StateMachine): Promise<string | undefined> {
    const { commands } = this;
    const rerun = new Rerun(machine, commands);
    for (let count = 1; count < commands.length; count = Math.ceil(GROWTH * rerun.done)) {
      while (rerun.done < count) rerun.applyNext();
      const mistake = await rerun.mistakeOfSnapshot();
      if (mistake === undefined) continue;
      const { index } = commands[count - 1]!.context;
      return `a snapshot that was begun after entry ${index} ${mistake}`;
    }
    return undefined;
  }
}

class Rerun {
  /** How many commands are applied. */
  done = 0;
  readonly #machine: StateMachine;
  readonly #commands: readonly AppliedCommand[];

  constructor(machine: StateMachine, commands: readonly AppliedCommand[]) {
    this.#machine = machine;
    this.#commands = commands;
  }

  applyNext(): void {
    const next = this.#commands[this.done];
    if (next === undefined) return;
    this.done += 1;
    try {
      this.#machine.apply(next.command, next.context);
    } catch {
      // An exception rejects the command. `simulate` reports that separately.
    }
  }

  /** Reads the present state twice: at once, and with a command between any two chunks. */
  async mistakeOfSnapshot(): Promise<string | undefined> {
    let how = '';
    try {
      const whole = await this.#hash();
      how = ` ${MEANWHILE}`;
      const slow = await this.#hash(() => this.applyNext());
      // If two undisturbed snapshots differ too, that is a different bug, which the comparison of
      // nodes finds.
      const isChanged = slow !== whole && (await this.#hash()) === (await this.#hash());
      return isChanged ? `changed${how}` : undefined;
    } catch (error) {
      return `threw${how}: ${messageOf(error)}`;
    }
  }

  /**
   * Hashes a snapshot. Calls `meanwhile` between requesting and using each chunk, when a node may
   * apply commands.
   */
  async #hash(meanwhile?: () => void): Promise<string> {
    const hash = createHash('sha1');
    const chunks = beginSnapshot(this.#machine, { version: knownVersion(this.#machine) });
    for (let isFirst = true; ; isFirst = false) {
      const next = chunks.next();
      if (isFirst) await next;
      meanwhile?.();
      const { done, value } = await next;
      if (done === true) return hash.digest('hex');
      hash.update(value);
    }
  }
}
