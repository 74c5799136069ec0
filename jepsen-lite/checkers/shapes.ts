/**
 * The expected `value` and `output` of each operation, for each model. A file is validated against
 * them first: a checker skips operations that it does not understand, and would seem to have
 * checked them. Operations that a model ignores have no shape, and additional fields are kept.
 */
import { isLargeInteger, largeText } from '../history/large-numbers.ts';
import type { Operation } from '../history/operation.ts';
import {
  among,
  beginning,
  both,
  either,
  fields,
  is,
  list,
  nullable,
  nullish,
  optional,
  record,
  type Shape,
} from './shape.ts';
import { ACCESS_NAMES } from './transactions/transaction.ts';
import { fieldOf } from './values.ts';

interface Fields {
  /** The shape of `value`, checked whatever the operation's outcome. */
  readonly value?: Shape;
  /** The shape of `output`, checked only for `ok` operations. */
  readonly output?: Shape;
  readonly key?: Shape;
  readonly revision?: Shape;
}
type Shapes = Readonly<Record<string, Fields>>;

const isNumber = (rule: string): Shape => is(rule, Number.isFinite);
const atLeast = (least: number, rule: string): Shape => is(rule, (value) => Number(value) >= least);
const given = is('is any value', (value) => value !== undefined);
const number = isNumber('is a number');
const revision = is('is a whole number', Number.isSafeInteger);
const whole = both(revision, atLeast(0, 'is not below 0'));
const count = both(revision, atLeast(1, 'is at least 1'));
const text = is('is text', (value) => typeof value === 'string');
const name = either('is a name or a number', text, number);
const flag = is('is true or false', (value) => typeof value === 'boolean');
const key = text;
/** An output that says whether the call succeeded. Only some histories record it. */
const outcome = either('is true, false or null', nullish(flag));
const elements = nullable(is('is a list of all elements', Array.isArray));

function maybe(shapes: Readonly<Record<string, Shape>>): Shape {
  return nullish(fields(shapes));
}

const write: Fields = { value: given };
const swap: Fields = {
  value: is('is a pair: [from, to]', (value) => Array.isArray(value) && value.length === 2),
  output: outcome,
};
const increment: Fields = {
  value: nullish(isNumber('is the number it goes up by')),
  output: nullish(isNumber('is the sum, a number')),
};
/** No constraints: for operations that a model accepts in any shape. */
const free: Fields = {};
const registers: Shapes = {
  put: write,
  write,
  cas: swap,
  increment,
  get: free,
  read: free,
  delete: free,
  append: free,
};

const BALANCES = 'is an object: { name: balance }';
const [byName, byNumber] = [record(number, BALANCES), list(number, BALANCES)];
/** Some of Jepsen's tests number the accounts, and read them as a list. */
const anyBalances: Shape = (value) => (Array.isArray(value) ? byNumber : byName)(value);
const balances = both(
  anyBalances,
  is('adds up to less than 2^53', (value) => {
    const sum = Object.values(value as number[]).reduce((all, one) => all + Math.abs(one), 0);
    return sum <= Number.MAX_SAFE_INTEGER;
  }),
);
const bank: Shapes = {
  accounts: { value: balances },
  transfer: {
    value: fields(
      { from: name, to: name, amount: both(number, atLeast(0, 'is not below 0')) },
      'is an object: { from, to, amount }',
    ),
    output: outcome,
  },
  read: { output: balances },
};

const holder = maybe({ session: optional(name) });
const token = either(
  'is the token, a number; without tokens true, false or null',
  number,
  nullable(flag),
  fields({ token: number }),
);
const grant: Fields = {
  value: maybe({
    session: optional(name),
    mode: optional(
      among(['exclusive', 'shared', 'semaphore'], 'is exclusive, shared or semaphore'),
    ),
    permits: optional(count),
    limit: optional(count),
  }),
  output: optional(token),
};
const held: Fields = { value: holder };
const abandoned: Fields = { value: fields({ session: name, ttlMs: number }) };
const holds: Shapes = {
  lock: grant,
  acquire: grant,
  unlock: held,
  release: held,
  holding: held,
  lost: held,
};
const lives: Shapes = { 'open-session': free, 'keep-alive': free, healed: free };
const locks: Shapes = {
  ...holds,
  ...lives,
  'close-session': held,
  abandoned,
  queue: {
    output: list(
      fields({ session: name, token: number, held: flag }, 'is { session, token, held }'),
      'is a list of places',
    ),
  },
};

const accepted = either(
  'is true or false: whether the resource took it',
  flag,
  fields({ accepted: flag }),
);
const fenced: Fields = { value: fields({ token: number }), output: accepted };
const fence: Shapes = { 'guarded-read': fenced, 'guarded-write': fenced };
const counter: Shapes = {
  'guarded-read': free,
  'guarded-write': { value: fields({ from: number, to: number }), output: accepted },
};

const election: Shapes = {
  ...lives,
  campaign: { value: maybe({ session: optional(name) }), output: optional(token) },
  proclaim: { value: fields({ value: given }, 'is an object: { value }') },
  resign: held,
  holding: held,
  lost: held,
  'close-session': held,
  leader: { output: nullable(fields({ token: number }, 'is { token, value }, or null')) },
  observed: {
    value: fields({ observer: name }),
    output: fields({ type: text, token: optional(number) }, 'is an object: { type, token, value }'),
  },
};

const eventType = among(['put', 'delete'], 'is put or delete');
const watched = fields({ watch: name });
const watch: Shapes = {
  ...registers,
  expires: free,
  store: free,
  txn: {
    value: maybe({ put: optional(record(given, 'is an object: { key: value }')) }),
  },
  watch: {
    value: fields({
      watch: name,
      from: optional(whole),
      prefix: optional(text),
      key: optional(text),
      events: optional(eventType),
    }),
  },
  'watch-started': { value: watched, revision },
  event: {
    value: watched,
    key,
    revision,
    output: fields({
      type: eventType,
      previous: nullish(fields({ revision: whole }, 'is { value, revision }, or null')),
      last: optional(flag),
    }),
  },
  progress: { value: watched, revision },
  'watch-ended': {
    value: watched,
    output: maybe({ code: text, resumeFrom: optional(whole) }),
  },
};

const edge = among(['link', 'forward_link', 'backward_link', 'monitor']);
const ofSession: Fields = { value: fields({ session: number }) };
const numbered: Fields = { value: fields({ connection: number }) };
const sessions: Shapes = {
  healed: free,
  'open-session': {
    value: fields({ ttlMs: number, trapExits: optional(flag) }),
    output: isNumber('is the id, a number'),
  },
  'keep-alive': ofSession,
  'close-session': ofSession,
  exit: ofSession,
  'session-gone': ofSession,
  abandoned,
  sessions: {
    output: list(either('is an id', number, fields({ id: number })), 'is a list of ids'),
  },
  ephemeral: { output: nullable(fields({ session: number }, 'is { session }, or null')) },
  store: {
    value: fields({ table: text, type: optional(edge), peer: optional(number) }),
    output: fields({ stored: flag, connection: optional(number) }),
  },
  connect: {
    value: fields({ table: text, type: edge, peer: number }),
    output: isNumber('is the connection, a number'),
  },
  disconnect: numbered,
  notice: numbered,
  entries: { value: fields({ table: text }), output: list(text, 'is a list of keys') },
  drained: { value: fields({ sessions: list(number, 'is a list of ids') }) },
};

const ofReplica: Fields = { value: fields({ replica: name }), revision };
const map: Shapes = {
  ...registers,
  remove: free,
  txn: watch['txn']!,
  event: watch['event']!,
  view: {
    ...ofReplica,
    output: record(
      fields({ revision: whole }, 'is { value, revision }'),
      'is an object: { key: { value, revision } }',
    ),
  },
  wrote: { ...ofReplica, key },
};

const steps = list(
  beginning([among(ACCESS_NAMES), name], 'is [what, key, value]'),
  'is a list of [what, key, value]',
);
const transactions: Shapes = { txn: { value: steps, output: nullish(steps) } };

const ANY: Shapes = {};
const SHAPES: Readonly<Record<string, Shapes>> = {
  register: {
    ...registers,
    get: { output: given },
    read: { output: given },
    append: { value: text },
  },
  set: { add: { value: given, output: outcome }, read: { output: elements } },
  append: { append: write, read: { output: elements } },
  bank,
  lock: locks,
  'read-write-lock': locks,
  semaphore: locks,
  mutex: holds,
  fence,
  'guarded-counter': counter,
  election,
  watch,
  sessions,
  map,
  revisions: ANY,
  'exactly-once': { ...registers, remove: free, event: watch['event']! },
  transactions,
};

/** The models that know operations of this name. */
export function modelsWith(f: string): readonly string[] {
  return Object.keys(SHAPES).filter((model) => Object.hasOwn(SHAPES[model]!, f));
}

/** Operations of one name that a model skipped because it does not know them. */
export interface Skipped {
  readonly f: string;
  readonly count: number;
  /** The index of the first such operation in the history. */
  readonly first: number;
}

export function skippedBy(model: string, history: readonly Operation[]): readonly Skipped[] {
  const shapes = SHAPES[model] ?? ANY;
  if (shapes === ANY) return [];
  const found = new Map<string, Skipped>();
  for (const [i, { f }] of history.entries()) {
    if (Object.hasOwn(shapes, f)) continue;
    const before = found.get(f) ?? { f, count: 0, first: i };
    found.set(f, { ...before, count: before.count + 1 });
  }
  return [...found.values()];
}

/** At most this many characters of a rejected value are shown. */
const MAX_SHOWN = 60;

/** The first rule of the model that the operation breaks; undefined if it breaks none. */
export function shapeFault(model: string, operation: Operation): string | undefined {
  const { f, type } = operation;
  const shapes = SHAPES[model] ?? ANY;
  const shape = Object.hasOwn(shapes, f) ? shapes[f]! : {};
  for (const field of ['key', 'value', 'output', 'revision'] as const) {
    if (field === 'output' && type !== 'ok') continue;
    const mismatch = shape[field]?.(operation[field]);
    if (mismatch === undefined) continue;
    const path = [field, ...mismatch.path];
    const found = path.reduce<unknown>((at, step) => fieldOf(at, String(step)), operation);
    return `${f}: ${path.join('.')} ${mismatch.rule}${insteadText(found)} (model ${model})`;
  }
  return undefined;
}

function insteadText(found: unknown): string {
  if (found === undefined) return ', and is missing';
  return isLargeInteger(found) ? largeText(found) : `, not ${short(found)}`;
}

function short(value: unknown): string {
  const json = JSON.stringify(value);
  return json.length <= MAX_SHOWN ? json : `${json.slice(0, MAX_SHOWN)} ...`;
}
