/**
 * The output of one node of a plan. It is written to a file, and the end is kept in memory to
 * explain an exit.
 */
import { appendFileSync, closeSync, openSync } from 'node:fs';
import { secondsText } from '../report/numbers.ts';

/**
 * The number of lines kept in memory. It is large because long stack traces may follow the line
 * with the error.
 */
const KEPT_LINES = 5_000;
const MAX_CHARS = 300;
const LAST_LINES = 3;
/** The number of lines that an excerpt shows before and after the line with the error. */
const AROUND = { before: 8, after: 12 };
/** Matches the line in which common runtimes and servers report a fatal error. */
const REASON = new RegExp(
  [
    String.raw`^(Caused by: |Uncaught )?[\w.$]*(Error|Exception)( \[\w+\])?(:|$)`,
    String.raw`^(panic|fatal error): |^Exception in thread |^thread .* panicked `,
    String.raw`\b(FATAL|PANIC)\b|"level":"(fatal|panic)"|\bAssertion .* failed`,
  ].join('|'),
);

export class ProgramLog {
  readonly #now: () => number;
  #file: number | undefined;
  /** The output lines of the node's most recent process that printed anything. */
  #lines: string[] = [];
  #isNewProcess = false;

  constructor(path: string, now: () => number) {
    this.#file = openSync(path, 'a');
    this.#now = now;
  }

  started(): void {
    this.#isNewProcess = true;
    this.note('started');
  }

  printed(line: string): void {
    this.#write(line);
    if (line.trim() === '') return;
    if (this.#isNewProcess) this.#lines = [];
    this.#isNewProcess = false;
    this.#lines.push(line.length > MAX_CHARS ? `${line.slice(0, MAX_CHARS)}...` : line);
    if (this.#lines.length >= 2 * KEPT_LINES) this.#lines = this.#lines.slice(-KEPT_LINES);
  }

  /** Logs an event of the run, such as a kill, among the program's own lines. */
  note(event: string): void {
    this.#write(`--- jepsen-lite: ${event}`);
  }

  /** The line that names an error, or else the last lines; '' if there are none. */
  get lastWords(): string {
    const reason = this.#lines.findLast((line) => REASON.test(line));
    return reason ?? this.#lines.slice(-LAST_LINES).join(' | ');
  }

  /** The lines around the one that names an error, and the last ones. */
  get excerpt(): readonly string[] {
    const lines = this.#lines;
    const reason = lines.findLastIndex((line) => REASON.test(line));
    if (reason === -1) return lines.slice(-(AROUND.before + AROUND.after));
    const end = reason + 1 + AROUND.after;
    const rest = lines.slice(end);
    const last = rest.length > LAST_LINES ? ['...', ...rest.slice(-LAST_LINES)] : rest;
    return [...lines.slice(Math.max(0, reason - AROUND.before), end), ...last];
  }

  close(): void {
    if (this.#file !== undefined) closeSync(this.#file);
    this.#file = undefined;
  }

  #write(line: string): void {
    if (this.#file === undefined) return;
    try {
      appendFileSync(this.#file, `${secondsText(this.#now()).padStart(10)}  ${line}\n`);
    } catch {
      // Stop logging if the disk is full, but let the run continue.
      this.close();
    }
  }
}
