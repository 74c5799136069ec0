/**
 * Saves a snapshot before the first command is applied, for a machine whose state may outlast the
 * process. Every later start then begins with `restore`, and so does every node that gets its log
 * from this one. Without that, a replay would add its commands to a state that has them already.
 */
import type { HoldfastError } from '../../base/index.ts';
import type { LogIndex, Raft } from '../../raft/index.ts';
import { appliedIndexOf, foreignState, isResumable } from '../apply/resume.ts';
import type { NodeOptions, SnapshotFailure } from '../runtime/contract.ts';

/** A failed snapshot is retried after this long. */
const RETRY_MS = 1000;

interface Parts {
  readonly raft: Raft;
  readonly applier: { readonly index: LogIndex; readonly isReadable: boolean };
  readonly saver: { readonly failure: SnapshotFailure | undefined; saveNow(): Promise<unknown> };
}

export class FirstSnapshot {
  readonly #options: NodeOptions;
  readonly #node: Parts;
  readonly #fatal: (error: HoldfastError) => void;
  /** The earliest time for the next attempt; Infinity during one. */
  #saveAt = -Infinity;

  constructor(options: NodeOptions, node: Parts, fatal: (error: HoldfastError) => void) {
    this.#options = options;
    this.#node = node;
    this.#fatal = fatal;
    const { id, environment, stateMachine } = options;
    if (!this.isMissing || node.raft.inheritedIndex === 0 || isResumable(stateMachine)) return;
    const text = `the store of ${id} has no snapshot yet, so this start applies its whole log`;
    const remedy =
      'If the state machine had a state already, as in a database, it gets those commands twice: ' +
      'replace this node. See docs/developers/how-to/machine-on-disk.md';
    environment.log('warn', `${text}. ${remedy}`);
  }

  /** Whether commands have to wait. The bootstrap record at index 0 holds no state. */
  get isMissing(): boolean {
    return this.#options.mayKeepState === true && this.#node.raft.snapshotIndex === 0;
  }

  /** Why commands wait, as a phrase to follow this node's name; undefined unless a save failed. */
  get fault(): string | undefined {
    const { failure } = this.#node.saver;
    if (failure === undefined || !this.isMissing) return undefined;
    return `applies no command until it has saved its first snapshot: ${failure.reason}`;
  }

  /** Begins the snapshot once an entry is applied. A log never begins with a command. */
  tick(): void {
    if (!this.isMissing) return;
    const { applier, saver } = this.#node;
    const { environment, stateMachine } = this.#options;
    if (applier.index === 0 || !applier.isReadable || environment.now() < this.#saveAt) return;
    this.#saveAt = Infinity;
    const keptIndex = appliedIndexOf(stateMachine);
    if (keptIndex > applier.index) return this.#fatal(foreignState(keptIndex));
    // The error is not logged here, since `SnapshotSaver` logs why a snapshot failed.
    saver.saveNow().catch(() => (this.#saveAt = environment.now() + RETRY_MS));
  }
}
