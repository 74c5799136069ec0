/** Tracks which part of which entry is being applied, and whether `skipEntries` skips it. */
import type { Entry } from '../../raft/index.ts';
import type { Environment } from '../runtime/contract.ts';
import type { EntryParts } from '../runtime/state-machine.ts';
import { indexInToken, partInToken, tokensOf, WHOLE_COMMAND } from './skip-token.ts';

/** What `EntrySkips` needs to know about the log. */
interface AppliedLog {
  readonly clusterId: () => string;
  /** The index of the last entry that was in the store when the node started. */
  readonly inheritedIndex: () => number;
}

export class EntrySkips implements EntryParts {
  readonly #environment: Environment;
  readonly #log: AppliedLog;
  /** The option `skipEntries`, without the tokens that turned out not to match their entry. */
  readonly #tokens: Set<string>;
  readonly #indexes: ReadonlySet<number>;
  /**
   * Tokens whose skip was logged. `begin` is called again whenever a command resumes, and must not
   * repeat the line.
   */
  readonly #logged = new Set<string>();
  #entry: Entry | undefined;
  #part: number | string = WHOLE_COMMAND;
  /**
   * Computes the skip token of a part of the current entry. Set only if the entry may be skipped or
   * is traced (see `concerns`), since checksums take time.
   */
  #tokenOf: ((part: number | string) => string) | undefined;

  constructor(tokens: readonly string[], environment: Environment, log: AppliedLog) {
    this.#environment = environment;
    this.#log = log;
    this.#tokens = new Set(tokens);
    this.#indexes = new Set(tokens.map(indexInToken));
  }

  /** Whether an entry must be applied outside a batch: it may be skipped, or it is traced. */
  concerns(entry: Entry): boolean {
    return (this.#indexes.size > 0 && this.#indexes.has(entry.index)) || this.#isTraced(entry);
  }

  /**
   * Whether applying this entry is logged at level `debug`, as during the replay after a start. An
   * entry that crashes the process leaves no error, so the last debug line has to name it.
   */
  #isTraced({ index }: Entry): boolean {
    return this.#environment.logsDebug === true && index <= this.#log.inheritedIndex();
  }

  /**
   * Makes `entry` the current one, and drops tokens for its index that do not match it. Call before
   * an entry of any type is applied.
   */
  open(entry: Entry): void {
    this.#entry = entry;
    this.#part = WHOLE_COMMAND;
    this.#tokenOf = undefined;
    if (!this.concerns(entry)) return;
    this.#tokenOf = tokensOf(this.#log.clusterId(), entry);
    for (const token of this.#tokens) {
      if (indexInToken(token) !== entry.index) continue;
      if (token === this.#tokenOf(partInToken(token))) continue;
      this.#tokens.delete(token);
      const text = `skipEntries: ${token} does not match log index ${entry.index} of this cluster`;
      const remedy = 'Copy the value from the error that stopped the node, or remove it';
      this.#environment.log('warn', `${text}, so it skips nothing. ${remedy}`);
    }
  }

  begin(part: number | string): string | undefined {
    this.#part = part;
    if (this.#tokenOf === undefined) return undefined;
    const token = this.#tokenOf(part);
    if (!this.#tokens.has(token)) {
      if (this.#isTraced(this.#entry!)) this.#environment.log('debug', `applies ${token}`);
      return undefined;
    }
    if (!this.#logged.has(token)) this.#environment.log('error', `skips ${token} (skipEntries)`);
    this.#logged.add(token);
    return token;
  }

  /** Returns the value of `skipEntries` with which the next start also skips the current part. */
  withCurrentPart(): readonly string[] {
    const token = tokensOf(this.#log.clusterId(), this.#entry!)(this.#part);
    return [...new Set([...this.#tokens, token])];
  }
}
