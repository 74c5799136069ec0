/** A change that can be rolled back. */
export interface Change {
  undo(): void;
}

/** A structure that compacts itself between two commands. */
export interface Compactable {
  compact(): void;
}

/**
 * The undo log of the command or transaction that is being applied. If that is rejected, its
 * changes are rolled back in reverse order.
 */
export class Journal {
  readonly #changes: Change[] = [];
  readonly #toCompact: Compactable[] = [];
  #isOpen = false;

  begin(): void {
    this.#isOpen = true;
  }

  /** Forbids changes until the next command begins. Earlier changes can still be rolled back. */
  end(): void {
    this.#isOpen = false;
  }

  /**
   * Records a change for rollback.
   * @throws Error outside of a command, because a change would reach this replica only
   */
  add(change: Change): void {
    this.assertOpen();
    this.#changes.push(change);
  }

  assertOpen(): void {
    if (this.#isOpen) return;
    throw new Error(
      'only `apply` may change the state, before it returns. A query must not change the state, ' +
        'and neither may a function that goes on later, after an `await` or by `setTimeout`',
    );
  }

  /** Schedules `one.compact()` for after the next commit or rollback. */
  compactLater(one: Compactable): void {
    this.#toCompact.push(one);
  }

  /** Keeps all changes recorded since the last commit or rollback. */
  commit(): void {
    this.#changes.length = 0;
    this.#compact();
  }

  rollBack(): void {
    for (let change = this.#changes.pop(); change !== undefined; change = this.#changes.pop()) {
      change.undo();
    }
    this.#compact();
  }

  #compact(): void {
    if (this.#toCompact.length === 0) return;
    for (const one of this.#toCompact) one.compact();
    this.#toCompact.length = 0;
  }
}
