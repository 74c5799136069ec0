/** What a write to stdout or stderr that fails means: for a command's result, and for a log. */
import type { Writable } from 'node:stream';
import { errorCodeJson, errorLine, EXIT } from './exit.ts';

/** Streams that carry the log of a process that goes on without it. */
const logs = new WeakSet<Writable>();

/** Streams whose reader needs everything: for these it is a failure when the reader goes. */
const wholes = new WeakSet<NodeJS.WriteStream>();

/** For a result that is worth nothing in part. */
export function checkReader(stream: NodeJS.WriteStream): void {
  wholes.add(stream);
}

/** Bytes of the log that may wait for a reader. Lines beyond them are left out. */
const MAX_WAITING_BYTES = 1024 * 1024;

/**
 * Ends the command when its output cannot be written: quietly if the reader has gone
 * (`holdfast list | head`), and otherwise with a line that says so.
 */
export function watchOutput(program: string, printsJson: () => boolean): void {
  const complain = (error: Error): void => {
    const text = `the output is not whole: ${errorLine(error)}`;
    const line = printsJson()
      ? errorCodeJson('output-failed', text, EXIT.rejected)
      : `${program}: output-failed: ${text}`;
    process.stderr.write(`${line}\n`);
  };
  for (const stream of [process.stdout, process.stderr]) {
    if (watched.has(stream)) continue;
    watched.add(stream);
    stream.on('error', (error: NodeJS.ErrnoException) => {
      if (logs.has(stream)) return;
      if (error.code === 'EPIPE' && !wholes.has(stream)) process.exit(EXIT.ok);
      // Without stderr the exit code is all that can tell.
      if (stream === process.stdout) complain(error);
      process.exit(EXIT.rejected);
    });
  }
}

const watched = new WeakSet<NodeJS.WriteStream>();

/**
 * The log of a process on its stdout. The process goes on when the log's disk is full, when its
 * reader has gone, and when its reader has stopped to read. The log says how many lines it lacks
 * as soon as it can be written again.
 */
export class LogOutput {
  readonly #stream: Writable;
  readonly #note: (missing: string) => string;
  #missing = 0;

  /** `note` makes a line of the log from the text about missing ones. */
  constructor(stream: Writable, note: (missing: string) => string = (missing) => `(${missing})`) {
    this.#stream = stream;
    this.#note = note;
    for (const one of [stream, process.stdout, process.stderr]) logs.add(one);
  }

  /** Writes one line, or leaves it out. */
  line(text: string): void {
    if (this.#stream.writableLength > MAX_WAITING_BYTES) {
      this.#missing += 1;
      return;
    }
    const missing = this.#missing;
    const lacking = `${missing} lines of this log could not be written`;
    const note = missing === 0 ? '' : `${this.#note(lacking)}\n`;
    this.#missing = 0;
    this.#stream.write(`${note}${text}\n`, (error) => {
      if (error instanceof Error) this.#missing += missing + 1;
    });
  }
}
