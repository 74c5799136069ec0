/** A new cluster's side: waits until the storage has no living owner, and loads its backup. */
import { createHash } from 'node:crypto';
import { ageText, ancestorsOfRestored, descendsFrom, HoldfastError } from '../base/index.ts';
import { MalformedBytesError, messageOf, MIB, NewerFormatError } from '../base/index.ts';
import type { LogStore } from '../log-store/index.ts';
import { LOST_WRITES, writeSeed, type NodeId, type Seed } from '../node/index.ts';
import { BackupDecoder } from '../protocol/index.ts';
import type { RegistryStateMachine } from '../registry/index.ts';
import { OWN_SEED_ADDRESS, type LogPosition } from '../replica/index.ts';
import { onAbort } from '../system/index.ts';
import { recentCrashes, type BackupFile } from './catalog.ts';
import { dateOf, sleep, type BackupContext } from './context.ts';
import { HEARTBEAT_MS, SILENT_MS, type Survey } from './ownership.ts';
import { STALL_MS } from './timed-storage.ts';

const POLL_MS = 1_000;
/** A survivor with data goes on without a storage that has failed for this long. */
const SURVIVOR_WAIT_MS = 10_000;
const TO_GO_BACK = 'To begin from an older backup, move the newer files away';
const CRASH_LOOP =
  'all replicas have crashed repeatedly. If a job or timer ends the process, each restore brings ' +
  'it back. Set HOLDFAST_DATA to a folder that outlasts a crash: such a job then becomes a dead ' +
  'letter, and docs/operators/runbooks/failing-entry.md can skip a timer';

interface Loaded {
  readonly file: BackupFile;
  readonly clusterId: string;
  readonly machine: RegistryStateMachine;
}

/** The result of the last look at the storage. `claimed` lets this process bootstrap. */
type Gate =
  | { readonly type: 'closed'; readonly reason: string }
  | { readonly type: 'open' | 'claimed' };

export class Restorer {
  /** Whether the storage had a backup at the last look. */
  hasBackup = false;
  readonly #context: BackupContext;
  readonly #closed: AbortSignal;
  readonly #newMachine: () => RegistryStateMachine;
  #gate: Gate = { type: 'closed', reason: 'it is looking for a backup' };
  /** When the last look has ended; Infinity during one. */
  #lookedAtMs = -Infinity;
  /** What this process has found when it claimed the storage. */
  #before: Survey | undefined;

  constructor(context: BackupContext, newMachine: () => RegistryStateMachine, closed: AbortSignal) {
    this.#context = context;
    this.#newMachine = newMachine;
    this.#closed = closed;
  }

  /** See `ReplicaBackups.bootstrapBlocker`. */
  blocker(isDue: boolean): string | undefined {
    const [gate, ageMs] = [this.#gate, this.#context.environment.now() - this.#lookedAtMs];
    if (gate.type === 'claimed' && ageMs >= 0 && ageMs < POLL_MS) return undefined;
    if (ageMs >= (isDue && gate.type === 'open' ? 0 : POLL_MS)) void this.#look(isDue);
    return gate.type === 'closed' ? gate.reason : '';
  }

  async #look(claims: boolean): Promise<void> {
    const { ownership, storage, environment } = this.#context;
    this.#lookedAtMs = Infinity;
    try {
      const survey = await ownership.survey('', this.#closed);
      this.hasBackup = survey.backups.length > 0;
      if (!ownership.isOwn(survey, '')) this.#before = survey;
      const mayOwn = ownership.mayOwn(survey, '');
      if (mayOwn && claims) await ownership.hold(survey, '', this.#closed);
      const reason =
        `${storage.address} belongs to a cluster on ${survey.owner?.host}, which this process ` +
        `does not find. It begins from the backup once that has stopped, or has been silent for ` +
        `${SILENT_MS / 1_000} s, as after a crash. If it still runs, ` +
        'check `discover` and `data`';
      this.#gate = mayOwn ? { type: claims ? 'claimed' : 'open' } : { type: 'closed', reason };
    } catch (error) {
      const rule = `a new cluster must look for a backup in ${storage.address} first`;
      this.#gate = { type: 'closed', reason: `${rule}: ${messageOf(error)}` };
    }
    this.#lookedAtMs = environment.now();
  }

  /**
   * Writes the newest backup into an empty store, as the seed of a cluster of this node. Resolves
   * to false if there is no backup. Call it when `blocker` has returned undefined.
   */
  async writeSeed(store: LogStore, id: NodeId): Promise<boolean> {
    const { environment, clusterName } = this.#context;
    const done = new AbortController();
    const ignoreAbort = onAbort(this.#closed, () => done.abort());
    this.#keepClaim(done.signal).catch(() => undefined);
    try {
      const loaded = await this.#load();
      if (loaded === undefined) return false;
      const { file, machine, clusterId } = loaded;
      const { epoch, state, owner, backups = [] } = this.#before ?? {};
      const isFinal = file.isFinal && file.epoch === epoch;
      this.#report(file, isFinal);
      if (recentCrashes(backups, epoch ?? 0, dateOf(this.#context)) > 1)
        environment.log('error', CRASH_LOOP);
      const silentMs = state === 'silent' ? SILENT_MS : 0;
      const date = dateOf(this.#context);
      const { revision, time } = machine.beginHold(isFinal ? Infinity : silentMs, date);
      // The bootstrap raises it to the date. This covers a clock that is behind.
      const index = Math.max(revision, file.index, backups[0]?.index ?? 0) + LOST_WRITES;
      // Clients may have followed a cluster that has left no good backup.
      const parent =
        owner && descendsFrom(owner.clusterId, clusterId) ? owner.clusterId : clusterId;
      const digest = createHash('sha256').update(file.name).digest('hex');
      const origin = { digest, ancestors: ancestorsOfRestored(parent), clusterName, time };
      const seed = {
        ...origin,
        id,
        peers: new Map([[id, OWN_SEED_ADDRESS]]),
        index: index as Seed['index'],
      };
      const options = { newStoreId: environment.newId(), operation: 'bootstrap' } as const;
      await writeSeed(store, seed, machine.intoSeed(index), options);
      return true;
    } finally {
      ignoreAbort();
      done.abort();
    }
  }

  async #keepClaim(signal: AbortSignal): Promise<never> {
    const { ownership, attempt } = this.#context;
    for (;;) {
      await sleep(this.#context, HEARTBEAT_MS / 2, signal);
      await attempt('access', signal, () => ownership.renew('', signal));
    }
  }

  /** See `ReplicaBackups.newerThan`. */
  async newerThan(own: LogPosition | undefined): Promise<Loaded | undefined> {
    const loaded = await this.#load(own);
    if (loaded !== undefined) this.#report(loaded.file, false);
    return loaded;
  }

  /**
   * Loads the newest backup that passes its checks. It waits for a storage that fails, since an
   * older backup or an empty state would lose writes.
   * @param own what a survivor has, which only a later state of the same cluster replaces
   */
  async #load(own?: LogPosition): Promise<Loaded | undefined> {
    const { storage, environment, attempt } = this.#context;
    const untilMs = environment.now() + (own === undefined ? Infinity : SURVIVOR_WAIT_MS);
    const rejected = new Set<string>();
    const isNewer = ({ term, index }: BackupFile): boolean =>
      own === undefined || (term - own.term || index - own.index) > 0;
    for (; environment.now() < untilMs; await sleep(this.#context, POLL_MS, this.#closed)) {
      let found: Loaded | Error | undefined;
      const isRead = await attempt('access', this.#closed, async () => {
        const files = (await storage.catalog(this.#closed)).backups.filter(isNewer);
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
    return undefined;
  }

  /**
   * Resolves to undefined for a file to skip, and to an error if this program cannot use a sound
   * one. Rejects if the storage fails.
   */
  async #read(file: BackupFile, ofCluster?: string): Promise<Loaded | Error | undefined> {
    const { storage, environment, ownership } = this.#context;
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
      await storage.read(file.name, push, this.#closed, file.bytes < MIB ? undefined : STALL_MS);
      isTransferring = false;
      const { clusterId, clusterName } = decoder.finish();
      if (clusterId !== (ofCluster ?? clusterId)) return undefined;
      ownership.checkName(clusterName);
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

  #report({ name, savedAt }: BackupFile, isFinal: boolean): void {
    const { environment, storage } = this.#context;
    const age = ageText(dateOf(this.#context) - savedAt);
    const text = `the cluster begins from the backup ${name} in ${storage.address}, ${age} old`;
    const loss = isFinal
      ? 'It is final: no write is lost'
      : 'It is not final, or a later cluster has run: writes after it are lost';
    environment.log('warn', `${text}. ${loss}`);
  }
}
