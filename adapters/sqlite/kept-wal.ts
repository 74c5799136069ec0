/**
 * Keeps the write-ahead log (WAL) through a close, by a hard link. SQLite deletes the WAL then,
 * even on a full disk, since a checkpoint overwrites pages in place. If the database still says
 * that it needs its WAL, it would count as damaged from then on.
 *
 * The driver closes the database by itself when a Worker ends, which can happen at any moment. So
 * the link must exist for as long as the database may say so.
 */
import { existsSync, linkSync, renameSync, rmSync } from 'node:fs';
import { writeFailure } from '../../src/log-store/index.ts';

export class KeptWal {
  readonly #path: string;
  readonly #link: string;

  constructor(path: string) {
    this.#path = path;
    this.#link = `${path}-kept`;
  }

  keep(): void {
    tryTo(() => linkSync(this.#path, this.#link));
  }

  /** A link that stays does no harm: it has every write of the WAL. */
  release(): void {
    tryTo(() => rmSync(this.#link, { force: true }));
  }

  /** Puts a kept WAL back, if a close has deleted it. */
  restore(): void {
    if (!existsSync(this.#link)) return;
    try {
      if (existsSync(this.#path)) rmSync(this.#link);
      else renameSync(this.#link, this.#path);
    } catch (error) {
      throw writeFailure('sqlite', error);
    }
  }

  /** The store must be closed whatever fails. The next start tries again. */
  restoreAfterClose(): void {
    tryTo(() => this.restore());
  }
}

/** A store also works on a file system without hard links. */
function tryTo(step: () => void): void {
  try {
    step();
  } catch {
    // The next start reports the state of the files.
  }
}
