/** The log of a node on stdout: a line of text or a JSON object for each event. */
import { LOG_LEVELS, oneLine, printableJson, type LogLevel } from '../base/index.ts';
import { LogOutput } from './broken-output.ts';
import { nonblockingTerminal } from './nonblocking-terminal.ts';

export interface NodeLogOptions {
  readonly node: string;
  readonly format: 'text' | 'json';
  /** The lowest log level for the command's own lines, before its node has a log. */
  readonly level: LogLevel;
}

export class NodeLog {
  /** A replica has its id only once it has started. */
  node: string;
  readonly #options: NodeLogOptions;
  readonly #least: number;
  readonly #output: LogOutput;

  constructor(stream: NodeJS.WriteStream, options: NodeLogOptions) {
    this.node = options.node;
    this.#options = options;
    this.#least = LOG_LEVELS.indexOf(options.level);
    const note = (missing: string): string => this.#json('warn', missing);
    const output = nonblockingTerminal(stream);
    this.#output = options.format === 'json' ? new LogOutput(output, note) : new LogOutput(output);
  }

  /** Writes a line of the command, for the time before the node has a log. */
  note(level: LogLevel, message: string): void {
    if (LOG_LEVELS.indexOf(level) >= this.#least) this.write(level, message);
  }

  /** Writes a line of the node, which has already filtered by log level. */
  readonly write = (level: LogLevel, message: string): void => {
    if (this.#options.format === 'json') this.#output.line(this.#json(level, message));
    else this.#output.line(`${new Date().toISOString()} ${level} ${oneLine(message)}`);
  };

  #json(level: LogLevel, message: string): string {
    const { node } = this;
    const time = new Date().toISOString();
    return printableJson(JSON.stringify({ time, level, node, message }));
  }
}
