/**
 * Makes an earlier file the newest backup: it passes the gate as a new cluster would, and ends its
 * epoch with a copy. The next start begins from that, and stores of earlier epochs yield.
 */
import { HoldfastError } from '../base/index.ts';
import type { Environment } from '../node/index.ts';
import { WITHOUT_PEERS } from '../replica/index.ts';
import { backupName } from './catalog.ts';
import { contextOf, within } from './context.ts';
import { SILENCE_MS, type WaitReason } from './gate.ts';
import { Gatekeeper, type Petition } from './gatekeeper.ts';
import { Problems } from './problems.ts';
import type { Look } from './standing.ts';
import type { BackupStorage } from './storage.ts';
import { STALL_MS } from './timed-storage.ts';

export interface Reversion {
  /** A file of the storage that has passed its checks, and what its header says. */
  readonly name: string;
  readonly clusterName: string;
  readonly savedAt: number;
  readonly host: string;
}

/**
 * Resolves to the name of the backup that was the newest before, if there was one.
 * @throws HoldfastError `data-in-use` while a cluster runs
 */
export function revert(
  given: BackupStorage,
  { name, clusterName, savedAt, host }: Reversion,
  environment: Environment,
): Promise<string | undefined> {
  return within([], async (signal) => {
    const problems = new Problems(environment, given.address, () => '');
    const settings = { clusterName, host, maxGrowthBytes: Infinity };
    const base = contextOf(given, settings, environment, problems, signal);
    const first = await new Gatekeeper(base).watch.look(signal);
    // The storage stays with the service's secrets, which this process need not have.
    const { secrets = [], rank = 0 } = first.records[0] ?? {};
    const gate = new Gatekeeper({ ...base, secrets, rank });
    const { decision, look } = await gate.pass(petitionOf(gate, first, environment), signal);
    if (decision.type !== 'begin') throw inUseError(look!);
    const { records, backups } = look!;
    // Later tokens must exceed those of the newest backup.
    const { term = 0, index = 0 } = backups[0] ?? {};
    const copy = backupName({ savedAt, epoch: records[0]!.epoch, term, index, isFinal: true });
    gate.hold(look!, '', signal);
    await base.storage
      .write(copy, given.read(name, signal), signal, STALL_MS)
      .finally(() => gate.heartbeat.release());
    return backups[0]?.name;
  });
}

function petitionOf(gate: Gatekeeper, first: Look, environment: Environment): Petition {
  let hasWarned = false;
  const waits = (reason: WaitReason, failure: unknown): void => {
    if (reason === 'storage') throw failure;
    if (gate.watch.last!.markPrefix !== first.markPrefix) throw inUseError(gate.watch.last!);
    const wait = `waiting ${SILENCE_MS.empty / 1_000} s to be sure that it has ended`;
    if (!hasWarned) environment.log('warn', `the cluster has saved no final backup: ${wait}`);
    hasWarned = true;
  };
  return {
    view: () => ({ ...WITHOUT_PEERS, node: 'none', log: undefined }),
    waits,
    claims(record, { records: [top] }) {
      const { parent, keptIndex } = top?.start === 'revert' ? top : record;
      return { ...record, start: 'revert', parent, keptIndex };
    },
  };
}

function inUseError({ records: [top] }: Look): HoldfastError {
  const remedy = 'stop all its processes, and run this command again';
  return new HoldfastError('data-in-use', `the cluster still runs, on ${top?.host}: ${remedy}`);
}
