/** A storage of backups on virtual time, which fails, delays calls, and loses responses. */
import { catalogOf, type BackupFile, type BackupStorage } from '../../../src/backups/index.ts';
import type { FleetView, SimulatedReplica } from '../fleet-view.ts';

/**
 * `fails` and `hangs` have no effect. `lost` and `mute` have theirs, and then fail or hang. `late`
 * fails at once, and has its effect afterwards.
 */
export type StorageFault = 'fails' | 'hangs' | 'slow' | 'lost' | 'mute' | 'late';

/** The storage's address and errors have this word, which anonymous callers must not see. */
export const PRIVATE = 'private';
const MAX_DELAY_MS = 2_000;
const THROTTLE_MS = 1_000;

type Surroundings = Pick<FleetView, 'world' | 'dice' | 'violations' | 'met' | 'note'>;
type Caller = Pick<SimulatedReplica, 'id' | 'incarnation' | 'clusterId'>;

interface SavedState {
  readonly index: number;
  readonly bytes: Uint8Array;
}

export class SimulatedStorage {
  /** Returns the fault of a call. `name` is empty for a list. */
  faultOf: (caller: Caller, name: string) => StorageFault | undefined = () => undefined;
  faults = 0;
  /** When a call last had a fault. */
  faultAtMs: number = -Infinity;
  /** When the upload of a final backup last began. */
  finalAtMs: number = -Infinity;
  readonly #fleet: Surroundings;
  readonly #latencyMs: number;
  readonly #files = new Map<string, Uint8Array>();
  readonly #damaged = new Set<string>();
  /** The cluster that has written in each epoch. */
  readonly #owners = new Map<number, string>();
  readonly #lastBackups = new Map<string, SavedState>();
  readonly #throttlesKeys: boolean;
  readonly #writtenAtMs = new Map<string, number>();

  constructor(fleet: Surroundings, throttlesKeys: boolean) {
    this.#throttlesKeys = throttlesKeys;
    this.#fleet = fleet;
    this.#latencyMs = fleet.dice.magnitude(2, 150);
  }

  /** The backups that are not damaged, the newest first. */
  get backups(): BackupFile[] {
    return catalogOf(this.#list()).backups.filter(({ name }) => !this.#damaged.has(name));
  }

  hasFinalOf(clusterId: string): boolean {
    return this.backups.some((one) => one.isFinal && this.#owners.get(one.epoch) === clusterId);
  }

  hasEnded(clusterId: string): boolean {
    if (this.hasFinalOf(clusterId)) return true;
    return (this.#owners.get(this.backups[0]?.epoch ?? 0) ?? clusterId) !== clusterId;
  }

  /** The files of the clusters that have yielded. */
  get yielded(): Uint8Array[] {
    return catalogOf(this.#list()).yielded.map(({ name }) => this.#files.get(name)!);
  }

  /** Returns it even if it has been thinned out since. */
  lastBackupOf(clusterId: string): SavedState | undefined {
    return this.#lastBackups.get(clusterId);
  }

  /** Cuts the newest backup short, or changes a bit of it, unless it is the only one. */
  damageNewest(): BackupFile | undefined {
    const { dice } = this.#fleet;
    const [newest, older] = this.backups;
    if (newest === undefined || older === undefined) return undefined;
    const [bytes, at] = [Buffer.from(this.#files.get(newest.name)!), dice.below(newest.bytes)];
    bytes[at]! ^= 1 << dice.below(8);
    this.#files.set(newest.name, dice.chance(0.5) ? bytes : bytes.subarray(0, at));
    this.#damaged.add(newest.name);
    this.#fleet.met('damaged');
    this.#fleet.note(`${newest.name} is damaged at byte ${at}`);
    return newest;
  }

  /** Returns one process's client. A request that it has sent takes effect despite an abort. */
  clientOf(caller: Caller): BackupStorage {
    const files = this.#files;
    const call = <T>(name: string, effect: () => T): Promise<T> => this.#call(caller, name, effect);
    const put = async (name: string, effect: () => boolean): Promise<boolean> => {
      const result = await call(name, () => (this.#admits(name) ? effect() : undefined));
      if (result === undefined) throw new Error(`${PRIVATE}: status 429`);
      return result;
    };
    return {
      address: `${PRIVATE}-storage`,
      list: () => call('', () => this.#list()),
      delete: (name) => call(name, () => void files.delete(name)),
      async *read(name) {
        const bytes = await call(name, () => files.get(name));
        if (bytes === undefined) throw new Error(`${PRIVATE}: no such file`);
        yield bytes.subarray(0, 200);
        if (bytes.length > 200) yield await call(name, () => bytes.subarray(200));
      },
      write: async (name, chunks) => {
        const [{ clusterId }, parts] = [caller, [] as Uint8Array[]];
        for await (const chunk of chunks) parts.push(Buffer.from(chunk));
        if (name.includes('final')) this.finalAtMs = this.#fleet.world.now;
        await put(name, () => this.#put(name, Buffer.concat(parts), clusterId));
      },
      create: (name, bytes) => put(name, () => !files.has(name) && this.#put(name, bytes, '')),
    };
  }

  #list(): { name: string; bytes: number }[] {
    return Array.from(this.#files, ([name, { length }]) => ({ name, bytes: length }));
  }

  /** A `create` counts as a write even if the file exists. */
  #admits(name: string): boolean {
    const { now } = this.#fleet.world;
    if (this.#throttlesKeys && now < (this.#writtenAtMs.get(name) ?? -Infinity) + THROTTLE_MS) {
      this.#fleet.met('throttled');
      this.#fleet.note(`the storage throttles ${name}`);
      return false;
    }
    this.#writtenAtMs.set(name, now);
    return true;
  }

  #put(name: string, bytes: Uint8Array, clusterId: string): true {
    if (!this.#files.has(name)) this.#fleet.note(`the storage has ${name}`);
    this.#files.set(name, bytes);
    this.#damaged.delete(name);
    const { backups, owners, yielded } = catalogOf([{ name, bytes: 0 }]);
    if (yielded.length > 0) this.#fleet.met('yielded');
    const epoch = backups[0]?.epoch ?? owners[0];
    if (epoch === undefined || clusterId === '') return true;
    if ((this.#owners.get(epoch) ?? clusterId) !== clusterId)
      this.#fleet.violations.report('one-owner', `a second cluster of its epoch writes ${name}`);
    this.#owners.set(epoch, clusterId);
    const index = backups[0]?.index ?? 0;
    if (index > (this.#lastBackups.get(clusterId)?.index ?? 0))
      this.#lastBackups.set(clusterId, { index, bytes });
    return true;
  }

  #call<T>(caller: Caller, name: string, effect: () => T): Promise<T> {
    const { world, dice } = this.#fleet;
    return new Promise((resolve, reject) => {
      if (caller.incarnation.over) return;
      const fault = this.faultOf(caller, name);
      if (fault !== undefined) {
        [this.faults, this.faultAtMs] = [this.faults + 1, world.now];
        this.#fleet.note(`storage fault for ${caller.id}: ${fault} (${name || 'list'})`);
      }
      const respond = (settle: () => void): void =>
        world.after(this.#latencyMs * dice.random(), () =>
          caller.incarnation.run(() => (world.wakeFully(), settle())),
        );
      const fail = (): void => respond(() => reject(new Error(`${PRIVATE}: status 503`)));
      if (fault === 'fails' || fault === 'late') fail();
      if (fault === 'fails' || fault === 'hangs') return;
      const maxMs = fault === 'slow' || fault === 'late' ? MAX_DELAY_MS : this.#latencyMs;
      world.after(maxMs * dice.random(), () => {
        const result = effect();
        if (fault === 'lost') fail();
        else if (fault === undefined || fault === 'slow') respond(() => resolve(result));
      });
    });
  }
}
