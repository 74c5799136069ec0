/** The log of a node on stdout: a line of text or a JSON object for each event. */
import { LOG_LEVELS, oneLine, printableJson, type LogLevel } from '../base/index.ts';
import { LogOutput } from './streams/broken-output.ts';
import { nonblockingTerminal } from './streams/nonblocking-terminal.ts';

export interface NodeLogOptions {
  readonly node: string;
  readonly format: 'text' | 'json';
  /** The lowest log level for the command's own lines, before its node has a log. */
  readonly level: LogLevel;
}

export class NodeLog {
  /**
   * The node id in JSON lines. It is mutable, since a replica gets its id only during its start.
   */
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

  /** Logs a message of `serve` itself, filtered by log level. It is used before the node exists. */
  note(level: LogLevel, message: string): void {
    if (LOG_LEVELS.indexOf(level) >= this.#least) this.write(level, message);
  }

  /** Writes a line without checking the log level, since the node has filtered it already. */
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
