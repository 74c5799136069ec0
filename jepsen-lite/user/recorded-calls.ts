/** Records what a user's client calls within an `invoke`. The calls' timing is unchanged. */
import { HoldfastError } from '../../src/base/index.ts';
import type { NamedMachine } from '../../src/client/api/machines.ts';
import type { Registry } from '../../src/client/api/registry.ts';
import type { RegistryClient } from '../../src/client/registry-client.ts';
import { currentCalls, type InnerCall } from '../history/inner-calls.ts';

type Method = (...given: unknown[]) => unknown;

/** The methods that change no data. Any other counts as a write, which never accuses wrongly. */
const READS: ReadonlySet<string> = new Set([
  'get',
  'list',
  'count',
  'revision',
  'changes',
  'authors',
  'grantDates',
  'timeline',
  'query',
  'locks',
  'lockQueue',
  'leader',
  'sessions',
  'session',
  'openSession',
  'keepAlive',
  'maps',
  'fetch',
  'fetchAll',
  'details',
  'detach',
  'tables',
  'find',
  'toList',
  'verify',
  'exists',
  'op',
  'queues',
  'schedules',
]);
/** The methods whose result has further methods that call the cluster. */
const RETURN_HANDLES: ReadonlySet<string> = new Set([
  'openSession',
  'lock',
  'acquire',
  'election',
  'campaign',
  'txn',
  'if',
  'then',
  'else',
  'map',
  'rawMap',
  'table',
  'as',
  'queue',
  'work',
  'cron',
]);
/** The methods that return at once, and write later: they register a handler, and take jobs. */
const START_WORK: ReadonlySet<string> = new Set(['work', 'cron']);
/** The methods that run a function under a lock. They have had an effect once it has begun. */
const RUN_HOLDERS: ReadonlySet<string> = new Set(['withLock', 'lead']);
/** The handles whose methods each take a key, and so are not named after the handle. */
const COLLECTIONS: ReadonlySet<string> = new Set(['map', 'rawMap', 'table']);

const recordedObjects = new WeakSet<object>();
/** For each session, the calls of the `invoke` that has opened it. */
const openers = new WeakMap<object, readonly InnerCall[]>();
/** Whether a recorded method is on the stack. The methods that it delegates to are left out. */
let isInMethod = false;

/** Records the calls of a registry, and of all its parts, also those that its type lacks. */
export function recordRegistry(registry: Registry): void {
  if (recordedObjects.has(registry)) return;
  const client = registry as RegistryClient;
  const machine = client.machine.bind(client);
  client.machine = (definition) => machine(withRecordedCalls(definition));
  const { limits, access, hashTree, jobs } = client;
  for (const part of [registry, limits, access, hashTree, jobs]) recordCalls(part);
}

function withRecordedCalls<Calls>(definition: NamedMachine<Calls>): NamedMachine<Calls> {
  // Pass an invalid definition on unchanged, so that the real client throws its helpful error.
  if (typeof definition?.callsOver !== 'function') return definition;
  const { name } = definition;
  return { name, callsOver: (raw) => definition.callsOver(recordCalls(raw, name)) };
}

/**
 * Records the calls of an object's methods, and of the handles that they return. It changes the
 * object itself, since the client recognizes its sessions and locks by their identity.
 * @param subject the name of what the methods work on, unless their first argument names it
 */
export function recordCalls<T>(target: T, subject?: string): T {
  if (typeof target !== 'object' || target === null || recordedObjects.has(target)) return target;
  recordedObjects.add(target);
  for (const [name, method] of methodsOf(target)) {
    const value = (...given: unknown[]): unknown =>
      callRecorded({ target, name, method, subject }, given);
    Object.defineProperty(target, name, { value, configurable: true, writable: true });
  }
  return target;
}

function methodsOf(target: object): ReadonlyMap<string, Method> {
  const methods = new Map<string, Method>();
  let owner: object | null = target;
  for (; owner !== null && owner !== Object.prototype; owner = Reflect.getPrototypeOf(owner)) {
    for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(owner))) {
      if (typeof value !== 'function' || name === 'constructor' || methods.has(name)) continue;
      methods.set(name, value as Method);
    }
  }
  return methods;
}

interface Callee {
  readonly target: object;
  readonly name: string;
  readonly method: Method;
  readonly subject: string | undefined;
}

function callRecorded(callee: Callee, given: unknown[]): unknown {
  const { target, name, method } = callee;
  if (isInMethod) return Reflect.apply(method, target, given);
  const calls = currentCalls();
  const subject = callee.subject ?? (typeof given[0] === 'string' ? given[0] : undefined);
  const call = new RecordedCall(callee, subject, calls);
  const watched = RUN_HOLDERS.has(name) ? given.map((one) => call.watchHolder(one)) : given;
  const result = inMethod(true, () => Reflect.apply(method, target, watched));
  const onResult = (value: unknown): void => {
    if (!RETURN_HANDLES.has(name)) return;
    recordCalls(value, COLLECTIONS.has(name) ? undefined : subject);
    if (name === 'openSession' && calls !== undefined) openers.set(value as object, calls);
  };
  if (!(result instanceof Promise)) {
    onResult(result);
    if (START_WORK.has(name)) {
      calls?.push(call);
      call.succeeded(result);
    }
    return result;
  }
  if (RETURN_HANDLES.has(name)) result.then(onResult, () => undefined);
  if (calls !== undefined) {
    calls.push(call);
    result.then(call.succeeded, call.failed);
  }
  return result;
}

function inMethod<T>(value: boolean, run: () => T): T {
  const before = isInMethod;
  isInMethod = value;
  try {
    return run();
  } finally {
    isInMethod = before;
  }
}

class RecordedCall implements InnerCall {
  readonly what: string;
  outcome = 'no response';
  mayHaveEffect: boolean;
  /** How the lock was granted, once the function of `withLock` or `lead` has begun. */
  #grant: string | undefined;

  constructor({ target, name }: Callee, subject?: string, calls?: readonly InnerCall[]) {
    this.what = subject === undefined ? name : `${name} ${subject}`;
    // Closing a session of the same `invoke` only undoes what its other calls have done.
    const undoes = name === 'close' && calls !== undefined && openers.get(target) === calls;
    this.mayHaveEffect = !READS.has(name) && !undoes;
  }

  /** Returns the argument; a function is wrapped to notice when it begins. */
  watchHolder(argument: unknown): unknown {
    if (typeof argument !== 'function') return argument;
    return (held: unknown): unknown => {
      this.#grant = tokenText(held) ?? 'granted';
      this.outcome = this.#grant;
      return inMethod(false, (): unknown => argument(held));
    };
  }

  readonly succeeded = (result: unknown): void => {
    this.outcome = this.#grant ?? tokenText(result) ?? 'ok';
  };

  readonly failed = (error: unknown): void => {
    const isKnown = error instanceof HoldfastError;
    const text = isKnown ? error.code : String(error);
    if (this.#grant !== undefined) this.outcome = `${this.#grant}, then ${text}`;
    else if (isKnown && error.outcome === 'unknown') this.outcome = `${text}, outcome unknown`;
    else this.outcome = text;
    if (this.#grant === undefined && isKnown && error.outcome !== 'unknown') {
      this.mayHaveEffect = false;
    }
  };
}

function tokenText(hold: unknown): string | undefined {
  const { token } = Object(hold) as { readonly token?: unknown };
  return typeof token === 'number' ? `token ${token}` : undefined;
}
