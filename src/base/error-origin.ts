/** Distinguishes errors that JavaScript or Node.js created from equal ones that a program built. */

declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object, imports: object) => { exports: { run(): void } };
};

const ERROR_TAGS: ReadonlySet<string> = new Set(['[object Error]', '[object DOMException]']);
/** Matches the message of a stack overflow. Bun ends it with a period. */
const STACK_OVERFLOW = /^Maximum call stack size exceeded\.?$/;
const FRAME = /\n +at (.*)/;
/**
 * Matches the line and column at the end of a stack frame. Frames of built-in functions have none,
 * and those of Node.js are in `node:` modules.
 */
const POSITION = /:\d+:\d+\)?$/;
const NODE_MODULE = /(?:^|[ (])node:[\w/]+:\d+:\d+\)?$/;

/**
 * Whether JavaScript or Node.js created this error. Returns false only with proof that the program
 * built it. An error without a stack trace counts as the platform's: a replica that stops by
 * mistake loses nothing, while one that continues by mistake diverges from the others.
 */
export function isMadeByPlatform(value: object): boolean {
  if (!ERROR_TAGS.has(Object.prototype.toString.call(value))) return false;
  // An enumerable `message` was assigned by the program: constructors make it non-enumerable.
  if (Object.prototype.propertyIsEnumerable.call(value, 'message')) return false;
  const { stack, message } = value as { stack?: unknown; message?: unknown };
  if (typeof stack !== 'string' || typeof message !== 'string') return true;
  // Search for frames only after the message, whose own lines may look like frames.
  const at = stack.indexOf(message);
  const frame = FRAME.exec(at === -1 ? stack : stack.slice(at + message.length))?.[1];
  // A `stack` with neither the message nor frames was assigned by the program.
  if (frame === undefined) return at !== -1;
  if (!POSITION.test(frame) || NODE_MODULE.test(frame)) return true;
  return STACK_OVERFLOW.test(message) && mayBeStackOverflow(value);
}

/**
 * Whether the error may be a real stack overflow. Its trace has the program's own frame on top,
 * like that of `new RangeError(text)`. But V8 marks it with a private symbol, whose only visible
 * effect is that WebAssembly cannot catch the error.
 */
function mayBeStackOverflow(error: object): boolean {
  // Probe once whether this engine marks overflows. If not, any such error may be a real one.
  marksOverflows ??= !isCaughtByWebAssembly(overflow());
  return !marksOverflows || !isCaughtByWebAssembly(error);
}

let marksOverflows: boolean | undefined;

/** Returns the error of a real stack overflow. */
function overflow(): unknown {
  try {
    return overflow();
  } catch (error) {
    return error;
  }
}

/**
 * A WebAssembly module whose export `run` calls an imported function inside `catch_all`:
 * `(module (import "m" "f" (func)) (func (export "run") try call 0 catch_all end))`
 */
const CATCH_ALL = Uint8Array.from([
  0, 97, 115, 109, 1, 0, 0, 0, 1, 4, 1, 96, 0, 0, 2, 7, 1, 1, 109, 1, 102, 0, 0, 3, 2, 1, 0, 7, 7,
  1, 3, 114, 117, 110, 0, 1, 10, 10, 1, 8, 0, 6, 64, 16, 0, 25, 11, 11,
]);

/** Whether a WebAssembly `catch_all` catches this error. False if WebAssembly is not available. */
function isCaughtByWebAssembly(error: unknown): boolean {
  const f = (): never => {
    throw error;
  };
  try {
    new WebAssembly.Instance(new WebAssembly.Module(CATCH_ALL), { m: { f } }).exports.run();
    return true;
  } catch {
    return false;
  }
}
