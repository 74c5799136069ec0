/**
 * Makes an earlier file the newest backup: it passes the gate as a new cluster would, and ends its
 * epoch with a copy. The next start begins from that, and stores of earlier epochs yield.
 */
import { createHash } from 'node:crypto';
import { ancestorsOfRestored, formatLineage, HoldfastError } from '../base/index.ts';
import type { Environment } from '../node/index.ts';
import { WITHOUT_PEERS } from '../replica/index.ts';
import { backupName, yieldedName } from './catalog.ts';
import { contextOf, within } from './context.ts';
import { SILENCE_MS, type WaitReason } from './gate.ts';
import { Gatekeeper, type Petition } from './gatekeeper.ts';
import { Problems } from './problems.ts';
import { recordIn, type OwnerRecord } from './record.ts';
import type { Look } from './standing.ts';
import type { BackupStorage } from './storage.ts';
import { StorageWatch } from './storage-watch.ts';
import { STALL_MS } from './timed-storage.ts';

export interface Reversion {
  /** Yields the gzip of a backup that has passed its checks. */
  readonly read: () => AsyncIterable<Uint8Array>;
  /** Its name in the storage, if it is there. The next two members are from its header. */
  readonly name: string | undefined;
  readonly clusterName: string;
  readonly savedAt: number;
  readonly host: string;
}

/**
 * Resolves to the file that keeps the state which is given up, if there is one.
 * @throws HoldfastError `data-in-use` while a cluster runs
 */
export function revert(
  given: BackupStorage,
  { read, name, clusterName, savedAt, host }: Reversion,
  environment: Environment,
): Promise<string | undefined> {
  return within([], async (signal) => {
    const problems = new Problems(environment, given.address, () => '');
    const settings = { clusterName, host, maxGrowthBytes: Infinity };
    const base = contextOf(given, settings, environment, problems, signal);
    const watch = new StorageWatch(base);
    const first = await watch.look(signal);
    // The storage stays with the service's secrets and environment, which this process may lack.
    const {
      secrets,
      rank,
      platform,
      environmentId,
      isOfTest: isTest,
    } = first.records[0] ?? recordIn(0, '{}');
    const gate = new Gatekeeper({ ...base, secrets, rank, platform, environmentId, isTest }, watch);
    const { decision, look } = await gate.pass(petitionOf(gate, first, environment), signal);
    if (decision.type !== 'begin') throw inUseError(look!);
    const { epoch, clusterId, parent } = look!.records[0]!;
    const [newest] = look!.backups;
    // Later tokens must exceed those of the newest backup.
    const { term = 0, index = 0 } = newest ?? {};
    const copy = (from: AsyncIterable<Uint8Array>, to: string): Promise<void> =>
      base.storage.write(to, from, signal, STALL_MS);
    gate.hold(look!, clusterId, signal);
    try {
      // Thinning would soon delete it.
      const isGivenUp = newest !== undefined && newest.name !== name;
      const former = isGivenUp ? yieldedName(epoch, parent || clusterId, index) : undefined;
      if (former !== undefined) await copy(given.read(newest!.name, signal), former);
      await copy(read(), backupName({ savedAt, epoch, term, index, isFinal: true }));
      return former;
    } finally {
      gate.heartbeat.release();
    }
  });
}

function petitionOf(gate: Gatekeeper, first: Look, environment: Environment): Petition {
  let hasWarned = false;
  const waits = (reason: WaitReason, failure: unknown): void => {
    if (reason === 'storage') throw failure;
    if (gate.watch.last!.text !== first.text) throw inUseError(gate.watch.last!);
    const wait = `waiting ${SILENCE_MS.empty / 1_000} s to be sure that it has ended`;
    if (!hasWarned) environment.log('warn', `the cluster has saved no final backup: ${wait}`);
    hasWarned = true;
  };
  return {
    view: () => ({ ...WITHOUT_PEERS, node: 'none', log: undefined, consent: 'revert' }),
    waits,
    claims: (record) => ({
      ...record,
      start: 'revert',
      clusterId: successorId(record, environment),
    }),
  };
}

/** Returns an id that descends from the last cluster's. */
function successorId({ claim, parent }: OwnerRecord, environment: Environment): string {
  const hash = createHash('sha256').update(claim).digest('hex');
  const bootstrappedAt = Math.floor(1_000 * (environment.date?.() ?? 0));
  return `${hash}-1-${formatLineage({ bootstrappedAt, ancestors: ancestorsOfRestored(parent) })}-0`;
}

function inUseError({ records: [top] }: Look): HoldfastError {
  const remedy = 'stop all its processes, and run this command again';
  return new HoldfastError('data-in-use', `the cluster still runs, on ${top?.host}: ${remedy}`);
}
