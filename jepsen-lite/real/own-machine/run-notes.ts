/** Collects what the processes report about their state machines, as evidence to explain a run. */
import { setTimeout as sleep } from 'node:timers/promises';
import { unreachable } from '../../../src/base/index.ts';
import type { AppliedCommand, EffectEvent } from '../../../src/index.ts';
import { knownVersion } from '../../../src/node/runtime/machine-version.ts';
import type { HandlerCall } from '../../explain/effects-twice.ts';
import type { Pair, RunEvidence } from '../../explain/explain-run.ts';
import { inOwnThreads } from '../../explain/replica-runner.ts';
import type { Restore } from '../../simulation/run-record.ts';
import type { MachineNote, NodeState } from './machine-notes.ts';
import type { MachineModule } from '../../user/machine-test.ts';

/** The maximum total size of recorded commands. Later commands are dropped. */
const MAX_BYTES = 256 * 1024 * 1024;
/** Nodes that are behind get this long to apply the same commands. */
const MAX_WAIT_MS = 5_000;
const POLL_MS = 100;

export class RunNotes {
  readonly #commands = new Map<number, AppliedCommand>();
  #bytes = 0;
  /** Nodes that restored a snapshot and applied nothing since, and when. */
  readonly #restored = new Map<string, number>();
  readonly #restores: Restore[] = [];
  readonly #versions = new Map<string, number>();
  readonly #effects: HandlerCall[] = [];
  /** Calls of handlers that have not ended, by node and effect. */
  readonly #handling = new Map<string, HandlerCall>();
  #states: Pair | undefined = undefined;

  received(node: string, note: MachineNote, atMs: number): void {
    switch (note.type) {
      case 'applied':
        this.#applied(node, note);
        break;
      case 'restored':
        this.#restored.set(node, atMs);
        break;
      case 'effect':
        this.#handled(node, note, atMs);
        break;
      default:
        unreachable(note);
    }
  }

  /** To be called when a process has ended. */
  ended(node: string): void {
    for (const [key, call] of this.#handling) if (call.node === node) this.#handling.delete(key);
  }

  #handled(node: string, { id, effect, done }: EffectEvent, atMs: number): void {
    const key = `${node} ${id}`;
    if (done === undefined) {
      const call = { node, id, effect, fromMs: atMs, isDone: false };
      this.#handling.set(key, call);
      this.#effects.push(call);
      return;
    }
    const call = this.#handling.get(key);
    if (call !== undefined) Object.assign(call, { toMs: atMs, isDone: done });
    this.#handling.delete(key);
  }

  /**
   * Records an applied command. All nodes apply the same one at an index, so only the first report
   * is kept.
   */
  #applied(node: string, { command, context }: AppliedCommand): void {
    const { index } = context;
    const atMs = this.#restored.get(node);
    if (atMs !== undefined) {
      this.#restored.delete(node);
      this.#restores.push({ node, index: index - 1, atMs });
    }
    if (this.#commands.has(index) || this.#bytes > MAX_BYTES) return;
    this.#bytes += command.length;
    this.#commands.set(index, { command, context });
  }

  /** Looks for two nodes whose states differ at one log index. */
  async inspectStates(
    nodes: readonly string[],
    stateOf: (node: string) => Promise<NodeState>,
  ): Promise<void> {
    const deadline = performance.now() + MAX_WAIT_MS;
    while (this.#states === undefined && performance.now() < deadline) {
      const asked = await Promise.allSettled(nodes.map(stateOf));
      const known = asked.flatMap((state, i) =>
        state.status === 'fulfilled' ? [{ node: nodes[i]!, ...state.value }] : [],
      );
      for (const { node, version } of known) this.#versions.set(node, version);
      this.#states = firstPair(known);
      await sleep(POLL_MS);
    }
  }

  evidence({ file, test }: MachineModule): RunEvidence {
    const commands = [...this.#commands.values()];
    return {
      run: inOwnThreads(file),
      haveOwnModules: true,
      harmless: test.harmless,
      commands: commands.toSorted((a, b) => a.context.index - b.context.index),
      earlierVersion: test.earlier && knownVersion(test.earlier.stateMachine()),
      restores: this.#restores,
      versions: this.#versions,
      states: this.#states,
      effects: this.#effects,
    };
  }
}

function firstPair(states: readonly (NodeState & { readonly node: string })[]): Pair | undefined {
  for (const [i, one] of states.entries()) {
    for (const other of states.slice(i + 1)) {
      const [left, right] = [one.snapshot, other.snapshot];
      if (one.position !== other.position || left === undefined || right === undefined) continue;
      if (Buffer.compare(left, right) === 0) continue;
      return { nodes: [one.node, other.node], bytes: [left, right] };
    }
  }
  return undefined;
}
