/** Records, in a node's process, what its state machine and its effect handler do. */
import { subscribe } from 'node:diagnostics_channel';
import type { AppliedCommand, EffectEvent, StateMachine } from '../../../src/index.ts';
import { knownVersion } from '../../../src/node/runtime/machine-version.ts';
import { snapshotOf } from '../../explain/replica.ts';

export type MachineNote =
  | ({ readonly type: 'applied' } & AppliedCommand)
  /** The state was replaced by a snapshot. */
  | { readonly type: 'restored' }
  /** A call of the handler of effects begins or ends; see `EffectEvent`. */
  | ({ readonly type: 'effect' } & EffectEvent);

/** The state of a node at one moment. */
export interface NodeState {
  /** The log index that the node has applied. */
  readonly position: number;
  /** The newest version of the state machine that the node's code supports. */
  readonly version: number;
  /** A snapshot of the state; absent if it is too large to send. */
  readonly snapshot?: Uint8Array;
}

const MAX_BYTES = 64 * 1024 * 1024;

export class NotedMachine {
  readonly #machine: StateMachine;
  readonly #send: (note: MachineNote) => void;

  /**
   * Patches the machine's methods in place rather than wrapping it, because `use(node)` of a
   * defined machine must find the same object in the node.
   */
  constructor(machine: StateMachine, send: (note: MachineNote) => void) {
    this.#machine = machine;
    this.#send = send;
    this.#before('apply', (command, context) => this.#applied({ command, context }));
    this.#before('applyUnanswered', (command, context) => this.#applied({ command, context }));
    this.#before('applyInSteps', (command, context) => this.#applied({ command, context }));
    this.#before('applyBatch', (commands) => {
      for (const one of commands) this.#applied(one);
    });
    this.#before('restore', () => this.#send({ type: 'restored' }));
    const sendEffect = (event: unknown): void =>
      send({ type: 'effect', ...(event as EffectEvent) });
    for (const name of ['holdfast:effect:start', 'holdfast:effect:end'])
      subscribe(name, sendEffect);
  }

  async stateAt(position: number): Promise<NodeState> {
    const known = { position, version: knownVersion(this.#machine) };
    if ((this.#machine.snapshotBytes ?? 0) > MAX_BYTES) return known;
    const snapshot = await snapshotOf(this.#machine);
    return snapshot.length > MAX_BYTES ? known : { ...known, snapshot };
  }

  #applied({ command, context }: AppliedCommand): void {
    this.#send({ type: 'applied', command, context });
  }

  #before<K extends 'apply' | 'applyUnanswered' | 'applyInSteps' | 'applyBatch' | 'restore'>(
    name: K,
    note: (...given: Parameters<NonNullable<StateMachine[K]>>) => void,
  ): void {
    const machine = this.#machine;
    const method = machine[name] as ((...given: unknown[]) => unknown) | undefined;
    if (method === undefined) return;
    const value = (...given: unknown[]): unknown => {
      note(...(given as Parameters<NonNullable<StateMachine[K]>>));
      return Reflect.apply(method, machine, given);
    };
    Object.defineProperty(machine, name, { value, configurable: true, writable: true });
  }
}
