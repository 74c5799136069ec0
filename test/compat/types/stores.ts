/** What log stores hand out and are given. */
import * as hf from 'holdfast';
import { some, is, bytes } from './options.ts';

export function stored(
  log: hf.RecoveredLog,
  dump: hf.LogDump,
  entry: hf.Entry,
  details: hf.CorruptionDetails,
): void {
  is<[string, hf.Metadata, hf.LogIndex, hf.LogIndex, number, hf.SnapshotMeta | undefined]>([
    log.storeId,
    log.metadata,
    log.firstIndex,
    log.lastIndex,
    log.lastTime,
    log.snapshot,
  ]);
  is<[readonly hf.TermRun[], readonly hf.Entry[], readonly string[]]>([
    log.termRuns,
    log.membershipEntries,
    log.repaired,
  ]);
  is<[string, hf.Metadata, hf.SnapshotMeta | undefined, readonly hf.Entry[]]>([
    dump.storeId,
    dump.metadata,
    dump.snapshot,
    dump.entries,
  ]);
  is<[hf.LogIndex, hf.Term, number, hf.EntryType, Uint8Array]>([
    entry.index,
    entry.term,
    entry.time,
    entry.type,
    entry.data,
  ]);
  is<readonly hf.EntryType[]>(['command', 'noop', 'membership']);
  is<hf.LogIndex | undefined>(details.index);
  is<readonly hf.CorruptionDetails['record'][]>(['entry', 'metadata', 'snapshot', 'identity']);
  const { membership, time, index, term } = some<hf.SnapshotMeta>();
  is<[hf.Membership, number, number, number]>([membership, time, index, term]);
  is<readonly (readonly hf.NodeId[])[]>([
    membership.voters,
    membership.outgoing,
    membership.learners,
    membership.promotable,
  ]);
  const { address, storeId, standsDown }: hf.Member = some();
  is<[string, string, boolean | undefined, string]>([
    address,
    storeId,
    standsDown,
    membership.clusterId,
  ]);
  is<hf.Entry>(hf.decodeRecord(hf.encodeRecord(entry), 0));
  hf.verifyRecord('head', bytes);
  is<number>(hf.verifyBlock(1, bytes));
  hf.verifyChunk(1, 2, bytes);
  is<hf.HoldfastError[]>([
    hf.corruptDataError('entry', '', 1),
    hf.dataDirectoryError('', new Error()),
  ]);
  hf.makeDirectory('');
  hf.syncDirectory('');
}
