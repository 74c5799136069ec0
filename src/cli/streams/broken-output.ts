/** Handles failed writes to stdout and stderr, for a command's result and for a log. */
import type { Writable } from 'node:stream';
import { errorCodeJson, errorLine, EXIT } from '../exit.ts';

/** Streams that carry a log. The process continues if they fail. */
const logs = new WeakSet<Writable>();

/** Streams whose output is useless if incomplete. For these, a closed pipe is a failure. */
const mustComplete = new WeakSet<NodeJS.WriteStream>();

/** Makes a closed pipe a failure, for output that is useless if incomplete. */
export function failOnClosedPipe(stream: NodeJS.WriteStream): void {
  mustComplete.add(stream);
}

/** The most bytes buffered for a slow reader of the log. Further lines are dropped. */
const MAX_WAITING_BYTES = 1024 * 1024;

/**
 * Ends the command when its output cannot be written: quietly if the pipe was closed (`holdfast
 * list | head`), and otherwise with an error on stderr.
 */
export function watchOutput(program: string, printsJson: () => boolean): void {
  const complain = (error: Error): void => {
    const text = `the output is incomplete: ${errorLine(error)}; check where stdout goes`;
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
      if (error.code === 'EPIPE' && !mustComplete.has(stream)) process.exit(EXIT.ok);
      // Without stderr, only the exit code can report the failure.
      if (stream === process.stdout) complain(error);
      process.exit(EXIT.rejected);
    });
  }
}

const watched = new WeakSet<NodeJS.WriteStream>();

/**
 * Writes a process's log to its stdout. Lines are dropped, and the process continues, when the disk
 * is full or the reader has exited or stalls. The next successful write reports how many lines were
 * dropped.
 */
export class LogOutput {
  readonly #stream: Writable;
  readonly #note: (missing: string) => string;
  #missing = 0;

  /** `note` formats the message about dropped lines as a log line. */
  constructor(stream: Writable, note: (missing: string) => string = (missing) => `(${missing})`) {
    this.#stream = stream;
    this.#note = note;
    for (const one of [stream, process.stdout, process.stderr]) logs.add(one);
  }

  /** Writes one line, or drops it. */
  line(text: string): void {
    if (this.#stream.writableLength > MAX_WAITING_BYTES) {
      this.#missing += 1;
      return;
    }
    const missing = this.#missing;
    const lacking = `${missing} lines of this log could not be written: check its reader or disk`;
    const note = missing === 0 ? '' : `${this.#note(lacking)}\n`;
    this.#missing = 0;
    this.#stream.write(`${note}${text}\n`, (error) => {
      if (error instanceof Error) this.#missing += missing + 1;
    });
  }
}
