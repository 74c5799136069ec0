/**
 * Detects calls of functions that a module captured before any patch, as in `const { now } = Date`.
 * The debugger of this thread evaluates a condition at each call, and never pauses. That discards
 * all optimized code, so it is done for a few replays only.
 */
import type { Session } from 'node:inspector';
import { SOURCES, type Source } from './sources.ts';
import { currentCall } from './watched-call.ts';

interface Target {
  readonly original: object;
  readonly sources: Source[];
  /** How many frames of a stack belong to the function itself. */
  readonly depth: number;
}

/**
 * The functions that a module could capture. Prototype methods are excluded: they are looked up at
 * each call, so the patches see them all. So is arithmetic, which a breakpoint would slow too much.
 */
const KEPT = SOURCES.filter(
  ({ owner, kind }) => kind !== 'runtime' && Object(owner).constructor?.prototype !== owner,
);
const TARGETS = targetsOf(KEPT);
/**
 * The global through which breakpoint conditions call `hit`. They use it by name, since
 * `globalThis` and `Symbol` are shadowed in Node's own modules.
 */
const HOOK = 'jepsenLiteBreakpoints';

function targetsOf(sources: readonly Source[]): readonly Target[] {
  const targets = new Map<unknown, Target>();
  for (const source of sources) {
    const outer = Reflect.get(source.owner, source.key) as object;
    // Unwrap the function: Node.js wraps some in a closure whose code all of its validators share.
    const original = (Reflect.get(outer, 'withoutStackTrace') ?? outer) as object;
    const code = Function.prototype.toString.call(original);
    const isNative = code.includes('[native code]');
    const depth = isNative ? 0 : original === outer ? 1 : 2;
    // Closures with the same code share their breakpoints.
    const identity = isNative ? original : code;
    const target = targets.get(identity) ?? { original, sources: [], depth };
    target.sources.push(source);
    targets.set(identity, target);
  }
  return [...targets.values()];
}

function hit(position: number, given: ArrayLike<unknown>): void {
  const watched = currentCall();
  if (watched === undefined) return;
  const { sources, depth } = TARGETS[position]!;
  const all = Array.from(given);
  const used = watched.unheard(() => sources.filter((one) => one.isAmbient?.(all) !== false));
  if (used[0] === undefined) return;
  const name = used.map((one) => one.name).join(' or ');
  watched.used({ kind: used[0].kind, name }, undefined, depth);
}

/**
 * Runs `work` with the breakpoints set. If no debugger is available, as under Node's permission
 * model, it runs without them.
 */
export async function withBreakpoints<T>(work: () => Promise<T>): Promise<T> {
  const session = await connect().catch(() => undefined);
  try {
    if (session !== undefined) setBreakpoints(session);
    return await work();
  } finally {
    session?.disconnect();
  }
}

async function connect(): Promise<Session> {
  const inspector = await import('node:inspector');
  const session = new inspector.Session();
  session.connect();
  return session;
}

/**
 * Sets a conditional breakpoint on each target. This is synchronous, since a session on the same
 * thread responds before `post` returns.
 */
function setBreakpoints(session: Session): void {
  const value = { targets: TARGETS, hit };
  Object.defineProperty(globalThis, HOOK, { value, configurable: true });
  session.post('Debugger.enable');
  session.post('Debugger.setSkipAllPauses', { skip: true });
  for (const [i, { depth }] of TARGETS.entries()) {
    const expression = `${HOOK}.targets[${i}].original`;
    const condition = `void ${HOOK}.hit(${i}, ${depth === 0 ? 'arguments' : '[]'})`;
    session.post('Runtime.evaluate', { expression }, (error, response) => {
      if (error !== null) return;
      const { objectId } = response.result;
      session.post('Debugger.setBreakpointOnFunctionCall', { objectId, condition });
    });
  }
}
