/**
 * `shed` frees memory down to this fraction of the budget. The margin makes it run rarely, since it
 * scans every connection.
 */
const SHED_TO = 0.9;
/** A connection that holds fewer bytes never counts as stalled, however long it has held them. */
const SMALL_BYTES = 64 * 1024;

/** One connection's use of a budget. */
export interface Account {
  bytes: number;
  /**
   * A sequence number, renewed whenever the connection frees memory or holds only little. The
   * connection with the lowest number has stalled longest.
   */
  progressAt: number;
  /** Closes the connection, which sets `bytes` to 0. */
  readonly cut: (reason: string) => void;
}

/** A memory budget that all connections of a node share. */
export class ConnectionBudget {
  readonly maxBytes: number;
  readonly #rule: string;
  #usedBytes = 0;
  #changes = 0;

  /** @param rule the text that the log shows when the budget is exceeded */
  constructor(maxBytes: number, rule: string) {
    this.maxBytes = maxBytes;
    this.#rule = rule;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  get isExceeded(): boolean {
    return this.#usedBytes > this.maxBytes;
  }

  set(account: Account, bytes: number): void {
    const before = account.bytes;
    if (bytes === before) return;
    if (bytes < before || before < SMALL_BYTES) account.progressAt = ++this.#changes;
    account.bytes = bytes;
    this.#usedBytes += bytes - before;
  }

  /**
   * If the budget is exceeded, closes connections until its use has fallen to `SHED_TO`, starting
   * with those that have stalled longest. A connection that holds less than half the average is
   * spared, since closing it frees little.
   */
  shed(accounts: readonly Account[]): void {
    if (!this.isExceeded) return;
    const holders = accounts.filter(({ bytes }) => bytes > 0);
    const minBytes = this.#usedBytes / holders.length / 2;
    const large = holders.filter(({ bytes }) => bytes >= minBytes);
    for (const account of large.toSorted((one, other) => one.progressAt - other.progressAt)) {
      if (this.#usedBytes <= SHED_TO * this.maxBytes) return;
      const own = `this connection holds ${account.bytes} bytes and has been stalled the longest`;
      account.cut(`${this.#rule}, and ${own}`);
    }
  }
}
