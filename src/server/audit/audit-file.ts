/**
 * The file of `serve --audit`. Lines are appended asynchronously: no request waits for the write.
 */
import { open, stat } from 'node:fs/promises';
import { HoldfastError, messageOf } from '../../base/index.ts';
import { Counter, type Metric } from '../../metrics/index.ts';
import type { Environment } from '../../node/index.ts';
import { checkPath } from '../../system/typed-path.ts';
import { dateNow } from '../../system/index.ts';
import { standardStream, type AuditSink } from './standard-streams.ts';

type FileEnvironment = Pick<Environment, 'now' | 'defer' | 'log'>;

/** The mode of a new audit file: only its owner may read it. */
const MODE = 0o600;
/** The most characters to buffer while the disk is slow. Further lines are dropped. */
const MAX_WAITING_CHARS = 16 * 1024 * 1024;
/**
 * The minimum interval between checks whether the audit file was renamed or deleted, for example by
 * logrotate. A check runs only before a write.
 */
const CHECK_INTERVAL_MS = 1_000;
const LINE_END = 10;
const NOTHING = Buffer.alloc(0);

/** An open file. Device and inode distinguish it from another file at the same path. */
interface OpenFile {
  readonly handle: AuditSink;
  /**
   * The file's device number. It and `inode` are absent for stdout and stderr, which are never
   * replaced.
   */
  readonly device?: number;
  readonly inode?: number;
}

export class AuditFile {
  readonly #written: Counter = new Counter(
    'holdfast_audit_lines_total',
    'Lines written to the audit log (--audit).',
  );
  readonly #leftOut: Counter = new Counter(
    'holdfast_audit_lines_left_out_total',
    'Lines missing from the audit log (--audit), because it could not be written.',
  );
  readonly metrics: readonly Metric[] = [this.#written, this.#leftOut];
  readonly #path: string;
  readonly #environment: FileEnvironment;
  #file: OpenFile;
  #checkedAt: number;
  /** Lines that are not written yet, each with its line end. */
  #waiting = '';
  #waitingLines = 0;
  #writing: Promise<void> | undefined = undefined;
  /** The rest of a partly written line. It is written first once the disk has space again. */
  #rest: Buffer = NOTHING;
  /** Lines dropped since the last successful write. */
  #missing = 0;

  private constructor(path: string, environment: FileEnvironment, file: OpenFile) {
    this.#path = path;
    this.#environment = environment;
    this.#file = file;
    this.#checkedAt = environment.now();
  }

  /**
   * Opens the file for appending.
   * @throws HoldfastError `invalid-argument` when the file cannot be written
   */
  static async open(path: string, environment: FileEnvironment): Promise<AuditFile> {
    checkPath('audit', path);
    try {
      return new AuditFile(path, environment, await openFile(path));
    } catch (error) {
      const rule =
        'name a file that this process may write, in a directory that exists, or - for stdout';
      const message = `audit: cannot write to ${path} (${messageOf(error)}): ${rule}`;
      throw new HoldfastError('invalid-argument', message, { cause: error });
    }
  }

  /** Buffers the line. All lines of one event loop iteration are written together. */
  append(line: string): void {
    if (this.#waiting.length + line.length > MAX_WAITING_CHARS) {
      this.#dropLines(1, 'the disk is too slow');
      return;
    }
    this.#waiting += `${line}\n`;
    this.#waitingLines += 1;
    this.#writing ??= new Promise((resolve) => {
      this.#environment.defer(() => void this.#writeAll().then(resolve));
    });
  }

  /** Resolves once the buffer is empty. */
  async flush(): Promise<void> {
    while (this.#writing !== undefined) await this.#writing;
  }

  /** Flushes the buffer and closes the file. */
  async close(): Promise<void> {
    await this.flush();
    await this.#file.handle.close().catch(() => undefined);
  }

  async #writeAll(): Promise<void> {
    while (this.#waiting !== '') {
      const [bytes, lines] = [Buffer.from(this.#waiting), this.#waitingLines];
      this.#waiting = '';
      this.#waitingLines = 0;
      await this.#write(bytes, lines);
    }
    this.#writing = undefined;
  }

  async #write(text: Buffer, lines: number): Promise<void> {
    try {
      await this.#follow();
    } catch (error) {
      this.#dropLines(lines, messageOf(error));
      return;
    }
    const hasRest = this.#rest.length > 0;
    const bytes = hasRest ? Buffer.concat([this.#rest, text]) : text;
    let done = 0;
    try {
      while (done < bytes.length) {
        const { bytesWritten } = await this.#file.handle.write(bytes, done);
        done += bytesWritten;
      }
      this.#rest = NOTHING;
      this.#written.add(lines + (hasRest ? 1 : 0));
      if (this.#missing > 0) this.#recovered();
    } catch (error) {
      const isInLine = done === 0 ? hasRest : bytes[done - 1] !== LINE_END;
      const next = isInLine ? bytes.indexOf(LINE_END, done) + 1 : done;
      this.#rest = bytes.subarray(done, next);
      this.#written.add(linesIn(bytes.subarray(0, done)));
      this.#dropLines(linesIn(bytes.subarray(next)), messageOf(error));
    }
  }

  /** Reopens the path if the file was replaced or deleted. */
  async #follow(): Promise<void> {
    const now = this.#environment.now();
    const { device, inode, handle } = this.#file;
    if (inode === undefined || now - this.#checkedAt < CHECK_INTERVAL_MS) return;
    const present = await stat(this.#path).catch(() => undefined);
    if (present?.ino !== inode || present.dev !== device) {
      this.#file = await openFile(this.#path);
      await handle.close().catch(() => undefined);
      if (this.#rest.length > 0)
        this.#dropLines(1, 'it was replaced in mid-line, and has been reopened');
      this.#rest = NOTHING;
    }
    this.#checkedAt = now;
  }

  #dropLines(lines: number, why: string): void {
    if (this.#missing === 0 && lines > 0) {
      const what = `cannot write to the audit file ${this.#path}`;
      const effect = 'Lines are dropped until it works again: check that file and its disk';
      this.#environment.log('error', `${what}: ${why}. ${effect}`);
    }
    this.#missing += lines;
    this.#leftOut.add(lines);
  }

  #recovered(): void {
    const missing = this.#missing;
    this.#missing = 0;
    const what = `the audit file ${this.#path} is writable again`;
    this.#environment.log('warn', `${what}: ${missing} lines are missing`);
    const time = new Date(dateNow()).toISOString();
    this.#waiting = `${JSON.stringify({ time, missingLines: missing })}\n${this.#waiting}`;
    this.#waitingLines += 1;
  }
}

async function openFile(path: string): Promise<OpenFile> {
  const stream = standardStream(path);
  if (stream !== undefined) return { handle: stream };
  // Check the file type first: opening a named pipe would block until the pipe has a reader.
  const present = await stat(path).catch(() => undefined);
  if (present !== undefined && !present.isFile() && !present.isCharacterDevice()) {
    throw new Error('it is not a file');
  }
  const handle = await open(path, 'a', MODE);
  const { dev: device, ino: inode } = await handle.stat();
  return { handle, device, inode };
}

function linesIn(bytes: Buffer): number {
  let count = 0;
  for (let at = bytes.indexOf(LINE_END); at >= 0; at = bytes.indexOf(LINE_END, at + 1)) count += 1;
  return count;
}
