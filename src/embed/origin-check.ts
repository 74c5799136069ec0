/** Asks `start-rule.ts` about the clusters whose data a start would use, and about its backups. */
import type { AutoBackups } from '../backups/index.ts';
import { HoldfastError, messageOf } from '../base/index.ts';
import type { Environment } from '../node/index.ts';
import { admit, type Found, type Start } from '../stores/start-rule.ts';
import { NO_SECRET } from '../wire/index.ts';
import { sourceOfRestore } from './find-backup.ts';
import { digestOfRestore } from './restore.ts';
import type { NodeSetup } from './setup/setup.ts';

export type Cluster = NonNullable<Found['clusters']>[number];

type LastOwner = NonNullable<AutoBackups['recorded']['last']>;

export class OriginCheck {
  readonly #restore: string | undefined;
  readonly #backups: AutoBackups | undefined;
  readonly #environment: Environment;
  readonly #start: Pick<Start, 'stage' | 'isReplica'>;
  /** The file is read once, and only if there are data to compare it with. */
  #digest: Promise<string> | undefined;

  constructor({ restore, start }: NodeSetup, backups: AutoBackups | undefined, on: Environment) {
    this.#restore = restore;
    this.#start = { stage: start.stage, isReplica: start.isReplica === true };
    this.#backups = backups;
    this.#environment = on;
  }

  /** Whether a check can reject this start. */
  get isNeeded(): boolean {
    return (
      this.#restore !== undefined || (this.#start.stage === 'test' && this.#backups !== undefined)
    );
  }

  /** Like `run`, once the first look at the backups has ended. */
  async runAfterLook(own: Cluster | undefined): Promise<void> {
    if (!this.isNeeded) return;
    await this.#backups?.checked;
    await this.run(own);
  }

  /**
   * Uses the last look at the backups. A storage that was away needs another check.
   * @param own the cluster of the store, or that of the process which serves this one
   * @throws HoldfastError `configuration-mismatch`, or the error of an unreadable `restore`
   */
  async run(own?: Cluster): Promise<void> {
    const { address = '', clusterId, last } = this.#backups?.recorded ?? {};
    const saved = clusterId === undefined ? undefined : { place: address, id: clusterId };
    const clusters = [own, saved].filter((cluster) => cluster !== undefined);
    const restore = clusters.length > 0 ? await this.#digestOfFile() : undefined;
    const liveBackups = last && isOfProduction(last) ? address : undefined;
    const beginsFrom = own === undefined ? saved?.place : undefined;
    admit({ ...this.#start, restore }, { clusters, liveBackups, beginsFrom });
  }

  #digestOfFile(): Promise<string> | undefined {
    if (this.#restore === undefined) return undefined;
    return (this.#digest ??= sourceOfRestore(this.#restore, this.#environment)
      .then(digestOfRestore)
      .catch(unreadable));
  }
}

/** A secret shows production too, unless its owner had a service's defaults for development. */
function isOfProduction({ rank, secrets, isOfTest }: LastOwner): boolean {
  return !isOfTest && (rank > 1 || (rank === 1 && secrets.some((one) => one !== NO_SECRET)));
}

function unreadable(cause: unknown): never {
  const code = cause instanceof HoldfastError ? cause.code : 'invalid-argument';
  const fact = 'there are data, and `restore` (HOLDFAST_RESTORE) cannot be compared with them';
  const text = `${fact}: ${messageOf(cause)}. To go on with those data, remove \`restore\``;
  throw new HoldfastError(code, text, { cause });
}
