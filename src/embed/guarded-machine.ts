/** Guards a user's `StateMachine`, so that errors outside commands do not end the process. */
import type { LeaderSide, StateMachine } from '../node/index.ts';
import { callGuarded, unawaited } from '../system/index.ts';

type Guard = (name: string, call: () => unknown) => unknown;
type Method = (...parameters: unknown[]) => unknown;

/**
 * Methods of a state machine that must be synchronous. The node catches what they throw, but does
 * not await them, so a rejected promise from one must be handled here.
 */
const SYNCHRONOUS: readonly (keyof StateMachine)[] = [
  'appliedIndex',
  'applyBatch',
  'applyUnanswered',
  'entriesToCompare',
  'levelRaised',
  'readAhead',
  'snapshot',
];
/**
 * Leader-only methods whose exceptions are caught. That is safe, since they change no replicated
 * state. An uncaught exception would stop one leader after another.
 */
const LEADER_METHODS: readonly (keyof LeaderSide)[] = [
  'opening',
  'reject',
  'elected',
  'deposed',
  'due',
];

/**
 * Wraps a user's state machine for its node, so that errors outside commands do not end the
 * process.
 */
export function guardedMachine(machine: StateMachine): StateMachine {
  const view = guarded(machine, SYNCHRONOUS, (name, call) => unawaited(name, call()));
  const { leaderSide } = machine;
  if (leaderSide === undefined) return view;
  return Object.create(view, {
    leaderSide: { value: guarded(leaderSide, LEADER_METHODS, callGuarded) },
  });
}

/** Returns a proxy that binds all methods to `target`, and runs those in `names` inside `guard`. */
function guarded<T extends object>(target: T, names: readonly PropertyKey[], guard: Guard): T {
  const get = (_: object, key: string | symbol): unknown => {
    const value: unknown = Reflect.get(target, key);
    if (typeof value !== 'function') return value;
    const method = (value as Method).bind(target);
    if (!names.includes(key)) return method;
    const name = `\`${String(key)}\` of the state machine`;
    return (...parameters: unknown[]) => guard(name, () => method(...parameters));
  };
  // Proxy an empty object: if `target` is frozen, a proxy of it may not return wrapped functions.
  return new Proxy({}, { get }) as T;
}
