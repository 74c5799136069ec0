/** Loads the backup from which a new cluster begins, and says what that loses. */
import { createHash } from 'node:crypto';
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
import { recentCrashes, type BackupFile } from './catalog.ts';
import { checkName, dateOf, sleep, type BackupContext } from './context.ts';
import type { Gatekeeper } from './gatekeeper.ts';
import { lastEpoch, type Look } from './standing.ts';
import { STALL_MS } from './timed-storage.ts';

const POLL_MS = 1_000;
const TO_GO_BACK = 'To begin from an older backup, run `holdfast snapshot revert`';
const CRASH_LOOP =
  'all replicas have crashed repeatedly. If a job or timer ends the process, each restore brings ' +
  'it back. Set HOLDFAST_DATA to a folder that outlasts a crash: such a job then becomes a dead ' +
  'letter, and docs/operators/runbooks/failing-entry.md can skip a timer';

const LOSSES = {
  none: 'It is final: no write is lost',
  disks: 'It is final: it has all writes, unless the former disks have run without this storage',
  reverted: '`holdfast snapshot revert` has chosen it: writes after it are given up',
  unknown: `It is not final, or a later cluster has run: writes after it are lost. ${NO_HAND_OVER}`,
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
    const loaded = await this.#load();
    if (loaded === undefined) {
      const text = `the backups in ${storage.address} were deleted during the start: start again`;
      throw new HoldfastError('configuration-mismatch', text);
    }
    const { file, machine, clusterId } = loaded;
    const loss = lossOf(file, before);
    const date = dateOf(this.#context);
    this.#report(loaded, loss);
    if (recentCrashes(before, lastEpoch(before), date) > 1) environment.log('error', CRASH_LOOP);
    const [owner] = before.records;
    const { revision, time } = machine.beginHold(this.#gate.goneMs, date, isFinal(loss));
    // The bootstrap raises it to the date. This covers a clock that is behind.
    const index = Math.max(revision, file.index, before.backups[0]?.index ?? 0) + LOST_WRITES;
    // Clients may have followed a cluster that has left no good backup.
    const last = owner?.clusterId ?? '';
    const ancestors = ancestorsOfRestored(descendsFrom(last, clusterId) ? last : clusterId);
    const digest = createHash('sha256').update(file.name).digest('hex');
    const peers = new Map([[id, OWN_SEED_ADDRESS]]);
    const seed = { digest, ancestors, clusterName, time, id, peers, index: index as Seed['index'] };
    const options = { newStoreId: environment.newId(), operation: 'bootstrap' } as const;
    await writeSeed(store, seed, machine.intoSeed(index), options);
  }

  /** See `ReplicaBackups.newerThan`. */
  async newerThan(own: LogPosition | undefined): Promise<Loaded | undefined> {
    const loaded = await this.#load(own);
    if (loaded !== undefined) this.#report(loaded, 'unknown');
    else if (own) this.#gate.beginsWith({ parent: own.clusterId, keptIndex: own.index });
    return loaded;
  }

  /**
   * Loads the newest backup that passes its checks. It waits for a storage that fails, since an
   * older backup or an empty state would lose writes.
   * @param own what a survivor has, which only a later state of the same cluster replaces
   */
  async #load(own?: LogPosition): Promise<Loaded | undefined> {
    const { storage, attempt, closed } = this.#context;
    const rejected = new Set<string>();
    const isNewer = ({ term, index }: BackupFile): boolean =>
      own === undefined || (term - own.term || index - own.index) > 0;
    for (; ; await sleep(this.#context, POLL_MS, closed)) {
      let found: Loaded | Error | undefined;
      const isRead = await attempt('access', closed, async () => {
        const files = (await storage.catalog(closed)).backups.filter(isNewer);
        for (const file of files.filter(({ name }) => !rejected.has(name))) {
          found = await this.#read(file, own?.clusterId);
          if (found !== undefined) return;
          rejected.add(file.name);
        }
        if (files.length === 0 || own !== undefined) return;
        const remedy = 'Put a good one there, or delete them to begin without data';
        throw new HoldfastError('corrupt-data', `all backups are damaged. ${remedy}`);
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
      environment.log('error', `${text} is damaged, so an older one is tried: ${messageOf(cause)}`);
      return undefined;
    }
  }

  /** Notes in the record and in the log what the cluster begins with. */
  #report({ file: { name, savedAt, index }, clusterId }: Loaded, loss: Loss): void {
    const { environment, storage } = this.#context;
    this.#gate.beginsWith({ parent: clusterId, keptIndex: index });
    const age = ageText(dateOf(this.#context) - savedAt);
    const text = `the cluster begins from the backup ${name} in ${storage.address}, ${age} old`;
    const yielded = this.#gate.watch.last?.yielded[0];
    const isDoubtful = isFinal(loss) && yielded !== undefined;
    const doubt = `Its cluster has stopped in order, but ${yieldedText(yielded?.name ?? '')}`;
    environment.log('warn', `${text}. ${isDoubtful ? doubt : LOSSES[loss]}`);
  }
}

/** @param before what the storage has shown before the claim */
function lossOf(file: BackupFile, before: Look): Loss {
  const { epoch, index } = file;
  const owner = before.records.find((one) => one.epoch === epoch);
  if (owner?.start === 'revert') return 'reverted';
  const isLast = epoch === lastEpoch(before) && index >= (before.backups[0]?.index ?? 0);
  if (!file.isFinal || !isLast) return 'unknown';
  return owner?.isEphemeral === true ? 'none' : 'disks';
}

function isFinal(loss: Loss): boolean {
  return loss === 'none' || loss === 'disks';
}
