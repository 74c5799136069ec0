import { HoldfastError, optionNames, checkKnownOptions } from '../base/index.ts';
import { encodePrefix } from '../client/values/records.ts';
import type { StateMachine } from '../node/index.ts';
import type { NamedMachine } from '../client/index.ts';
import type { LocalDefinition } from '../embed/index.ts';
import { DefinedHostedMachine } from './hosted-machine.ts';
import { DefinedMachine } from './machine.ts';
import { NodeMachineCalls, type NodeMachine } from './node-machine.ts';
import type { StateMachineOptions } from './options.ts';
import { MachineCalls, type TypedMachine } from './typed-machine.ts';
import { NodeCalls, type MachineHost, type TypedNode } from './typed-node.ts';

/** A state machine with typed commands, made by `defineStateMachine`. */
export interface StateMachineDefinition<I, R, Q, A, E, V = never>
  extends
    NamedMachine<TypedMachine<I, R, Q, A, V, E>>,
    LocalDefinition<NodeMachine<I, R, Q, A, E, V>> {
  /**
   * Returns a new instance for the option `stateMachine`, which replaces the registry. Create one
   * for every start of every node. With the option `machines`, call neither `create` nor `use`.
   */
  readonly create: () => StateMachine;
  /**
   * Returns the typed API of a node that was started with this definition as its `stateMachine`.
   */
  readonly use: (node: MachineHost) => TypedNode<I, R, Q, A, E>;
  /** Internal: a node calls it to instantiate each of its `machines`. */
  readonly guest: () => unknown;
}

/** Valid machine names. They are restricted because they become part of keys and of text lists. */
const NAME = /^[A-Za-z0-9][\w.-]{0,63}$/;
const NAMES = optionNames<
  StateMachineOptions<object, unknown, unknown, unknown, unknown, unknown, unknown, unknown>
>({
  name: true,
  version: true,
  needs: true,
  migrate: true,
  internal: true,
  command: true,
  codec: true,
  effect: true,
  event: true,
  writes: true,
  state: true,
  apply: true,
  query: true,
});

/**
 * Defines a state machine by its initial state and a function that changes the state. Encoding and
 * snapshots are provided.
 *
 * @throws HoldfastError `invalid-argument` for invalid options
 * @example
 * const counters = defineStateMachine({
 *   name: 'counters',
 *   state: () => ({ counts: new StateMap<string, number>() }),
 *   apply(state, { name, by }: { name: string; by: number }) {
 *     const count = (state.counts.get(name) ?? 0) + by;
 *     state.counts.set(name, count);
 *     return count;
 *   },
 * });
 * const node = await Holdfast.start({ id, listen, store, machines: { counters } });
 * const { result } = await node.machine(counters).propose({ name: 'visits', by: 1 });
 */
export function defineStateMachine<
  S extends object,
  C,
  R,
  Q = undefined,
  A = undefined,
  E = never,
  I = C,
  V = never,
>(options: StateMachineOptions<S, I, C, R, Q, A, E, V>): StateMachineDefinition<I, R, Q, A, E, V> {
  checkKnownOptions('defineStateMachine', options, NAMES);
  const { name, version = 1, state, apply, command, needs, writes = [] } = options;
  if (typeof state !== 'function' || typeof apply !== 'function') {
    throw invalidDefinition(
      'a state machine needs the functions state and apply, such as `state: () => ({ count: 0 })`',
    );
  }
  if (command !== undefined && typeof command['~standard']?.validate !== 'function') {
    throw invalidDefinition('command takes a schema, such as one of zod 4, or `ofType()`');
  }
  if (!Number.isSafeInteger(version) || version < 1) {
    throw invalidDefinition(`version ${version}: it must be a whole number from 1`);
  }
  if (needs !== undefined && typeof needs !== 'function') {
    const rule = 'needs must be a function that returns the version that a command needs';
    throw invalidDefinition(rule);
  }
  if (options.internal !== undefined && typeof options.internal !== 'function') {
    const rule =
      'internal must be a function that returns true for commands that clients may not send';
    throw invalidDefinition(rule);
  }
  checkMigrations(options.migrate, version);
  if (!Array.isArray(writes)) {
    throw invalidDefinition('writes must be a list of the key prefixes that `apply` may write');
  }
  writes.forEach((prefix) => encodePrefix(prefix));
  if (name !== undefined && !(typeof name === 'string' && NAME.test(name))) {
    const rule =
      'it must have 1 to 64 letters, digits, "-", "_" and ".", and begin with a letter or digit';
    throw invalidDefinition(`name ${JSON.stringify(name)}: ${rule}`);
  }
  return {
    name,
    guest: () => new DefinedHostedMachine(options),
    callsOver: (machine) => new MachineCalls(options, machine),
    callsOn: (machine, local) => new NodeMachineCalls(options, machine, local),
    create: () => new DefinedMachine(options),
    use: (node) => {
      if (typeof node?.propose === 'function') return new NodeCalls(options, node);
      const remedy = 'for one in `machines` of Holdfast.start, call `node.machine(definition)`';
      const text = `\`use\` needs a node with this definition as \`stateMachine\`: ${remedy}`;
      throw new HoldfastError('invalid-argument', text);
    },
  };
}

function checkMigrations(migrate: object | undefined, version: number): void {
  if (migrate === undefined) return;
  const isStep = ([to, step]: [string, unknown]): boolean =>
    /^[1-9]\d*$/.test(to) && Number(to) >= 2 && Number(to) <= version && typeof step === 'function';
  if (typeof migrate === 'object' && migrate !== null && Object.entries(migrate).every(isStep))
    return;
  const rule = `it must map versions to functions, from 2 to \`version\`, which is ${version}`;
  throw invalidDefinition(`migrate: ${rule}, such as { 2: (state) => {...} }`);
}

function invalidDefinition(rule: string): HoldfastError {
  return new HoldfastError('invalid-argument', `defineStateMachine: ${rule}`);
}
