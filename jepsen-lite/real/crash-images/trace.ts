/** Parses strace's record of a store's files into steps, in the order in which they happened. */

/** A change of one file's contents. */
export type FileChange =
  | { readonly type: 'write'; readonly at: number; readonly bytes: Buffer }
  | { readonly type: 'truncate'; readonly length: number };

export type Step =
  | { readonly type: 'change'; readonly path: string; readonly change: FileChange }
  /**
   * A sync: all changes to the file, or to the directory's names, before step `before` are on disk.
   * An `O_DSYNC` write covers only its own bytes: the changes from step `from` on.
   */
  | {
      readonly type: 'sync';
      readonly path: string;
      readonly before: number;
      readonly from?: number;
    }
  /** The file exists from now on; a new file is empty. */
  | { readonly type: 'create'; readonly path: string }
  | { readonly type: 'rename'; readonly from: string; readonly to: string }
  | { readonly type: 'remove'; readonly path: string }
  /** The numbers of operations of the script that were begun, and acknowledged. */
  | { readonly type: 'progress'; readonly begun: number; readonly done: number };

export interface TraceOptions {
  /** The store's directory. Files outside it are ignored. */
  readonly directory: string;
  readonly progressFile: string;
}

/** The system calls that `record.ts` has strace report. */
export const TRACED: readonly string[] = [
  'openat',
  'write',
  'pwrite64',
  'ftruncate',
  'rename',
  'unlink',
  'fsync',
  'fdatasync',
];
/**
 * Further calls that change files. This parser does not support them, and reports them instead of
 * ignoring them.
 */
export const NOT_UNDERSTOOD: readonly string[] = [
  'writev',
  'pwritev',
  'pwritev2',
  'fallocate',
  'copy_file_range',
  'sendfile',
  'renameat',
  'renameat2',
  'unlinkat',
  'truncate',
];

/**
 * A pseudo system call that the preloaded library logs when an `O_DSYNC` write has synced. It is
 * separate from the write, whose sync may fail.
 */
const SYNCED_ITSELF = 'synced_itself';

const CALL = /^(\d+) +(\w+)\((.*)\) += (-?\d+)/s;
const UNFINISHED = /^(\d+) +(\w+)\((.*) <unfinished \.\.\.>$/s;
const RESUMED = /^(\d+) +<\.\.\. (\w+) resumed>(.*)$/s;

/** SQLite's shared-memory index is rebuilt by the first process that opens the database. */
export function isScratchFile(path: string): boolean {
  return path.endsWith('-shm');
}

/** The error for a store that changes its files in a way that a recording cannot follow. */
export function unsupported(reason: string): Error {
  const remedy = 'The power cuts of holdfast/conformance follow more system calls';
  return new Error(`crash-images cannot test this store: ${reason}. ${remedy}`);
}

interface Call {
  readonly name: string;
  readonly text: string;
  /** The number of steps when the call began. */
  readonly begunAt: number;
}

/**
 * Parses strace's output (`-f -y -xx`).
 *
 * @throws Error for a call that changes the store's files in an unsupported way
 */
export function parseTrace(text: string, options: TraceOptions): Step[] {
  const steps = new Steps(options);
  const open = new Map<string, Call>();
  for (const line of text.split('\n')) {
    const unfinished = UNFINISHED.exec(line);
    if (unfinished !== null) {
      const [, thread, name, rest] = unfinished as unknown as string[];
      open.set(thread!, { name: name!, text: rest!, begunAt: steps.list.length });
      continue;
    }
    const resumed = RESUMED.exec(line);
    const begun = resumed === null ? undefined : open.get(resumed[1]!);
    const whole =
      begun === undefined ? line : `${resumed![1]} ${begun.name}(${begun.text}${resumed![3]}`;
    const call = CALL.exec(whole);
    if (call === null) continue;
    const [, , name, rest, result] = call as unknown as string[];
    if (Number(result) < 0) continue;
    steps.add({ name: name!, text: rest!, begunAt: begun?.begunAt ?? steps.list.length }, result!);
  }
  return steps.list;
}

/** Decodes a string in the format of `-xx`. */
function decode(text: string): Buffer {
  return Buffer.from(text.replaceAll('\\x', ''), 'hex');
}

function stringsIn(text: string): string[] {
  return [...text.matchAll(/"((?:\\x[0-9a-f]{2})*)"/g)].map((match) => match[1]!);
}

/** The path of the file descriptor that is the first argument of a call. */
function pathOf(text: string): string {
  const match = /^\w+<([^>]*)>/.exec(text);
  const path = match?.[1] ?? '';
  return path.startsWith('\\x') ? decode(path).toString() : path;
}

/** The number of the file descriptor that is the first argument of a call. */
function descriptorOf(text: string): string {
  return text.slice(0, text.indexOf('<'));
}

class Steps {
  readonly list: Step[] = [];
  readonly #options: TraceOptions;
  /**
   * Each file's length, which is the offset of its next plain `write`: stores write those files
   * sequentially.
   */
  readonly #lengths = new Map<string, number>();
  /** The descriptors opened with `O_SYNC` or `O_DSYNC`, on which each write syncs its own bytes. */
  readonly #syncing = new Set<string>();

  constructor(options: TraceOptions) {
    this.#options = options;
  }

  #isOurs(path: string): boolean {
    return path.startsWith(`${this.#options.directory}/`) && !isScratchFile(path);
  }

  add({ name, text, begunAt }: Call, result: string): void {
    if (name === 'openat') this.#opened(text, result);
    else if (name === 'rename') this.#renamed(text);
    else if (name === 'unlink') this.#removed(text);
    else this.#onFile(name, text, begunAt, Number(result));
  }

  #opened(text: string, descriptor: string): void {
    if (/\bO_D?SYNC\b/.test(text)) this.#syncing.add(descriptor);
    else this.#syncing.delete(descriptor);
    const path = decode(stringsIn(text)[0] ?? '').toString();
    if (!this.#isOurs(path) || !text.includes('O_CREAT')) return;
    if (!this.#lengths.has(path)) {
      this.#lengths.set(path, 0);
      this.list.push({ type: 'create', path });
    } else if (text.includes('O_TRUNC')) this.#change(path, { type: 'truncate', length: 0 });
  }

  #renamed(text: string): void {
    const [from = '', to = ''] = stringsIn(text).map((one) => decode(one).toString());
    if (!this.#isOurs(from)) return;
    this.#lengths.set(to, this.#lengths.get(from) ?? 0);
    this.#lengths.delete(from);
    this.list.push({ type: 'rename', from, to });
  }

  #removed(text: string): void {
    const path = decode(stringsIn(text)[0] ?? '').toString();
    if (!this.#isOurs(path)) return;
    this.#lengths.delete(path);
    this.list.push({ type: 'remove', path });
  }

  #onFile(name: string, text: string, begunAt: number, result: number): void {
    const path = pathOf(text);
    if (path === this.#options.progressFile) this.#progress(text);
    const isSync = name === 'fsync' || name === 'fdatasync';
    if (isSync && (this.#isOurs(path) || path === this.#options.directory)) {
      this.list.push({ type: 'sync', path, before: begunAt });
      return;
    }
    if (!this.#isOurs(path)) return;
    if (name === SYNCED_ITSELF) {
      this.#syncedItself(path);
      return;
    }
    const last = Number(text.slice(text.lastIndexOf(', ') + 2));
    if (name === 'ftruncate') {
      this.#change(path, { type: 'truncate', length: last });
    } else if (name === 'write' || name === 'pwrite64') {
      const bytes = decode(stringsIn(text)[0] ?? '').subarray(0, result);
      const at = name === 'write' ? (this.#lengths.get(path) ?? 0) : last;
      this.#change(path, { type: 'write', at, bytes });
      if (this.#syncing.has(descriptorOf(text))) this.#syncedItself(path);
    } else {
      throw unsupported(`a file is changed by ${name}, which is not supported`);
    }
  }

  /** Records that the last write to the file synced its own bytes. */
  #syncedItself(path: string): void {
    const from = this.list.findLastIndex((step) => step.type === 'change' && step.path === path);
    this.list.push({ type: 'sync', path, before: from + 1, from });
  }

  #change(path: string, change: FileChange): void {
    const length = this.#lengths.get(path) ?? 0;
    const end = change.type === 'write' ? change.at + change.bytes.length : change.length;
    this.#lengths.set(path, change.type === 'write' ? Math.max(length, end) : end);
    this.list.push({ type: 'change', path, change });
  }

  #progress(text: string): void {
    const [begun, done] = decode(stringsIn(text)[0] ?? '')
      .toString()
      .trim()
      .split(/\s+/);
    this.list.push({ type: 'progress', begun: Number(begun), done: Number(done) });
  }
}
