/** A node's logger: it keeps the newest lines in memory, and its level may change at run time. */
import {
  HoldfastError,
  LOG_LEVELS,
  oneLine,
  type LogLevel,
  type LogFields,
} from '../../base/index.ts';
import { bindContext, callGuarded, dateNow, printToStderr } from '../../system/index.ts';
import { callLog, type LogOption } from './log-option.ts';

interface KeptLogOptions {
  readonly id?: string;
  /** Receives each logged line. If absent, warnings and errors go to standard error. */
  readonly log?: LogOption;
  /** The lowest level that is logged; `info` by default. */
  readonly logLevel?: LogLevel;
  /** A custom environment, which then does the node's logging. */
  readonly environment?: object;
}

interface KeptLine {
  /** When the line was logged, in ms since 1970. */
  readonly at: number;
  readonly level: LogLevel;
  readonly text: string;
}

/**
 * The size of each of the two buffers of recent lines, in characters. Each line counts `LINE_CHARS`
 * extra.
 */
const HALF_CHARS = 512 * 1024;
const LINE_CHARS = 64;

const HOW_TO_SILENCE = 'holdfast: the option `log` can redirect or silence log lines like that one';
let hasPrinted = false;

export class NodeLogger {
  #options: KeptLogOptions;
  #level: LogLevel;
  /** The previous buffer of lines. `#newer` replaces it when full. */
  #older: readonly KeptLine[] = [];
  #newer: KeptLine[] = [];
  #newerChars = 0;

  constructor(options: KeptLogOptions = {}) {
    this.#options = options;
    this.#level = options.logLevel ?? 'info';
  }

  /** For an owner that learns its options only at its start. */
  configure(options: KeptLogOptions): void {
    this.#options = options;
    this.level = options.logLevel ?? 'info';
  }

  /** Returns a logger with the same target, for lines that another thread has filtered. */
  unfiltered(): NodeLogger {
    return new NodeLogger({ ...this.#options, logLevel: 'debug' });
  }

  /** The lowest level that is logged. */
  get level(): LogLevel {
    return this.#level;
  }

  /**
   * Sets the lowest level that is logged.
   * @throws HoldfastError `invalid-argument`
   */
  set level(level: LogLevel) {
    if (!LOG_LEVELS.includes(level)) {
      throw new HoldfastError('invalid-argument', 'logLevel must be debug, info, warn or error');
    }
    if (this.#options.environment !== undefined) {
      const rule = 'this node logs through its option `environment`: set `logsDebug` there';
      throw new HoldfastError('invalid-argument', `logLevel: ${rule}`);
    }
    this.#level = level;
  }

  /** Logs a line: see `Environment.log`. */
  readonly write = (level: LogLevel, line: string, isRoutine = false): void =>
    this.#write(level, line, isRoutine);

  /** Logs a warning with fields. */
  readonly warn = (line: string, fields?: LogFields): void =>
    this.#write('warn', line, false, fields);

  /** Whether the program has given the option `log`. */
  get isRedirected(): boolean {
    return this.#options.log !== undefined;
  }

  #write(level: LogLevel, line: string, isRoutine: boolean, fields?: LogFields): void {
    if (LOG_LEVELS.indexOf(level) < LOG_LEVELS.indexOf(this.#level)) return;
    // Node names and reasons come from outside, and must not inject line breaks.
    const text = oneLine(line);
    this.#keep({ at: dateNow(), level, text });
    // `log` may throw, for instance on a full disk. That must not interrupt the node.
    const { log = isRoutine ? undefined : this.#print } = this.#options;
    if (log) this.#callGuarded('`log`', () => callLog(log, level, text, fields));
  }

  readonly #callGuarded = bindContext(callGuarded<void>);

  readonly #print = (level: LogLevel, line: string): void => {
    if (level !== 'warn' && level !== 'error') return;
    const { id } = this.#options;
    printToStderr(`holdfast: ${level}: ${id === undefined ? '' : `node ${id}: `}${line}`);
    if (!hasPrinted) printToStderr(HOW_TO_SILENCE);
    hasPrinted = true;
  };

  /** The newest line of this level. */
  newest(wanted: LogLevel): string | undefined {
    return this.lines().findLast(({ level }) => level === wanted)?.text;
  }

  /** The newest lines, the last one at the end. */
  lines(): readonly KeptLine[] {
    return [...this.#older, ...this.#newer];
  }

  #keep(line: KeptLine): void {
    this.#newer.push(line);
    this.#newerChars += line.text.length + LINE_CHARS;
    if (this.#newerChars < HALF_CHARS) return;
    this.#older = this.#newer;
    this.#newer = [];
    this.#newerChars = 0;
  }
}
