/**
 * The user-defined state machine of the recorded logs. Its commands are lists of steps, so a log
 * holds everything that the machine does. Add new kinds of steps, but never change one or the
 * initial state: the recorded results depend on them.
 */
import type { CommandContext, StateMachineDefinition } from '../../src/machine/index.ts';
import type { Build } from './builds.ts';

/** A name in `STEPS`, or a method such as `map.set` or `context.after`, with its arguments. */
export type Step = readonly [name: string, ...parameters: unknown[]];

/** The names of the hosted machines. From level 4 on, `MIGRATING` has migrations. */
export const MACHINE = 'main';
export const MIGRATING = 'other';
/** A third hosted machine from level 4 on, whose commands have the JSON codec. */
export const CODED = 'coded';

/** Values that a command cannot carry, since JSON would lose or alter them. */
const UNUSUAL: Readonly<Record<string, () => unknown>> = {
  undefined: () => undefined,
  notANumber: () => ({ a: Number.NaN }),
  negativeZero: () => [-0],
  function: () => [() => 1],
  date: () => new Date(0),
  map: () => ({ a: new Map() }),
  absentProperty: () => ({ a: undefined, b: 1 }),
  noPrototype: () => Object.assign(Object.create(null) as object, { a: 1 }),
};
export const UNUSUAL_NAMES: readonly string[] = Object.keys(UNUSUAL);

type Context = CommandContext<unknown, readonly Step[], unknown>;
type Definition = StateMachineDefinition<readonly Step[], unknown, undefined, undefined, unknown>;

interface State {
  value: unknown;
  readonly map: { set(key: string, value: unknown): void };
  readonly sorted?: object;
}

type Action = (state: State, context: Context, ...parameters: never[]) => unknown;

const RECORD_FIELDS = ['version', 'createRevision', 'modRevision', 'session', 'expiresAt', 'ttlMs'];

const STEPS: Readonly<Record<string, Action>> = {
  assign: (state, _context, value: unknown) => void (state.value = value),
  return: (_state, _context, value: unknown) => value,
  ignore: () => undefined,
  internal: () => undefined,
  throw(_state, _context, message: string) {
    throw new Error(message);
  },
  throwIfBroken({ value }) {
    if (value === 'broken') throw new Error('the machine is broken');
  },
  position: (_state, { index, term, time, version }) => [index, term, time, version],
  origin: (_state, { date, caller }) => [date, caller],
  /** Stores the context, since the result of a timer's command is discarded. */
  trace: ({ map }, { index, time }) => map.set(`at ${index}`, time),
  traceOrigin: ({ map }, { index, date, caller }) => map.set(`at ${index}`, [date, caller]),
  random: (_state, { random }) => [random(), random.uuid()],
  text: (_state, { keys }, key: string) => keys.get(key)?.text(),
  json: (_state, { keys }, key: string) => typeof keys.get(key)?.json(),
  record(_state, { keys }, key: string) {
    const record = keys.get(key);
    return (
      record && [record.text(), RECORD_FIELDS.map((name) => Reflect.get(record, name) ?? null)]
    );
  },
  /** Runs a step that returns an iterator, and collects its items. */
  list: (state, context, ...step: Step) =>
    Array.from(run(state, context, step) as Iterable<unknown>),
  /** Runs a step with a value of `UNUSUAL` as its last argument. */
  unusual: (state, context, name: string, ...step: Step) =>
    run(state, context, [...step, UNUSUAL[name]!()]),
  throwTypeError(_state, _context, message: string) {
    throw new TypeError(message);
  },
};

function run(state: State, context: Context, [name, ...parameters]: Step): unknown {
  const action = STEPS[name];
  if (action !== undefined) return action(state, context, ...(parameters as never[]));
  const [owner = '', method = ''] = name.split('.');
  const owners = { map: state.map, sorted: state.sorted, context, keys: context.keys };
  const target = Reflect.get(owners, owner) as object;
  return Reflect.apply(Reflect.get(target, method) as () => unknown, target, parameters);
}

/** Defines the machine with the options that the first release of `level` has. */
export function scriptedMachine(build: Build, level: number, name: string): Definition {
  const migrate = {
    2: (state: State) => state.map.set('migrated', state.value),
    3: (state: State) => STEPS['throwIfBroken']!(state, undefined as never),
  };
  const options = {
    version: 3,
    state: (): State => ({
      value: 0,
      map: new build.StateMap<string, unknown>(),
      ...(level >= 3 && { sorted: new build.SortedMap() }),
    }),
    apply: (state: State, steps: readonly Step[], context: Context) =>
      steps.map((step) => run(state, context, step) ?? null),
    ...(level >= 3 && { name, writes: ['m/'] }),
    ...(level >= 4 && { internal: (steps: readonly Step[]) => steps[0]?.[0] === 'internal' }),
    ...(level >= 4 && name === MIGRATING && { migrate }),
    ...(name === CODED && { codec: build.codecs.json }),
  };
  return build.defineStateMachine(options as never);
}
