/** The log of a node: it keeps the newest lines, and its level may change while the node runs. */
import { HoldfastError, LOG_LEVELS, oneLine, type LogLevel } from '../../base/index.ts';
import { callGuarded, dateNow, printToStderr } from '../../system/index.ts';

interface KeptLogOptions {
  readonly id?: string;
  /** Receives the lines too. Absent: warnings and errors go to standard error. */
  readonly log?: (level: LogLevel, line: string) => void;
  /** The least important lines that are written; `info` by default. */
  readonly logLevel?: LogLevel;
  /** An environment of the program's own, which then has the log of the node. */
  readonly environment?: object;
}

interface KeptLine {
  /** In ms since 1970. */
  readonly at: number;
  readonly level: LogLevel;
  readonly text: string;
}

/** Characters in half of the lines that are kept, each counted with this much for itself. */
const HALF_CHARS = 512 * 1024;
const LINE_CHARS = 64;

const HOW_TO_SILENCE =
  'holdfast: the option `log` of Holdfast.start redirects or silences these lines';
let hasPrinted = false;

export class NodeLogger {
  readonly #options: KeptLogOptions;
  #level: LogLevel;
  /** Once the newer half is full, it takes the place of the older one. */
  #older: readonly KeptLine[] = [];
  #newer: KeptLine[] = [];
  #newerChars = 0;

  constructor(options: KeptLogOptions = {}) {
    this.#options = options;
    this.#level = options.logLevel ?? 'info';
  }

  /** The least important lines that are written. */
  get level(): LogLevel {
    return this.#level;
  }

  /** @throws HoldfastError `invalid-argument` */
  set level(level: LogLevel) {
    if (!LOG_LEVELS.includes(level)) {
      throw new HoldfastError('invalid-argument', 'logLevel is debug, info, warn or error');
    }
    if (this.#options.environment !== undefined) {
      const rule = 'this node was started with an `environment`, which decides what is logged';
      throw new HoldfastError('invalid-argument', `logLevel: ${rule}`);
    }
    this.#level = level;
  }

  /** See `Environment.log`. */
  readonly write = (level: LogLevel, line: string, isRoutine = false): void => {
    if (LOG_LEVELS.indexOf(level) < LOG_LEVELS.indexOf(this.#level)) return;
    // Names of nodes and reasons come from outside: they must not begin a new line of the log.
    const text = oneLine(line);
    this.#keep({ at: dateNow(), level, text });
    // The disk of the log may be full. A node in the middle of its work goes on without it.
    const { log = isRoutine ? undefined : this.#print } = this.#options;
    callGuarded('`log`', () => log?.(level, text));
  };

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
