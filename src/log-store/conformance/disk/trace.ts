/**
 * Reads the trace of the preloaded library. A record is the line `TYPE ID A B LENGTH`, followed by
 * that many bytes. Files and directories have ids, since their names change.
 */

/**
 * The faults that the preloaded library can inject:
 * - `error`: one system call fails with EIO;
 * - `short`: one write stores half of its bytes, and the disk has space again afterwards;
 * - `torn`: one write stores half of its bytes, and all later writes fail with ENOSPC;
 * - `full`: all writes fail with ENOSPC.
 */
export type Fault = 'error' | 'short' | 'torn' | 'full';

/** A change to a file: it is resized to `size` bytes, and `bytes` are written at offset `at`. */
export interface FileChange {
  readonly size: number;
  readonly at: number;
  readonly bytes: Buffer;
}

export interface DirectoryEntry {
  readonly id: number;
  readonly name: string;
  readonly isDirectory: boolean;
}

export interface Symlink {
  readonly target: string;
  /**
   * Whether the link's target was an absolute path inside the watched directory. `target` is then
   * relative to that directory.
   */
  readonly isFromRoot: boolean;
}

export type TraceEvent =
  /** A system call begins. `id` is its file, or 0 for calls that take a path. */
  | { readonly type: 'call'; readonly id: number; readonly name: string; readonly path: string }
  /** The last call has changed a file, with O_DSYNC in the case of `dsync`. */
  | { readonly type: 'data' | 'dsync'; readonly id: number; readonly change: FileChange }
  /** A file has changed without an intercepted call. */
  | { readonly type: 'unseen'; readonly id: number; readonly change: FileChange }
  | { readonly type: 'list'; readonly id: number; readonly entries: readonly DirectoryEntry[] }
  | { readonly type: 'symlink'; readonly id: number; readonly link: Symlink }
  /** A sync begins, ends or fails. `number` identifies it. */
  | {
      readonly type: 'sync' | 'synced' | 'sync-failed';
      readonly id: number;
      readonly number: number;
    }
  /** A fault was injected into the last call. */
  | { readonly type: 'fault'; readonly fault: Fault }
  | { readonly type: 'mark'; readonly text: string };

/** The id of the watched directory. */
export const ROOT = 1;

function entriesOf(listing: string): DirectoryEntry[] {
  return [...listing.matchAll(/(\d+) (.) ([^/]+)\//g)].map(([, id, kind, name]) => ({
    id: Number(id),
    name: name!,
    isDirectory: kind === 'd',
  }));
}

function eventOf(type: string, [id = 0, a = 0, b = 0]: number[], bytes: Buffer): TraceEvent {
  switch (type) {
    case 'call': {
      const [name, ...path] = bytes.toString().split(' ');
      return { type, id, name: name!, path: path.join(' ') };
    }
    case 'data':
    case 'dsync':
    case 'unseen':
      return { type, id, change: { size: a, at: b, bytes } };
    case 'list':
      return { type, id, entries: entriesOf(bytes.toString()) };
    case 'symlink':
      return { type, id, link: { target: bytes.toString(), isFromRoot: a === 1 } };
    case 'sync':
    case 'synced':
    case 'sync-failed':
      return { type, id, number: a };
    case 'fault':
      return { type, fault: bytes.toString() as Fault };
    default:
      return { type: 'mark', text: bytes.toString() };
  }
}

/** Returns the events of each watched directory. A record that the kill truncated is dropped. */
export function parseTrace(trace: Buffer): TraceEvent[][] {
  const runs: TraceEvent[][] = [];
  for (let at = 0; trace.includes('\n', at);) {
    const start = trace.indexOf('\n', at) + 1;
    const [type, ...words] = trace.toString('latin1', at, start - 1).split(' ');
    const numbers = words.map(Number);
    at = start + numbers[3]!;
    if (at > trace.length) break;
    if (type === 'watch') runs.push([]);
    else runs.at(-1)!.push(eventOf(type!, numbers, trace.subarray(start, at)));
  }
  return runs;
}
