/** Looks at a storage, and measures for how long its owner has been silent. */
import { HoldfastError, messageOf } from '../base/index.ts';
import { KEEP_NEWEST, ownerName, type Catalog } from './catalog.ts';
import { checkName, sleep, type BackupContext } from './context.ts';
import { HEARTBEAT_MS, SAME_KEY_MS } from './heartbeat.ts';
import { recordIn, type OwnerRecord } from './record.ts';
import type { Look } from './standing.ts';

const PROBE = 'probe';
/** A later look does not wait for a proof that has taken this long, since its call may be lost. */
const SHARED_PROOF_MS = 3_000;

export class StorageWatch {
  /** The last look that has succeeded. */
  last: Look | undefined;
  readonly #context: BackupContext;
  /** When a look has last shown a new heartbeat. */
  #heartbeatAtMs = -Infinity;
  /** Defined while the storage is being proved, and once it is. */
  #proof: { readonly done: Promise<void>; readonly sharedUntilMs: number } | undefined;
  /** The present text of the highest record, and since when it has been the same. */
  #seen: { readonly text: string; readonly sinceMs: number } | undefined;

  constructor(context: BackupContext) {
    this.#context = context;
  }

  /** @throws HoldfastError `invalid-argument` for a storage that breaks its contract */
  async look(signal: AbortSignal): Promise<Look> {
    const { storage, environment } = this.#context;
    const seen = this.#seen;
    this.interrupt();
    await this.#proved();
    const askedAtMs = environment.now();
    const catalog = await storage.catalog(signal);
    const [epoch] = catalog.owners;
    const [text, earlier] = await Promise.all([
      epoch === undefined ? '' : this.#read(epoch, signal),
      this.#earlierRecords(catalog, signal),
    ]);
    const records = epoch === undefined ? [] : [recordIn(epoch, text), ...earlier];
    checkName(this.#context, records[0]?.clusterName ?? '');
    this.#seen = seen?.text === text ? seen : { text, sinceMs: environment.now() };
    const watchedMs = Math.max(0, askedAtMs - this.#seen.sinceMs);
    const { last } = this;
    const isSameEpoch = epoch !== undefined && last?.records[0]?.epoch === epoch;
    if (isSameEpoch && last.text !== text) this.#heartbeatAtMs = askedAtMs;
    const found = { ...catalog, records, text, watchedMs };
    const before = last ?? { ...found, hasChanged: false };
    const isSame = before.text === text && newestName(before) === newestName(found);
    this.last = { ...found, hasChanged: before.hasChanged || !isSame };
    return this.last;
  }

  get isOwnerAlive(): boolean {
    return this.#context.environment.now() - this.#heartbeatAtMs < 1.5 * HEARTBEAT_MS;
  }

  /** Begins the watch anew. An outage of the storage must not count as the owner's silence. */
  interrupt(): void {
    this.#seen = undefined;
  }

  /** Reads each only once after its epoch is over. */
  #earlierRecords({ owners, backups }: Catalog, signal: AbortSignal): Promise<OwnerRecord[]> {
    const known = this.last?.records.slice(1) ?? [];
    const wanted = owners.filter((epoch, at) => at < KEEP_NEWEST || epoch === backups[0]?.epoch);
    const read = (epoch: number): Promise<string> =>
      this.#read(epoch, signal).catch((cause: unknown) => {
        throw unreadableRecord(epoch, cause);
      });
    const recordOf = async (epoch: number): Promise<OwnerRecord> =>
      known.find((one) => one.epoch === epoch) ?? recordIn(epoch, await read(epoch));
    return Promise.all(wanted.slice(1).map(recordOf));
  }

  #read(epoch: number, signal: AbortSignal): Promise<string> {
    return this.#context.storage.readText(ownerName(epoch), signal);
  }

  #proved(): Promise<void> {
    const nowMs = this.#context.environment.now();
    if (this.#proof === undefined || nowMs >= this.#proof.sharedUntilMs)
      this.#proof = { done: this.#prove(), sharedUntilMs: nowMs + SHARED_PROOF_MS };
    return this.#proof.done;
  }

  async #prove(): Promise<void> {
    const { storage, isCustom, closed } = this.#context;
    try {
      await this.#checkCondition();
      if (isCustom === true) await storage.checkRoundTrip(closed);
      this.#proof = { done: Promise.resolve(), sharedUntilMs: Infinity };
    } catch (error) {
      this.#proof = undefined;
      throw error;
    }
  }

  /** Some S3 services accept the condition of a write, and ignore it. */
  async #checkCondition(): Promise<void> {
    const { storage, closed } = this.#context;
    const create = (): Promise<boolean> => storage.create(PROBE, PROBE, closed);
    const createLater = (): Promise<boolean> =>
      sleep(this.#context, SAME_KEY_MS, closed).then(create);
    if (!(await create()) || !(await create().catch(createLater))) return;
    const rule = 'it has no conditional writes (If-None-Match), which keep a second cluster out';
    const remedy = 'use one of the providers in docs/reference/backup-storage.md';
    throw new HoldfastError('invalid-argument', `${rule}: ${remedy}`);
  }
}

function newestName({ backups }: Catalog): string | undefined {
  return backups[0]?.name;
}

/** It does not count as damaged, since a passing failure would then make a disk seem outdated. */
function unreadableRecord(epoch: number, cause: unknown): Error {
  const remedy = 'If only that old record fails, as in an archive tier, restore or delete it';
  return new Error(`cannot read ${ownerName(epoch)}: ${messageOf(cause)}. ${remedy}`, { cause });
}
