/** State machines that apply the same commands, without nodes. */
import type { StateMachine } from '../../../src/node/index.ts';
import type { MachineHost } from '../../../src/machine/index.ts';

interface Entry {
  readonly command: Uint8Array;
  readonly index: number;
  readonly version: number;
}

/**
 * A log with its replicas. The first one returns results. The others use `applyUnanswered`, as
 * followers do.
 */
export class Replicas implements MachineHost {
  readonly machines: StateMachine[];
  readonly log: Entry[] = [];
  version = 1;

  constructor(...machines: StateMachine[]) {
    this.machines = machines;
  }

  get stateMachine(): StateMachine {
    return this.machines[0]!;
  }

  async propose(command: Uint8Array): Promise<Uint8Array> {
    // Indexes have gaps.
    const entry = { command, index: 10 + 2 * this.log.length, version: this.version };
    this.log.push(entry);
    const results = this.machines.map((machine, i) => attempt(() => replay(machine, entry, i > 0)));
    return results[0]!();
  }

  async query(request: Uint8Array): Promise<Uint8Array> {
    return this.machines[0]!.query(request);
  }

  /** A further replica that applies the whole log now. */
  replayOn(machine: StateMachine): StateMachine {
    for (const entry of this.log) attempt(() => replay(machine, entry, true));
    return machine;
  }
}

function replay(machine: StateMachine, entry: Entry, isFollower: boolean): Uint8Array {
  const { command, index, version } = entry;
  const context = { index, term: 1, time: 1000 * index, version };
  if (!isFollower || machine.applyUnanswered === undefined) return machine.apply(command, context);
  machine.applyUnanswered(command, context);
  return new Uint8Array(0);
}

/** Like a node: an exception rejects the command, and the replica continues. */
function attempt(apply: () => Uint8Array): () => Uint8Array {
  try {
    const result = apply();
    return () => result;
  } catch (error) {
    return () => {
      throw error;
    };
  }
}

export async function chunksOf(machine: StateMachine): Promise<Uint8Array[]> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of machine.snapshot()) chunks.push(chunk);
  return chunks;
}

export async function snapshotOf(machine: StateMachine): Promise<string> {
  return Buffer.concat(await chunksOf(machine)).toString();
}

/** Restores `to` from a snapshot of `from`, in chunks of other sizes. */
export async function copy<M extends StateMachine>(from: StateMachine, to: M): Promise<M> {
  const bytes = Buffer.concat(await chunksOf(from));
  await to.restore(pieces(bytes, 1000));
  return to;
}

async function* pieces(bytes: Uint8Array, length: number): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += length) yield bytes.slice(at, at + length);
}
