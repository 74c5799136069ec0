/**
 * Replaces this thread's ambient inputs (see `sources.ts`) by proxies that report each use to the
 * current `WatchedCall`, if there is one. For all other code they behave like the originals.
 */
import { syncBuiltinESMExports } from 'node:module';
import { format } from 'node:util';
import { GETTERS, PROCESS_VALUES, SOURCES, type Source } from './sources.ts';
import { currentCall, stopTracking } from './watched-call.ts';

type Undo = () => void;
type During = <T>(work: () => Promise<T>) => Promise<T>;
type Callable = (...given: unknown[]) => unknown;

const CONSOLE_METHODS = ['log', 'info', 'warn', 'error', 'debug', 'trace'];

const isDate = ({ key }: Source): boolean => key === 'Date';

/** While this is set, modules that import a number by name get a proxy object instead. */
let givesStandIns = false;

/**
 * Installs the proxies for the duration of the work. A module that is loaded meanwhile and keeps
 * one, as in `const { env } = process`, stays watched.
 */
export const whilePatched: During = shared(() => [
  stopTracking,
  ...SOURCES.filter((source) => !isDate(source)).map(patchFunction),
  ...PROCESS_VALUES.map(patchValue),
  patchEnvironment(),
  ...GETTERS.map(patchGetter),
  ...CONSOLE_METHODS.map((key) => patchOutput(console, key)),
  ...[process.stdout, process.stderr].map((stream) => patchOutput(stream, 'write')),
]);

/**
 * Installs the proxy for `Date`. It is separate from `whilePatched` because no module may capture
 * it while loading: serializers compare `Date` with a value's constructor.
 */
export const whileDateIsPatched: During = shared(() => SOURCES.filter(isDate).map(patchFunction));

/**
 * Reference-counts a set of patches. Replicas of several runs may be active at once, so the last
 * one to finish undoes them.
 */
function shared(patch: () => readonly Undo[]): During {
  let users = 0;
  let undos: readonly Undo[] = [];
  return async (work) => {
    if (users++ === 0) {
      undos = patch();
      syncBuiltinESMExports();
    }
    try {
      return await work();
    } finally {
      if (--users === 0) {
        for (const undo of undos.toReversed()) undo();
        syncBuiltinESMExports();
      }
    }
  };
}

/**
 * Makes named imports of numbers, such as `import { pid } from 'node:process'`, report their uses
 * until the patches end.
 */
export function watchImportedNumbers(): void {
  givesStandIns = true;
  syncBuiltinESMExports();
  givesStandIns = false;
}

function replace(owner: object, key: string, descriptor: PropertyDescriptor): Undo {
  const before = Object.getOwnPropertyDescriptor(owner, key);
  if (before?.configurable === false) return () => undefined;
  Object.defineProperty(owner, key, { ...descriptor, configurable: true });
  return () => {
    // A module that was loaded meanwhile may have put its own function there.
    if (Object.getOwnPropertyDescriptor(owner, key)?.value !== descriptor.value) return;
    if (before === undefined) Reflect.deleteProperty(owner, key);
    else Object.defineProperty(owner, key, before);
  };
}

function patchFunction(source: Source): Undo {
  const original = Reflect.get(source.owner, source.key) as Callable;
  const value = new Proxy(original, {
    apply: (target, self, given) => call(source, given, (all) => Reflect.apply(target, self, all)),
    construct: (target, given, kind) =>
      call(source, given, (all) => Reflect.construct(target, all, kind)) as object,
  });
  return replace(source.owner, source.key, { value, writable: true });
}

function patchGetter(source: Source): Undo {
  const own = Object.getOwnPropertyDescriptor(source.owner, source.key)!;
  return replace(source.owner, source.key, {
    get(): Callable {
      const bound = own.get!.call(this) as Callable;
      return (...given) => call(source, given, (all) => bound(...all));
    },
  });
}

function call(
  source: Source,
  given: readonly unknown[],
  real: (given: readonly unknown[]) => unknown,
): unknown {
  const watched = currentCall();
  if (watched === undefined) return real(given);
  if (source.isAmbient?.(given) === false) {
    const value = real(given);
    return source.usesIcu ? watched.used({ kind: 'runtime', name: source.name }, value) : value;
  }
  const fake = watched.isFaked ? source.fake : undefined;
  const value = watched.unheard(() => (fake ? fake(watched, real, given) : real(given)));
  return watched.used(source, value);
}

function read(name: string, value: unknown, depth?: 'anywhere'): unknown {
  const watched = currentCall();
  if (watched === undefined) return value;
  return watched.used({ kind: 'environment', name: `process.${name}` }, value, depth);
}

function patchValue(key: string): Undo {
  let value: unknown = Reflect.get(process, key);
  const before = value;
  const undo = replace(process, key, {
    get: () =>
      givesStandIns && typeof value === 'number' ? standIn(key, value) : read(key, value),
    set: (other) => (value = other),
  });
  return () => {
    undo();
    if (value !== before) Reflect.set(process, key, value);
  };
}

/**
 * Returns a proxy object in place of a number. An imported name cannot have a getter, but the proxy
 * detects when it is converted or stored.
 */
function standIn(key: string, value: number): object {
  return new Proxy(
    {},
    {
      get: (_target, property) => {
        const seen = read(key, value, 'anywhere');
        if (property === Symbol.toPrimitive || property === 'toJSON') return () => seen;
        const found: unknown = Reflect.get(Object(seen), property);
        return typeof found === 'function' ? found.bind(seen) : found;
      },
      getPrototypeOf: () => {
        read(key, value, 'anywhere');
        return Number.prototype;
      },
    },
  );
}

/**
 * Patches `process.env` and its prototype. The prototype detects reads of unset variables, even
 * through a captured reference.
 */
function patchEnvironment(): Undo {
  const { env } = process;
  const prototype = Object.getPrototypeOf(env) as object;
  const get = (target: object, key: string | symbol): unknown => {
    const watched = currentCall();
    const find = (): unknown => Reflect.get(target, key);
    if (watched === undefined || typeof key === 'symbol' || key in prototype) return find();
    return read(`env.${key}`, watched.unheard(find));
  };
  const value = new Proxy(env, {
    get,
    has: (target, key) => get(target, key) !== undefined,
    ownKeys: (target) => read('env', Reflect.ownKeys(target)) as (string | symbol)[],
    getOwnPropertyDescriptor: (target, key) => {
      get(target, key);
      return Reflect.getOwnPropertyDescriptor(target, key);
    },
    set: (target, key, given) => Reflect.set(target, key, given),
  });
  Object.setPrototypeOf(env, new Proxy(prototype, { get }));
  const undo = replace(process, 'env', { value, writable: true });
  return () => {
    undo();
    Object.setPrototypeOf(env, prototype);
  };
}

function patchOutput(owner: object, key: string): Undo {
  const value = new Proxy(Reflect.get(owner, key) as Callable, {
    apply: (target, self, given: unknown[]) => {
      const watched = currentCall();
      if (watched === undefined) return Reflect.apply(target, self, given);
      watched.logged(watched.unheard(() => format(...given)));
      if (!watched.isMuted) return watched.unheard(() => Reflect.apply(target, self, given));
      const done = given.at(-1);
      if (key === 'write' && typeof done === 'function') process.nextTick(done);
      return true;
    },
  });
  return replace(owner, key, { value, writable: true });
}
