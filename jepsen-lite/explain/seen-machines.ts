/** The state machines of the nodes of a simulated cluster, compared when its run is over. */
import type { AppliedCommand, StateMachine } from '../../src/node/index.ts';
import type { Pair, RunEvidence } from './explain-run.ts';
import { snapshotOf } from './replica.ts';

interface SeenResult {
  readonly node: string;
  readonly bytes: Uint8Array;
}

export class SeenMachines {
  /** For each node, the state machine of its latest start. */
  readonly #machines = new Map<string, StateMachine>();
  /** For each log index, the first result that any node produced. */
  readonly #results = new Map<number, SeenResult>();
  /** The first command with two different results. */
  differing: RunEvidence['results'];

  /** @param node undefined for a machine that belongs to no node */
  started(node: string | undefined, machine: StateMachine): void {
    if (node !== undefined) this.#machines.set(node, machine);
  }

  get versions(): ReadonlyMap<string, number> {
    return new Map([...this.#machines].map(([node, { version = 1 }]) => [node, version]));
  }

  onResult(node: string, index: number, result: Uint8Array): void {
    const known = this.#results.get(index);
    if (known === undefined) {
      this.#results.set(index, { node, bytes: Uint8Array.from(result) });
    } else if (this.differing === undefined && Buffer.compare(known.bytes, result) !== 0) {
      const bytes = [known.bytes, Uint8Array.from(result)] as const;
      this.differing = { index, nodes: [known.node, node], bytes };
    }
  }

  /**
   * Looks for a node whose state differs from that of `node`. Machines that are behind apply the
   * commands that they lack, so the machines must no longer be in use.
   */
  async unlike(
    node: string,
    commands: readonly AppliedCommand[],
    positions: ReadonlyMap<string, number>,
  ): Promise<Pair | undefined> {
    const stateOf = async (id: string): Promise<Uint8Array> => {
      const machine = this.#machines.get(id)!;
      const position = positions.get(id)!;
      for (const { command, context } of commands) {
        if (context.index > position) applyAnyway(machine, { command: command.slice(), context });
      }
      return await snapshotOf(machine);
    };
    if (!this.#machines.has(node) || !positions.has(node)) return undefined;
    const own = await stateOf(node);
    for (const other of this.#machines.keys()) {
      if (other === node || !positions.has(other)) continue;
      const bytes = await stateOf(other);
      if (Buffer.compare(own, bytes) !== 0) return { nodes: [node, other], bytes: [own, bytes] };
    }
    return undefined;
  }
}

function applyAnyway(machine: StateMachine, { command, context }: AppliedCommand): void {
  try {
    machine.apply(command, context);
  } catch {
    // A rejected command changes nothing.
  }
}
