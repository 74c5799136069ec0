/**
 * Finds, from the current stack, the line of user code that used an ambient input, such as the
 * clock or the environment.
 */
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';

export interface CallSite {
  /** The file, line and column, such as `jobs.js:12:9`. */
  readonly location: string;
  /** The package that made the call for the user's code. */
  readonly library: string | undefined;
  /** Whether the call was made in a logging package or function. */
  readonly isInLogger: boolean;
  /** Whether the call was made by the `state` function that builds a machine's initial state. */
  readonly isInFirstState: boolean;
}

interface Frame {
  readonly name: string;
  readonly file: string;
  /** The line and column, such as `:12:9`. */
  readonly position: string;
}

const MAX_FRAMES = 40;
const FRAME = /^\s*at (?:async )?(?:(.*?) \()?(.+?)(:\d+:\d+)\)?$/;
/** The directory that contains Holdfast's own files. Source maps leave out `dist`. */
const ROOT = slashed(fileURLToPath(new URL('../../../', import.meta.url))).replace(/dist\/$/, '');
const OWN_FOLDER = /^(dist\/)?(src|bundle|jepsen-lite)\//;
const LOGGER_PACKAGE = /^(pino|winston|logform|bunyan|debug|log4js|loglevel|consola|tslog|roarr)\b/;
const LOGGER_FUNCTION = /(^|[.#])(log|debug|trace|info|warn|error)$|[lL]ogger\b/;

/**
 * Returns the call site in user code; undefined if Node.js or Holdfast made the call for its own
 * purposes.
 * @param depth how many frames on top of the stack belong to the function that was called
 */
export function callSite(depth: number): CallSite | undefined {
  const all = currentFrames();
  const frames = all.slice(all.findIndex((frame) => !isOfWatch(frame)) + depth);
  const own = frames.findIndex(isOfHoldfast);
  const inner = own === -1 ? frames : frames.slice(0, own);
  const [first] = inner;
  if (first === undefined || isOfNode(first)) return undefined;
  // `croner` is not the user's library: Holdfast itself validates schedule rules with it.
  if (libraryOf(inner.at(-1)!) === 'croner') return undefined;
  const user = inner.find((frame) => !isOfNode(frame) && libraryOf(frame) === undefined);
  const { file, position } = user ?? first;
  return {
    location: `${pathFromHere(file)}${position}`,
    library: user === undefined ? undefined : libraryOf(first),
    isInLogger: inner.some((frame) => {
      return LOGGER_PACKAGE.test(libraryOf(frame) ?? '') || LOGGER_FUNCTION.test(frame.name);
    }),
    isInFirstState: frames[own]?.name === 'firstState',
  };
}

/**
 * Parses the current stack. Omits frames without a file: built-in functions and breakpoint
 * conditions.
 */
function currentFrames(): readonly Frame[] {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = MAX_FRAMES;
  const { stack = '' } = new Error('call site');
  Error.stackTraceLimit = stackTraceLimit;
  return stack.split('\n').flatMap((line) => {
    const [, name = '', file, position = ''] = FRAME.exec(line) ?? [];
    if (file === undefined || file.includes('<anonymous>')) return [];
    return [
      { name, file: slashed(file.startsWith('file:') ? fileURLToPath(file) : file), position },
    ];
  });
}

function isOfWatch({ file }: Frame): boolean {
  return file.includes('/jepsen-lite/explain/ambient/') || file.endsWith('/bundle/ambient.js');
}

function isOfHoldfast({ file }: Frame): boolean {
  if (file.includes('/node_modules/holdfast/')) return true;
  return file.startsWith(ROOT) && OWN_FOLDER.test(file.slice(ROOT.length));
}

function isOfNode({ file }: Frame): boolean {
  return file.startsWith('node:');
}

function libraryOf({ file }: Frame): string | undefined {
  return /.*\/node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(file)?.[1];
}

function slashed(path: string): string {
  return path.replaceAll('\\', '/');
}

function pathFromHere(file: string): string {
  const near = relative(process.cwd(), file);
  return near.startsWith('..') ? file : near;
}
