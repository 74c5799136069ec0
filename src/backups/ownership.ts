/**
 * One cluster owns a storage: that which has created the record of the highest epoch. It writes
 * only files of its own epoch, so a former owner overwrites nothing. It rewrites its record as a
 * heartbeat. An epoch is over with a final backup, or when its record stops changing.
 */
import { descendsFrom, HoldfastError, isRecovered, oneLine, replaces } from '../base/index.ts';
import { wasBootstrappedBy, type Environment, type NodeId } from '../node/index.ts';
import { ownerName, type Catalog } from './catalog.ts';
import type { TimedStorage } from './timed-storage.ts';

export const HEARTBEAT_MS = 10_000;
/** Measured by the observer's own clock, while it can write to the storage itself. */
export const SILENT_MS: number = 3 * HEARTBEAT_MS;
const PROBE = 'probe';
const FIELDS = ['clusterName', 'clusterId', 'host', 'writer', 'replica'] as const;

/** `clusterId` is empty until `replica` has bootstrapped. `writer` is the last process to write. */
type Owner = Readonly<Record<(typeof FIELDS)[number], string>>;

export interface Survey extends Catalog {
  readonly epoch: number;
  readonly owner: Owner | undefined;
  readonly state: 'free' | 'living' | 'silent' | 'stopped';
}

export class Ownership {
  /** The id of this process, if it is a replica that may bootstrap. */
  replica = '';
  readonly #storage: TimedStorage;
  readonly #environment: Environment;
  readonly #own: Omit<Owner, 'clusterId' | 'replica'>;
  #isProven = false;
  #isSound: boolean;
  #beats = 0;
  /** The owner's record, and since when it has been the same. */
  #seen: { readonly text: string; readonly sinceMs: number } | undefined;

  constructor(
    storage: TimedStorage,
    environment: Environment,
    { clusterName, host, isCustom }: Pick<Owner, 'clusterName' | 'host'> & { isCustom?: boolean },
  ) {
    this.#isSound = isCustom !== true;
    this.#storage = storage;
    this.#environment = environment;
    this.#own = { clusterName, host, writer: environment.newId() };
  }

  /** @param clusterId that of this process, which need not watch its own cluster for silence */
  async survey(clusterId: string, signal: AbortSignal): Promise<Survey> {
    const seen = this.#seen;
    // An outage of the storage must not count as the owner's silence.
    this.#seen = undefined;
    await this.#prove(signal);
    if (!this.#isSound) await this.#storage.checkRoundTrip(signal);
    this.#isSound = true;
    const askedAtMs = this.#environment.now();
    const catalog = await this.#storage.catalog(signal);
    const [[recorded = 0], [newest]] = [catalog.owners, catalog.backups];
    const epoch = Math.max(recorded, newest?.epoch ?? 0);
    if (recorded === 0) return { ...catalog, epoch, owner: undefined, state: 'free' };
    const chunks: Uint8Array[] = [];
    await this.#storage.read(ownerName(recorded), (chunk) => chunks.push(chunk), signal);
    const text = Buffer.concat(chunks).toString();
    const found = { ...catalog, epoch, owner: ownerIn(text) };
    this.checkName(found.owner.clusterName);
    if (newest?.epoch === epoch && newest.isFinal) return { ...found, state: 'stopped' };
    if (this.isOwn(found, clusterId)) return { ...found, state: 'living' };
    await this.#storage.write(PROBE, PROBE, signal);
    this.#seen = seen?.text === text ? seen : { text, sinceMs: this.#environment.now() };
    return { ...found, state: askedAtMs - this.#seen.sinceMs >= SILENT_MS ? 'silent' : 'living' };
  }

  /** @throws HoldfastError `configuration-mismatch` for the name of another service */
  checkName(name: string): void {
    if (name === '' || name === this.#own.clusterName) return;
    const text = `it has the backups of '${name}', and this is '${this.#own.clusterName}'`;
    throw new HoldfastError('configuration-mismatch', `${text}: give each its own address`);
  }

  isOwn({ owner }: Pick<Survey, 'owner'>, clusterId: string): boolean {
    if (owner?.clusterId !== '') return owner?.clusterId === clusterId;
    // The leadership may move before the first heartbeat.
    const { writer, replica } = owner;
    return writer === this.#own.writer || wasBootstrappedBy(clusterId, [replica as NodeId]);
  }

  /** Whether this cluster has ended with a final backup that has its log up to `index`. */
  hasEnded(survey: Survey, clusterId: string, index: number): boolean {
    const { backups, owner, epoch } = survey;
    const isOwn = this.isOwn(survey, clusterId);
    const final = backups.find((one) => one.epoch === (isOwn ? epoch : epoch - 1));
    const isNext = owner?.clusterId === '' || descendsFrom(owner?.clusterId ?? '', clusterId);
    return (isOwn || isNext) && final?.isFinal === true && final.index >= index;
  }

  /**
   * Whether this cluster may write. Another's backups are superseded only by a cluster that comes
   * from them, as a new one does.
   */
  mayOwn(survey: Survey, clusterId: string): boolean {
    const { owner, state, backups } = survey;
    if (owner === undefined || this.isOwn(survey, clusterId)) return true;
    if (state === 'living') {
      return isRecovered(clusterId) && descendsFrom(clusterId, owner.clusterId);
    }
    const isUnused = owner.clusterId === '' || backups.length === 0;
    return clusterId === '' || isUnused || replaces(clusterId, owner.clusterId);
  }

  /** Sends a heartbeat, or begins an epoch, and resolves to that. Call it only if `mayOwn`. */
  async hold(survey: Survey, clusterId: string, signal: AbortSignal): Promise<number> {
    const { replica } = this;
    const record = JSON.stringify({ ...this.#own, clusterId, replica, beat: ++this.#beats });
    if (this.isOwn(survey, clusterId) && survey.state === 'living') {
      await this.#storage.write(ownerName(survey.epoch), record, signal);
      return survey.epoch;
    }
    // After a lost response, the next survey finds the record to be this process's own.
    if (await this.#storage.create(ownerName(survey.epoch + 1), record, signal))
      return survey.epoch + 1;
    throw new HoldfastError('data-in-use', 'another process has just claimed it');
  }

  /** Sends a heartbeat, if this cluster's epoch still lasts. */
  async renew(clusterId: string, signal: AbortSignal): Promise<void> {
    const survey = await this.survey(clusterId, signal);
    if (this.isOwn(survey, clusterId) && survey.state === 'living')
      await this.hold(survey, clusterId, signal);
  }

  /** Some S3 services accept the condition of a write, and ignore it. */
  async #prove(signal: AbortSignal): Promise<void> {
    const create = (): Promise<boolean> => this.#storage.create(PROBE, PROBE, signal);
    this.#isProven ||= !((await create()) && (await create()));
    if (this.#isProven) return;
    const rule = 'it has no conditional writes (If-None-Match), which keep a second cluster out';
    throw new HoldfastError('configuration-mismatch', `${rule}: upgrade it, or use another`);
  }
}

/** A damaged record counts as that of an unknown process. */
function ownerIn(text: string): Owner {
  let found: Record<string, unknown> = {};
  try {
    found = Object(JSON.parse(text));
  } catch {
    // See above.
  }
  const textOf = (name: string): string => (typeof found[name] === 'string' ? found[name] : '');
  return Object.fromEntries(FIELDS.map((one) => [one, oneLine(textOf(one))])) as Owner;
}
