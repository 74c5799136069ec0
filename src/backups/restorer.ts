/** Loads the backup from which a new cluster begins, and says what that loses. */
import { ageText, ancestorsOfRestored, descendsFrom, HoldfastError } from '../base/index.ts';
import {
  MalformedBytesError,
  messageOf,
  MIB,
  NewerFormatError,
  NO_HAND_OVER,
  yieldedText,
} from '../base/index.ts';
import type { LogStore } from '../log-store/index.ts';
import { LOST_WRITES, writeSeed, type NodeId, type Seed } from '../node/index.ts';
import { BackupDecoder } from '../protocol/index.ts';
import type { RegistryStateMachine } from '../registry/index.ts';
import { OWN_SEED_ADDRESS, type LogPosition } from '../replica/index.ts';
import { seedDigestOf, type BackupFile } from './catalog.ts';
import { checkName, dateOf, sleep, type BackupContext } from './context.ts';
import type { Gatekeeper } from './gatekeeper.ts';
import { STALL_MS } from './timed-storage.ts';

const POLL_MS = 1_000;
const TO_GO_BACK = 'To begin from an older backup, run `holdfast snapshot revert`';

const LOSSES = {
  none: 'It is final: no write is lost',
  reverted: '`holdfast snapshot revert` has chosen it: writes after it are given up',
  recovered: `It has more than this survivor: writes after it are lost. ${NO_HAND_OVER}`,
} as const;
type Loss = keyof typeof LOSSES;

interface Loaded {
  readonly file: BackupFile;
  readonly clusterId: string;
  readonly machine: RegistryStateMachine;
}

export class Restorer {
  readonly #context: BackupContext;
  readonly #gate: Gatekeeper;
  readonly #newMachine: () => RegistryStateMachine;

  constructor(context: BackupContext, gate: Gatekeeper, newMachine: () => RegistryStateMachine) {
    this.#context = context;
    this.#gate = gate;
    this.#newMachine = newMachine;
  }

  /**
   * Writes the newest backup into an empty store, as the seed of a cluster of this node. Call it
   * when the gate has let this process begin.
   */
  async writeSeed(store: LogStore, id: NodeId): Promise<void> {
    const { environment, storage, clusterName } = this.#context;
    const before = this.#gate.beforeClaim!;
    const [newest, older] = before.backups;
    const loaded = await this.#load((all) => all.filter(({ name }) => name === newest?.name));
    if (loaded === undefined) {
      const text = `the backup ${newest?.name} in ${storage.address} is damaged, or was deleted`;
      const revert = `\`holdfast snapshot revert ${storage.address}/${older?.name}\``;
      const other = older ? `give up its last writes with ${revert}` : 'empty the storage';
      throw new HoldfastError('corrupt-data', `${text}: put a good copy there, or ${other}`);
    }
    const { file, machine, clusterId } = loaded;
    const isReverted = before.records.find((one) => one.epoch === file.epoch)?.start === 'revert';
    this.#report(loaded, isReverted ? 'reverted' : 'none');
    const [owner] = before.records;
    const { revision, time } = machine.beginHold(dateOf(this.#context), !isReverted);
    // The bootstrap raises it to the date. This covers a clock that is behind.
    const index = Math.max(revision, file.index) + LOST_WRITES;
    // Clients may have followed a cluster that has left no good backup.
    const last = owner?.clusterId ?? '';
    const ancestors = ancestorsOfRestored(descendsFrom(last, clusterId) ? last : clusterId);
    const digest = seedDigestOf(file);
    const peers = new Map([[id, OWN_SEED_ADDRESS]]);
    const seed = { digest, ancestors, clusterName, time, id, peers, index: index as Seed['index'] };
    const options = { newStoreId: environment.newId(), operation: 'bootstrap' } as const;
    await writeSeed(store, seed, machine.intoSeed(index), options);
  }

  /** See `ReplicaBackups.newerThan`. */
  async newerThan(own: LogPosition | undefined): Promise<Loaded | undefined> {
    const isNewer = ({ term, index }: BackupFile): boolean =>
      own === undefined || (term - own.term || index - own.index) > 0;
    const loaded = await this.#load((all) => all.filter(isNewer), own?.clusterId);
    if (loaded !== undefined) this.#report(loaded, 'recovered');
    const kept = loaded ? { clusterId: loaded.clusterId, index: loaded.file.index } : own;
    if (kept) this.#gate.beginsWith({ parent: kept.clusterId, keptIndex: kept.index });
    return loaded;
  }

  /**
   * Loads the first of the chosen backups that passes its checks. It waits for a storage that
   * fails, since an older backup or an empty state would lose writes.
   */
  async #load(
    choose: (backups: readonly BackupFile[]) => readonly BackupFile[],
    ofCluster?: string,
  ): Promise<Loaded | undefined> {
    const { storage, attempt, closed } = this.#context;
    const rejected = new Set<string>();
    for (; ; await sleep(this.#context, POLL_MS, closed)) {
      let found: Loaded | Error | undefined;
      const isRead = await attempt('access', closed, async () => {
        const files = choose((await storage.catalog(closed)).backups);
        for (const file of files.filter(({ name }) => !rejected.has(name))) {
          found = await this.#read(file, ofCluster);
          if (found !== undefined) return;
          rejected.add(file.name);
        }
      });
      if (found instanceof Error) throw found;
      if (isRead) return found;
    }
  }

  /**
   * Resolves to undefined for a file to skip, and to an error if this program cannot use a sound
   * one. Rejects if the storage fails.
   */
  async #read(file: BackupFile, ofCluster?: string): Promise<Loaded | Error | undefined> {
    const { storage, environment, closed } = this.#context;
    const machine = this.#newMachine();
    const restorer = machine.restorer();
    const decoder = new BackupDecoder((chunk) => restorer.push(chunk));
    let isTransferring = true;
    const push = (chunk: Uint8Array): void => {
      isTransferring = false;
      decoder.push(chunk);
      isTransferring = true;
    };
    try {
      await storage.read(file.name, push, closed, file.bytes < MIB ? undefined : STALL_MS);
      isTransferring = false;
      const { clusterId, clusterName } = decoder.finish();
      if (clusterId !== (ofCluster ?? clusterId)) return undefined;
      checkName(this.#context, clusterName);
      restorer.finish();
      return { file, clusterId, machine };
    } catch (cause) {
      const isMalformed = cause instanceof MalformedBytesError;
      const { code = 'wrong-version' } = cause as Partial<HoldfastError>;
      const isDamaged = isMalformed
        ? !(cause instanceof NewerFormatError)
        : code === 'corrupt-data';
      if (!isDamaged && isTransferring) throw cause;
      const text = `the backup ${file.name} in ${storage.address}`;
      if (!isDamaged)
        return new HoldfastError(code, `${text}: ${messageOf(cause)}. ${TO_GO_BACK}`, { cause });
      environment.log('error', `${text} is damaged: ${messageOf(cause)}`);
      return undefined;
    }
  }

  /** Logs what the cluster begins with. */
  #report({ file: { name, savedAt } }: Loaded, loss: Loss): void {
    const { environment, storage } = this.#context;
    const age = ageText(dateOf(this.#context) - savedAt);
    const text = `the cluster begins from the backup ${name} in ${storage.address}, ${age} old`;
    const yielded = this.#gate.watch.last?.yielded[0];
    const isDoubtful = loss === 'none' && yielded !== undefined;
    const doubt = `Its cluster has stopped in order, but ${yieldedText(yielded?.name ?? '')}`;
    environment.log('warn', `${text}. ${isDoubtful ? doubt : LOSSES[loss]}`);
  }
}
